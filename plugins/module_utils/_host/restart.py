# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares a running service with how systemd would start it now. Read-only.

Changes to the unit, environment and limits take effect at the next start, which an upgrade triggers. This finds another
user or group, other arguments or variables, a lower limit of open files, a new sandbox, other directives that systemd
has not loaded, and an edited configuration file. Of the variables' values, only true and false are reported.

A launcher script may change what systemd gives it. Behind one, the arguments are not compared, and the variables and
the limit only if a file of the unit has changed since the start. Init scripts cannot be compared at all.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._evidence import Remark, sentences_of, subjects_of
from . import procfs, unit_environment, unit_files

VARIABLE = re.compile(r"\$(\$)|\$\{(\w+)\}")
"""In a unit's command: $$, which stands for a dollar sign, or ${NAME}."""
TWO_CLOCK_TICKS = 0.02
CLOCK_SLACK = 2.0
"""Seconds. The boot time, and so a process's start time, has a resolution of one second."""
EDITED = "{0} was changed since"
"""The difference for a configuration file. Only the product can tell whether a setting differs."""
ACCOUNT_DIFFERS = "it runs as {0} {1}, and would start as {2}"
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
"""One spelling for the values that a directive and systemctl show may spell differently."""
SIZE_FACTORS = {"K": 1024, "M": 1024**2, "G": 1024**3, "T": 1024**4}
ROOT_USERS = ("", "root", "0")
"""The values of User= with which a service starts as root."""


def differences(shown, process, run, root=""):
    # type: (dict[str, list[str]], dict[str, t.Any], t.Callable[[list[str]], t.Any], str) -> list[Remark]
    """Return how the next start would differ from the running process. shown: the unit's properties."""
    proc = root + "/proc"
    pid = process["pid"]
    unit = unit_files.after_reload(shown, root)
    needs_reload = unit is not shown
    args = procfs.command_line(pid, proc)
    starts_server_directly = _is_server(root + start_command(unit)[0], root + process["exe"])
    next_variables = unit_environment.of_unit(unit, run, root)

    remarks = list(_account_differences(unit, shown, process, starts_server_directly))
    if needs_reload:
        # A variable that the reload removes is compared as empty.
        for name in unit_environment.of_unit(shown, run, root):
            next_variables.setdefault(name, "")
        all_properties = unit_files.properties(run(["systemctl", "show", unit_files.value(shown, "Id")]).out)
        remarks += _unloaded_directives(unit, all_properties)
    if starts_server_directly and args:
        remarks += _argument_differences(start_arguments(unit, next_variables), args, process["exe"])

    running_variables = procfs.try_inspect(pid, "environ", procfs.variables, proc) or {}
    has_unit_changed = needs_reload or _has_unit_file_changed(shown, process, root)
    if has_unit_changed or starts_server_directly:
        is_exact = has_unit_changed and starts_server_directly
        remarks += _variable_differences(next_variables, running_variables, is_exact)
        limits = procfs.read_text("{0}/{1}/limits".format(proc, pid))
        remarks += _lower_open_file_limit(unit_files.value(unit, "LimitNOFILE"), limits)
    if has_unit_changed:
        remarks += _new_sandbox(shown, pid, proc)

    # The absolute paths that follow -config or --config, after "=" or as the next argument.
    config_files = re.findall(r"\0--?config[=\0](/[^\0]*)", "\0".join(args))
    remarks += [edited(path) for path in config_files if is_newer(path, process["started"])]
    return remarks


def record(prevented, remarks):
    # type: (list[str], list[Remark]) -> dict[str, list[str]]
    """Return the item restart of a service, given why it cannot start and how its next start differs."""
    result = {"prevented": prevented, "differs": sentences_of(remarks)}
    if remarks:
        result["subjects"] = subjects_of(remarks)
    return result


def edited(path):
    # type: (str) -> Remark
    return Remark(EDITED.format(path), ["edited|" + path])


def is_newer(path, started):
    # type: (str, t.Optional[float]) -> bool
    """Return whether a file was modified after a process started. False if either is gone."""
    if started is None or not os.path.isfile(path):
        return False
    # A copy can have a modification time in the future.
    modified = min(os.path.getmtime(path), os.path.getctime(path))
    return modified > started + CLOCK_SLACK


