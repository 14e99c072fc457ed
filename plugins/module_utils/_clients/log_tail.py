# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the end of a server's log, newest line first, within limits of size and time.

A log says nothing about the time before its first line, nor about files that are missing from it. Its reader therefore
reports each request to the Tail, which works out how far back the log is known to be complete. Only requests count for
this, because a server logs other lines while its request log is off. A time in which the request log was off in the
middle of one file is not noticed.

The lines are untrusted and hold secrets.
"""

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import gzip
import os
import re
import stat
import subprocess
import threading
import time
import zlib

from ansible.module_utils.common.text.converters import to_bytes

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .._host.command import PATH
from .._runtime.current import runtime
from .usage import new_horizon, span

MAX_BYTES = 64 << 20
MAX_SECONDS = 3.0
"""The default time for reading. With another, MAX_BYTES changes in proportion."""
MAX_LINE = 1 << 14
"""A longer line loses its middle."""
BLOCK = 1 << 20
ROTATED = r"[.-][\d_.-]+(\.gz)?$"
"""What a rotation appends to the name of a log."""
MIN_LOOKBACK = 3600
"""Seconds before the period from which the journal or a container's log is read, at least."""
SEAM = 600
"""Seconds that may always pass between the last request of a file and the first of the next."""
SUPPRESSED = "a596d6fe7bfa4994828e72309e95d61e"
"""The MESSAGE_ID with which journald reports that its rate limit dropped messages."""

Generation = collections.namedtuple("Generation", ["is_current", "modified", "path"])
"""One file of a log. The order of the fields makes the newest file the greatest."""


class Budget(object):
    """The time and the bytes that reading may take. The time includes that of the consumer."""

    def __init__(self, seconds=None):
        # type: (t.Optional[float]) -> None
        self.seconds = seconds or MAX_SECONDS
        self.bytes = int(MAX_BYTES * self.seconds / MAX_SECONDS)
        self._deadline = time.time() + self.seconds

    def is_spent(self):
        # type: () -> bool
        return self.bytes < 0 or time.time() > self._deadline


class Tail(object):
    """The lines of a log, and the period for which those that were read have every request.

    name: the log, for messages.
    files: a generator of lines for each file, newest first. It yields None where lines are known to be lost.
    lines: a generator of text, which is empty if the log cannot be read.
    newest, oldest: the times between which the log has every request. None without any request.
    """

    def __init__(self, name, files, budget):
        # type: (str, t.Iterable[t.Any], Budget) -> None
        self.name = name
        self.newest = None  # type: t.Optional[float]
        self.oldest = None  # type: t.Optional[float]
        self.lines = self._lines(files)  # type: t.Any
        self._budget = budget
        self._is_cut = False  # the budget has ended the reading
        self._hole = ""  # why requests are missing before oldest
        self._is_at_seam = False  # the next request is the last one of an older file
        self._longest_silence = 0.0

    def note_request(self, when):
        # type: (float) -> None
        """Take the time of the request that was just read, also if it is the collection's own."""
        if self.newest is None or self.oldest is None:
            self.newest = self.oldest = when
        self.newest = max(self.newest, when)
        silence = self.oldest - when
        if self._is_at_seam and not self._hole:
            # A silence that is unusual for this server suggests that a file between the two is missing.
            if silence > max(SEAM, 2 * self._longest_silence):
                self._hole = "{0} has no request for {1} between two of its files".format(self.name, span(silence))
        self._is_at_seam = False
        if not self._hole:
            self._longest_silence = max(self._longest_silence, silence)
            # Not the minimum: a request that ran for hours is logged with the time at which it began.
            self.oldest = when

    def horizon(self, needed):
        # type: (float) -> t.Optional[dict[str, t.Any]]
        """Return why the lines that were read are not complete back to a time, or None if they are."""
        if self.oldest is None or self.oldest <= needed:
            return None
        if self._hole:
            return new_horizon(self.oldest, self._hole)
        if self._is_cut:
            cause = "{0} is too large to read in {1}".format(self.name, span(self._budget.seconds))
            return new_horizon(self.oldest, cause, read_time=self._budget.seconds)
        return new_horizon(self.oldest, "{0} has no earlier request".format(self.name))

    def _lines(self, files):
        # type: (t.Iterable[t.Any]) -> t.Iterator[str]
        """Yield the lines of all files as text, until the budget is spent."""
        for lines in files:
            with contextlib.closing(lines):
                for line in lines:
                    if line is None:
                        if not self._hole:
                            self._hole = "journald's rate limit dropped lines from " + self.name
                        continue
                    self._budget.bytes -= len(line) + 1
                    if self._budget.is_spent():
                        break
                    yield _shortened(line).decode("utf-8", "replace")
            if self._budget.is_spent():
                self._is_cut = True
                return
            self._is_at_seam = True


