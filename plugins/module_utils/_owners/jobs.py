# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the commands that a node runs by itself: daemons, enabled units, timers and cron jobs. `root` prefixes paths in tests."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import os
import re

from ansible.module_utils.common.text.converters import to_native

from .._host import procfs

try:
    from typing import Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Job = collections.namedtuple("Job", ["source", "text"])
"""source: RUNNING, a unit or a cron file. text: the program's base name and its arguments, which may hold secrets."""
RUNNING = "running"
UNIT_DIRECTORIES = ("/etc/systemd/system/", "/run/systemd/system/", "/lib/systemd/system/", "/usr/lib/systemd/system/")
CRON_TIME = r"(?:@\w+|[\d*]\S*(?:\s+\S+){4})\s+"
CRON_TABLES = (
    ("/etc/crontab", CRON_TIME + r"\S+\s+"),
    ("/etc/cron.d/*", CRON_TIME + r"\S+\s+"),
    ("/var/spool/cron/*", CRON_TIME),
    ("/var/spool/cron/*tabs/*", CRON_TIME),
)
LAUNCHER = re.compile(
    r"(?:(?:ba|da)?sh|ruby[\d.]*|(?:platform-)?python[\d.]*|env|exec|sudo|su|flock|(?:io)?nice|nohup|timeout|ch?ronic|run-one|if|then|else|do)$"
)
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
    # type: (str) -> List[str]
    """Return a file's lines without comment lines, with continuations joined."""
    text = re.sub(r"(?m)^[ \t]*[#;].*", "", read(path)).replace("\\\n", " ")
    return [line.strip() for line in text.splitlines() if line.strip()]


def paths(pattern, root):
    # type: (str, str) -> List[str]
    return sorted(path.replace(root, "", 1) for path in glob.glob(root + pattern))


class Jobs(object):
    """units has the names of the enabled units. One that is only stopped counts, because it returns at the next boot."""

    def __init__(self, root=""):
        # type: (str) -> None
        self.root = root
        self.has_systemd = os.path.isdir(root + "/run/systemd/system")
        self.has_cron = any(os.path.exists(root + "/usr/sbin/" + name) for name in ("cron", "crond"))
        wanted = paths("/etc/systemd/system/*.wants/*", root) if self.has_systemd else []
        self.units = [name for name in map(os.path.basename, wanted) if self._unit(name)]
        self.scheduled = list(self._of_units()) + (list(self._of_cron()) if self.has_cron else [])
        self.running = list(self._of_processes())

    def find(self, pattern):
        # type: (str) -> Optional[Job]
        """Return the first scheduled or running command that begins with a regular expression."""
        return next((job for job in self.scheduled + self.running if re.match(pattern, job.text)), None)

    def _unit(self, name):
        # type: (str) -> List[str]
        """Return the lines of a unit and its drop-ins; none if it is masked or missing."""
        names = (name, re.sub(r"@.*\.", "@.", name))
        files = [self.root + directory + one for one in names for directory in UNIT_DIRECTORIES]
        found = lines(next((path for path in files if os.path.exists(path)), ""))
        return found and found + [line for path in sorted(glob.glob(files[0] + ".d/*.conf")) for line in lines(path)]

    def _of_units(self):
        # type: () -> Iterator[Job]
        for name in self.units:
            unit = self._unit(name)
            if name.endswith(".timer"):
                unit = self._unit((_values(unit, "Unit") or [name.rpartition(".")[0] + ".service"])[-1])
            for command in _values(unit, "ExecStart"):
                for text in self._commands(command.lstrip("-+!@:")):
                    yield Job(name, text)

    def _of_cron(self):
        # type: () -> Iterator[Job]
        entries = [(path, path) for path in paths("/etc/cron.*ly/*", self.root) if os.access(self.root + path, os.X_OK)]
        for pattern, prefix in CRON_TABLES:
            for path in paths(pattern, self.root):
                matches = [re.match(prefix + "(.*)", line) for line in lines(self.root + path)]
                entries += [(path, match.group(1)) for match in matches if match]
        # Debian's cron skips every name with a dot.
        skipped = r"^/etc/.*[.~][^/]*$" if os.path.exists(self.root + "/etc/debian_version") else r"(?:~|\.rpm\w+)$"
        for path, command in entries:
            for text in () if re.search(skipped, path) else self._commands(command):
                yield Job(path, text)

    def _of_processes(self):
        # type: () -> Iterator[Job]
        proc = self.root + "/proc"
        for pid in procfs.pids(proc):
            words = " ".join(procfs.command_line(pid, proc)).split()[:8]
            is_contained = words and re.search(
                r"(?m)^NSpid:\t\d+\t", procfs.read_text("{0}/{1}/status".format(proc, pid))
            )
            is_inline_script = words[1:2] == ["-c"] and LAUNCHER.match(os.path.basename(words[0]))
            for start in () if is_contained or is_inline_script else _starts(words):
                yield Job(RUNNING, _text(words[start:]))

    def _commands(self, line, depth=2):
        # type: (str, int) -> Iterator[str]
        """Yield the commands of a shell line, and those of the operator's scripts that it calls."""
        for part in re.split(r"[;&|()`]|\{\s", re.sub(r"\s#.*|>+\s*[^\s;]+|[\"']", "", line)):
            words = re.sub(r"^\s*(?:\w+=\S*\s*)*", "", part).split()
            for start in _starts(words):
                program = words[start]
                if re.search(r"[^!-~]", program):  # no valid path in the C locale of Python 3.6
                    continue
                if program.startswith("/") and not os.path.isfile(self.root + program):  # left by a removed package
                    continue
                yield _text(words[start:])
                if (
                    depth
                    and program.startswith("/")
                    and not SYSTEM_PATH.match(program)
                    and "\0" not in read(self.root + program)
                ):
                    for inner in (
                        lines(self.root + program)
                        if os.access(self.root + program, os.X_OK) or program.endswith(".sh")
                        else ()
                    ):
                        # pylint: disable-next=unknown-option-value,use-yield-from
                        for text in self._commands(
                            inner, depth - 1
                        ):
                            yield text


def _starts(words):
    # type: (List[str]) -> List[int]
    """Return the positions at which a command line may name a program."""
    return list(range(min(len(words), 8 if words and LAUNCHER.match(os.path.basename(words[0])) else 1)))


def _text(words):
    # type: (List[str]) -> str
    return " ".join([os.path.basename(words[0])] + words[1:]) + " "


def _values(unit, key):
    # type: (List[str], str) -> List[str]
    """An empty assignment resets the list."""
    found = []  # type: List[str]
    for name, _equals, value in (line.partition("=") for line in unit):
        if name.strip() == key:
            found = found + [value.strip()] if value.strip() else []
    return found
