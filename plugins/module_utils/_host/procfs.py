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

from .. import _annotations as t  # noqa: F401
from .paths import os_path

MASK = "***"
SECRET_FLAG = re.compile(r"password|passwd|passphrase|secret|token|cookie|(^|[-_.])pass$", re.IGNORECASE)
SECRET_VARIABLE = re.compile(r"secret|password|pass$|pwd$|token|key", re.IGNORECASE)
URL_LOGIN = re.compile(r"(://[^/@:\s]*):[^/@\s]*@")
INTERPRETER = re.compile(r"^(python|pypy|perl|ruby|bash|dash|sh)[\d.]*$")
DELETED = " (deleted)"
DENIED = (errno.EACCES, errno.EPERM)
MOUNT_TABLE = "/proc/self/mountinfo"
LISTEN = "0A"
"""The state of a listening socket in the tables of /proc/net."""

# The columns of those tables.
_LOCAL_ADDRESS_COLUMN = 1
_STATE_COLUMN = 3
_INODE_COLUMN = 9
# The fields of /proc/PID/stat, counted from the one after the name.
_STATE_FIELD = 0
_PARENT_FIELD = 1
_START_TIME_FIELD = 19
# The fields of a line of the mount table, before its optional ones.
_DEVICE_FIELD = 2
_MOUNT_POINT_FIELD = 4
_MOUNT_OPTIONS_FIELD = 5
# From linux/time.h. Python has the name only from 3.7.
_CLOCK_BOOTTIME = 7

Mount = collections.namedtuple("Mount", ["point", "device", "type", "source", "options"])
"""device: as MAJOR:MINOR. options: a list, with those of the mount and those of its file system."""
Stat = collections.namedtuple("Stat", ["is_alive", "parent", "ticks"])
"""is_alive: False for a zombie. ticks: the start time in clock ticks since boot."""
Process = collections.namedtuple("Process", ["pid", "ticks", "started", "replaced"])
"""ticks: the start time in clock ticks since boot, which makes the pid unique. started: the same as Unix time.
replaced: the binary on disk has changed since the start, as after an installation.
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
    # type: (str, t.Callable[[], t.Any]) -> t.Any
    """Return read(), retrying as the owner of the process directory if root is denied.

    In a container without CAP_SYS_PTRACE, only a process's owner can inspect it.
    """
    try:
        return read()
    except (IOError, OSError) as error:
        if error.errno not in DENIED or os.geteuid() != 0:
            raise
    own_gid = os.getegid()
    uid, gid = _owner(directory)
    try:
        os.setegid(gid)
        os.seteuid(uid)
        return read()
    finally:
        os.seteuid(0)
        os.setegid(own_gid)


def inspect(pid, name, reader, proc="/proc"):
    # type: (t.Any, str, t.Callable[[str], t.Any], str) -> t.Any
    """Return reader("/proc/PID/NAME"). Raise EnvironmentError if the process has exited or access is denied."""
    directory = "{0}/{1}".format(proc, pid)
    return as_owner(directory, lambda: reader(os.path.join(directory, name)))


def try_inspect(pid, name, reader, proc="/proc"):
    # type: (t.Any, str, t.Callable[[str], t.Any], str) -> t.Any
    """Like inspect(), but return None instead of raising."""
    try:
        return inspect(pid, name, reader, proc)
    except EnvironmentError:
        return None


def variables(path):
    # type: (str) -> dict[str, str]
    """Read /proc/PID/environ, without masking."""
    environ = {}
    for entry in read(path).split("\0"):
        name, equals, value = entry.partition("=")
        if equals:
            environ[name] = value
    return environ


def descriptors(directory, reader=os.readlink):
    # type: (str, t.Callable[[str], t.Any]) -> dict[str, t.Any]
    """Read /proc/PID/fd: the target of each descriptor, by its number."""
    targets = {}
    for number in os.listdir(directory):
        try:
            targets[number] = reader(os.path.join(directory, number))
        except EnvironmentError as error:
            if error.errno in DENIED:  # otherwise it was closed since the listing
                raise
    return targets


def numbers(text):
    # type: (str) -> dict[str, int]
    """Parse the lines with a name and one number, as in /proc/meminfo. Sizes are in bytes."""
    values = {}
    for name, number, kilobytes in re.findall(r"^(\S+?):?\s+(\d+)( kB)?$", text, re.MULTILINE):
        values[name] = int(number) * 1024 if kilobytes else int(number)
    return values


def sockets(table, state=LISTEN):
    # type: (str, str) -> dict[str, tuple[str, int]]
    """Parse a table of /proc/net: the hexadecimal address and the port of each socket that is in a state.

    The keys are the sockets' names in /proc/PID/fd.
    """
    addresses = {}
    for line in table.splitlines()[1:]:
        row = line.split()
        if row[_STATE_COLUMN] == state:
            address, port = row[_LOCAL_ADDRESS_COLUMN].split(":")
            addresses["socket:[{0}]".format(row[_INODE_COLUMN])] = (address, int(port, 16))
    return addresses


def pids(proc="/proc"):
    # type: (str) -> list[int]
    return sorted(int(name) for name in os.listdir(proc) if name.isdigit())


def command_line(pid, proc="/proc"):
    # type: (int, str) -> list[str]
    """Return the non-empty arguments, without masking; none for a kernel thread or a process that has exited."""
    return [word for word in read_text("{0}/{1}/cmdline".format(proc, pid)).split("\0") if word]


def flag_value(args, name):
    # type: (list[str], str) -> str
    """Return the value of a flag with one or two dashes, or "". The last one counts."""
    value = ""
    for word, following in zip(args, args[1:] + [""]):
        flag, equals, attached = word.partition("=")
        if flag in ("-" + name, "--" + name):
            value = attached if equals else following
    return value


def open_files(pid, proc="/proc"):
    # type: (int, str) -> list[str]
    """Return the paths that a process has open or mapped, including deleted files. Raises like inspect()."""
    mapped = [os_path(path) for path in re.findall(r" (/.*)", inspect(pid, "maps", read, proc))]
    opened = inspect(pid, "fd", descriptors, proc).values()
    return [original_path(path) for path in set(mapped).union(opened)]


def original_path(target):
    # type: (str) -> str
    """Remove the kernel's mark from the path of a deleted file."""
    return target[: -len(DELETED)] if target.endswith(DELETED) else target


