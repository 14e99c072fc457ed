# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The processes of a node, read from /proc, and the secrets in their command lines and environments."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import grp
import os
import pwd
import re

from ansible.module_utils.common.text.converters import to_native

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MASK = "***"
SECRET_FLAG = re.compile(r"password|passwd|passphrase|secret|token|cookie|(^|[-_.])pass$", re.IGNORECASE)
SECRET_VARIABLE = re.compile(r"secret|password|token|key", re.IGNORECASE)
URL_LOGIN = re.compile(r"(://[^/@:\s]*):[^/@\s]*@")
INTERPRETER = re.compile(r"^(python|pypy|perl|ruby|bash|dash|sh)[\d.]*$")
DELETED = " (deleted)"


def read_text(path):
    # type: (str) -> str
    """Return a file's text, or "" if it is unreadable: a process may exit during the inspection."""
    try:
        return read(path)
    except (IOError, OSError):
        return ""


def as_owner(directory, read):
    # type: (str, Callable[[], str]) -> str
    """Return read(), retrying as the owner of the process directory if root is denied.

    In a container without CAP_SYS_PTRACE, only a process's owner can inspect it.
    """
    try:
        return read()
    except (IOError, OSError) as error:
        if error.errno not in (errno.EACCES, errno.EPERM) or os.geteuid() != 0:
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


def mask_environment(environ):
    # type: (Dict[str, str]) -> Dict[str, str]
    """Mask the variables whose names suggest a secret."""
    return {name: MASK if SECRET_VARIABLE.search(name) else value for name, value in environ.items()}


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
    directory = "{0}/{1}".format(proc, pid)
    try:
        text = as_owner(directory, lambda: read(directory + "/environ"))
    except (IOError, OSError):
        return None
    pairs = [entry.partition("=") for entry in text.split("\0")]
    return mask_environment({name: value for name, equals, value in pairs if equals and name.startswith(prefix)})


def find(program, proc="/proc"):
    # type: (str, str) -> List[Dict[str, Any]]
    """Return the processes whose executable, or interpreted script, has the base name program, oldest first.

    Processes in containers are skipped.
    """
    found = [_process(int(name), program, proc) for name in os.listdir(proc) if name.isdigit()]
    own = [process for process in found if process and not _is_contained(process["pid"], proc)]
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
    directory = "{0}/{1}".format(proc, pid)
    try:
        return as_owner(directory, lambda: os.readlink(directory + "/ns/pid")) != os.readlink(proc + "/self/ns/pid")
    except OSError:
        return False


def _process(pid, program, proc):
    # type: (int, str, str) -> Optional[Dict[str, Any]]
    directory = "{0}/{1}".format(proc, pid)
    args = [arg for arg in read_text(directory + "/cmdline").split("\0") if arg]
    if not args:  # a kernel thread, or it ended
        return None
    exe = _executable(directory, args[0])
    if exe is None:
        return None
    path = _program_path(exe, args, program)
    if path is None:
        return None
    uid, gid = _owner(directory)
    return {
        "pid": pid,
        "exe": path,
        "deleted": exe.endswith(DELETED),
        "args": mask_args(args),
        "user": user_name(uid),
        "group": group_name(gid),
        "started": _started(directory, proc),
    }


def _executable(directory, called):
    # type: (str, str) -> Optional[str]
    """Return a process's binary, None if it has exited, or argv[0] if access is denied."""
    try:
        return as_owner(directory, lambda: os.readlink(directory + "/exe"))
    except OSError as error:
        return called if error.errno in (errno.EACCES, errno.EPERM) else None


def read(path):
    # type: (str) -> str
    """Return a file's text as the native str. Use read_text() if the file may be missing."""
    with open(path, "rb") as stream:
        return to_native(stream.read())


def _program_path(exe, args, program):
    # type: (str, List[str], str) -> Optional[str]
    """Return the path of a process's binary or script if its base name is program.

    A script's executable is its interpreter. Scripts below /etc are init scripts and do not count.
    """
    path = exe[: -len(DELETED)] if exe.endswith(DELETED) else exe
    is_link = os.path.basename(args[0]) == program and os.path.realpath(args[0]) == path  # such as influxd -> influxd-1.8.10
    if os.path.basename(path) == program or is_link:
        return path
    script = args[1] if len(args) > 1 and INTERPRETER.match(os.path.basename(path)) else ""
    return script if os.path.basename(script) == program and not script.startswith("/etc/") else None


def _owner(directory):
    # type: (str) -> Any
    """Return the effective uid and gid of a process."""
    status = read_text(directory + "/status")
    ids = [re.search(r"^" + key + r":\s+\d+\s+(\d+)", status, re.MULTILINE) for key in ("Uid", "Gid")]
    return tuple(int(match.group(1)) if match else -1 for match in ids)


def _started(directory, proc):
    # type: (str, str) -> Optional[float]
    """Return when a process started, in seconds since 1970: the 22nd field of its stat, in ticks since the boot."""
    boot = re.search(r"^btime (\d+)", read_text(proc + "/stat"), re.MULTILINE)
    fields = read_text(directory + "/stat").rpartition(")")[2].split()
    if not boot or len(fields) < 20:
        return None
    return round(int(boot.group(1)) + int(fields[19]) / os.sysconf("SC_CLK_TCK"), 2)
