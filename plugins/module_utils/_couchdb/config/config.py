# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse and merge ini files, and read vm.args.

The parser here knows values that continue on further lines, as Cloudant Local and CouchDB before 3.3 read them. ini.py
uses it for those versions. A name is a pair of section and key.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import os
import re

from ... import _annotations as t
from ..._host import procfs

Name = t.Tuple[str, str]

FLAG = "maintenance_mode"
IN_MAINTENANCE = ("couchdb", FLAG)
DATA_DIRECTORIES = (("couchdb", "database_dir"), ("couchdb", "view_index_dir"))
"""These are preserved even if the defaults change."""
IDENTITY_OPTIONS = ("-name", "-setcookie")
"""The options of vm.args by which a node belongs to its cluster."""


SECTION = re.compile(r"^[ \t]*\[(.+)\][ \t\r]*$")
CONTINUED = re.compile(r"^[ \t]+[^ \t\r=;][^=]*$")
"""An indented line without an equals sign, which continues the value above it."""
INLINE_COMMENT = re.compile(r"[ \t];.*$")

Setting = collections.namedtuple("Setting", ["value", "lines"])
"""value: as CouchDB reads it; lines: as it is written."""

Line = collections.namedtuple("Line", ["text", "name", "starts_setting"])
"""name is that of the setting to which the line belongs, or None. text has no line ending."""


# Ini files


def ini_files(etc, kinds=("default", "local")):
    # type: (str, t.Iterable[str]) -> list[str]
    """Return the ini files of a configuration directory in the order in which CouchDB reads them."""
    return [path for path in _ini_entries(etc, kinds) if os.path.isfile(path)]


def dangling_ini_links(etc):
    # type: (str) -> list[str]
    """Return the links to nothing that CouchDB takes for ini files, such as an editor's lock. They prevent its start."""
    return [path for path in _ini_entries(etc, ("default", "local")) if not os.path.exists(path)]


def _ini_entries(etc, kinds):
    # type: (str, t.Iterable[str]) -> list[str]
    paths = []  # type: list[str]
    for kind in kinds:
        paths += glob.glob(os.path.join(etc, kind + ".ini"))
        # Erlang's wildcard also matches names that begin with a dot.
        directory = os.path.join(etc, kind + ".d")
        paths += sorted(glob.glob(directory + "/*.ini") + glob.glob(directory + "/.*.ini"))
    return paths


def parse_ini(text, first_wins=False):
    # type: (str, bool) -> dict[Name, Setting]
    """Return a file's settings in order.

    Of a repeated key the last counts, or with first_wins the first that has a value.
    """
    settings = collections.OrderedDict()  # type: dict[Name, Setting]
    for name, lines in _lines_of_each_setting(text):
        has_value = name in settings and bool(settings[name].value)
        if first_wins and has_value:
            continue
        settings[name] = Setting(_value(lines), lines)
    return settings


def _lines_of_each_setting(text):
    # type: (str) -> list[tuple[Name, list[str]]]
    """Return the name and the lines of each setting. A repeated key is listed each time."""
    entries = []
    current_lines = []  # type: list[str]
    for line in _scan(text):
        if line.starts_setting:
            current_lines = [line.text]
            entries.append((line.name, current_lines))
        elif line.name is not None:
            current_lines.append(line.text)
    return entries


def _scan(text):
    # type: (str) -> t.Iterator[Line]
    section = ""
    name = None  # type: t.Optional[Name]
    for line in text.rstrip("\n").split("\n"):
        header = SECTION.match(line)
        if header:
            section = header.group(1)
            name = None
            yield Line(line, None, starts_setting=False)
        elif name and CONTINUED.match(line):
            yield Line(line, name, starts_setting=False)
        else:
            key = _key(line)
            name = (section, key) if key else None
            yield Line(line, name, starts_setting=name is not None)


def _key(line):
    # type: (str) -> t.Optional[str]
    """Return the key that a line sets, or None for a comment or any other line."""
    left, equals, _right = line.partition("=")
    key = left.strip()
    if not equals or not key or key.startswith((";", "#")):
        return None
    return key


def _value(lines):
    # type: (list[str]) -> str
    """Return the value of a setting's lines, without comments."""
    _left, _equals, first_part = lines[0].partition("=")
    parts = [first_part] + lines[1:]
    return " ".join(INLINE_COMMENT.sub("", part).strip() for part in parts)


def ambiguous(text):
    # type: (str) -> list[Name]
    """Return the repeated keys whose value depends on the CouchDB version."""
    first = parse_ini(text, first_wins=True)
    last = parse_ini(text)
    return [name for name in first if first[name].value != last[name].value]