def stat(pid, proc="/proc"):
    # type: (int, str) -> t.Optional[Stat]
    """Parse /proc/PID/stat, or return None if the process is gone."""
    return parse_stat(read_text("{0}/{1}/stat".format(proc, pid)))


def parse_stat(text):
    # type: (str) -> t.Optional[Stat]
    """Parse the text of /proc/PID/stat, or return None if it is incomplete."""
    # The name is in parentheses, and may itself contain spaces and parentheses.
    after_name = text.rpartition(")")[2]
    fields = after_name.split()
    if len(fields) <= _START_TIME_FIELD:
        return None
    return Stat(
        is_alive=fields[_STATE_FIELD] not in "ZX",  # zombie or dead
        parent=int(fields[_PARENT_FIELD]),
        ticks=int(fields[_START_TIME_FIELD]),
    )


def process(pid):
    # type: (int) -> t.Optional[Process]
    """Identify a process, or return None if it is gone."""
    status = stat(pid)
    if status is None:
        return None
    # The boot time in /proc/stat is rounded to seconds, so it is derived from the clock instead.
    since_boot = _seconds_since_boot()
    boot_time = time.time() - since_boot
    # Callers wait until a process has a certain age, so its start must never be in the future.
    started = boot_time + min(status.ticks / os.sysconf("SC_CLK_TCK"), since_boot)
    try:
        is_replaced = os.readlink("/proc/{0}/exe".format(pid)).endswith(DELETED)
    except OSError:
        is_replaced = False
    return Process(pid, status.ticks, started, is_replaced)


def _seconds_since_boot():
    # type: () -> float
    """Read the clock that the start times of processes refer to. A time namespace shifts both alike."""
    # /proc/uptime is another clock in an LXC container: lxcfs counts it from the container's start.
    try:
        if hasattr(time, "clock_gettime"):
            return time.clock_gettime(_CLOCK_BOOTTIME)
        return _libc_clock(_CLOCK_BOOTTIME)
    except (ImportError, OSError):  # a Python 2.7 without ctypes, or Linux before 2.6.39
        return float(read("/proc/uptime").split()[0])


def _libc_clock(clock_id):
    # type: (int) -> float
    """Replace time.clock_gettime(), which Python 2.7 lacks."""
    import ctypes

    timespec = (ctypes.c_long * 2)()
    if ctypes.CDLL("librt.so.1").clock_gettime(clock_id, timespec) != 0:
        raise OSError("the kernel has no clock {0}".format(clock_id))
    seconds, nanoseconds = timespec
    return float(seconds + nanoseconds / 1e9)


