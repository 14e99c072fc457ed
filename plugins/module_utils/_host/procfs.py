# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The processes of a node, read from /proc, and the secrets in their command lines and environments."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import errno
import grp
import os
import pwd
import re
import time

from ansible.module_utils.common.text.converters import to_native

from .paths import os_path

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MASK = "***"
SECRET_FLAG = re.compile(r"password|passwd|passphrase|secret|token|cookie|(^|[-_.])pass$", re.IGNORECASE)
SECRET_VARIABLE = re.compile(r"secret|password|pass$|pwd$|token|key", re.IGNORECASE)
URL_LOGIN = re.compile(r"(://[^/@:\s]*):[^/@\s]*@")
INTERPRETER = re.compile(r"^(python|pypy|perl|ruby|bash|dash|sh)[\d.]*$")
DELETED = " (deleted)"
DENIED = (errno.EACCES, errno.EPERM)
LISTEN = "0A"

Stat = collections.namedtuple("Stat", ["is_alive", "parent", "ticks"])
Process = collections.namedtuple("Process", ["pid", "ticks", "started", "replaced"])
"""ticks: start time in clock ticks since boot, which makes the pid unique; started: the same as Unix time; replaced: the binary on disk
has changed since the start, as after an installation.
"""


def read(path):
    # type: (str) -> str
    """Return a file's text as the native str. Use read_text() if the file may be missing."""
    with open(path, "rb") as stream:
        return to_native(stream.read())


def read_text(path):
    # type: (str) -> str
    """Return a file's text, or "" if it is unreadable: a process may exit during the inspection."""
    try:
        return read(path)
    except (IOError, OSError):
        return ""


def as_owner(directory, read):
    # type: (str, Callable[[], Any]) -> Any
    """Return read(), retrying as the owner of the process directory if root is denied.

    In a container without CAP_SYS_PTRACE, only a process's owner can inspect it.
    """
    try:
        return read()
    except (IOError, OSError) as error:
        if error.errno not in DENIED or os.geteuid() != 0:
            raise
    group = os.getegid()
    uid, gid = _owner(directory)
    try:
        os.setegid(gid)
        os.seteuid(uid)
        return read()
    finally:
        os.seteuid(0)
        os.setegid(group)


def inspect(pid, name, reader, proc="/proc"):
    # type: (Any, str, Callable[[str], Any], str) -> Any
    """Return reader("/proc/PID/NAME"). Raise EnvironmentError if the process has exited or access is denied."""
    directory = "{0}/{1}".format(proc, pid)
    return as_owner(directory, lambda: reader(os.path.join(directory, name)))


def try_inspect(pid, name, reader, proc="/proc"):
    # type: (Any, str, Callable[[str], Any], str) -> Any
    """Like inspect(), but return None instead of raising."""
    try:
        return inspect(pid, name, reader, proc)
    except EnvironmentError:
        return None


def variables(path):
    # type: (str) -> Dict[str, str]
    """Read /proc/PID/environ, without masking."""
    return dict(entry.partition("=")[::2] for entry in read(path).split("\0") if "=" in entry)


def descriptors(directory, reader=os.readlink):
    # type: (str, Callable[[str], Any]) -> Dict[str, Any]
    """Read /proc/PID/fd: the target of each descriptor, by its number."""
    found = {}
    for name in os.listdir(directory):
        try:
            found[name] = reader(os.path.join(directory, name))
        except EnvironmentError as error:
            if error.errno in DENIED:  # otherwise it was closed since the listing
                raise
    return found


def numbers(text):
    # type: (str) -> Dict[str, int]
    """Parse the lines with a name and one number, as in /proc/meminfo. Sizes are in bytes."""
    rows = re.findall(r"^(\S+?):?\s+(\d+)( kB)?$", text, re.MULTILINE)
    return {name: int(number) * (1024 if unit else 1) for name, number, unit in rows}


def sockets(table, state=LISTEN):
    # type: (str, str) -> Dict[str, Tuple[str, int]]
    """Parse a table of /proc/net: the hexadecimal address and the port of each socket in a state, by its name in /proc/PID/fd."""
    rows = [(row[9], row[1].split(":")) for row in (line.split() for line in table.splitlines()[1:]) if row[3] == state]
    return {"socket:[{0}]".format(inode): (address, int(port, 16)) for inode, (address, port) in rows}


def pids(proc="/proc"):
    # type: (str) -> List[int]
    return sorted(int(name) for name in os.listdir(proc) if name.isdigit())


