# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the resource limits that the service will have after the change. Read-only; `root` prefixes absolute paths in tests.

Under systemd, they come from its defaults, the unit and its drop-ins, as they are on disk. Otherwise the running server shows what a
start inherits. The ulimit commands of an init script or a start script apply on top. The package's unit and scripts replace the
installed ones unless those were edited, as in the swap.

The limits of a slice or a container, and those that a script sets in other ways, are not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re
import resource

from ..._host import procfs, unit_files
from ..._host.command import run_command
from ..._packages.queries import read_only_manager
from ..._runtime.current import runtime

try:
    from typing import Any, Callable, Dict, List, Optional, Sequence, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

UNLIMITED = float("inf")
SYSTEMD_UNLIMITED = 2**63 - 1
"""Old versions of systemctl print a number from here on for infinity."""
SCRIPT_BYTES = 1 << 16

Kind = collections.namedtuple("Kind", ["label", "directives", "rlimit", "in_proc", "flags", "unit"])
"""directives: its names in a unit, the current one first. flags and unit: those of ulimit. A limit of the control group has no rlimit."""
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

ULIMIT = re.compile(r"(?m)(?:^|[;&|!]|\bif|\bthen)[ \t]*ulimit[ \t]+((?:-[A-Za-z]+[ \t]+)+)([^\s;&|]+)")
VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)(?::?[-=]([^}]*))?\})\Z")
SIZE = re.compile(r"(\d+(?:\.\d+)?) *([KMGTPE]?)B?\Z")


