# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node's reader for TOML: what influxd prints, and a configuration file where no binary is at hand to read it.

A value stays text. A string loses its quotes but keeps its escapes, and an array is as it was written. Names are in
lower case, because influxd ignores their case. The controller, which edits these files, has tomlkit (_toml.py).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import codecs
import collections
import os
import re

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._host.paths import path_text
from ..._limits import CONFIGURATION

Table = collections.namedtuple("Table", ["section", "values"])
"""A section of a configuration with its values by key. The section of the top level is ""."""

_STRING = r'''"""(?:[^\\]|\\[\s\S])*?"""|\'\'\'[\s\S]*?\'\'\'|"(?:[^"\\\n]|\\.)*"|'[^'\n]*\''''
_TOKEN = re.compile(r"""[ \t]*(?:#[^\n]*)?({0}|[^\s"'#=,\[\]{{}}]+|[\s\S]|\Z)""".format(_STRING))
_PUNCTUATION = ("", "\n", "=", ",", "[", "]", "{", "}", '"', "'")


def read_text(path):
    # type: (str) -> str
    """Return the text of a file, or "" if there is none. Like influxd, obey a byte order mark."""
    if not os.path.isfile(path):
        return ""
    CONFIGURATION.check(path_text(path), os.path.getsize(path))
    with open(path, "rb") as stream:
        data = stream.read()
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    text = data.decode("utf-16" if is_utf16 else "utf-8-sig", "replace")
    return re.sub(r"\r\n?", "\n", to_native(text))


def unreadable(path, line, expected):
    # type: (str, int, str) -> FleetError
    """Return the error for a line. It does not quote the line, which can have a secret."""
    problem = "Line {0} of {1} cannot be read as {2}".format(line, path_text(path), expected)
    return FleetError(problem, remedy="correct that line", reason="config")


def tables(text, path=""):
    # type: (str, str) -> list[Table]
    """Return the tables of a configuration in their order, beginning with the top level.

    A line that is not TOML raises FleetError if the text is that of the file path. Otherwise it is skipped.
    """
    reader = _Reader(text.replace("\r\n", "\n"))
    while reader.token:
        line = reader.line()
        try:
            reader.read_statement()
        except ValueError:
            if path:
                raise unreadable(path, line, "TOML")
            reader.skip_line()

    # Debian's builds have the opposite setting.
    top_level = reader.tables[0].values
    if "reporting-enabled" in top_level:
        is_enabled = top_level.pop("reporting-enabled") == "true"
        top_level["reporting-disabled"] = "false" if is_enabled else "true"
    return reader.tables


class _Reader(object):
    """token: the next one, or "" at the end. The methods raise ValueError for one that does not fit."""

    def __init__(self, text):
        # type: (str) -> None
        self.tables = [Table("", {})]
        self._table = self.tables[0]
        self._text = text
        self._start = self._end = 0
        self.token = ""
        self._take()

    def line(self):
        # type: () -> int
        return self._text.count("\n", 0, self._start) + 1

    def _take(self):
        # type: () -> str
        taken = self.token
        match = _TOKEN.match(self._text, self._end)
        if match:  # it always does
            self.token = match.group(1)
            self._start, self._end = match.span(1)
        return taken

    def _skip(self, token):
        # type: (str) -> bool
        is_next = self.token == token
        if is_next:
            self._take()
        return is_next

    def _expect(self, token):
        # type: (str) -> None
        if not self._skip(token):
            raise ValueError(token)

    def skip_line(self):
        # type: () -> None
        while self.token and self._take() != "\n":
            pass

    def read_statement(self):
        # type: () -> None
        if self._skip("["):
            is_repeatable = self._skip("[")
            self._table = Table(".".join(self._name()), {})
            self.tables.append(self._table)
            self._expect("]")
            if is_repeatable:
                self._expect("]")
        elif self.token != "\n":
            self._read_assignment([])
        if self.token:
            self._expect("\n")

    def _name(self):
        # type: () -> list[str]
        """Return the parts of a dotted name."""
        parts = []  # type: list[str]
        while self.token not in _PUNCTUATION:
            word = self._take().lower()
            parts += [word[1:-1]] if word[0] in "\"'" else filter(None, word.split("."))
        if not parts:
            raise ValueError("name")
        return parts

    def _read_assignment(self, outer):
        # type: (list[str]) -> None
        """outer: the name of the inline table that has it."""
        name = outer + self._name()
        self._expect("=")
        if not self._skip("{"):
            self._values_of(name[:-1])[name[-1]] = self._value()
            return
        while not self._skip("}"):
            self._read_assignment(name)
            self._skip(",")

    def _values_of(self, inner):
        # type: (list[str]) -> dict[str, str]
        """Return the values of the current table, or of one below it that a dotted key or an inline table names."""
        if not inner:
            return self._table.values
        section = ".".join(filter(None, [self._table.section] + inner))
        for table in self.tables:
            if table.section == section:
                return table.values
        self.tables.append(Table(section, {}))
        return self.tables[-1].values

    def _value(self):
        # type: () -> str
        if self.token == "[":
            return self._array()
        if self.token in _PUNCTUATION:
            raise ValueError("value")
        word = self._take()
        if word.startswith(('"""', "'''")):
            return word[3:-3].lstrip("\n")
        return word[1:-1] if word[0] in "\"'" else word

    def _array(self):
        # type: () -> str
        start = self._start
        depth = 0
        while self.token:
            end = self._end
            depth += {"[": 1, "]": -1}.get(self._take(), 0)
            if not depth:
                return self._text[start:end]
        raise ValueError("]")
