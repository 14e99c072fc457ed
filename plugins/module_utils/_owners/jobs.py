# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the commands that a node runs by itself: daemons, enabled units, timers and cron jobs.

Shell lines are split at their operators, and the operator's own scripts are followed two levels deep. Nothing is run,
and no variable or condition is evaluated, so the result is an estimate: a command counts if it is written there.
Processes in containers, and commands whose absolute path does not exist, are left out.

`root` prefixes absolute paths in tests.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import os
import re

from ansible.module_utils.common.text.converters import to_native

from .. import _annotations as t  # noqa: F401
from .._host import procfs

Job = collections.namedtuple("Job", ["source", "text"])
"""source: RUNNING, a unit or a cron file. text: the program's base name and its arguments, each followed by a blank.
The arguments may hold secrets.
"""
RUNNING = "running"
UNIT_DIRECTORIES = ("/etc/systemd/system/", "/run/systemd/system/", "/lib/systemd/system/", "/usr/lib/systemd/system/")
CRON_TIME = r"(?:@\w+|[\d*]\S*(?:\s+\S+){4})\s+"
CRON_USER = r"\S+\s+"
CRON_TABLES = (
    ("/etc/crontab", CRON_TIME + CRON_USER),
    ("/etc/cron.d/*", CRON_TIME + CRON_USER),
    ("/var/spool/cron/*", CRON_TIME),
    ("/var/spool/cron/*tabs/*", CRON_TIME),
)
"""The pattern of the files, and what precedes the command on each of their lines."""
SKIPPED_BY_DEBIAN_CRON = r"^/etc/.*[.~][^/]*$"
"""Below /etc, Debian's cron skips every name with a dot."""
SKIPPED_BY_OTHER_CRON = r"(?:~|\.rpm\w+)$"
LAUNCHER = re.compile(
    r"(?:(?:ba|da)?sh|ruby[\d.]*|(?:platform-)?python[\d.]*"
    r"|env|exec|sudo|su|flock|(?:io)?nice|nohup|timeout|ch?ronic|run-one|if|then|else|do)$"
)
"""The programs and shell keywords that another program's name follows."""
MAX_WORDS = 8
"""How many words of a launcher's command line may name a program, and how many of a process's are read."""
SCRIPT_DEPTH = 2
SYSTEM_PATH = re.compile(r"/(?:usr/(?!local/)|s?bin/|lib|etc/init\.d/)")
"""Scripts there are not followed: whether they act depends on their settings."""
MAX_BYTES = 1 << 20


def read(path):
    # type: (str) -> str
    """Return the start of a regular file, or ""."""
    if not os.path.isfile(path):
        return ""
    try:
        with open(path, "rb") as stream:
            return str(to_native(stream.read(MAX_BYTES).decode("utf-8", "replace")))
    except EnvironmentError:
        return ""


def lines(path):
    # type: (str) -> list[str]
    """Return a file's lines without comment lines, with continuations joined."""
    text = re.sub(r"(?m)^[ \t]*[#;].*", "", read(path)).replace("\\\n", " ")
    return [line.strip() for line in text.splitlines() if line.strip()]


def paths(pattern, root):
    # type: (str, str) -> list[str]
    """Return the sorted matches of a glob pattern below root, without root."""
    return sorted(path.replace(root, "", 1) for path in glob.glob(root + pattern))


