# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses and edits the TOML of InfluxDB's configuration files.

parse() also accepts what influxd tolerates beyond TOML 1.0, and its errors give a position instead of quoting a value.
mask() hides secrets, which it recognizes only by the name of their key.

TomlEditor works on lines, so that the operator's comments and layout stay as they are. It does not validate the file,
and it sees only "key = value" lines under a header: not dotted keys, or the keys of an inline table.
"""

from __future__ import annotations

import base64
import codecs
import re
from collections.abc import Container, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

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

_CONTROL_CHARACTER = re.compile(r"[\x01-\x08\x0b\x0c\x0e-\x1f\x7f]")
_LEADING_ZEROS = re.compile(r"^(?P<before>[^=#\n]*=[ \t]*-?)0+(?=\d)", re.MULTILINE)

_MULTILINE_START = re.compile(r"""=\s*(?:\[|\"{3}|'{3})""")


MARK = "\ufeff"
"""The byte order mark. influxd ignores it from 1.0; earlier versions reject it."""

_ENCODINGS = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}

_UNREADABLE = "\ufffd"
"""Replaces an undecodable byte, which is harmless in a comment."""


def decode(data: bytes) -> str:
    """Decode a file as influxd does: as UTF-8, unless a byte order mark says otherwise. The mark is kept."""
    encoding = _ENCODINGS.get(data[:2], "utf-8")
    return data.decode(encoding, "replace")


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
    text = _normalize(text)
    if text.startswith(MARK):
        raise FleetError(f"{what} begins with a byte order mark", "plain UTF-8", "save it without the mark")
    try:
        document = tomlkit.parse(text)
    except ParseError as error:
        place = f"line {error.line}, column {error.col + 1}"
        reason = re.sub(r" at line \d+ col \d+$", "", str(error))
    except TOMLKitError as error:
        place = "an unknown position"
        reason = str(error)
    else:
        if _UNREADABLE not in str(document.unwrap()):
            return document
        place = _place_of_unreadable_byte(text)
        reason = "the value has a byte that is not UTF-8"
    raise FleetError(
        f"{what} is not valid TOML at {place}: {reason}",
        "TOML 1.0 in UTF-8",
        "correct that line, and check that the service starts with it",
    )


def _place_of_unreadable_byte(text: str) -> str:
    """Name the first line that has an undecodable byte in a value."""
    for number, line in enumerate(text.split("\n"), 1):
        before_comment = line.partition("#")[0]
        if _UNREADABLE in before_comment:
            return f"line {number}"
    return "an unknown position"  # the byte follows a # inside a string


def _normalize(text: str) -> str:
    """Convert what influxd accepts to valid TOML 1.0.

    Its parser reads numbers with leading zeros as decimal, accepts CRLF and CR, and ignores any byte in a comment
    (BurntSushi/toml a4eecd4 to v0.3.1). It treats NUL as the end of the file; here NUL is an error.
    """
    text = re.sub(r"\r\n?", "\n", text)
    text = _CONTROL_CHARACTER.sub(_UNREADABLE, text)
    return _LEADING_ZEROS.sub(r"\g<before>", text)


def unwrap(value: Any) -> Any:
    """Return the plain Python value of a TOML item."""
    return value.unwrap() if hasattr(value, "unwrap") else value


def source_text(value: Any) -> str:
    """Return a value's original TOML text."""
    if not hasattr(value, "as_string"):
        value = tomlkit.item(value)
    return str(value.as_string())


def mask(text: str) -> str:
    """Replace every non-empty secret with ***."""
    return _SECRET.sub(r"\g<key>***", text)


def is_secret(key: str) -> bool:
    """Return whether a key's value must be masked."""
    line = f"{key} = 1"
    return mask(line) != line


@dataclass(frozen=True)
class Section:
    """The lines of one table: [start, end) is its body, below its header. The top of the file has the name ""."""

    name: str  # in lowercase
    start: int
    end: int
    is_commented: bool = False

    @property
    def header_line(self) -> int:
        return self.start - 1


class Entry(NamedTuple):
    """The lines [start, end) of a value, or of a sample: a value that is commented out."""

    key: str  # in lowercase, without quotes
    start: int
    end: int
    is_sample: bool
    indent: str