def of_file(path, opened=None, seconds=None):
    # type: (str, t.Optional[str], t.Optional[float]) -> Tail
    """Return the tail of a file and its rotated predecessors.

    opened: the server's descriptor in /proc, which survives a deletion.
    """
    budget = Budget(seconds)
    return Tail(path, (_file_lines(name, budget) for name in _generations(path, opened)), budget)


def of_process(pid, since, path="", with_times=False, seconds=None):
    # type: (int, float, str, bool, t.Optional[float]) -> t.Optional[Tail]
    """Return the tail of the file at path, or else of wherever the standard error goes.

    Returns None if that is neither a file, a container's log nor the journal.
    with_times: begin each line of the journal with its time in UTC, the host and the program.
    seconds: the time for reading.
    """
    descriptors = runtime().descriptors(pid)
    if path:
        return _of_configured_file(pid, path, descriptors, seconds)

    # Only a request from before the period shows that the log covers it, and a quiet server has few.
    period = time.time() - since
    start = max(0, since - max(MIN_LOOKBACK, period))
    container_output = runtime().output(start)
    if container_output is not None:
        lines = (to_bytes(line) for line in reversed(container_output))
        return Tail("the container's log", [lines], Budget(seconds))
    stderr_path = procfs.original_path(descriptors.get("2", ""))
    if stderr_path.startswith("/"):
        is_deleted = stderr_path != descriptors["2"]
        if is_deleted or os.path.isfile(stderr_path):
            return of_file(stderr_path, "/proc/{0}/fd/2".format(pid), seconds)
        return None  # a terminal or /dev/null
    unit = procfs.service_unit(pid)
    if not unit:
        return None
    budget = Budget(seconds)
    return Tail("the journal of " + unit, [_journal_lines(unit, start, with_times, budget)], budget)


def _of_configured_file(pid, path, descriptors, seconds):
    # type: (int, str, dict[str, str], t.Optional[float]) -> Tail
    """Return the tail of a file that a server's settings name, with the file that the server still has open for it."""
    working_directory = procfs.try_inspect(pid, "cwd", os.readlink) or "/"
    server_path = os.path.join(working_directory, path)
    host_path = os.path.realpath(runtime().layout.host_path(server_path))
    for number in sorted(descriptors):
        # The open file has a longer name if it was rotated or deleted.
        if descriptors[number].startswith(host_path):
            return of_file(host_path, "/proc/{0}/fd/{1}".format(pid, number), seconds)
    return of_file(host_path, None, seconds)


