# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads units and environment files as systemd does: systemd.syntax(7), systemd.exec(5)."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import re
import socket

from ansible.module_utils.common.text.converters import to_native

from .._limits import CONFIGURATION
from . import procfs

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DIRECTORIES = [parent + "/systemd/system" for parent in ("/etc", "/run", "/usr/local/lib", "/lib", "/usr/lib")]
"""In order of precedence."""
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*\Z")
_QUOTED = r"""(?:'([^']*)'?|"((?:[^"\\]|\\.)*)"?)[ \t]*"""
_ASSIGNMENT = r"(?P<name>[^ \t\r\n][^=\r\n]*)(?:=[ \t]*(?P<quoted>(?:" + _QUOTED + r")*)(?P<bare>(?:[^\\\r\n]|\\.?)*))?"
_IN_QUOTES = r""""((?:[^"\\]|\\.)*)"|\$?'((?:[^'\\]|\\.)*)'"""
_CONTROLS = dict(zip("abfnrtvs", "\a\b\f\n\r\t\v "))
COMMENTS_END_SINCE = 254
"""In earlier versions, a backslash continues a comment of an environment file on the next line."""


def file_variables(paths, version):
    # type: (List[str], int) -> Dict[str, str]
    """Return the variables of environment files for a version of systemd. It ignores an invalid name, such as "export GOGC"."""
    comment = r"[#;][^\r\n]*|" if version >= COMMENTS_END_SINCE else r"[#;](?:[^\\\r\n]|\\.)*|"
    found = {}
    for match in [
        one for path in paths for one in re.finditer(comment + _ASSIGNMENT, _read_variables(path), re.DOTALL)
    ]:
        if match.group("bare") is not None and _NAME.match(match.group("name").rstrip(" \t")):
            quoted = re.findall(_QUOTED, match.group("quoted"), re.DOTALL)
            parts = [single + re.sub(r'\\\n|\\(["\\`$])', _captured, double) for single, double in quoted]
            found[match.group("name").rstrip()] = "".join(parts) + re.sub(
                r"\\[\r\n]|\\(.?)|[ \t]+\Z", _captured, match.group("bare")
            )
    return found


def script_variables(paths):
    # type: (List[str]) -> Dict[str, str]
    """Return the assignments of files that an init script sources, without expanding variables."""
    pattern = r"(?m)^[ \t]*(?:export[ \t]+)?(\w+=.*)"
    return assignments([words(line)[0] for path in paths for line in re.findall(pattern, _read_variables(path))])


def _read_variables(path):
    # type: (str) -> str
    """Return the text of an environment file, or "" if it is missing. Raises FleetError if it is too large to parse."""
    if os.path.isfile(path):
        CONFIGURATION.check(path, os.path.getsize(path))
    return procfs.read_text(path)


def _captured(match):
    # type: (Any) -> str
    return "".join(match.groups(""))


def words(text):
    # type: (str) -> List[str]
    """Split the value of a directive or a property, which may have quotes and C escapes."""
    found = [one.group() for one in re.finditer("(?:" + _IN_QUOTES + r"|\\.|\S)+", text)]
    return [
        re.sub(r"\\(x[0-7][0-9a-fA-F]|[01][0-7]{2}|.)", _unescaped, re.sub(r"(\\.)|" + _IN_QUOTES, _captured, one))
        for one in found
    ]


def _unescaped(match):
    # type: (Any) -> str
    code = match.group(1)  # type: str
    return _CONTROLS.get(code, code) if len(code) == 1 else chr(int(code[1:], 16) if code[0] == "x" else int(code, 8))


def assignments(entries):
    # type: (List[str]) -> Dict[str, str]
    return {
        name: value for name, equals, value in (one.partition("=") for one in entries) if equals and _NAME.match(name)
    }


def drop_ins(shown, root=""):
    # type: (Dict[str, List[str]], str) -> List[str]
    """Return the drop-ins that a unit has after a reload, in the order in which they apply. shown: its properties."""
    patterns = [os.path.join(root + one, value(shown, "Id") + ".d", "*.conf") for one in reversed(DIRECTORIES)]
    paths = [root + path for path in words(value(shown, "DropInPaths"))] + [
        path for one in patterns for path in glob.glob(one)
    ]
    by_name = {os.path.basename(path): path for path in paths if os.path.exists(path)}
    return [by_name[name] for name in sorted(by_name)]