class Jobs(object):
    """The commands of a node.

    units: the names of the enabled units. One that is only stopped counts, because it returns at the next boot.
    scheduled: the Job of each command in those units and in cron. running: those of the processes.
    """

    def __init__(self, root=""):
        # type: (str) -> None
        self.root = root
        self.has_systemd = os.path.isdir(root + "/run/systemd/system")
        self.has_cron = any(os.path.exists(root + "/usr/sbin/" + name) for name in ("cron", "crond"))
        self.units = self._enabled_units()
        self.scheduled = list(self._of_units())
        if self.has_cron:
            self.scheduled.extend(self._of_cron())
        self.running = list(self._of_processes())

    def find(self, pattern):
        # type: (str) -> t.Optional[Job]
        """Return the first scheduled or running command that begins with a regular expression."""
        for job in self.scheduled + self.running:
            if re.match(pattern, job.text):
                return job
        return None

    def _enabled_units(self):
        # type: () -> list[str]
        if not self.has_systemd:
            return []
        names = [os.path.basename(link) for link in paths("/etc/systemd/system/*.wants/*", self.root)]
        return [name for name in names if self._unit_lines(name)]

    def _unit_lines(self, name):
        # type: (str) -> list[str]
        """Return the lines of a unit and of its drop-ins in /etc; none if it is masked or missing."""
        unit = lines(self._unit_file(name))
        if not unit:
            return []
        for drop_in in sorted(glob.glob(self.root + "/etc/systemd/system/" + name + ".d/*.conf")):
            unit += lines(drop_in)
        return unit

    def _unit_file(self, name):
        # type: (str) -> str
        """Return the path of a unit's file, or else of its template's, or ""."""
        template = re.sub(r"@.*\.", "@.", name)
        for file_name in (name, template):
            for directory in UNIT_DIRECTORIES:
                path = self.root + directory + file_name
                if os.path.exists(path):
                    return path
        return ""

    def _of_units(self):
        # type: () -> t.Iterator[Job]
        for name in self.units:
            unit = self._unit_lines(name)
            if name.endswith(".timer"):
                unit = self._unit_lines(_triggered_unit(name, unit))
            for command in _directive_values(unit, "ExecStart"):
                for text in self._commands(command.lstrip("-+!@:")):
                    yield Job(name, text)

    def _of_cron(self):
        # type: () -> t.Iterator[Job]
        is_debian = os.path.exists(self.root + "/etc/debian_version")
        skipped = SKIPPED_BY_DEBIAN_CRON if is_debian else SKIPPED_BY_OTHER_CRON
        for path, shell_line in self._cron_entries():
            if re.search(skipped, path):
                continue
            for text in self._commands(shell_line):
                yield Job(path, text)

    def _cron_entries(self):
        # type: () -> t.Iterator[tuple[str, str]]
        """Yield the file and the shell line of each entry. A script in /etc/cron.daily or the like is its own line."""
        for path in paths("/etc/cron.*ly/*", self.root):
            if os.access(self.root + path, os.X_OK):
                yield path, path
        for pattern, prefix in CRON_TABLES:
            for path in paths(pattern, self.root):
                for line in lines(self.root + path):
                    match = re.match(prefix + "(.*)", line)
                    if match:
                        yield path, match.group(1)

    def _of_processes(self):
        # type: () -> t.Iterator[Job]
        proc = self.root + "/proc"
        for pid in procfs.pids(proc):
            words = " ".join(procfs.command_line(pid, proc)).split()[:MAX_WORDS]
            if not words or _is_in_container(pid, proc):
                continue
            is_inline_script = len(words) > 1 and words[1] == "-c" and _is_launcher(words[0])
            if is_inline_script:
                continue
            for position in _program_positions(words):
                yield Job(RUNNING, _job_text(words[position:]))

    def _commands(self, line, depth=SCRIPT_DEPTH):
        # type: (str, int) -> t.Iterator[str]
        """Yield the commands of a shell line, and those of the operator's scripts that it calls, down to a depth."""
        for words in _simple_commands(line):
            for position in _program_positions(words):
                program = words[position]
                if re.search(r"[^!-~]", program):  # no valid path in the C locale of Python 3.6
                    continue
                if program.startswith("/") and not os.path.isfile(self.root + program):  # left by a removed package
                    continue
                yield _job_text(words[position:])
                if not depth or not self._is_operators_script(program):
                    continue
                for script_line in lines(self.root + program):
                    # pylint: disable-next=unknown-option-value,use-yield-from
                    for text in self._commands(script_line, depth - 1):
                        yield text

    def _is_operators_script(self, program):
        # type: (str) -> bool
        """Return whether a program is the absolute path of a script outside the system's directories."""
        if not program.startswith("/") or SYSTEM_PATH.match(program):
            return False
        path = self.root + program
        is_binary = "\0" in read(path)
        if is_binary:
            return False
        return os.access(path, os.X_OK) or program.endswith(".sh")


def _simple_commands(line):
    # type: (str) -> t.Iterator[list[str]]
    """Yield the words of each command in a shell line, without the assignments before it."""
    # Drop the comment, the redirections of output, and the quotes.
    bare_line = re.sub(r"\s#.*|>+\s*[^\s;]+|[\"']", "", line)
    for command in re.split(r"[;&|()`]|\{\s", bare_line):
        yield re.sub(r"^\s*(?:\w+=\S*\s*)*", "", command).split()


def _is_in_container(pid, proc):
    # type: (int, str) -> bool
    # NSpid has one number for each nested PID namespace.
    status = procfs.read_text("{0}/{1}/status".format(proc, pid))
    return bool(re.search(r"(?m)^NSpid:\t\d+\t", status))


def _is_launcher(program):
    # type: (str) -> bool
    return bool(LAUNCHER.match(os.path.basename(program)))


def _program_positions(words):
    # type: (list[str]) -> list[int]
    """Return the positions at which a command line may name a program: the first, or after a launcher any."""
    if not words:
        return []
    if not _is_launcher(words[0]):
        return [0]
    return list(range(min(len(words), MAX_WORDS)))


def _job_text(words):
    # type: (list[str]) -> str
    return " ".join([os.path.basename(words[0])] + words[1:]) + " "


def _triggered_unit(timer_name, timer_lines):
    # type: (str, list[str]) -> str
    """Return the unit that a timer starts: that of Unit=, or else the service with the timer's name."""
    stated = _directive_values(timer_lines, "Unit")
    if stated:
        return stated[-1]
    return timer_name.rpartition(".")[0] + ".service"


def _directive_values(unit_lines, key):
    # type: (list[str], str) -> list[str]
    """Return the values of a directive, in whatever section. An empty assignment resets the list."""
    values = []  # type: list[str]
    for line in unit_lines:
        name, _equals, value = line.partition("=")
        if name.strip() != key:
            continue
        if value.strip():
            values.append(value.strip())
        else:
            values = []
    return values