def start_command(unit):
    # type: (dict[str, list[str]]) -> list[str]
    """Return the program and the arguments of the first ExecStart, or [""] if there is none."""
    commands = unit_files.commands(unit)
    return commands[0] if commands else [""]


def start_arguments(unit, variables):
    # type: (dict[str, list[str]], dict[str, str]) -> list[str]
    """Return the arguments of the start command."""
    return expanded(start_command(unit)[1:], variables)


def expanded(words, variables):
    # type: (list[str], dict[str, str]) -> list[str]
    """Expand the variables in a unit's command, as in systemd.service(5). An unknown variable is empty."""

    def replacement(match):
        # type: (t.Any) -> str
        dollar_sign, name = match.groups()
        return dollar_sign or variables.get(name, "")

    arguments = []  # type: list[str]
    for word in words:
        if re.match(r"\$\w+$", word):
            # $NAME is expanded only as a whole word, and its value is then split.
            arguments += unit_files.words(variables.get(word[1:], ""))
        else:
            arguments.append(VARIABLE.sub(replacement, word))
    return arguments


def _is_server(program, exe):
    # type: (str, str) -> bool
    """Return whether a unit's program is the server's binary, and not a launcher."""
    if os.path.realpath(program) == os.path.realpath(exe):
        return True
    try:
        with open(program, "rb") as stream:
            is_script = stream.read(2) == b"#!"
    except EnvironmentError:
        is_script = False
    # The name alone is not enough, because a launcher script can have the server's name.
    return not is_script and os.path.basename(program) == os.path.basename(exe)


def _has_unit_file_changed(shown, process, root):
    # type: (dict[str, list[str]], dict[str, t.Any], str) -> bool
    """Return whether a file of the unit was written, moved or removed since the start."""
    # procfs.process() has a more exact start time, but only for the real /proc.
    exact = None if root else procfs.process(process["pid"])
    if exact:
        started = exact.started + TWO_CLOCK_TICKS
    else:
        started = process["started"] or 0
    paths = unit_files.fragment(shown, root)
    paths += unit_files.drop_ins(shown, root)
    paths += unit_files.environment_files(shown, root)
    # The removal of a drop-in shows in its directory.
    for directory in unit_files.DIRECTORIES:
        paths.append(os.path.join(root + directory, unit_files.value(shown, "Id") + ".d"))
    return any(os.path.getctime(path) > started for path in paths if os.path.exists(path))


def _unloaded_directives(unit, loaded):
    # type: (dict[str, list[str]], dict[str, list[str]]) -> list[Remark]
    """Report the directives on disk that differ from the loaded properties, and that no other check covers."""
    keys = [key for key in sorted(unit) if key not in COMPARED_WITH_PROCESS and not key.startswith(SUPERVISION)]
    differing = [key for key in keys if _normalized(unit, key) != _normalized(loaded, key)]
    if not differing:
        return []
    sentence = "{0} in its unit may change with systemctl daemon-reload".format(", ".join(differing))
    return [Remark(sentence, ["directive|" + key for key in differing])]


def _normalized(unit, key):
    # type: (dict[str, list[str]], str) -> t.Any
    """Return a setting in a form in which a directive and its property can be compared."""
    if key.startswith("Exec"):
        return unit_files.commands(unit, key)
    is_list = key.endswith(("Paths", "Groups"))
    text = " ".join(unit.get(key, [])) if is_list else unit_files.value(unit, key)
    text = re.sub(r"^(\d+)([KMGT])$", _size_in_bytes, text)
    text = text.lower().replace("/var/run/", "/run/")
    # Without leading zeros, the mode 027 equals 0027.
    return {SPELLINGS.get(word, word).lstrip("0") for word in unit_files.words(text)}


def _size_in_bytes(match):
    # type: (t.Any) -> str
    number, suffix = match.groups()
    return str(int(number) * SIZE_FACTORS[suffix])


def _new_sandbox(shown, pid, proc):
    # type: (dict[str, list[str]], int, str) -> list[Remark]
    """Report the unit's SANDBOX settings if the process still shares the mount namespace of init."""
    settings = [key for key in SANDBOX if unit_files.value(shown, key) not in ("", "no")]
    namespace = procfs.try_inspect(pid, "ns/mnt", os.readlink, proc)
    host_namespace = procfs.try_inspect(1, "ns/mnt", os.readlink, proc)
    if settings and namespace and namespace == host_namespace:
        sentence = "it runs without {0} of its unit".format(", ".join(settings))
        return [Remark(sentence, ["sandbox|" + key for key in settings])]
    return []