class TomlEditor:
    """Edits TOML text in place. A new value goes below the commented sample of its key, and other lines stay unchanged.

    Keys match in any case. Sections must be named in lowercase, and then match a header in any case.
    """

    def __init__(self, text: str) -> None:
        self._lines = text.replace("\r\n", "\n").split("\n")

    def __str__(self) -> str:
        return "\n".join(self._lines).rstrip("\n") + "\n"

    def put(self, section: str, key: str, value: str) -> None:
        """Set one value, given as TOML text. A missing section is created."""
        table = self._ensure_table(section, f"[{section}]")
        self._put(table, key, value)

    def remove(self, section: str, key: str) -> None:
        """Remove one value."""
        for table in self._tables(section):
            for entry in reversed(self._values(table)):
                if entry.key == key.lower():
                    del self._lines[entry.start : entry.end]

    def comment_out(self, section: str, key: str) -> None:
        """Disable one value."""
        for table in self._tables(section):
            for entry in self._values(table):
                if entry.key != key.lower():
                    continue
                for index in range(entry.start, entry.end):
                    self._lines[index] = re.sub(r"^\s*", r"\g<0># ", self._lines[index])

    def rename(self, section: str, header: str) -> None:
        """Give a table another header."""
        for table in self._tables(section):
            line = self._lines[table.header_line]
            self._lines[table.header_line] = re.sub(r"\[\[?[^\]]*\]\]?", header, line, count=1)

    def replace_array(self, name: str, entries: Sequence[Mapping[str, str]]) -> None:
        """Replace the tables of an array. The first one is edited in place, and the others are written after it."""
        header = f"[[{name}]]"
        first, *others = entries
        self._ensure_table(name, header)
        for table in reversed(self._tables(name)[1:]):
            self._drop_values(table, keep=())
            del self._lines[table.header_line]

        # Each edit can move the table's end, so the table is looked up again.
        self._drop_values(self._first_table(name), keep=first)
        for key, value in first.items():
            self._put(self._first_table(name), key, value)

        new_lines = []
        for values in others:
            new_lines += ["", header]
            for key, value in values.items():
                new_lines += f"  {key} = {value}".split("\n")
        end = self._end_of_entries(self._first_table(name))
        self._lines[end:end] = new_lines

    def _put(self, table: Section, key: str, value: str) -> None:
        """Replace the key's value, or else insert one: below its sample, or else below the table's last entry."""
        entries = [entry for entry in self._entries(table) if entry.key == key.lower()]
        values = [entry for entry in entries if not entry.is_sample]
        comment = ""
        if values:
            old = values[0]
            start, end = old.start, old.end
            indent = old.indent
            if end - start == 1:
                comment = _trailing_comment(self._lines[start])
        elif entries:
            sample = entries[0]
            start = end = sample.end
            indent = sample.indent
        else:
            start = end = self._end_of_entries(table)
            indent = self._usual_indent(table)
        self._lines[start:end] = f"{indent}{key} = {value}{comment}".split("\n")

    def _sections(self) -> list[Section]:
        """Return the top of the file and every table, also those whose header is commented out."""
        sections = []
        name = ""
        start = 0
        is_commented = False
        for index, line in enumerate(self._lines):
            if header := _HEADER.match(line):
                sections.append(Section(name, start, index, is_commented))
                name = header["name"].lower()
                start = index + 1
                is_commented = bool(header["off"])
        sections.append(Section(name, start, len(self._lines), is_commented))
        return sections

    def _tables(self, name: str) -> list[Section]:
        """Return the sections of a name that are not commented out. An array of tables has several."""
        return [section for section in self._sections() if section.name == name and not section.is_commented]

    def _first_table(self, name: str) -> Section:
        return self._tables(name)[0]

    def _ensure_table(self, name: str, header: str) -> Section:
        """Return the first table of a name. A missing one is created below its commented header, or at the end."""
        if self._tables(name):
            return self._first_table(name)
        # Values below a commented header belong to the table before it, and a new header there would take them away.
        samples = [section for section in self._sections() if section.name == name and not self._values(section)]
        if samples:
            self._lines.insert(samples[0].start, header)
        else:
            self._lines = str(self).rstrip().split("\n")
            self._lines += ["", header, ""]
        return self._first_table(name)

    def _entries(self, section: Section) -> list[Entry]:
        """Return every value and sample in a section."""
        entries = []
        index = section.start
        while index < section.end:
            match = _KEY_LINE.match(self._lines[index])
            if not match:
                index += 1
                continue
            key = match["key"].strip("\"'").lower()
            is_sample = bool(match["off"])
            end = index + self._line_count(index, section, is_sample)
            entries.append(Entry(key, index, end, is_sample, match["indent"]))
            index = end
        return entries

    def _values(self, section: Section) -> list[Entry]:
        return [entry for entry in self._entries(section) if not entry.is_sample]

    def _line_count(self, start: int, section: Section, is_sample: bool) -> int:
        """Return the number of lines of an entry. An array or a multi-line string has as many as it needs to parse."""
        if not _MULTILINE_START.search(self._lines[start]):
            return 1
        lines: list[str] = []
        for line in self._lines[start : section.end]:
            if is_sample:
                if not line.lstrip().startswith("#"):
                    break
                line = re.sub(r"^\s*#\s?", "", line)
            lines.append(line)
            try:
                parse("\n".join(lines), "")
            except FleetError:
                continue
            return len(lines)
        return 1

    def _end_of_entries(self, table: Section) -> int:
        """Return the line after a table's last value or sample."""
        entries = self._entries(table)
        return entries[-1].end if entries else table.start

    def _usual_indent(self, table: Section) -> str:
        """Return the indentation for a key that a table does not have yet."""
        if entries := self._entries(table):
            return entries[-1].indent
        return "  " if table.name else ""

    def _drop_values(self, table: Section, keep: Container[str]) -> None:
        for entry in reversed(self._values(table)):
            if entry.key not in keep:
                del self._lines[entry.start : entry.end]


def _trailing_comment(line: str) -> str:
    """Return the comment after a value, with its leading space."""
    _key, value = tomlkit.parse(line).body[0]
    return str(value.trivia.comment_ws + value.trivia.comment)