def chain(texts, first_wins=False):
    # type: (t.Iterable[str], bool) -> dict[Name, str]
    """Return the effective values of several ini files. A later file wins."""
    values = {}
    for text in texts:
        for name, setting in parse_ini(text, first_wins).items():
            values[name] = setting.value
    return values


def _new_setting(name, value):
    # type: (Name, str) -> Setting
    _section, key = name
    return Setting(value, ["{0} = {1}".format(key, value)])


def merged(text, settings):
    # type: (str, dict[Name, Setting]) -> str
    """Apply the settings to an ini file, keeping its order and comments.

    A key that has to change is written once, where it first stood. A new key goes to the end of its section.
    """
    to_write = _names_to_write(text, settings)
    lines = []  # type: list[str]
    written = set()  # type: set[Name]
    for line in _scan(text):
        if line.name not in to_write:
            lines.append(line.text)
        elif line.name not in written:
            lines.extend(settings[line.name].lines)
            written.add(line.name)
    for name in to_write:
        if name not in written:
            section, _key_name = name
            _append_to_section(lines, section, settings[name].lines)
    return "\n".join(lines) + "\n"


def _names_to_write(text, settings):
    # type: (str, dict[Name, Setting]) -> list[Name]
    """Return the names of the settings that a file lacks, or for which some version reads another value in it."""
    present = parse_ini(text)
    repeated = ambiguous(text)
    names = []
    for name, setting in settings.items():
        if name not in present or name in repeated or present[name].value != setting.value:
            names.append(name)
    return names


def _append_to_section(lines, section, new_lines):
    # type: (list[str], str, list[str]) -> None
    """Insert lines after the last line of a section that is not blank. A missing section is added at the end."""
    end = None  # type: t.Optional[int]
    current_section = ""
    for number, line in enumerate(lines):
        header = SECTION.match(line)
        if header:
            current_section = header.group(1)
        if current_section == section and line.strip():
            end = number + 1
    if end is None:
        lines.extend(["", "[{0}]".format(section)])
        end = len(lines)
    lines[end:end] = new_lines


def in_maintenance(text):
    # type: (str) -> str
    """Return a file with every maintenance flag that it has set to true.

    A later file of the chain must not take the node out of maintenance mode.
    """
    flags = [(section, key) for section, key in parse_ini(text) if key == FLAG]
    if not flags:
        return text
    return merged(text, {name: _new_setting(name, "true") for name in flags})


def carried_over(new, kept, defaults):
    # type: (str, str, tuple[dict[Name, str], dict[Name, str]]) -> str
    """Merge the old local.ini (kept) into the new one, and enable maintenance mode.

    defaults holds the old effective settings and the new version's defaults. A data directory whose default has changed
    is set to its former value.
    """
    former_values, new_defaults = defaults
    settings = collections.OrderedDict()  # type: dict[Name, Setting]
    for (section, key), setting in parse_ini(kept, first_wins=True).items():
        if key != FLAG:
            settings[section, key] = setting
    for name in DATA_DIRECTORIES:
        former = former_values.get(name)
        if former and former != new_defaults.get(name):
            settings.setdefault(name, _new_setting(name, former))
    settings[IN_MAINTENANCE] = _new_setting(IN_MAINTENANCE, "true")
    return merged(new, settings)


# vm.args


def argument(text, option):
    # type: (str, str) -> t.Optional[str]
    """Return the last value of an option of vm.args without its quotes, or None if it is not given."""
    words = " ".join(_argument_lines(text)).split()
    values = [following for word, following in zip(words, words[1:]) if word == option]
    if not values:
        return None
    return values[-1].strip("'\"")


def lost_arguments(new, kept):
    # type: (str, str) -> list[str]
    """Return the lines of the old vm.args (kept) that the new one lacks, apart from the node's identity.

    The value of a line that sounds secret is masked.
    """
    present = _argument_lines(new)
    lost = []
    for line in _argument_lines(kept):
        option = line.split()[0]
        if line in present or option in IDENTITY_OPTIONS:
            continue
        if _sounds_secret(line):
            lost.append(option + " " + procfs.MASK)
        else:
            lost.append(line)
    return lost


def _argument_lines(text):
    # type: (str) -> list[str]
    """Return the lines of vm.args that are neither blank nor comments, with single spaces."""
    lines = [" ".join(line.split()) for line in text.split("\n")]
    return [line for line in lines if line and not line.startswith("#")]


def _sounds_secret(line):
    # type: (str) -> bool
    return "cookie" in line or any(procfs.SECRET_FLAG.search(word) for word in line.split())
