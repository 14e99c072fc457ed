# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the resource limits that the service will have after the change. Nothing is written.

Under systemd, they come from its defaults, the unit and its drop-ins, as they are on disk. Otherwise the running server
shows what a start inherits. The ulimit commands of an init script or a start script apply on top. The package's unit
and scripts replace the installed ones unless those were edited, as in the swap.

A file or a value that is not understood is reported as a gap. Scripts are not run: every ulimit command counts,
whatever its condition. The limits of a slice or a container, and those that a script sets in other ways, are not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re
import resource

from ... import _annotations as t  # noqa: F401
from ..._host import procfs, unit_files
from ..._host.command import run_command
from ..._packages.queries import read_only_manager
from ..._runtime.current import runtime

UNLIMITED = float("inf")
SYSTEMD_UNLIMITED = 2**63 - 1
"""Old versions of systemctl print a number from here on for infinity."""
SCRIPT_BYTES = 1 << 16
"""A start command of this size or more is not taken for a script."""
BASH_FILE_SIZE_UNIT = 1024
"""bash counts a file's size in KiB, other shells in blocks."""
SIZE_EXPONENTS = {"": 0, "K": 1, "M": 2, "G": 3, "T": 4, "P": 5, "E": 6}

Kind = collections.namedtuple("Kind", ["label", "directives", "rlimit", "in_proc", "flags", "unit"])
"""A resource. A limit of the control group has no rlimit.

directives: its names in a unit, the current one first. in_proc: its row in /proc/PID/limits.
flags: the letters that select it in ulimit. unit: what the value of ulimit is multiplied by.
"""
OPEN_FILES = Kind("open files", ("LimitNOFILE",), resource.RLIMIT_NOFILE, "Max open files", "n", 1)
PROCESSES = Kind("processes", ("LimitNPROC",), resource.RLIMIT_NPROC, "Max processes", "up", 1)
ADDRESS_SPACE = Kind("address space", ("LimitAS",), resource.RLIMIT_AS, "Max address space", "v", 1024)
DATA = Kind("data size", ("LimitDATA",), resource.RLIMIT_DATA, "Max data size", "d", 1024)
FILE_SIZE = Kind("file size", ("LimitFSIZE",), resource.RLIMIT_FSIZE, "Max file size", "f", 512)
TASKS = Kind("tasks", ("TasksMax",), None, "", "", 1)
MEMORY = Kind("memory", ("MemoryMax", "MemoryLimit"), None, "", "", 1)
RLIMITS = (OPEN_FILES, PROCESSES, ADDRESS_SPACE, DATA, FILE_SIZE)
KINDS = RLIMITS + (TASKS, MEMORY)

Limit = collections.namedtuple("Limit", ["soft", "hard", "source"])
"""source: where it is set, in the words of a message."""
UnitFile = collections.namedtuple("UnitFile", ["path", "label"])
"""The file with the content that a unit or drop-in will have, and what a message calls it."""

ULIMIT = re.compile(r"(?m)(?:^|[;&|!]|\bif|\bthen)[ \t]*ulimit[ \t]+((?:-[A-Za-z]+[ \t]+)+)([^\s;&|]+)")
VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)(?::?[-=]([^}]*))?\})\Z")
SIZE = re.compile(r"(\d+(?:\.\d+)?) *([KMGTPE]?)B?\Z")


