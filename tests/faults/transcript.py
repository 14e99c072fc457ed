# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns the output of runs into a transcript for reviewers, and reduces that to the words that every run repeats."""

from __future__ import annotations

import re

# These lines depend on the machine's speed.
_PROGRESS = re.compile(r"^\S+  (?! )(?!.*  ).*: .*\n", re.MULTILINE)
_ANSIBLES_OWN = re.compile(r"^\[DEPRECATION WARNING\](?s:.*?)ansible\.cfg\.\n|^.*[Cc]ryptography.*\n", re.MULTILINE)
_RUN_ID = re.compile(r"^Run \d+T\d+Z-\d+\n", re.MULTILINE)
_FLEET_NAME = re.compile(r"faults-\w+-\d-[0-9a-f]{4}")
_FAILED_START = re.compile("the service (failed|exited|is in a crash loop)")
_OBJECT_ID = re.compile(r"\b[0-9a-f]{16}\b")
_PHASE = re.compile(r"\S+ {2,}\w+ +(ok|failed)\b")
_EXAMPLE = re.compile(r" \(example from \S+; the others vary\)")
_AMOUNT = re.compile(r"\d(?:[\d.,]*\d)?(?: min \d+(?= s\b))?(?: (?:bytes|[kM]i?B|m?s|min|seconds?|minutes?)\b)?")


def of_runs(outputs, directories):
    """Return the transcript of the outputs by their titles. directories: those of this machine, which it leaves out."""
    text = "\n".join(f"# {title}\n\n{output}" for title, output in outputs.items())
    for directory in directories:
        text = text.replace(f"{directory}/", "")
    text = _FLEET_NAME.sub("east", text)
    text = _ANSIBLES_OWN.sub("", text)
    text = _RUN_ID.sub("", text)
    return _PROGRESS.sub("", text)


def wording(transcript):
    """Return the statements of a transcript without their numbers and layout."""
    # Some versions of Ansible wrap a warning.
    unwrapped = re.sub(r"(?m)^\[WARNING\](?s:.*?)\.$", lambda match: match[0].replace("\n", " "), transcript)
    unwrapped = re.sub(r"\n {4}(?!- |What to do)", " ", unwrapped)
    statements = []
    phases = []
    for line in unwrapped.splitlines():
        words = _EXAMPLE.sub("", " ".join(line.split()))
        words = _FAILED_START.sub("the service failed", words)  # it depends on the moment of the poll
        words = _AMOUNT.sub("#", _OBJECT_ID.sub("#", words))
        if _PHASE.match(line):
            # Nodes end a phase in any order, and a short phase has no duration.
            phases.append(re.sub(r"(ok|failed)( #)+", r"\1", words))
        elif words.strip("- "):
            statements += [*sorted(phases), words]
            phases = []
    return statements + phases
