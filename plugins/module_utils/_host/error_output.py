# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Extracts the cause of a failure from a program's output."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .._errors import FleetError
from .command import Result  # noqa: F401
from .urls import mask_urls

MAX_LENGTH = 500
"""Maximum length of a quote. Erlang prints whole process states."""

DPKG_ERROR = re.compile("^dpkg: error(?: processing (?:archive|package) .*)?:")
DPKG_PROGRESS = re.compile(
    r"^(?:\(Reading database|Selecting previously|Preparing to|Unpacking |Setting up |Processing triggers|Installing new version"
    r"|Removing |Created symlink |dpkg: warning: )"
)
DPKG_HEADING = re.compile("^dpkg: (?:dependency problems prevent|regarding )")
"""Precedes the indented lines that explain an unmet dependency or a conflict."""
SCRIPT_LINES = 2
"""How many of a package script's last lines are quoted."""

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
SIGNAL_DISTANCE = 5
"""How many lines can follow the first until the signal is named. The service's other processes write to the same log."""


def excerpt(lines, count):
    # type: (list[str], int) -> list[str]
    """Return count lines of a log: the beginning of its last crash report, or else its end."""
    lines = [line for line in lines if line.strip()]
    crashes = [number for number, line in enumerate(lines) if CRASH.match(line)]
    if not crashes:
        return lines[-count:]
    last_report = lines[crashes[-1] :]
    return last_report[:count]


def error_line(lines):
    # type: (list[str]) -> str
    """Return the line that explains a failure, or "".

    An error of dpkg or a crash report comes before ERROR_PATTERNS. Of several matching lines, the first counts: later
    ones are consequences or retries.
    """
    lines = [line.rstrip() for line in lines if line.strip()]
    for number, line in enumerate(lines):
        if DPKG_ERROR.match(line):
            return _dpkg_error(lines, number)[:MAX_LENGTH]
        if CRASH.match(line):
            return _crash_reason(lines, number)[:MAX_LENGTH]
    for pattern in ERROR_PATTERNS:
        for number, line in enumerate(lines):
            if pattern.search(line):
                return _with_continuation(lines, number)[:MAX_LENGTH]
    return ""


def failure_text(result):
    # type: (Result) -> str
    """Return the error line of a failed program, or else the end of its output."""
    lines = [line for line in (result.out + result.err).splitlines() if line.strip()]
    if not lines:
        return "no message"
    return error_line(lines) or lines[-1].strip()[:MAX_LENGTH]


def _with_continuation(lines, number):
    # type: (list[str], int) -> str
    """Return a line, with the indented line that follows its colon. CouchDB logs the cause of a failed start that way."""
    line = lines[number].strip()
    is_indented_next = number + 1 < len(lines) and lines[number + 1][0].isspace()
    if line.endswith(":") and is_indented_next:
        return line + " " + lines[number + 1].strip()
    return line


def _crash_reason(lines, number):
    # type: (list[str], int) -> str
    """Return the first line of a Go crash report, with the line that names the signal if there is one."""
    for line in lines[number + 1 : number + 1 + SIGNAL_DISTANCE]:
        if SIGNAL.match(line):
            return lines[number] + " " + line
    return lines[number]


def _dpkg_error(lines, number):
    # type: (list[str], int) -> str
    """Return the error of dpkg on this line, after its cause."""
    sentences = [line.strip().rstrip(".") for line in _dpkg_cause(lines[:number])]
    sentences.append(_dpkg_message(lines[number], lines[number + 1 :]))
    return "; ".join(sentences).replace("however:;", "however:")


def _dpkg_cause(preceding):
    # type: (list[str]) -> list[str]
    """Return the lines before an error that explain it: the unmet dependency, or the last output of a script."""
    since_progress = []  # type: list[str]
    for line in preceding:
        if DPKG_PROGRESS.match(line):
            since_progress = []
        else:
            since_progress.append(line)
    if any(DPKG_HEADING.match(line) for line in since_progress):
        return [line for line in since_progress if line.startswith(" ")]
    return since_progress[-SCRIPT_LINES:]


def _dpkg_message(first_line, following):
    # type: (str, list[str]) -> str
    """Return the text of an error: the rest of its first line, and the indented lines that follow."""
    parts = []
    rest = DPKG_ERROR.sub("", first_line).strip()
    if rest:
        parts.append(rest)
    for line in following:
        if not line.startswith(" "):
            break
        parts.append(line.strip())
    return " ".join(parts)


def with_logged_error(error):
    # type: (FleetError) -> FleetError
    """Return an error whose text has the most relevant line of its log_tail, which is its only fact."""
    # A server logs the whole URL of a destination that it cannot use.
    log_tail = [mask_urls(line) for line in error.facts.get("log_tail") or ()]
    logged_error = error_line(log_tail)
    problem = error.problem
    if logged_error:
        problem += "; from its log: " + logged_error
    return FleetError(problem, error.expected, error.remedy, log_tail=log_tail)
