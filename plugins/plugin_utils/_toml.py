# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses and edits TOML. Errors give the position, edits preserve comments, and secrets are masked."""

from __future__ import annotations

import base64
import codecs
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..module_utils import _limits
from ..module_utils._errors import FleetError

try:
    import tomlkit
    from tomlkit.exceptions import ParseError, TOMLKitError

    HAS_TOMLKIT = True
except ImportError:
    HAS_TOMLKIT = False

_SECRET = re.compile(
    # Only at the start of a word, or a long one would be searched again from each of its characters.
    r"""(?<![\w."'-])(?=[\w."'-]*(?:secret|password|token|credential|license-key))"""
    r"""(?P<key>[\w."'-]+[ \t]*=[ \t]*)(?!\s)"""
    r"""(?:\"{3}[\s\S]*?\"{3}|'{3}[\s\S]*?'{3}|\[[^\]]*\]|(?!""\s*$|''\s*$)[^\n])[^\n]*""",
    re.IGNORECASE | re.MULTILINE,
)

_HEADER = re.compile(r"^\s*(?P<off>#\s*)?\[\[?\s*(?P<name>[\w.-]+)\s*\]\]?\s*(?:#.*)?$")
_KEY_LINE = re.compile(r"^(?P<indent>\s*)(?P<off>#\s*)?(?P<key>[\w-]+|\"[^\"]+\"|'[^']+')\s*=")

_ODD = re.compile(r"[\x01-\x08\x0b\x0c\x0e-\x1f\x7f]")
_ZEROS = re.compile(r"^(?P<before>[^=#\n]*=[ \t]*-?)0+(?=\d)", re.MULTILINE)

_OPENS = re.compile(r"""=\s*(?:\[|\"{3}|'{3})""")


MARK = "\ufeff"
"""The byte order mark. influxd ignores it from 1.0; earlier versions reject it."""

_ENCODINGS = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}

_UNREADABLE = "\ufffd"
"""Replaces an undecodable byte, which is harmless in a comment."""


def decode(data: bytes) -> str:
    """Decode a file as influxd does: as UTF-8, unless a byte order mark says otherwise. The mark is kept."""
    return data.decode(_ENCODINGS.get(data[:2], "utf-8"), "replace")


def slurp_text(result: Mapping[str, Any], path: str) -> str:
    """Return the text in a result of slurp. Raises FleetError if that failed."""
    if "content" not in result:
        raise FleetError(f"{path} cannot be read: {result.get('msg') or 'no reason was given'}")
    return decode(base64.b64decode(result["content"]))


def parse(text: str, what: str) -> Mapping[str, Any]:
    """Parse a TOML document. what names it in errors, which give line and column but never a value."""
    if not HAS_TOMLKIT:
        raise FleetError(
            "The Python library tomlkit is missing on the Ansible controller",
            "tomlkit 0.11.0 or newer, for the Python that runs ansible-playbook",
            "install the collection's requirements.txt",
        )
    _limits.CONFIGURATION.check(what, len(text))
    text = _toml(text)
    if text.startswith(MARK):
        raise FleetError(f"{what} begins with a byte order mark", "plain UTF-8", "save it without the mark")
    try:
        document = tomlkit.parse(text)
    except ParseError as error:
        place = f"line {error.line}, column {error.col + 1}"
        reason = re.sub(r" at line \d+ col \d+$", "", str(error))
    except TOMLKitError as error:
        place, reason = "an unknown position", str(error)
    else:
        if _UNREADABLE not in str(document.unwrap()):
            return document
        line = next(number for number, line in enumerate(text.split("\n"), 1) if _UNREADABLE in line.partition("#")[0])
        place, reason = f"line {line}", "the value has a byte that is not UTF-8"
    raise FleetError(
        f"{what} is not valid TOML at {place}: {reason}",
        "TOML 1.0 in UTF-8",
        "correct that line, and check that the service starts with it",
    )


def _toml(text: str) -> str:
    """Normalize what influxd accepts to valid TOML 1.0.

    Its parser reads numbers with leading zeros as decimal, accepts CRLF and CR, and ignores any byte in a comment (BurntSushi/toml
    a4eecd4 to v0.3.1). It treats NUL as the end of the file; here NUL is an error.
    """
    text = _ODD.sub(_UNREADABLE, re.sub(r"\r\n?", "\n", text))
    return _ZEROS.sub(r"\g<before>", text)


def unwrap(value: Any) -> Any:
    """Return the plain Python value of a TOML item."""
    return value.unwrap() if hasattr(value, "unwrap") else value


def source_text(value: Any) -> str:
    """Return a value's original TOML text."""
    return str((value if hasattr(value, "as_string") else tomlkit.item(value)).as_string())


def mask(text: str) -> str:
    """Replace every non-empty secret with ***."""
    return _SECRET.sub(r"\g<key>***", text)


def is_secret(key: str) -> bool:
    """Return whether a key's value must be masked."""
    return mask(f"{key} = 1") != f"{key} = 1"


@dataclass(frozen=True)
class Section:
    """The lines of one table: [start, end) is its body, below its header. The top of the file has the name ""."""

    name: str
    start: int
    end: int
    commented: bool = False