class ServiceLimits(object):
    """by_kind: a Limit for each kind that is known. gaps: why some may be other than that.

    package_dir: the unpacked package, or None. is_packaged: whether a file is as the installed package brought it.
    """

    def __init__(self, params, package_dir, is_packaged, run=run_command, root=""):
        # type: (Dict[str, Any], Optional[str], Callable[[str], bool], Callable[[List[str]], Any], str) -> None
        self.by_kind = {}  # type: Dict[Kind, Limit]
        self.gaps = []  # type: List[str]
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

        if os.path.isfile(init_script) and (not has_unit or "SourcePath" in shown):
            sourced = self._params["environment_files"]
            script = self._after_change(init_script, ["init.sh", "init.d/" + name])
            variables = unit_files.script_variables([script] + sourced)
            if not procfs.read_text(script).startswith("#!"):
                self.gaps.append("{0} cannot be read as a script".format(init_script))
            for path in sourced:
                self._read_script(path, path, variables)
            self._read_script(script, init_script, variables)
        elif not has_unit:
            self.gaps.append(
                "the service has neither a unit nor an init script, so the trial has the limits of the running server"
            )
        return self

    def _show(self, unit):
        # type: (List[str]) -> Dict[str, List[str]]
        """Return the properties of a unit, or without one those of systemd."""
        return unit_files.properties(self._run(["systemctl", "show"] + unit).out)

    def _after_change(self, path, packaged_names):
        # type: (str, List[str]) -> str
        """Return the file that has the content which a path will have. packaged_names: how its path in a package may end."""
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
        # type: (Dict[str, List[str]]) -> None
        unit = unit_files.value(shown, "Id")
        main_files = unit_files.fragment(shown, self._root)
        if not main_files or "[Service]" not in procfs.read_text(main_files[0]):
            self.gaps.append(
                "the file of the unit {0} cannot be read, so the trial has the limits of the running server".format(
                    unit
                )
            )
            self._read_process(RLIMITS)
            return
        main = os.path.realpath(main_files[0])
        # A unit in /etc hides that of any package.
        content = main if main.startswith(self._root + "/etc/") else self._after_change(main, [unit])
        sources = [(content, main if content == main else "the unit of the package")]
        sources += [(path, path) for path in unit_files.drop_ins(shown, self._root)]

        defaults = self._show([])
        for kind in KINDS:
            self._read_default(kind, defaults, shown)
            self._read_directives(kind, sources, unit)

        directives = unit_files.directives([path for path, _name in sources], unit)
        for command in unit_files.commands(directives)[:1]:
            program = self._root + command[0]
            script = self._start_script(program)
            if script and "SourcePath" not in shown:
                variables = unit_files.script_variables([script] + self._params["environment_files"])
                self._read_script(script, program, variables)

    def _start_script(self, program):
        # type: (str) -> str
        """Return the file with the content of a unit's start command, if that is a script."""
        if os.path.isfile(program):
            path = self._after_change(program, [os.path.basename(program)])
        else:  # a new unit brings its script
            path = (self._package_dir or "") + program[len(self._root) :]
        is_small = os.path.isfile(path) and os.path.getsize(path) < SCRIPT_BYTES
        return path if is_small and procfs.read_text(path).startswith("#!") else ""

    def _read_default(self, kind, defaults, shown):
        # type: (Kind, Dict[str, List[str]], Dict[str, List[str]]) -> None
        """Set what applies without a directive."""
        name = kind.directives[0]
        # Old versions of systemd do not show their defaults, but what the unit has now.
        for properties, key in ((defaults, "Default" + name), (shown, name)):
            hard = parse_amount(unit_files.value(properties, key))
            if hard is not None and kind != MEMORY:
                soft = parse_amount(unit_files.value(properties, key + "Soft"))
                self.by_kind[kind] = Limit(hard if soft is None else soft, hard, "systemd's Default" + name)
                return
        if kind in RLIMITS:
            self._read_process([kind])

    def _read_directives(self, kind, sources, unit):
        # type: (Kind, List[Tuple[str, str]], str) -> None
        default = self.by_kind.get(kind)
        for path, source in sources:
            directives = unit_files.directives([path], unit)
            for name in reversed(kind.directives):
                if name not in directives:
                    continue
                text = unit_files.value(directives, name)
                limit = self._parse_directive(kind, text, "{0} in {1}".format(name, source)) if text else default
                if limit:
                    self.by_kind[kind] = limit
                elif text:
                    self.gaps.append("{0} in {1} is not understood".format(name, source))
                else:  # an empty value resets it
                    self.by_kind.pop(kind, None)

    def _parse_directive(self, kind, text, source):
        # type: (Kind, str, str) -> Optional[Limit]
        """Return the limit for a value such as 1024, 1024:4096, 2G, 80% or infinity."""
        if text.endswith("%"):
            share, total = parse_amount(text[:-1]), self._total(kind)
            return Limit(share * total // 100, share * total // 100, source) if share and total else None
        soft_text, _colon, hard_text = text.partition(":")
        soft, hard = parse_amount(soft_text), parse_amount(hard_text or soft_text)
        return None if soft is None or hard is None else Limit(soft, hard, source)

    def _total(self, kind):
        # type: (Kind) -> Optional[float]
        """Return what a percentage refers to."""
        if kind == MEMORY:
            return procfs.numbers(procfs.read_text(self._root + "/proc/meminfo")).get("MemTotal")
        amounts = [
            parse_amount(procfs.read_text(self._root + "/proc/sys/kernel/" + name).strip())
            for name in ("pid_max", "threads-max")
        ]
        known = [amount for amount in amounts if amount]
        return min(known) if known and kind == TASKS else None

    def _read_process(self, kinds):
        # type: (Sequence[Kind]) -> None
        table = procfs.read_text("{0}/proc/{1}/limits".format(self._root, self._params["process"]))
        for kind in kinds:
            row = re.search(r"(?m)^" + kind.in_proc + r" +(\d+|unlimited) +(\d+|unlimited)", table)
            if row:
                self.by_kind[kind] = Limit(
                    parse_amount(row.group(1)), parse_amount(row.group(2)), "that of the running server"
                )
            elif "the limits of the running server cannot be read" not in self.gaps:
                self.gaps.append("the limits of the running server cannot be read")

    def _read_script(self, path, name, variables):
        # type: (str, str, Dict[str, str]) -> None
        """Apply the ulimit commands of a file in their order."""
        text = re.sub(r"(?m)^[ \t]*#.*", "", procfs.read_text(path))
        for options, word in ULIMIT.findall(text):
            amount = parse_amount(_expand(word, variables))
            for kind in RLIMITS:
                if not set(kind.flags).intersection(options):
                    continue
                source = "ulimit {0} in {1}".format(options.strip(), name)
                if amount is None:
                    self.gaps.append("the value of {0} is not understood".format(source))
                    self._read_process([kind])
                    continue
                # bash counts a file's size in KiB, other shells in blocks.
                is_bash = kind == FILE_SIZE and "bash" in procfs.read_text(path).partition("\n")[0]
                self._set_by_ulimit(kind, amount * (1024 if is_bash else kind.unit), options, source)

    def _set_by_ulimit(self, kind, amount, options, source):
        # type: (Kind, float, str, str) -> None
        before = self.by_kind.get(kind, Limit(UNLIMITED, UNLIMITED, ""))
        soft, hard = amount, amount
        if "S" in options and "H" not in options:
            hard = before.hard
        elif "H" in options and "S" not in options:
            soft = before.soft
        self.by_kind[kind] = Limit(min(soft, hard), hard, source)


def _expand(word, variables):
    # type: (str, Dict[str, str]) -> str
    """Return the value of a word that may be $NAME, ${NAME} or ${NAME:-DEFAULT}; "" if it is unknown."""
    word = word.strip("\"'")
    variable = VARIABLE.match(word)
    if not variable:
        return word
    name = variable.group(1) or variable.group(2)
    others = {
        key: value for key, value in variables.items() if key != name
    }  # a script may assign NAME=${NAME:-DEFAULT}
    return _expand(variables.get(name) or variable.group(3) or "", others)


def parse_amount(text):
    # type: (str) -> Optional[float]
    """Return a number that may have a binary suffix, UNLIMITED, or None."""
    if text in ("infinity", "unlimited"):
        return UNLIMITED
    size = SIZE.match(text)
    if not size:
        return None
    amount = int(float(size.group(1)) * 1024 ** " KMGTPE".index(size.group(2) or " "))
    return UNLIMITED if amount >= SYSTEMD_UNLIMITED else amount


def of_service(params, package_dir):
    # type: (Dict[str, Any], Optional[str]) -> ServiceLimits
    """Return the limits for the options of influxdb_trial."""

    def is_packaged(path):
        # type: (str) -> bool
        if not params["installed_package"]:
            return False
        return read_only_manager(params["package"].endswith(".rpm"), run_command).brought(
            params["installed_package"], path
        )

    limits = ServiceLimits(params, package_dir, is_packaged)
    if runtime().selection:
        limits.gaps.append("a trial container does not get the limits of the server's container")
        return limits
    return limits.read()