def fragment(shown, root=""):
    # type: (Dict[str, List[str]], str) -> List[str]
    """Return the unit's main file after a reload, if it has one."""
    paths = [os.path.join(one, value(shown, "Id")) for one in DIRECTORIES] + shown.get("FragmentPath", [])
    return [root + path for path in paths if os.path.isfile(root + path)][:1]


def is_stale(shown, root=""):
    # type: (Dict[str, List[str]], str) -> bool
    """NeedDaemonReload misses the drop-ins in a new directory."""
    known = [os.path.basename(path) for path in words(value(shown, "DropInPaths"))]
    new = [path for path in drop_ins(shown, root) if os.path.basename(path) not in known and os.path.getsize(path)]
    return value(shown, "NeedDaemonReload") == "yes" or bool(new)


def directives(paths, unit):
    # type: (List[str], str) -> Dict[str, List[str]]
    """Return the values of each directive in [Service]. An empty value resets the list."""
    name = unit.rpartition(".")[0]
    specifiers = {
        "%%": "%",
        "%n": unit,
        "%N": name,
        "%p": name.partition("@")[0],
        "%i": name.partition("@")[2],
        "%t": "/run",
    }
    specifiers.update({"%h": "/root", "%u": "root", "%U": "0", "%g": "root", "%G": "0", "%H": socket.gethostname()})
    specifiers.update(
        {"%E": "/etc", "%S": "/var/lib", "%C": "/var/cache", "%L": "/var/log", "%T": "/tmp", "%V": "/var/tmp"}
    )
    found = {}  # type: Dict[str, List[str]]
    for path in paths:
        section = ""
        for line in re.sub(r"\\\r?\n", " ", re.sub(r"(?m)^[ \t]*[#;].*\n?", "", procfs.read_text(path))).splitlines():
            key, equals, text = (part.strip() for part in line.partition("="))
            section = key if key.startswith("[") else section
            if equals and section == "[Service]":
                text = re.sub("%.", lambda match: specifiers.get(match.group(), match.group()), text)
                found[key] = found.get(key, []) + [text] if text else []
    return found


def properties(text):
    # type: (str) -> Dict[str, List[str]]
    """Parse systemctl show into lists of values by property, because some properties repeat."""
    found = {}  # type: Dict[str, List[str]]
    for key, _equals, shown in (line.partition("=") for line in to_native(text).splitlines()):
        if shown:
            found.setdefault(key, []).append(shown)
    return found


def after_reload(shown, root=""):
    # type: (Dict[str, List[str]], str) -> Dict[str, List[str]]
    """Return a unit's properties, or its directives if systemd has yet to read them. The functions below take either."""
    main = fragment(shown, root) if is_stale(shown, root) else []
    return directives(main + drop_ins(shown, root), value(shown, "Id")) if main else shown


def value(unit, key):
    # type: (Dict[str, List[str]], str) -> str
    return "".join(unit.get(key, [])[-1:])


def commands(unit, key="ExecStart"):
    # type: (Dict[str, List[str]], str) -> List[List[str]]
    """Return each command as its program and the words of its arguments. systemctl does not show their quotes."""
    found = []
    for text in unit.get(key, []):
        shown = re.match(r"\{ path=(.*?) ; argv\[\]=(?:\1(?= )|\S*)(.*?) (?:; \w+=|\}$)", text)
        parts = list(shown.groups()) if shown else words(text)
        program = parts[0].lstrip("@-:+!")
        found.append([program] + " ".join(parts[2 if "@" in parts[0][: -len(program)] else 1 :]).split())
    return found


def file_patterns(unit):
    # type: (Dict[str, List[str]]) -> List[str]
    """Return the environment files, optional ones after a "-". systemd before 240 shows them under the singular name."""
    parts = [
        one.partition(" (ignore_errors=") for one in unit.get("EnvironmentFiles", []) + unit.get("EnvironmentFile", [])
    ]
    return [("-" if ignores == "yes)" else "") + path for path, _mark, ignores in parts]


def environment_files(unit, root=""):
    # type: (Dict[str, List[str]], str) -> List[str]
    """Return the environment files that exist."""
    return [path for pattern in file_patterns(unit) for path in sorted(glob.glob(root + pattern.lstrip("-")))]
