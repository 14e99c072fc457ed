# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads units and environment files as systemd does: systemd.syntax(7), systemd.exec(5).

A unit is a dictionary with a list of values for each name, from one of two sources: the properties that systemd has
loaded ("shown", as by systemctl show), or the directives in its files. after_reload() picks the source that will count
after systemctl daemon-reload. value(), commands(), file_patterns() and environment_files() take either.

Nothing here runs a command or changes a file. A file that cannot be read counts as empty. Of a unit's files, only the
section [Service] is read, and only the common specifiers are replaced. A template's main file and its drop-ins are
found only if systemd has loaded them. `root` prefixes absolute paths in tests.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import re
import socket

from ansible.module_utils.common.text.converters import to_native

from .. import _annotations as t  # noqa: F401
from .._limits import CONFIGURATION
from . import procfs

DIRECTORIES = [parent + "/systemd/system" for parent in ("/etc", "/run", "/usr/local/lib", "/lib", "/usr/lib")]
"""In order of precedence."""
COMMENTS_END_SINCE = 254
"""In earlier versions of systemd, a backslash continues a comment of an environment file on the next line."""

_VARIABLE_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*\Z")

# The syntax of an environment file. A value is any number of quoted parts, and then the unquoted rest of the line.
_COMMENT = r"[#;][^\r\n]*"
_CONTINUED_COMMENT = r"[#;](?:[^\\\r\n]|\\.)*"
# The groups are the text in single and in double quotes. A quote that is never closed lasts to the end of the file.
_QUOTED_PART = r"""(?:'([^']*)'?|"((?:[^"\\]|\\.)*)"?)[ \t]*"""
_VALUE = r"(?P<quoted>(?:" + _QUOTED_PART + r")*)(?P<bare>(?:[^\\\r\n]|\\.?)*)"
_ASSIGNMENT = r"(?P<name>[^ \t\r\n][^=\r\n]*)(?:=[ \t]*" + _VALUE + r")?"

# The syntax of a directive or a property. The groups are the text in "..." and in '...' or $'...'.
_IN_QUOTES = r""""((?:[^"\\]|\\.)*)"|\$?'((?:[^'\\]|\\.)*)'"""
_WORD = "(?:" + _IN_QUOTES + r"|\\.|\S)+"
_C_ESCAPE = r"\\(x[0-7][0-9a-fA-F]|[01][0-7]{2}|.)"
_ESCAPED_LETTERS = {"a": "\a", "b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v", "s": " "}

_SHOWN_COMMAND = r"\{ path=(.*?) ; argv\[\]=(?:\1(?= )|\S*)(.*?) (?:; \w+=|\}$)"
"""Matches "{ path=/bin/db ; argv[]=/bin/db -v ; ... }". The groups are the program, and what follows argv[0]."""
_COMMAND_PREFIXES = "@-:+!"


def file_variables(paths, version):
    # type: (list[str], int) -> dict[str, str]
    """Return the variables that a version of systemd reads from environment files. The last assignment counts.

    A line with an invalid name, such as "export GOGC", is ignored.
    """
    comment = _COMMENT if version >= COMMENTS_END_SINCE else _CONTINUED_COMMENT
    variables = {}
    for path in paths:
        for match in re.finditer(comment + "|" + _ASSIGNMENT, _read_environment_file(path), re.DOTALL):
            if match.group("bare") is None:  # a comment, or a line without "="
                continue
            name = match.group("name").rstrip(" \t")
            if _VARIABLE_NAME.match(name):
                variables[name] = _quoted_text(match.group("quoted")) + _bare_text(match.group("bare"))
    return variables


def _quoted_text(parts):
    # type: (str) -> str
    """Return the text of a value's quoted parts. Only between double quotes does a backslash escape anything."""
    text = ""
    for single_quoted, double_quoted in re.findall(_QUOTED_PART, parts, re.DOTALL):
        text += single_quoted
        text += re.sub(r'\\\n|\\(["\\`$])', _captured_text, double_quoted)
    return text


def _bare_text(rest):
    # type: (str) -> str
    """Return the unquoted rest of a value without line continuations, escaping backslashes and trailing blanks."""
    return re.sub(r"\\[\r\n]|\\(.?)|[ \t]+\Z", _captured_text, rest)


