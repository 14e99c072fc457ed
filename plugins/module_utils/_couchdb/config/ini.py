# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read ini files as each CouchDB version does, and edit them by key.

CouchDB rewrites its last ini file and adds keys wherever their section first occurs, so a range of lines never stays ours.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ..._errors import FleetError, name_list
from . import config

try:
    from typing import Dict, Iterable, List, Optional, Sequence, Set, Tuple  # noqa: F401 (read by type comments)

    Name = Tuple[str, str]
    Version = Tuple[int, ...]
except ImportError:  # Python 2.7 on the node has no typing
    pass

SEMICOLON_IN_VALUES = (3, 3, 3)
"""From 3.3.0 until this version, every semicolon starts a comment."""
NO_DELETION = (3, 4)
"""Before this version, a key without a value unsets that of earlier files; that is how the API deletes. Later ones skip the line."""
DIALECTS = ((3, 2), config.LAST_KEY_WINS, SEMICOLON_IN_VALUES, NO_DELETION)

Line = collections.namedtuple("Line", ["text", "section", "key", "value", "is_header"])
"""text includes the line ending. key is None unless the line is a setting; section is empty above the first header."""


def scan(text, comment=r"(^|[ \t]);"):
    # type: (str, str) -> List[Line]
    found, section = [], ""  # type: List[Line], str
    for line in re.findall(r"[^\n]*\n|[^\n]+", text):
        bare = re.split(comment, line)[0].strip(" \t\r\n")
        header = re.match(r"\[([^\]]+)\]$", bare)
        section = header.group(1) if header else section
        key, equals, value = bare.partition(" = " if " = " in bare else "=")
        is_setting = equals and key and not bare.startswith("[")
        found.append(Line(line, section, key.strip(" \t") if is_setting else None, value.strip(" \t"), bool(header)))
    return found


def effective(texts, version):
    # type: (Iterable[str], Version) -> Dict[Name, str]
    """Return the settings that a version takes from a chain of files."""
    found = {}  # type: Dict[Name, str]
    for text in texts:
        entries = _entries(text, version)
        for name, value in entries:
            if not value and version < NO_DELETION:
                found.pop(name, None)
        found.update((name, value) for name, value in entries if value and name[0])
    return found


def _entries(text, version):
    # type: (str, Version) -> List[Tuple[Name, str]]
    if version < config.LAST_KEY_WINS:
        return [(name, one.value) for name, one in config.parse_ini(text, first_wins=True).items()]
    lines = scan(text, ";") if version < SEMICOLON_IN_VALUES else scan(text)
    return [((line.section, line.key), line.value) for line in lines if line.key]


def values(text, name):
    # type: (str, Name) -> List[str]
    """Return the value of each line with this key."""
    return [line.value for line in scan(text) if (line.section, line.key) == name]


def has_section(text, section):
    # type: (str, str) -> bool
    return any(line.is_header and line.section == section for line in scan(text))


def assign(text, name, wanted):
    # type: (str, Name, Sequence[str]) -> str
    """Give the lines of a key the wanted values, in order. Surplus lines are removed, and a missing key is added."""
    left, lines = list(wanted), []  # type: List[str], List[str]
    for line in scan(text):
        if (line.section, line.key) != name:
            lines.append(line.text)
        elif left:
            lines.append(_with_value(line, left.pop(0)))
    return _add(text, name, wanted[-1]) if wanted and not values(text, name) else "".join(lines)


def put(text, name, value):
    # type: (str, Name, Optional[str]) -> str
    """Set every line of a key, because versions disagree on which one counts. None removes them."""
    return assign(text, name, [] if value is None else [value] * max(1, len(values(text, name))))


def _with_value(line, value):
    # type: (Line, str) -> str
    """Keep the line's spacing and comment."""
    start = line.text.index("=", line.text.index(line.key) + len(line.key)) + 1
    head, tail = line.text[:start], line.text[start:]
    if not line.value or not value:
        return line.text if line.value == value else "{0} {1}\n".format(head, value)
    return head + tail.replace(line.value, value, 1)


def _add(text, name, value):
    # type: (str, Name, str) -> str
    """Add a key after the last setting of the first section of its name, where CouchDB's writer looks for it."""
    lines = scan(text if text.endswith("\n") or not text else text + "\n")
    texts, added = [line.text for line in lines], "{0} = {1}\n".format(name[1], value)
    headers = [number for number, line in enumerate(lines) if line.is_header] + [len(lines)]
    for start, end in zip(headers, headers[1:]):
        if lines[start].section == name[0]:
            last = max(number for number in range(start, end) if number == start or _is_content(lines[number]))
            return "".join(texts[: last + 1] + [added] + texts[last + 1 :])
    return "".join(texts + ["[{0}]\n".format(name[0]), added])


def _is_content(line):
    # type: (Line) -> bool
    return line.text.strip()[:1] not in ("", ";")


def without_headers(lines, numbers):
    # type: (List[Line], Iterable[int]) -> str
    """Join the lines, without those of the numbered headers that have no settings below them."""
    unused = set()
    for number in numbers:
        following = next((line for line in lines[number + 1 :] if _is_content(line)), None)
        if following is None or following.is_header:
            unused.add(number)
    return "".join(line.text for number, line in enumerate(lines) if number not in unused)


def require_same(path, before, after, own):
    # type: (str, str, str, Iterable[Name]) -> None
    """Fail unless every version reads the same from both texts, apart from the own keys."""
    changed = set()  # type: Set[Name]
    for version in DIALECTS:
        old, new = dict(_entries(before, version)), dict(_entries(after, version))
        changed.update(name for name in set(old) | set(new) if old.get(name) != new.get(name))
    foreign = sorted(changed - set(own))
    if foreign:
        raise FleetError(
            "Editing {0} would also change {1}, so the file was left as it is".format(path, labels(foreign)),
            "a file in which each setting has one line below its section",
            "tidy the lines of these settings",
            reason="config",
        )


def labels(names):
    # type: (Iterable[Name]) -> str
    return name_list(["[{0}] {1}".format(*name) for name in names])