class TomlEditor:
    """Edits TOML text in place. Each value goes beside the commented sample of its key, and other lines stay unchanged."""

    def __init__(self, text: str) -> None:
        self._lines = text.replace("\r\n", "\n").split("\n")

    def __str__(self) -> str:
        return "\n".join(self._lines).rstrip("\n") + "\n"

    def put(self, section: str, key: str, value: str) -> None:
        """Set one value, given as TOML text. A missing section is created."""
        self._put(self._open(section, f"[{section}]"), key, value)

    def remove(self, section: str, key: str) -> None:
        """Remove one value."""
        for table in self._active(section):
            for at, length, name in reversed(self._values(table)):
                if name == key.lower():
                    del self._lines[at : at + length]

    def comment_out(self, section: str, key: str) -> None:
        """Disable one value."""
        for table in self._active(section):
            for at, length, name in self._values(table):
                for number in range(at, at + length) if name == key.lower() else ():
                    self._lines[number] = re.sub(r"^\s*", r"\g<0># ", self._lines[number])

    def rename(self, section: str, header: str) -> None:
        """Give a table another header."""
        for table in self._active(section):
            self._lines[table.start - 1] = re.sub(r"\[\[?[^\]]*\]\]?", header, self._lines[table.start - 1], count=1)

    def replace_array(self, name: str, entries: Sequence[Mapping[str, str]]) -> None:
        """Replace the tables of an array with entries."""
        header = f"[[{name}]]"
        first, *others = entries
        self._open(name, header)
        for extra in reversed(self._active(name)[1:]):
            self._drop_values(extra)
            del self._lines[extra.start - 1]
        self._drop_values(self._active(name)[0], keep=first)
        for key, value in first.items():
            self._put(self._active(name)[0], key, value)
        end = self._last_key(self._active(name)[0])[0]
        block = [
            line for entry in others for line in ("", header, *(f"  {key} = {value}" for key, value in entry.items()))
        ]
        self._lines[end:end] = "\n".join(block).split("\n") if block else []

    def _put(self, section: Section, key: str, value: str) -> None:
        places = self._find(section, key)
        active = [place for place in places if not place[2]]
        if active:
            at, length, _rest = active[0]
        elif places:
            at, length = places[0][0] + places[0][1], 0
        else:
            at, length = self._last_key(section)[0], 0
        indent = self._indent(section, active or places)
        comment = _comment(self._lines[at]) if length == 1 else ""
        self._lines[at : at + length] = f"{indent}{key} = {value}{comment}".split("\n")

    def _indent(self, section: Section, places: Sequence[tuple[int, int, bool]]) -> str:
        match = _KEY_LINE.match(self._lines[places[0][0]]) if places else None
        return match["indent"] if match else self._last_key(section)[1]

    def _sections(self) -> list[Section]:
        headers = [(index, match) for index, line in enumerate(self._lines) if (match := _HEADER.match(line))]
        ends = [index for index, _header in headers] + [len(self._lines)]
        return [Section("", 0, ends[0])] + [
            Section(match["name"].lower(), index + 1, end, bool(match["off"]))
            for (index, match), end in zip(headers, ends[1:], strict=True)
        ]

    def _active(self, name: str) -> list[Section]:
        return [section for section in self._sections() if section.name == name and not section.commented]

    def _open(self, name: str, header: str) -> Section:
        """Return the section, creating it if it is missing or commented out."""
        samples = [one for one in self._sections() if one.name == name and one.commented and not self._values(one)]
        if not self._active(name) and samples:
            self._lines.insert(samples[0].start, header)
        elif name and not self._active(name):
            self._lines = [*str(self).rstrip().split("\n"), "", header, ""]
        return self._active(name)[0]

    def _keys(self, section: Section) -> list[tuple[int, int, bool, str]]:
        """Return (line, number of lines, commented, key) for every value and sample of a value in a section."""
        found: list[tuple[int, int, bool, str]] = []
        index = section.start
        while index < section.end:
            match = _KEY_LINE.match(self._lines[index])
            length = self._length(index, section.end, bool(match["off"])) if match else 1
            if match:
                found.append((index, length, bool(match["off"]), match["key"].strip("\"'").lower()))
            index += length
        return found

    def _find(self, section: Section, key: str) -> list[tuple[int, int, bool]]:
        return [(at, length, off) for at, length, off, name in self._keys(section) if name == key.lower()]

    def _values(self, section: Section) -> list[tuple[int, int, str]]:
        return [(at, length, name) for at, length, off, name in self._keys(section) if not off]

    def _length(self, index: int, end: int, commented: bool) -> int:
        """Return the number of lines of a value. Arrays and multi-line strings may have several."""
        if not _OPENS.search(self._lines[index]):
            return 1
        lines: list[str] = []
        for line in self._lines[index:end]:
            if commented and not line.lstrip().startswith("#"):
                break
            lines.append(re.sub(r"^\s*#\s?", "", line) if commented else line)
            try:
                parse("\n".join(lines), "")
            except FleetError:
                continue
            return len(lines)
        return 1

    def _last_key(self, section: Section) -> tuple[int, str]:
        """Return the line after the last value or sample of a section, and the indentation of values there."""
        keys = self._keys(section)
        if not keys:
            return section.start, "  " if section.name else ""
        match = _KEY_LINE.match(self._lines[keys[-1][0]])
        return keys[-1][0] + keys[-1][1], match["indent"] if match else ""

    def _drop_values(self, section: Section, keep: Mapping[str, str] | None = None) -> None:
        for at, length, name in reversed(self._values(section)):
            if name not in (keep or {}):
                del self._lines[at : at + length]


def _comment(line: str) -> str:
    """Return a line's trailing comment, with its leading space."""
    ((_key, item),) = tomlkit.parse(line).body[:1]
    return str(item.trivia.comment_ws + item.trivia.comment)
