# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the output that the manual shows is cut from a tested transcript.

An excerpt is a code block after <!-- transcript:NAME#RUN -->. Its lines must follow each other in that run of
tests/faults/transcripts/NAME.txt, except where "..." leaves some out. Durations, sizes and padding may differ,
as they do between two recordings.
"""

import re
from collections.abc import Iterator
from pathlib import Path

MARK = "<!-- transcript:"
EXCERPT = re.compile(MARK + r"(\w+)#(\w+) -->\n+```text\n(.*?)^```", re.MULTILINE | re.DOTALL)
MEASUREMENT = re.compile(r"\b\d[\d.]* (?:s|[kMG]B)\b")
OMISSION = "..."


def _normalized(output: str) -> str:
    return " ".join(MEASUREMENT.sub("#", output).split())


def _run_output(root: Path, name: str, run: str) -> str:
    """Return what a run of a transcript printed, or "" if there is no such run."""
    file = root / "tests" / "faults" / "transcripts" / f"{name}.txt"
    if not file.exists():
        return ""
    rest = file.read_text("utf-8").partition(f"# {run}\n")[2]
    return rest.partition("\n# ")[0]


def _missing_passage(excerpt: str, output: str) -> str | None:
    rest = f"{_normalized(output)} "
    for passage in map(_normalized, excerpt.split(OMISSION)):
        if not passage:
            continue
        _before, found, rest = f" {rest}".partition(f" {passage} ")
        if not found:
            return passage
    return None


def mismatches(root: Path, pages: dict[Path, str]) -> Iterator[str]:
    for path, markdown in pages.items():
        excerpts = EXCERPT.findall(markdown)
        if len(excerpts) != markdown.count(f"\n{MARK}"):
            yield f"{path}: a transcript mark needs NAME#RUN, and a block of the type text below it"
        for name, run, excerpt in excerpts:
            if passage := _missing_passage(excerpt, _run_output(root, name, run)):
                yield f"{path}: not in the run {run} of tests/faults/transcripts/{name}.txt: {passage}"
