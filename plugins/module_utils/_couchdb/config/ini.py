# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read ini files as each CouchDB version does, and edit them by key.

CouchDB rewrites its last ini file and adds keys wherever their section first occurs, so a range of lines never stays
ours. An edit therefore finds its lines by section and key, and leaves the others as they are.

Versions disagree on repeated keys, on semicolons and on keys without a value. require_same() refuses an edit after
which any of them would read something else for a key that the edit does not own. Only text is handled here: what a
running server has in memory is not seen. A name is a pair of section and key.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._version_rules.couchdb import INI_DIALECTS, LAST_KEY_WINS, NO_DELETION, SEMICOLON_IN_VALUES
from . import config

Name = t.Tuple[str, str]
Version = t.Tuple[int, ...]

# What starts a comment.
SEMICOLON_AFTER_BLANK = r"(^|[ \t]);"
ANY_SEMICOLON = ";"

Line = collections.namedtuple("Line", ["text", "section", "key", "value", "is_header"])
"""text includes the line ending. key is None unless the line is a setting; section is empty above the first header."""


def scan(text, comment=SEMICOLON_AFTER_BLANK):
    # type: (str, str) -> list[Line]
    """Split a file into lines, which give the same text when they are joined."""
    lines = []
    section = ""
    for line_text in re.findall(r"[^\n]*\n|[^\n]+", text):
        content = re.split(comment, line_text)[0].strip(" \t\r\n")
        header = re.match(r"\[([^\]]+)\]$", content)
        if header:
            section = header.group(1)
        separator = " = " if " = " in content else "="
        left, equals, right = content.partition(separator)
        is_setting = bool(equals and left) and not content.startswith("[")
        key = left.strip(" \t") if is_setting else None
        lines.append(Line(line_text, section, key, right.strip(" \t"), is_header=bool(header)))
    return lines


def name_of(line):
    # type: (Line) -> Name
    return line.section, line.key


def effective(texts, version):
    # type: (t.Iterable[str], Version) -> dict[Name, str]
    """Return the settings that a version takes from a chain of files. A later file wins."""
    settings = {}  # type: dict[Name, str]
    for text in texts:
        entries = _entries(text.replace("\r\n", "\n").replace("\r", "\n"), version)  # as config.erl splits it
        if not NO_DELETION.applies_to(version):
            # A key without a value unsets that of earlier files. That is how the API deletes.
            for name, value in entries:
                if not value:
                    settings.pop(name, None)
        for (section, key), value in entries:
            if section and value:
                settings[section, key] = value
    return settings


def _entries(text, version):
    # type: (str, Version) -> list[tuple[Name, str]]
    """Return the names and values that a version reads in one file. Of several with one name, the last counts."""
    if not LAST_KEY_WINS.applies_to(version):
        return [(name, setting.value) for name, setting in config.parse_ini(text, first_wins=True).items()]
    comment = SEMICOLON_AFTER_BLANK if SEMICOLON_IN_VALUES.applies_to(version) else ANY_SEMICOLON
    return [(name_of(line), line.value) for line in scan(text, comment) if line.key]


def values(text, name):
    # type: (str, Name) -> list[str]
    """Return the value of each line with this key."""
    return [line.value for line in scan(text) if name_of(line) == name]


def has_section(text, section):
    # type: (str, str) -> bool
    return any(line.is_header and line.section == section for line in scan(text))


def assign(text, name, wanted):
    # type: (str, Name, t.Sequence[str]) -> str
    """Give the lines of a key the wanted values, in order, and remove its surplus lines.

    A key without any line gets one, with the last wanted value.
    """
    if wanted and not values(text, name):
        return _add(text, name, wanted[-1])
    remaining = list(wanted)
    texts = []
    for line in scan(text):
        if name_of(line) != name:
            texts.append(line.text)
        elif remaining:
            texts.append(_with_value(line, remaining.pop(0)))
    return "".join(texts)


def put(text, name, value):
    # type: (str, Name, t.Optional[str]) -> str
    """Set every line of a key, because versions disagree on which one counts. None removes them."""
    if value is None:
        return assign(text, name, [])
    line_count = max(1, len(values(text, name)))
    return assign(text, name, [value] * line_count)


def _with_value(line, value):
    # type: (Line, str) -> str
    """Return a setting's line with another value. Spacing and comment stay, unless a value comes or goes."""
    end_of_key = line.text.index(line.key) + len(line.key)
    after_equals = line.text.index("=", end_of_key) + 1
    head = line.text[:after_equals]
    tail = line.text[after_equals:]
    if line.value and value:
        return head + tail.replace(line.value, value, 1)
    if line.value == value:
        return line.text
    return "{0} {1}\n".format(head, value)


def _add(text, name, value):
    # type: (str, Name, str) -> str
    """Add a key after the last setting of the first section of its name, where CouchDB's writer looks for it."""
    section, key = name
    if text and not text.endswith("\n"):
        text += "\n"
    lines = scan(text)
    texts = [line.text for line in lines]
    new_line = "{0} = {1}\n".format(key, value)
    position = _end_of_first_section(lines, section)
    if position is None:
        texts += ["[{0}]\n".format(section), new_line]
    else:
        texts.insert(position, new_line)
    return "".join(texts)


def _end_of_first_section(lines, section):
    # type: (list[Line], str) -> t.Optional[int]
    """Return the position after the last content below a section's first header, or None if there is no header."""
    headers = [number for number, line in enumerate(lines) if line.is_header and line.section == section]
    if not headers:
        return None
    start = headers[0] + 1
    end = start
    for number in range(start, len(lines)):
        if lines[number].is_header:
            break
        if _is_content(lines[number]):
            end = number + 1
    return end


def _is_content(line):
    # type: (Line) -> bool
    """Return whether a line is neither blank nor a comment."""
    text = line.text.strip()
    return bool(text) and not text.startswith(";")


def without_headers(lines, numbers):
    # type: (list[Line], t.Iterable[int]) -> str
    """Join the lines, without those of the numbered headers that have no settings below them."""
    unused = {number for number in numbers if _is_empty_section(lines, number)}
    return "".join(line.text for number, line in enumerate(lines) if number not in unused)


def _is_empty_section(lines, header_number):
    # type: (list[Line], int) -> bool
    for line in lines[header_number + 1 :]:
        if _is_content(line):
            return line.is_header
    return True


def require_same(path, before, after, own):
    # type: (str, str, str, t.Iterable[Name]) -> None
    """Fail unless every version reads the same from both texts, apart from the own keys."""
    changed = set()  # type: set[Name]
    for version in INI_DIALECTS:
        old = dict(_entries(before, version))
        new = dict(_entries(after, version))
        changed.update(name for name in set(old) | set(new) if old.get(name) != new.get(name))
    foreign = sorted(changed - set(own))
    if foreign:
        raise FleetError(
            "Editing {0} would also change {1}, so the file was left as it is".format(path, labels(foreign)),
            "a file in which each setting has one line below its section",
            "tidy the lines of these settings",
            reason="config",
        )


def label(name):
    # type: (Name) -> str
    """Return a name as "[section] key"."""
    section, key = name
    return "[{0}] {1}".format(section, key)


def labels(names):
    # type: (t.Iterable[Name]) -> str
    """Return names as a list for a message."""
    return name_list([label(name) for name in names])