def _account_differences(unit, shown, process, starts_server_directly):
    # type: (dict[str, list[str]], dict[str, list[str]], dict[str, t.Any], bool) -> t.Iterator[Remark]
    """Report another user or group. unit is the unit after a reload, and shown the one that is loaded."""
    next_user = unit_files.value(unit, "User")
    is_root_unit = next_user in ROOT_USERS and unit_files.value(shown, "User") in ROOT_USERS
    if is_root_unit and not starts_server_directly:
        return  # the launcher may drop its privileges
    if not next_user and shown.get("User"):  # the reload removes User=
        next_user = "root"
    if next_user and not _is_same_account(process["user"], next_user, procfs.user_name):
        yield Remark(ACCOUNT_DIFFERS.format("user", process["user"], next_user), ["user|" + next_user])
    next_group = unit_files.value(unit, "Group")
    if next_group and not _is_same_account(process["group"], next_group, procfs.group_name):
        yield Remark(ACCOUNT_DIFFERS.format("group", process["group"], next_group), ["group|" + next_group])


def _is_same_account(running, stated, name_of_id):
    # type: (str, str, t.Callable[[int], str]) -> bool
    """Return whether a process's user or group is the one that a unit states, by name or by id."""
    if running == stated:
        return True
    return stated.isdigit() and running == name_of_id(int(stated))


def _argument_differences(next_arguments, command_line, exe):
    # type: (list[str], list[str], str) -> list[Remark]
    """Report other arguments than those that follow the server's name in its command line."""
    base_names = [os.path.basename(word) for word in command_line]
    server_name = os.path.basename(exe)
    # The name of a script is the second word, after that of its interpreter.
    server_position = base_names.index(server_name) if server_name in base_names else 0
    running_arguments = command_line[server_position + 1 :]
    # systemctl does not show quotes, so only the words are compared.
    if " ".join(next_arguments).split() == " ".join(running_arguments).split():
        return []
    sentence = "it runs with {0}, and would start with {1}".format(_masked(running_arguments), _masked(next_arguments))
    return [Remark(sentence, ["arguments|" + _masked(next_arguments)])]


def _masked(arguments):
    # type: (list[str]) -> str
    return " ".join(procfs.mask_args(arguments)) or "no arguments"


def _variable_differences(next_variables, running_variables, is_exact):
    # type: (dict[str, str], dict[str, str], bool) -> list[Remark]
    """Report the variables that would get another value.

    Unless is_exact, the running value need only contain the next one. It may have been extended by a launcher, or by
    the words that an old systemctl shows without quotes.
    """
    if not running_variables:  # the environment cannot be read
        return []
    pattern = r"\A{0}\Z" if is_exact else r"(?:\A|[\s:,;]){0}(?:\Z|[\s:,;])"
    remarks = []
    without_value = []
    for name, value in sorted(next_variables.items()):
        if re.search(pattern.format(re.escape(value)), running_variables.get(name, "")):
            continue
        # Values may be secret, so only those of switches are reported.
        if value.lower() in ("true", "false"):
            remarks.append(Remark("{0} would become {1}".format(name, value), ["variable|{0}|{1}".format(name, value)]))
        else:
            without_value.append(name)
    if without_value:
        sentence = "{0} would change".format(", ".join(without_value))
        remarks.append(Remark(sentence, ["variable|" + name for name in without_value]))
    return remarks


def _lower_open_file_limit(stated, limits):
    # type: (str, str) -> list[Remark]
    """Report a LimitNOFILE, which may be SOFT:HARD, below the soft limit in the text of /proc/PID/limits."""
    match = re.search(r"^Max open files\s+(\d+)", limits, re.MULTILINE)
    next_limit = stated.rpartition(":")[2]
    if not match or not next_limit.isdigit():
        return []
    running_limit = match.group(1)
    if int(next_limit) >= int(running_limit):
        return []
    sentence = "its open file limit is {0}, and would be {1}".format(running_limit, next_limit)
    return [Remark(sentence, ["open-files|" + next_limit])]