def alive(known):
    # type: (Process) -> bool
    """Return whether the process still exists and its pid was not reused."""
    status = stat(known.pid)
    return status is not None and status.is_alive and status.ticks == known.ticks


def send_signal(known, number):
    # type: (Process, int) -> None
    """Signal a process, unless it has exited."""
    if not alive(known):
        return
    try:
        os.kill(known.pid, number)
    except OSError as error:
        if error.errno != errno.ESRCH:
            raise


def catches(pid, signal_number):
    # type: (int, int) -> bool
    """Return whether a process has a handler for a signal."""
    caught = re.search(r"SigCgt:\s*(\w+)", read_text("/proc/{0}/status".format(pid)))
    if not caught:
        return False
    bit = 1 << (signal_number - 1)
    return bool(int(caught.group(1), 16) & bit)


def listeners(pid="self"):
    # type: (t.Any) -> dict[str, int]
    """Return the port of each listening TCP socket in a process's network, by the socket's name in /proc/PID/fd."""
    ports = {}
    for protocol in ("tcp", "tcp6"):
        table = read_text("/proc/{0}/net/{1}".format(pid, protocol))
        for name, (_address, port) in sockets(table).items():
            ports[name] = port
    return ports


def serving(port):
    # type: (int) -> t.Optional[Process]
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
    # type: (int, str) -> list[int]
    """List a user's processes by real or effective id, without zombies."""
    owned = []
    for pid in pids(proc):
        status = read_text("{0}/{1}/status".format(proc, pid))
        if uid in _ids(status, "Uid") and not re.search(r"(?m)^State:\s+[ZX]", status):
            owned.append(pid)
    return owned


def mask_args(args):
    # type: (list[str]) -> list[str]
    """Return a command line without the values of password-like flags and without the passwords in URLs."""
    masked_args = []  # type: list[str]
    follows_secret_flag = False
    for arg in args:
        if follows_secret_flag:
            masked_args.append(MASK)
            follows_secret_flag = False
            continue
        flag, equals, _value = arg.partition("=")
        is_secret_flag = flag.startswith("-") and bool(SECRET_FLAG.search(flag))
        if is_secret_flag and equals:
            masked_args.append(flag + "=" + MASK)
        else:
            masked_args.append(mask_logins(arg))
            follows_secret_flag = is_secret_flag
    return masked_args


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
    # type: (int, str, str) -> t.Optional[dict[str, str]]
    """Return a process's variables that begin with prefix, with secrets masked; None if they cannot be read."""
    environ = try_inspect(pid, "environ", variables, proc)
    if environ is None:
        return None
    return masked(environ, prefix)


def masked(found, prefix):
    # type: (dict[str, str], str) -> dict[str, str]
    """Return those variables in found that begin with prefix, without secret values and the passwords in URLs."""
    selected = {}
    for name, value in found.items():
        if name.startswith(prefix):
            selected[name] = MASK if SECRET_VARIABLE.search(name) else mask_logins(value)
    return selected


def find(name, proc="/proc", contained=False):
    # type: (str, str, bool) -> list[dict[str, t.Any]]
    """Return the processes whose binary, or interpreted script, has this base name, oldest first.

    contained selects those in containers instead of the others.
    """
    descriptions = []
    for pid in pids(proc):
        description = _describe(pid, name, proc)
        if description and _is_contained(pid, proc) == contained:
            descriptions.append(description)
    return sorted(descriptions, key=_start_order)


def _start_order(description):
    # type: (dict[str, t.Any]) -> tuple[float, int]
    started = description["started"] or 0  # None if the process has just exited
    return started, description["pid"]


def mount_entries(path=None):
    # type: (t.Optional[str]) -> list[Mount]
    """Return the mount table, in which a mount hides the earlier ones at its point. proc(5) describes the format."""
    entries = []
    # Only these two separate, because the kernel does not escape the other whitespace of Unicode.
    for line in filter(None, read_text(path or MOUNT_TABLE).split("\n")):
        of_mount, _separator, of_file_system = line.partition(" - ")
        fields = of_mount.split(" ")
        file_system, source, shared_options = of_file_system.split(" ", 2)
        options = fields[_MOUNT_OPTIONS_FIELD].split(",") + shared_options.split(",")
        entry = Mount(
            point=unescaped(fields[_MOUNT_POINT_FIELD]),
            device=fields[_DEVICE_FIELD],
            type=file_system,
            source=unescaped(source),
            options=[unescaped(option) for option in options],
        )
        entries.append(entry)
    return entries