def _captured_text(match):
    # type: (t.Match[str]) -> str
    """Return what the groups of a match captured. In re.sub(), this drops the rest of the match."""
    return "".join(match.groups(""))


def script_variables(paths):
    # type: (list[str]) -> dict[str, str]
    """Return the assignments of files that an init script sources, without expanding variables."""
    entries = []
    for path in paths:
        for line in re.findall(r"(?m)^[ \t]*(?:export[ \t]+)?(\w+=.*)", _read_environment_file(path)):
            entries.append(words(line)[0])
    return assignments(entries)


def _read_environment_file(path):
    # type: (str) -> str
    """Return the text of an environment file, or "" if it is missing. Raises FleetError if it is too large to parse."""
    if os.path.isfile(path):
        CONFIGURATION.check(path, os.path.getsize(path))
    return procfs.read_text(path)


def words(text):
    # type: (str) -> list[str]
    """Split the value of a directive or a property into words, and resolve their quotes and C escapes."""
    resolved = []
    for word in re.finditer(_WORD, text):
        # An escape is matched first and kept, so that an escaped quote opens nothing.
        unquoted = re.sub(r"(\\.)|" + _IN_QUOTES, _captured_text, word.group())
        resolved.append(re.sub(_C_ESCAPE, _escaped_character, unquoted))
    return resolved


def _escaped_character(match):
    # type: (t.Match[str]) -> str
    """Return the character that a match of _C_ESCAPE stands for. An unknown letter stands for itself."""
    code = match.group(1)
    if len(code) == 1:
        return _ESCAPED_LETTERS.get(code, code)
    if code.startswith("x"):
        return chr(int(code[1:], 16))
    return chr(int(code, 8))


def assignments(entries):
    # type: (list[str]) -> dict[str, str]
    """Return the variables of the entries that have the form NAME=VALUE with a valid name."""
    variables = {}
    for entry in entries:
        name, equals, text = entry.partition("=")
        if equals and _VARIABLE_NAME.match(name):
            variables[name] = text
    return variables


def drop_ins(shown, root=""):
    # type: (dict[str, list[str]], str) -> list[str]
    """Return the drop-ins that a unit has after a reload, in the order in which they apply. shown: its properties."""
    paths = [root + path for path in words(value(shown, "DropInPaths"))]
    for directory in reversed(DIRECTORIES):
        paths += glob.glob(os.path.join(root + directory, value(shown, "Id") + ".d", "*.conf"))
    # Of several files with one name, only the last stays: the one whose directory has precedence.
    by_name = {os.path.basename(path): path for path in paths if os.path.exists(path)}
    return [by_name[name] for name in sorted(by_name)]


def fragment(shown, root=""):
    # type: (dict[str, list[str]], str) -> list[str]
    """Return a list with the unit's main file after a reload, or [] if it has none."""
    candidates = [os.path.join(directory, value(shown, "Id")) for directory in DIRECTORIES]
    candidates += shown.get("FragmentPath", [])
    for path in candidates:
        if os.path.isfile(root + path):
            return [root + path]
    return []


def is_stale(shown, root=""):
    # type: (dict[str, list[str]], str) -> bool
    """Return whether a unit's files have changes that systemd has not loaded. An empty new drop-in is no change."""
    # NeedDaemonReload misses the drop-ins in a new directory.
    loaded_names = [os.path.basename(path) for path in words(value(shown, "DropInPaths"))]
    new_drop_ins = [path for path in drop_ins(shown, root) if os.path.basename(path) not in loaded_names]
    has_new_drop_in = any(os.path.getsize(path) for path in new_drop_ins)
    return has_new_drop_in or value(shown, "NeedDaemonReload") == "yes"


