# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares a running service with how systemd would start it now. Read-only.

Changes to the unit, environment and limits take effect at the next start, which an upgrade triggers. Init scripts cannot be compared.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from . import procfs, unit_environment, unit_files

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

VARIABLE = re.compile(r"\$(\$)|\$\{(\w+)\}")
CLOCK_SLACK = 2.0
"""Seconds. The boot time, and so a process's start time, has a resolution of one second."""
EDITED = "{0} was changed since"
"""The difference for a configuration file. Only the product can tell whether a setting differs."""
COMPARED_WITH_PROCESS = ("User", "Group", "Environment", "EnvironmentFile", "UnsetEnvironment", "LimitNOFILE")
SUPERVISION = (
    "Restart",
    "Timeout",
    "StartLimit",
    "Kill",
    "Send",
    "Standard",
    "Syslog",
    "SuccessExit",
    "ExecReload",
    "X-",
)
"""Prefixes of the directives that do not affect how the server runs."""
SANDBOX = ("ProtectSystem", "ProtectHome", "ReadOnlyPaths", "InaccessiblePaths")
"""These can take files away from the server, and give it a mount namespace."""
SPELLINGS = {
    "true": "yes",
    "on": "yes",
    "1": "yes",
    "false": "no",
    "off": "no",
    "0": "no",
    "18446744073709551615": "infinity",
}


def differences(shown, process, run, root=""):
    # type: (Dict[str, List[str]], Dict[str, Any], Callable[[List[str]], Any], str) -> List[str]
    """Return how the next start would differ from the running process.

    A launcher script may change what systemd gives it, so a mismatch behind one counts only if a file was written since the start.
    """
    proc, unit = root + "/proc", unit_files.after_reload(shown, root)
    args, program = procfs.command_line(process["pid"], proc), start_command(unit)[0]
    is_direct = _is_server(root + program, root + process["exe"])
    then, found = unit_environment.of_unit(unit, run, root), list(_user(unit, shown, process, is_direct))
    if unit is not shown:
        then = dict(dict.fromkeys(unit_environment.of_unit(shown, run, root), ""), **then)
        found += _unloaded(unit, unit_files.properties(run(["systemctl", "show", unit_files.value(shown, "Id")]).out))
    if is_direct and args:
        found += _arguments(start_arguments(unit, then), args, process["exe"])
    now = procfs.try_inspect(process["pid"], "environ", procfs.variables, proc) or {}
    was_written = unit is not shown or _was_written(shown, process, root)
    if was_written or is_direct:
        found += _variables(then, now, is_direct and was_written)
        found += _limit(
            unit_files.value(unit, "LimitNOFILE"), procfs.read_text("{0}/{1}/limits".format(proc, process["pid"]))
        )
    if was_written:
        found += _sandbox(shown, process, proc)
    configs = re.findall(r"\0--?config[=\0](/[^\0]*)", "\0".join(args))
    return found + [EDITED.format(path) for path in configs if is_newer(path, process["started"])]


def is_newer(path, started):
    # type: (str, Optional[float]) -> bool
    """Return whether a file was modified after a process started. A copy can have a modification time in the future."""
    return (
        started is not None
        and os.path.isfile(path)
        and min(os.path.getmtime(path), os.path.getctime(path)) > started + CLOCK_SLACK
    )


def start_command(unit):
    # type: (Dict[str, List[str]]) -> List[str]
    return (unit_files.commands(unit) or [[""]])[0]


def start_arguments(unit, variables):
    # type: (Dict[str, List[str]], Dict[str, str]) -> List[str]
    """Return the arguments of the start command."""
    return expanded(start_command(unit)[1:], variables)


def expanded(words, variables):
    # type: (List[str], Dict[str, str]) -> List[str]
    """Expand the variables in a unit's command. $NAME is expanded only as a whole word, and then split (systemd.service(5))."""
    found = []  # type: List[str]
    for word in words:
        if re.match(r"\$\w+$", word):
            found += unit_files.words(variables.get(word[1:], ""))
        else:
            found.append(VARIABLE.sub(lambda match: match.group(1) or variables.get(match.group(2), ""), word))
    return found


def _is_server(program, exe):
    # type: (str, str) -> bool
    """A launcher can have the server's name."""
    if os.path.realpath(program) == os.path.realpath(exe):
        return True
    try:
        with open(program, "rb") as stream:
            is_script = stream.read(2) == b"#!"
    except EnvironmentError:
        is_script = False
    return not is_script and os.path.basename(program) == os.path.basename(exe)