class ServiceLimits(object):
    """The limits of one service. read() finds them, with each source overriding the earlier ones.

    by_kind: a Limit for each kind that is known. gaps: why some may be other than that.
    package_dir: the unpacked package, or None. is_packaged: whether a file is as the installed package brought it.
    root: prefixes absolute paths in tests.
    """

    def __init__(self, params, package_dir, is_packaged, run=run_command, root=""):
        # type: (dict[str, t.Any], t.Optional[str], t.Callable[[str], bool], t.Callable[[list[str]], t.Any], str) -> None
        self.by_kind = {}  # type: dict[Kind, Limit]
        self.gaps = []  # type: list[str]
        self._params = params
        self._package_dir = package_dir
        self._is_packaged = is_packaged
        self._run = run
        self._root = root

    def read(self):
        # type: () -> ServiceLimits
        name = self._params["service"]
        shown = self._show([name])
        init_script = "{0}/etc/init.d/{1}".format(self._root, name)
        has_unit = unit_files.value(shown, "LoadState") == "loaded"
        if has_unit:
            self._read_unit(shown)
        else:
            self._read_process(RLIMITS)

        is_generated_unit = "SourcePath" in shown  # systemd has made it from the init script
        if os.path.isfile(init_script) and (not has_unit or is_generated_unit):
            self._read_init_script(init_script)
        elif not has_unit:
            self.gaps.append(
                "the service has neither a unit nor an init script, so the trial has the limits of the running server"
            )
        return self

    def _read_init_script(self, init_script):
        # type: (str) -> None
        """Apply the ulimit commands of the files that an init script sources, and then its own."""
        sourced = self._params["environment_files"]
        script = self._after_change(init_script, ["init.sh", "init.d/" + self._params["service"]])
        variables = unit_files.script_variables([script] + sourced)
        if not _is_script(script):
            self.gaps.append("{0} cannot be read as a script".format(init_script))
        for path in sourced:
            self._read_script(path, path, variables)
        self._read_script(script, init_script, variables)

    def _show(self, unit):
        # type: (list[str]) -> dict[str, list[str]]
        """Return the properties of a unit, or without one those of systemd."""
        return unit_files.properties(self._run(["systemctl", "show"] + unit).out)

    def _after_change(self, path, packaged_names):
        # type: (str, list[str]) -> str
        """Return the file that has the content which a path will have after the change.

        packaged_names: how its path in a package may end.
        """
        if not self._package_dir or not self._is_packaged(path):
            return path
        endings = tuple(os.sep + name for name in packaged_names)
        for directory, _directories, names in sorted(os.walk(self._package_dir)):
            for name in sorted(names):
                candidate = os.path.join(directory, name)
                if candidate.endswith(endings) and not os.path.islink(candidate):
                    return candidate
        return path

    def _read_unit(self, shown):
        # type: (dict[str, list[str]]) -> None
        """Apply systemd's defaults, the directives of a unit, and the ulimit commands of its start script."""
        unit = unit_files.value(shown, "Id")
        main_files = unit_files.fragment(shown, self._root)
        if not main_files or "[Service]" not in procfs.read_text(main_files[0]):
            gap = "the file of the unit {0} cannot be read, so the trial has the limits of the running server"
            self.gaps.append(gap.format(unit))
            self._read_process(RLIMITS)
            return
        files = [self._main_file_after_change(os.path.realpath(main_files[0]), unit)]
        files += [UnitFile(path, label=path) for path in unit_files.drop_ins(shown, self._root)]

        defaults = self._show([])
        for kind in KINDS:
            self._read_default(kind, defaults, shown)
            self._read_directives(kind, files, unit)

        directives = unit_files.directives([unit_file.path for unit_file in files], unit)
        commands = unit_files.commands(directives)
        if not commands:
            return
        first_command = commands[0]
        program = self._root + first_command[0]
        script = self._start_script(program)
        if script and "SourcePath" not in shown:  # read() applies the init script of a generated unit
            variables = unit_files.script_variables([script] + self._params["environment_files"])
            self._read_script(script, program, variables)

    def _main_file_after_change(self, installed, unit):
        # type: (str, str) -> UnitFile
        """Return the installed file of a unit, or the one with which the package replaces it."""
        if installed.startswith(self._root + "/etc/"):  # a unit in /etc hides that of any package
            return UnitFile(installed, label=installed)
        path = self._after_change(installed, [unit])
        return UnitFile(path, label=installed if path == installed else "the unit of the package")

    def _start_script(self, program):
        # type: (str) -> str
        """Return the file with the content of a unit's start command if that is a script, or else ""."""
        if os.path.isfile(program):
            path = self._after_change(program, [os.path.basename(program)])
        else:  # a new unit brings its script
            path = (self._package_dir or "") + program[len(self._root) :]
        is_small = os.path.isfile(path) and os.path.getsize(path) < SCRIPT_BYTES
        return path if is_small and _is_script(path) else ""

    def _read_default(self, kind, defaults, shown):
        # type: (Kind, dict[str, list[str]], dict[str, list[str]]) -> None
        """Set what applies without a directive. defaults: the properties of systemd. shown: those of the unit."""
        if kind == MEMORY:  # only a directive limits it
            return
        name = kind.directives[0]
        # Old versions of systemd do not show their defaults, but what the unit has now.
        for properties, key in ((defaults, "Default" + name), (shown, name)):
            hard = parse_amount(unit_files.value(properties, key))
            if hard is None:
                continue
            soft = parse_amount(unit_files.value(properties, key + "Soft"))
            if soft is None:
                soft = hard
            self.by_kind[kind] = Limit(soft, hard, "systemd's Default" + name)
            return
        if kind in RLIMITS:
            self._read_process([kind])

    def _read_directives(self, kind, files, unit):
        # type: (Kind, list[UnitFile], str) -> None
        """Apply the directives of a kind. A later file wins, and within a file the current name of the directive."""
        default = self.by_kind.get(kind)
        for unit_file in files:
            directives = unit_files.directives([unit_file.path], unit)
            for name in reversed(kind.directives):
                if name in directives:
                    source = "{0} in {1}".format(name, unit_file.label)
                    self._apply_directive(kind, unit_files.value(directives, name), source, default)

    def _apply_directive(self, kind, text, source, default):
        # type: (Kind, str, str, t.Optional[Limit]) -> None
        """Set a limit from the value of a directive. An empty value resets it to the default, if there is one."""
        if text:
            limit = self._parse_directive(kind, text, source)
            if limit:
                self.by_kind[kind] = limit
            else:
                self.gaps.append("{0} is not understood".format(source))
        elif default:
            self.by_kind[kind] = default
        else:
            self.by_kind.pop(kind, None)

    def _parse_directive(self, kind, text, source):
        # type: (Kind, str, str) -> t.Optional[Limit]
        """Return the limit for a value such as 1024, 1024:4096, 2G, 80% or infinity, or None."""
        if text.endswith("%"):
            percent = parse_amount(text[:-1])
            total = self._total(kind)
            if not percent or not total:
                return None
            amount = percent * total // 100
            return Limit(amount, amount, source)

        soft_text, _colon, hard_text = text.partition(":")
        soft = parse_amount(soft_text)
        hard = parse_amount(hard_text or soft_text)
        if soft is None or hard is None:
            return None
        return Limit(soft, hard, source)

    def _total(self, kind):
        # type: (Kind) -> t.Optional[float]
        """Return what a percentage refers to, or None if that is not known."""
        if kind == MEMORY:
            return procfs.numbers(procfs.read_text(self._root + "/proc/meminfo")).get("MemTotal")
        if kind != TASKS:
            return None
        maximums = []
        for name in ("pid_max", "threads-max"):
            maximum = parse_amount(procfs.read_text(self._root + "/proc/sys/kernel/" + name).strip())
            if maximum:
                maximums.append(maximum)
        return min(maximums) if maximums else None

    def _read_process(self, kinds):
        # type: (t.Sequence[Kind]) -> None
        """Take the limits of some kinds from the running server."""
        gap = "the limits of the running server cannot be read"
        table = procfs.read_text("{0}/proc/{1}/limits".format(self._root, self._params["process"]))
        for kind in kinds:
            row = re.search(r"(?m)^" + kind.in_proc + r" +(\d+|unlimited) +(\d+|unlimited)", table)
            if row:
                soft, hard = row.groups()
                self.by_kind[kind] = Limit(parse_amount(soft), parse_amount(hard), "that of the running server")
            elif gap not in self.gaps:
                self.gaps.append(gap)

    def _read_script(self, path, label, variables):
        # type: (str, str, dict[str, str]) -> None
        """Apply the ulimit commands of a file in their order. label: what a message calls the file."""
        text = procfs.read_text(path)
        first_line, _newline, _rest = text.partition("\n")
        is_bash = "bash" in first_line
        without_comments = re.sub(r"(?m)^[ \t]*#.*", "", text)
        for options, word in ULIMIT.findall(without_comments):
            amount = parse_amount(_expand(word, variables))
            source = "ulimit {0} in {1}".format(options.strip(), label)
            selected_kinds = [kind for kind in RLIMITS if set(kind.flags).intersection(options)]
            for kind in selected_kinds:
                if amount is None:
                    self.gaps.append("the value of {0} is not understood".format(source))
                    self._read_process([kind])
                    continue
                unit = BASH_FILE_SIZE_UNIT if kind == FILE_SIZE and is_bash else kind.unit
                self._set_by_ulimit(kind, amount * unit, options, source)

    def _set_by_ulimit(self, kind, amount, options, source):
        # type: (Kind, float, str, str) -> None
        """Set the soft limit for -S, the hard one for -H, and otherwise both."""
        before = self.by_kind.get(kind, Limit(UNLIMITED, UNLIMITED, ""))
        soft = amount
        hard = amount
        if "S" in options and "H" not in options:
            hard = before.hard
        elif "H" in options and "S" not in options:
            soft = before.soft
        self.by_kind[kind] = Limit(min(soft, hard), hard, source)