def _shortened(line):
    # type: (bytes) -> bytes
    if len(line) <= MAX_LINE:
        return line
    return line[: MAX_LINE // 2] + line[-MAX_LINE // 2 :]


def _generations(path, opened):
    # type: (str, t.Optional[str]) -> list[str]
    """Return the distinct regular files of a log, newest first."""
    rotated = _rotated(path)
    candidates = rotated + [path]
    if opened:
        candidates.insert(0, opened)
    by_inode = {}
    for name in candidates:
        is_current = name not in rotated
        try:
            # A link beside the log could lead to any file.
            status = os.stat(name) if is_current else os.lstat(name)
        except OSError:
            continue
        if stat.S_ISREG(status.st_mode):
            by_inode[status.st_dev, status.st_ino] = Generation(is_current, status.st_mtime, name)
    return [generation.path for generation in sorted(by_inode.values(), reverse=True)]


def _rotated(path):
    # type: (str) -> list[str]
    """Return the paths beside a log that are named like its predecessors."""
    directory, name = os.path.split(path)
    try:
        entries = os.listdir(directory)
    except OSError:
        return []
    return [os.path.join(directory, entry) for entry in entries if re.match(re.escape(name) + ROTATED, entry)]


def _file_lines(path, budget):
    # type: (str, Budget) -> t.Iterator[bytes]
    """Yield the lines of a file, last first. The Tail notices what a damaged file lacks."""
    try:
        with os.fdopen(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb") as source:
            read_blocks = _unpacked_blocks if path.endswith(".gz") else _blocks
            line_end = b""  # of a line that may begin in the next, earlier block
            for block in read_blocks(source, budget):
                lines = (block.lstrip(b"\0") + line_end).split(b"\n")  # copytruncate can leave a hole
                line_end = _shortened(lines[0])
                for line in reversed(lines[1:]):
                    yield line
            yield line_end
    except (EnvironmentError, EOFError, zlib.error):
        return


def _blocks(source, budget):
    # type: (t.Any, Budget) -> t.Iterator[bytes]
    """Yield the blocks of a file, last first, up to one block beyond the budget."""
    size = os.fstat(source.fileno()).st_size
    lowest_offset = max(0, size - budget.bytes - BLOCK)
    for end in range(size, lowest_offset, -BLOCK):
        start = max(0, end - BLOCK)
        source.seek(start)
        yield source.read(end - start)


def _unpacked_blocks(source, budget):
    # type: (t.Any, Budget) -> t.Iterator[bytes]
    """Yield the blocks of a compressed file, last first, or none if the budget is spent before its end."""
    # It can only be read from its start, so the last blocks wait in memory, compressed again.
    unpacked = gzip.GzipFile(fileobj=source, mode="rb")
    waiting = collections.deque(maxlen=budget.bytes // BLOCK + 2)  # type: t.Any
    while True:
        block = unpacked.read(BLOCK)
        if not block:
            break
        if budget.is_spent():
            return
        waiting.append(zlib.compress(block, 1))
    while waiting:
        yield zlib.decompress(waiting.pop())


def _journal_lines(unit, since, with_times, budget):
    # type: (str, float, bool, Budget) -> t.Iterator[t.Optional[bytes]]
    """Yield the lines of a unit, last first, and None where journald dropped some."""
    suppression = re.compile(br"(\S+ \S+ \S+: )?Suppressed \d+ messages from (\S*/)?" + re.escape(to_bytes(unit)))
    argv = [
        "journalctl",
        "--no-pager",
        "--quiet",
        "--all",
        "--reverse",
        "--output=short-iso" if with_times else "--output=cat",
        "--since=@{0}".format(int(since)),
        "_SYSTEMD_UNIT=" + unit,
        "+",  # or
        "MESSAGE_ID=" + SUPPRESSED,
    ]
    try:
        with open(os.devnull, "r+b") as nothing:
            process = subprocess.Popen(  # pylint: disable=ansible-bad-function  # the output is streamed
                argv,
                bufsize=-1,
                stdin=nothing,
                stdout=subprocess.PIPE,
                stderr=nothing,
                env={"PATH": PATH, "TZ": "UTC"},
            )  # type: t.Any
    except OSError:
        return
    timer = threading.Timer(budget.seconds, process.kill)
    timer.start()
    try:
        while True:
            line = process.stdout.readline(BLOCK)
            if not line:
                break
            if suppression.match(line):
                yield None
            else:
                yield line.rstrip(b"\n")
    finally:
        timer.cancel()
        process.kill()
        process.stdout.close()
        process.wait()
