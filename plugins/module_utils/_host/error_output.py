# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Extracts the cause of a failure from a program's output."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

try:
    from typing import List  # noqa: F401 (read by type comments)

    from .command import Result  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAX_LENGTH = 500
"""Maximum length of a quote. Erlang prints whole process states."""

DPKG_ERROR = re.compile("^dpkg: error(?: processing (?:archive|package) .*)?:")
DPKG_PROGRESS = re.compile(
    r"^(?:\(Reading database|Selecting previously|Preparing to|Unpacking |Setting up |Processing triggers|Installing new version"
    r"|Removing |Created symlink |dpkg: warning: )"
)
DPKG_HEADING = re.compile("^dpkg: (?:dependency problems prevent|regarding )")

ERROR_PATTERNS = (
    re.compile(r"^(?:run|panic|fatal error|backup|restore|\w+ failed): "),  # fatal errors of Go binaries
    re.compile("^(?:unknown command |flag provided but not defined)"),  # printed before the usage text
    re.compile(r"\[ALERT\]|\[critical\]|\[emergency\]|\[error\]|\[E\]|\[EROR\]|\blvl=error\b", re.IGNORECASE),
    re.compile("error|fail|denied|cannot|not found|no such|refused|invalid|panic|fatal|broken|aborting", re.IGNORECASE),
)
"""Patterns of error lines, the most reliable first."""

CRASH = re.compile(r"^(?:panic: |fatal error: |SIG[A-Z]+: )")
SIGNAL = re.compile(r"^\[signal SIG")
"""The first lines of a Go crash report. Hundreds of lines of stack traces follow."""


def excerpt(lines, count):
    # type: (List[str], int) -> List[str]
    """Return count lines of a log: the beginning of its last crash report, or else its end."""
    lines = [line for line in lines if line.strip()]
    crashes = [number for number, line in enumerate(lines) if CRASH.match(line)]
    return lines[crashes[-1] :][:count] if crashes else lines[-count:]


def error_line(lines):
    # type: (List[str]) -> str
    """Return the line that explains a failure, or "". The first match counts; later ones are consequences or retries."""
    lines = [line.rstrip() for line in lines if line.strip()]
    for number, line in enumerate(lines):
        if DPKG_ERROR.match(line):
            return _dpkg_error(lines, number)[:MAX_LENGTH]
        if CRASH.match(line):
            return " ".join([line] + [one for one in lines[number + 1 : number + 2] if SIGNAL.match(one)])[:MAX_LENGTH]
    for pattern in ERROR_PATTERNS:
        for line in lines:
            if pattern.search(line):
                return line.strip()[:MAX_LENGTH]
    return ""


def failure_text(result):
    # type: (Result) -> str
    """Return the error line of a failed program, or else the end of its output."""
    lines = [line for line in (result.out + result.err).splitlines() if line.strip()]
    return error_line(lines) or (lines or ["no message"])[-1].strip()[:MAX_LENGTH]


def _dpkg_error(lines, number):
    # type: (List[str], int) -> str
    """Return dpkg's error with its context: the unmet dependency, or the last output of the package script."""
    first = DPKG_ERROR.sub("", lines[number]).strip()
    below = [first] if first else []
    for line in lines[number + 1 :]:
        if not line.startswith(" "):
            break
        below.append(line.strip())
    before = lines[:number]
    start = max([index + 1 for index, line in enumerate(before) if DPKG_PROGRESS.match(line)] or [0])
    found = before[start:]
    headed = any(DPKG_HEADING.match(line) for line in found)
    reported = [line for line in found if line.startswith(" ")] if headed else found[-2:]
    sentences = [line.strip().rstrip(".") for line in reported] + [" ".join(below)]
    return "; ".join(sentences).replace("however:;", "however:")