def directives(paths, unit):
    # type: (list[str], str) -> dict[str, list[str]]
    """Return the values of each directive in [Service] of the files. An empty value resets the list.

    unit is the unit's name, from which specifiers such as %i are replaced. An unknown specifier stays as it is.
    """
    specifiers = _specifiers(unit)
    values = {}  # type: dict[str, list[str]]
    for path in paths:
        section = ""
        for line in _logical_lines(path):
            key, equals, text = line.partition("=")
            key = key.strip()
            if key.startswith("["):
                section = key
            if not equals or section != "[Service]":
                continue
            text = re.sub("%.", lambda match: specifiers.get(match.group(), match.group()), text.strip())
            if text:
                values.setdefault(key, []).append(text)
            else:
                values[key] = []
    return values


def _logical_lines(path):
    # type: (str) -> list[str]
    """Return the lines of a unit file without its comment lines, and with continued lines joined."""
    without_comments = re.sub(r"(?m)^[ \t]*[#;].*\n?", "", procfs.read_text(path))
    return re.sub(r"\\\r?\n", " ", without_comments).splitlines()


def _specifiers(unit):
    # type: (str) -> dict[str, str]
    """Return what the specifiers of systemd.unit(5) stand for in a system unit with this name."""
    name = unit.rpartition(".")[0]
    prefix, _at_sign, instance = name.partition("@")
    return {
        "%%": "%",
        "%n": unit,
        "%N": name,
        "%p": prefix,
        "%i": instance,
        "%t": "/run",
        "%h": "/root",
        "%u": "root",
        "%U": "0",
        "%g": "root",
        "%G": "0",
        "%H": socket.gethostname(),
        "%E": "/etc",
        "%S": "/var/lib",
        "%C": "/var/cache",
        "%L": "/var/log",
        "%T": "/tmp",
        "%V": "/var/tmp",
    }


def properties(text):
    # type: (str) -> dict[str, list[str]]
    """Parse systemctl show into lists of values by property, because some repeat. Empty properties are left out."""
    shown = {}  # type: dict[str, list[str]]
    for line in to_native(text).splitlines():
        key, _equals, content = line.partition("=")
        if content:
            shown.setdefault(key, []).append(content)
    return shown


def after_reload(shown, root=""):
    # type: (dict[str, list[str]], str) -> dict[str, list[str]]
    """Return the directives of a unit that is stale and has a main file. Otherwise return shown itself."""
    if not is_stale(shown, root):
        return shown
    main_files = fragment(shown, root)
    if not main_files:
        return shown
    return directives(main_files + drop_ins(shown, root), value(shown, "Id"))


def value(unit, key):
    # type: (dict[str, list[str]], str) -> str
    """Return the last value of a property or directive, or "" if it has none."""
    values = unit.get(key)
    return values[-1] if values else ""


def commands(unit, key="ExecStart"):
    # type: (dict[str, list[str]], str) -> list[list[str]]
    """Return each command as its program, without prefixes such as "-", and the words of its arguments."""
    return [_command(text) for text in unit.get(key, [])]


def _command(text):
    # type: (str) -> list[str]
    match = re.match(_SHOWN_COMMAND, text)
    parts = list(match.groups()) if match else words(text)
    program = parts[0].lstrip(_COMMAND_PREFIXES)
    prefixes = parts[0][: -len(program)]
    arguments = parts[1:]
    if "@" in prefixes:  # the first argument is the name that the program gets as argv[0]
        arguments = arguments[1:]
    # systemctl does not show quotes, so a quoted argument of a directive is split at its blanks too.
    return [program] + " ".join(arguments).split()


def file_patterns(unit):
    # type: (dict[str, list[str]]) -> list[str]
    """Return the glob patterns of a unit's environment files. That of an optional file begins with "-"."""
    patterns = []
    # systemd before 240 shows the property under the singular name, which is also that of the directive.
    for text in unit.get("EnvironmentFiles", []) + unit.get("EnvironmentFile", []):
        path, _separator, ignore_errors = text.partition(" (ignore_errors=")
        is_optional = ignore_errors == "yes)"
        patterns.append("-" + path if is_optional else path)
    return patterns


def environment_files(unit, root=""):
    # type: (dict[str, list[str]], str) -> list[str]
    """Return the environment files that exist, in the order in which they apply."""
    paths = []  # type: list[str]
    for pattern in file_patterns(unit):
        paths += sorted(glob.glob(root + pattern.lstrip("-")))
    return paths