def _is_script(path):
    # type: (str) -> bool
    return procfs.read_text(path).startswith("#!")


def _expand(word, variables):
    # type: (str, dict[str, str]) -> str
    """Return the value of a word that may be $NAME, ${NAME} or ${NAME:-DEFAULT}; "" if it is unknown."""
    word = word.strip("\"'")
    variable = VARIABLE.match(word)
    if not variable:
        return word
    bare_name, braced_name, default = variable.groups()
    name = bare_name or braced_name
    value = variables.get(name) or default
    if not value:
        return ""
    # The value is expanded without its own variable, because a script may assign NAME=${NAME:-DEFAULT}.
    others = dict(variables)
    others.pop(name, None)
    return _expand(value, others)


def parse_amount(text):
    # type: (str) -> t.Optional[float]
    """Return a number that may have a binary suffix, UNLIMITED, or None."""
    if text in ("infinity", "unlimited"):
        return UNLIMITED
    size = SIZE.match(text)
    if not size:
        return None
    number, suffix = size.groups()
    amount = int(float(number) * 1024 ** SIZE_EXPONENTS[suffix])
    return UNLIMITED if amount >= SYSTEMD_UNLIMITED else amount


def of_service(params, package_dir):
    # type: (dict[str, t.Any], t.Optional[str]) -> ServiceLimits
    """Return the limits for the options of influxdb_trial."""

    def is_packaged(path):
        # type: (str) -> bool
        if not params["installed_package"]:
            return False
        manager = read_only_manager(params["package"].endswith(".rpm"), run_command)
        return manager.brought(params["installed_package"], path)

    limits = ServiceLimits(params, package_dir, is_packaged)
    if runtime().selection:  # the server runs in a container
        limits.gaps.append("a trial container does not get the limits of the server's container")
        return limits
    return limits.read()