def unescaped(field):
    # type: (str) -> str
    """Decode the octal escapes of the mount table and of fstab, such as that of a blank."""
    return re.sub(r"\\([01][0-7]{2})", lambda code: chr(int(code.group(1), 8)), field)


def mounts(path=None):
    # type: (t.Optional[str]) -> dict[str, str]
    """Return the file system type of each mount point."""
    return {entry.point: entry.type for entry in mount_entries(path)}


def units(pid, proc="/proc"):
    # type: (int, str) -> list[str]
    """Return the parts of a process's control groups; the name of its systemd unit is one of them."""
    parts = []  # type: list[str]
    for line in read_text("{0}/{1}/cgroup".format(proc, pid)).splitlines():
        group_path = line.split(":", 2)[-1]  # the line is HIERARCHY:CONTROLLERS:PATH
        parts += [part for part in group_path.split("/") if part]
    return parts


def service_unit(pid, proc="/proc"):
    # type: (int, str) -> t.Optional[str]
    """Return the name of a process's systemd service, or None."""
    services = [unit for unit in units(pid, proc) if unit.endswith(".service") and not unit.startswith("user@")]
    return services[-1] if services else None


def _is_contained(pid, proc):
    # type: (int, str) -> bool
    """Return whether a process has another PID namespace than this one, as in a container. False if that is unknown."""
    try:
        return inspect(pid, "ns/pid", os.readlink, proc) != os.readlink(proc + "/self/ns/pid")
    except OSError:
        return False


def _describe(pid, name, proc):
    # type: (int, str, str) -> t.Optional[dict[str, t.Any]]
    """Return a process's entry in the result of find(), or None unless it runs the program with this base name."""
    args = command_line(pid, proc)
    if not args:
        return None
    exe = _executable(pid, args[0], proc)
    if not exe:
        return None
    path = _path_named(name, original_path(exe), args)
    if path is None:
        return None
    uid, gid = _owner("{0}/{1}".format(proc, pid))
    status = stat(pid, proc)
    return {
        "pid": pid,
        "ticks": status.ticks if status else None,  # unlike started, this stays when the clock is set
        "exe": path,
        "deleted": exe.endswith(DELETED),
        "args": mask_args(args),
        "user": user_name(uid),
        "group": group_name(gid),
        "started": _started(pid, proc),
    }


def _executable(pid, argv0, proc):
    # type: (int, str, str) -> str
    """Return a process's binary, "" if it has exited, or argv0 if access is denied."""
    try:
        return inspect(pid, "exe", os.readlink, proc)
    except OSError as error:
        return argv0 if error.errno in DENIED else ""


def _path_named(name, binary, args):
    # type: (str, str, list[str]) -> t.Optional[str]
    """Return the path of a process's binary or script if it has this base name."""
    if os.path.basename(binary) == name:
        return binary
    # It may have been started through a link, such as influxd -> influxd-1.8.10.
    if os.path.basename(args[0]) == name and os.path.realpath(args[0]) == binary:
        return binary
    # A script's binary is its interpreter.
    runs_script = len(args) > 1 and INTERPRETER.match(os.path.basename(binary))
    script = args[1] if runs_script else ""
    is_init_script = script.startswith("/etc/")
    if os.path.basename(script) == name and not is_init_script:
        return script
    return None


def _ids(status, key):
    # type: (str, str) -> tuple[int, int]
    """Return the real and the effective Uid or Gid in the text of /proc/PID/status; -1 if the process has exited."""
    match = re.search(r"(?m)^" + key + r":\s+(\d+)\s+(\d+)", status)
    if not match:
        return -1, -1
    return int(match.group(1)), int(match.group(2))


def _owner(directory):
    # type: (str) -> tuple[int, int]
    """Return the effective uid and gid of a process."""
    status = read_text(directory + "/status")
    _real_uid, uid = _ids(status, "Uid")
    _real_gid, gid = _ids(status, "Gid")
    return uid, gid


def account_of(pid):
    # type: (int) -> list[int]
    """Return the effective uid and gid of a process, or [-1, -1] if it has exited."""
    return list(_owner("/proc/{0}".format(pid)))


def _started(pid, proc):
    # type: (int, str) -> t.Optional[float]
    """Return when a process started, as a Unix time that is the same in every call. None if it is gone."""
    boot_time = numbers(read_text(proc + "/stat")).get("btime")
    status = stat(pid, proc)
    if not boot_time or not status:
        return None
    return round(boot_time + status.ticks / os.sysconf("SC_CLK_TCK"), 2)