def _was_written(shown, process, root):
    # type: (Dict[str, List[str]], Dict[str, Any], str) -> bool
    """Return whether a file of the unit was written, moved or removed since the start."""
    exact = None if root else procfs.process(process["pid"])
    started = exact.started + 0.02 if exact else process["started"] or 0  # two clock ticks
    paths = (
        unit_files.fragment(shown, root) + unit_files.drop_ins(shown, root) + unit_files.environment_files(shown, root)
    )
    paths += [os.path.join(root + one, unit_files.value(shown, "Id") + ".d") for one in unit_files.DIRECTORIES]
    return any(os.path.getctime(path) > started for path in paths if os.path.exists(path))


def _unloaded(unit, loaded):
    # type: (Dict[str, List[str]], Dict[str, List[str]]) -> List[str]
    """Name the other directives on disk that are not among the loaded properties."""
    keys = [key for key in sorted(unit) if key not in COMPARED_WITH_PROCESS and not key.startswith(SUPERVISION)]
    names = [key for key in keys if _normalized(unit, key) != _normalized(loaded, key)]
    return ["{0} in its unit may change with systemctl daemon-reload".format(", ".join(names))] if names else []


def _normalized(unit, key):
    # type: (Dict[str, List[str]], str) -> Any
    if key.startswith("Exec"):
        return unit_files.commands(unit, key)
    text = " ".join(unit.get(key, [])) if key.endswith(("Paths", "Groups")) else unit_files.value(unit, key)
    text = re.sub(r"^(\d+)([KMGT])$", lambda size: str(int(size.group(1)) * 1024 ** " KMGT".index(size.group(2))), text)
    return {
        SPELLINGS.get(word, word).lstrip("0") for word in unit_files.words(text.lower().replace("/var/run/", "/run/"))
    }


def _sandbox(shown, process, proc):
    # type: (Dict[str, List[str]], Dict[str, Any], str) -> List[str]
    names = [key for key in SANDBOX if unit_files.value(shown, key) not in ("", "no")]
    own, host = (procfs.try_inspect(pid, "ns/mnt", os.readlink, proc) for pid in (process["pid"], 1))
    return ["it runs without {0} of its unit".format(", ".join(names))] if names and own and own == host else []


def _user(unit, shown, process, is_direct):
    # type: (Dict[str, List[str]], Dict[str, List[str]], Dict[str, Any], bool) -> Iterator[str]
    if not is_direct and all(unit_files.value(one, "User") in ("", "root", "0") for one in (unit, shown)):
        return  # the launcher may drop its privileges
    for key, name, named in (("User", "user", procfs.user_name), ("Group", "group", procfs.group_name)):
        wanted = unit_files.value(unit, key) or ("root" if key == "User" and shown.get(key) else process[name])
        if process[name] not in (wanted, named(int(wanted)) if wanted.isdigit() else wanted):
            yield "it runs as {0} {1}, and would start as {2}".format(name, process[name], wanted)


def _arguments(wanted, args, exe):
    # type: (List[str], List[str], str) -> List[str]
    names, name = [os.path.basename(word) for word in args], os.path.basename(exe)
    running = args[names.index(name) + 1 if name in names else 1 :]
    if " ".join(wanted).split() == " ".join(running).split():
        return []
    reported = [" ".join(procfs.mask_args(words)) or "no arguments" for words in (running, wanted)]
    return ["it runs with {0}, and would start with {1}".format(*reported)]


def _variables(then, now, is_exact):
    # type: (Dict[str, str], Dict[str, str], bool) -> List[str]
    """Compare the environment if it is readable. Values may be secret, so only those of switches are reported.

    Unless is_exact, a value may have been extended: by a launcher, or by the words that an old systemctl shows without quotes.
    """
    pattern = r"\A{0}\Z" if is_exact else r"(?:\A|[\s:,;]){0}(?:\Z|[\s:,;])"
    changed = [
        name for name in sorted(then) if now and not re.search(pattern.format(re.escape(then[name])), now.get(name, ""))
    ]
    switches = [name for name in changed if then[name].lower() in ("true", "false")]
    others = [name for name in changed if name not in switches]
    found = ["{0} would become {1}".format(name, then[name]) for name in switches]
    return found + (["{0} would change".format(", ".join(others))] if others else [])


def _limit(stated, limits):
    # type: (str, str) -> List[str]
    match, wanted = re.search(r"^Max open files\s+(\d+)", limits, re.MULTILINE), stated.rpartition(":")[2]
    if not match or not wanted.isdigit() or int(wanted) >= int(match.group(1)):
        return []
    return ["its open file limit is {0}, and would be {1}".format(match.group(1), wanted)]
