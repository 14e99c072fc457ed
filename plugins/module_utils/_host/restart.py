# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares a running service with how systemd would start it now. Read-only.

Changes to the unit, environment and limits take effect at the next start, which an upgrade triggers. Init scripts cannot be compared.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import re
import shlex

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs

try:
    from typing import Any, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

VARIABLE = re.compile(r"\$(?:\{(\w+)\}|(\w+))")
UNIT_DIRECTORIES = [parent + "/systemd/system" for parent in ("/etc", "/run", "/usr/local/lib", "/lib", "/usr/lib")]
"""In order of precedence (systemd.unit(5))."""
CLOCK_SLACK = 2.0
"""Seconds. The boot time, and so a process's start time, has a resolution of one second."""


def start_blockers(shown, root=""):
    # type: (Dict[str, str], str) -> List[str]
    """Return the reasons why the service cannot start. shown: the unit's properties."""
    executable = _executable(shown)
    found = []
    if any(shown.get(name, "").startswith("masked") for name in ("LoadState", "UnitFileState")):
        found.append("its unit is masked")
    if executable and not os.access(root + executable, os.X_OK):
        found.append("its start command {0} does not exist or is not executable".format(executable))
    return found


def drop_ins(shown, root=""):
    # type: (Dict[str, str], str) -> Dict[str, str]
    """Return the drop-ins that the unit has after a reload, by file name."""
    patterns = [os.path.join(root + one, shown.get("Id", "") + ".d", "*.conf") for one in reversed(UNIT_DIRECTORIES)]
    paths = [root + path for path in shown.get("DropInPaths", "").split()] + [path for one in patterns for path in glob.glob(one)]
    return {os.path.basename(path): path for path in paths if os.path.exists(path)}


def is_stale(shown, root=""):
    # type: (Dict[str, str], str) -> bool
    """NeedDaemonReload misses the drop-ins in a new directory."""
    known = [os.path.basename(path) for path in shown.get("DropInPaths", "").split()]
    new = [path for name, path in drop_ins(shown, root).items() if name not in known and os.path.getsize(path)]
    return shown.get("NeedDaemonReload") == "yes" or bool(new)


def differences(shown, files, process, proc="/proc", root=""):
    # type: (Dict[str, str], List[str], Dict[str, Any], str, str) -> List[str]
    """Return how the next start would differ from the running process. files: the environment files."""
    if is_stale(shown, root):
        return ["its unit or a drop-in was changed since the last systemctl daemon-reload"]
    args = procfs.command_line(process["pid"], proc)
    then = environment(shown.get("Environment", ""), files)
    found = list(_user(shown, process))
    found += _arguments(shown, then, args, process["exe"])
    found += _variables(then, procfs.try_inspect(process["pid"], "environ", procfs.variables, proc) or {})
    found += _limit(shown.get("LimitNOFILE", ""), procfs.read_text("{0}/{1}/limits".format(proc, process["pid"])))
    return found + ["{0} was changed since".format(path) for path in _newer(args, process["started"])]


def environment(stated, files):
    # type: (str, List[str]) -> Dict[str, str]
    """Return the variables that the unit gives to its process: those of Environment=, then those of its files (systemd.exec(5))."""
    found = dict(entry.partition("=")[::2] for entry in _split(stated))
    for path in files:
        lines = [line.strip() for line in procfs.read_text(path).splitlines()]
        for name, equals, value in (line.partition("=") for line in lines if not line.startswith(("#", ";"))):
            if equals:
                found[name.strip()] = _unquoted(value.strip())
    return found


def _unquoted(value):
    # type: (str) -> str
    return value[1:-1] if len(value) > 1 and value[0] == value[-1] and value[0] in "\"'" else value


def _split(text):
    # type: (str) -> List[str]
    try:
        return shlex.split(text)
    except ValueError:  # an unbalanced quote
        return text.split()


def start_command(shown):
    # type: (Dict[str, str]) -> List[str]
    """Return the start command in { path=... ; argv[]=... ; ... }."""
    match = re.search(r"argv\[\]=(.*?) ;", shown.get("ExecStart", "") + " ;")
    return match.group(1).split() if match else []


def start_arguments(shown, variables):
    # type: (Dict[str, str], Dict[str, str]) -> List[str]
    """Return the arguments of the start command with its variables expanded."""
    return _split(VARIABLE.sub(lambda match: variables.get(match.group(1) or match.group(2), ""), " ".join(start_command(shown)[1:])))


def _executable(shown):
    # type: (Dict[str, str]) -> str
    words = start_command(shown)
    return words[0].lstrip("@-:+!") if words else ""


def _user(shown, process):
    # type: (Dict[str, str], Dict[str, Any]) -> Iterator[str]
    for key, name, named in (("User", "user", procfs.user_name), ("Group", "group", procfs.group_name)):
        wanted = shown.get(key) or process[name]
        if process[name] not in (wanted, named(int(wanted)) if wanted.isdigit() else wanted):
            yield "it runs as {0} {1}, and would start as {2}".format(name, process[name], wanted)


def _arguments(shown, then, args, exe):
    # type: (Dict[str, str], Dict[str, str], List[str], str) -> List[str]
    """Compare the command lines, unless a wrapper script starts the server."""
    names = [os.path.basename(word) for word in args]
    name = os.path.basename(exe)
    if not args or os.path.basename(_executable(shown)) != name:
        return []
    wanted, running = start_arguments(shown, then), args[names.index(name) + 1 if name in names else 1 :]
    if wanted == running:
        return []
    reported = [" ".join(procfs.mask_args(words)) or "no arguments" for words in (running, wanted)]
    return ["it runs with {0}, and would start with {1}".format(*reported)]


def _variables(then, now):
    # type: (Dict[str, str], Dict[str, str]) -> List[str]
    """Compare the environment if it is readable. Values may be secret, so only those of switches are reported."""
    changed = [name for name in sorted(then) if now and now.get(name, "") != then[name]]
    switches = [name for name in changed if then[name].lower() in ("true", "false")]
    others = [name for name in changed if name not in switches]
    found = ["{0} would become {1}".format(name, then[name]) for name in switches]
    return found + (["{0} would change".format(", ".join(others))] if others else [])


def _limit(wanted, limits):
    # type: (str, str) -> List[str]
    match = re.search(r"^Max open files\s+(\d+)", limits, re.MULTILINE)
    if not match or not wanted.isdigit() or int(wanted) >= int(match.group(1)):
        return []
    return ["its open file limit is {0}, and would be {1}".format(match.group(1), wanted)]


def _newer(args, started):
    # type: (List[str], Optional[float]) -> List[str]
    """Return the files among the arguments, such as the configuration, that were changed after the start."""
    paths = [word.rpartition("=")[2] for word in args[1:]]
    files = [path for path in paths if path.startswith("/") and os.path.isfile(path)]
    return [path for path in files if started is not None and os.stat(path).st_mtime > started + CLOCK_SLACK]