def command_line(pid, proc="/proc"):
    # type: (int, str) -> List[str]
    """Return the non-empty arguments, without masking; none for a kernel thread or a process that has exited."""
    return [word for word in read_text("{0}/{1}/cmdline".format(proc, pid)).split("\0") if word]


def flag_value(args, name):
    # type: (List[str], str) -> str
    """Return the value of a flag with one or two dashes, or "". The last one counts."""
    value = ""
    for word, following in zip(args, args[1:] + [""]):
        flag, equals, attached = word.partition("=")
        if flag in ("-" + name, "--" + name):
            value = attached if equals else following
    return value


def open_files(pid, proc="/proc"):
    # type: (int, str) -> List[str]
    """Return the paths that a process has open or mapped, including deleted files. Raises like inspect()."""
    mapped = [os_path(path) for path in re.findall(r" (/.*)", inspect(pid, "maps", read, proc))]
    return [original_path(path) for path in set(mapped).union(inspect(pid, "fd", descriptors, proc).values())]


def original_path(target):
    # type: (str) -> str
    """Remove the kernel's mark from the path of a deleted file."""
    return target[: -len(DELETED)] if target.endswith(DELETED) else target


def stat(pid, proc="/proc"):
    # type: (int, str) -> Optional[Stat]
    """Parse /proc/PID/stat, in which the name may contain spaces and parentheses. A zombie is not alive."""
    fields = read_text("{0}/{1}/stat".format(proc, pid)).rpartition(")")[2].split()
    return Stat(fields[0] not in "ZX", int(fields[1]), int(fields[19])) if len(fields) > 19 else None


def process(pid):
    # type: (int) -> Optional[Process]
    """Identify a process. Its start time is derived from the uptime, because the boot time is rounded to seconds."""
    found = stat(pid)
    if found is None:
        return None
    started = time.time() - float(read("/proc/uptime").split()[0]) + found.ticks / os.sysconf("SC_CLK_TCK")
    try:
        replaced = os.readlink("/proc/{0}/exe".format(pid)).endswith(DELETED)
    except OSError:
        replaced = False
    return Process(pid, found.ticks, started, replaced)


def alive(known):
    # type: (Process) -> bool
    """Return whether the process still exists and its pid was not reused."""
    found = stat(known.pid)
    return found is not None and found.is_alive and found.ticks == known.ticks


def listeners(pid="self"):
    # type: (Any) -> Dict[str, int]
    """Return the port of each listening TCP socket in a process's network."""
    tables = [sockets(read_text("/proc/{0}/net/{1}".format(pid, name))) for name in ("tcp", "tcp6")]
    return {name: table[name][1] for table in tables for name in table}


def serving(port):
    # type: (int) -> Optional[Process]
    """Return the process that listens on a TCP port, or None."""
    listening = {name for name, number in listeners().items() if number == port}
    if not listening:
        return None
    for pid in pids():
        targets = try_inspect(pid, "fd", descriptors) or {}
        if listening.intersection(targets.values()):
            return process(pid)
    return None


def of_user(uid, proc="/proc"):
    # type: (int, str) -> List[int]
    """List a user's processes by real or effective id, without zombies."""
    texts = [(pid, read_text("{0}/{1}/status".format(proc, pid))) for pid in pids(proc)]
    return [pid for pid, text in texts if uid in _ids(text, "Uid") and not re.search(r"(?m)^State:\s+[ZX]", text)]


def mask_args(args):
    # type: (List[str]) -> List[str]
    """Return a command line without the values of password-like flags and without the passwords in URLs."""
    masked = []  # type: List[str]
    hide = False
    for arg in args:
        flag, equals, _value = arg.partition("=")
        secret = flag.startswith("-") and bool(SECRET_FLAG.search(flag))
        if hide:
            masked.append(MASK)
        elif secret and equals:
            masked.append(flag + "=" + MASK)
        else:
            masked.append(mask_logins(arg))
        hide = secret and not equals and not hide
    return masked


def mask_logins(text):
    # type: (str) -> str
    """Mask the passwords of the URLs in a text."""
    return URL_LOGIN.sub(r"\1:" + MASK + "@", text)


def user_name(uid):
    # type: (int) -> str
    """Return a user's name, or the uid if it has none."""
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return str(uid)


def group_name(gid):
    # type: (int) -> str
    """Return a group's name, or the gid if it has none."""
    try:
        return grp.getgrgid(gid).gr_name
    except KeyError:
        return str(gid)


def environment(pid, prefix, proc="/proc"):
    # type: (int, str, str) -> Optional[Dict[str, str]]
    """Return the variables of a running process that begin with prefix, secrets masked; None if they cannot be read."""
    found = try_inspect(pid, "environ", variables, proc)
    return found and masked(found, prefix)


def masked(found, prefix):
    # type: (Dict[str, str], str) -> Dict[str, str]
    return {
        name: MASK if SECRET_VARIABLE.search(name) else mask_logins(found[name])
        for name in found
        if name.startswith(prefix)
    }


def find(name, proc="/proc", contained=False):
    # type: (str, str, bool) -> List[Dict[str, Any]]
    """Return the processes whose binary, or interpreted script, has this base name, oldest first.

    contained selects those in containers instead of the others.
    """
    found = [_describe(pid, name, proc) for pid in pids(proc)]
    own = [one for one in found if one and _is_contained(one["pid"], proc) == contained]
    return sorted(own, key=lambda one: (one["started"] or 0, one["pid"]))  # None if it has just exited


def mounts(path="/proc/self/mounts"):
    # type: (str) -> Dict[str, str]
    """Return the file system type of each mount point."""
    rows = [line.split() for line in read_text(path).splitlines()]
    return {re.sub(r"\\([0-7]{3})", lambda code: chr(int(code.group(1), 8)), row[1]): row[2] for row in rows}


def units(pid, proc="/proc"):
    # type: (int, str) -> List[str]
    """Return the parts of a process's control groups; the name of its systemd unit is one of them."""
    lines = read_text("{0}/{1}/cgroup".format(proc, pid)).splitlines()
    return [part for line in lines for part in line.split(":", 2)[-1].split("/") if part]


def service_unit(pid, proc="/proc"):
    # type: (int, str) -> Optional[str]
    """Return the name of a process's systemd service, or None."""
    services = [unit for unit in units(pid, proc) if unit.endswith(".service") and not unit.startswith("user@")]
    return services[-1] if services else None


def _is_contained(pid, proc):
    # type: (int, str) -> bool
    """Return whether a process has its own PID namespace, as in a container. False if the kernel does not report it."""
    try:
        return inspect(pid, "ns/pid", os.readlink, proc) != os.readlink(proc + "/self/ns/pid")
    except OSError:
        return False


def _describe(pid, name, proc):
    # type: (int, str, str) -> Optional[Dict[str, Any]]
    args = command_line(pid, proc)
    exe = _executable(pid, args[0], proc) if args else ""
    path = _path_named(name, original_path(exe), args) if exe else None
    if path is None:
        return None
    uid, gid = _owner("{0}/{1}".format(proc, pid))
    return {
        "pid": pid,
        "exe": path,
        "deleted": exe.endswith(DELETED),
        "args": mask_args(args),
        "user": user_name(uid),
        "group": group_name(gid),
        "started": _started(pid, proc),
    }


def _executable(pid, called, proc):
    # type: (int, str, str) -> str
    """Return a process's binary, "" if it has exited, or argv[0] if access is denied."""
    try:
        return inspect(pid, "exe", os.readlink, proc)
    except OSError as error:
        return called if error.errno in DENIED else ""


def _path_named(name, path, args):
    # type: (str, str, List[str]) -> Optional[str]
    """Return the path of a process's binary or script if it has this base name.

    A script's executable is its interpreter. Scripts below /etc are init scripts and do not count.
    """
    is_link = (
        os.path.basename(args[0]) == name and os.path.realpath(args[0]) == path
    )  # such as influxd -> influxd-1.8.10
    if os.path.basename(path) == name or is_link:
        return path
    script = args[1] if len(args) > 1 and INTERPRETER.match(os.path.basename(path)) else ""
    return script if os.path.basename(script) == name and not script.startswith("/etc/") else None


def _ids(status, key):
    # type: (str, str) -> Tuple[int, int]
    """Return the real and the effective Uid or Gid in the text of /proc/PID/status; -1 if the process has exited."""
    match = re.search(r"(?m)^" + key + r":\s+(\d+)\s+(\d+)", status)
    return (int(match.group(1)), int(match.group(2))) if match else (-1, -1)


def _owner(directory):
    # type: (str) -> Tuple[int, int]
    """Return the effective uid and gid of a process."""
    status = read_text(directory + "/status")
    return _ids(status, "Uid")[1], _ids(status, "Gid")[1]


def account_of(pid):
    # type: (int) -> List[int]
    return list(_owner("/proc/{0}".format(pid)))


def _started(pid, proc):
    # type: (int, str) -> Optional[float]
    """Return when a process started, as a Unix time that is the same in every call."""
    boot, found = numbers(read_text(proc + "/stat")).get("btime"), stat(pid, proc)
    return round(boot + found.ticks / os.sysconf("SC_CLK_TCK"), 2) if boot and found else None
