# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The defaults of a CouchDB version, from its own default.ini, where most of them are comments.

Reading the file covers versions that this code has never seen. LISTED_LATE and known_defaults.py add only what the
files do not show: keys that are listed late, sections that moved, changes that are undocumented, and the requests that
a new default refuses. A default that is in none of these is not seen, and neither is one for which default.ini lists
several values. A name is a pair of section and key, and a label is "[section] key".
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t
from . import ini
from .known_defaults import DEFAULTS, FORMER_SECTIONS

Name = t.Tuple[str, str]

COMMENTED_DEFAULT = re.compile(r"^;(?=\[[^\]]+\]\s*$|[\w.:-]+ *=)", re.MULTILINE)
"""The semicolon before a default or its section. Prose and examples have a space after theirs."""
COMMENTED_EXAMPLE = re.compile(r"^; +(?=[\w.:-]+ *=)", re.MULTILINE)

LISTED_LATE = {
    "couchdb": ("delete_after_rename",),
    "mem3": ("replicate_purges",),
    "purge": ("index_lag_warn_seconds", "max_document_id_number", "max_revisions_number"),
    "view_updater": ("queue_item_cap", "queue_memory_cap"),
}
"""Keys that CouchDB 2.3 already reads, and that only a later default.ini lists."""
SIZE_LIMIT = re.compile(r"\[(couchdb|c?httpd|purge)\] max_\w*(size|length|number)")
"""The labels of the limits on a request."""


def effects(old, new):
    # type: (dict[str, str], dict[str, str]) -> dict[str, str]
    """Return which requests the new defaults refuse. The arguments and the result are by label."""
    known_refusals = _known_refusals()
    refusals = {}
    for label, value in new.items():
        if (label, value) in known_refusals:
            refusals[label] = known_refusals[label, value]
    for label, value in new.items():
        if SIZE_LIMIT.match(label) and _limit(value) < _limit(old.get(label, "")):
            refusals[label] = "larger requests are rejected"
    return refusals


def _known_refusals():
    # type: () -> dict[tuple[str, str], str]
    """Return which requests a default refuses, by label and value."""
    refusals = {}
    for default in DEFAULTS:
        label = "[{0}] {1}".format(default.section, default.key)
        for change in default.changes:
            if change.refusal:
                refusals[label, change.value] = change.refusal
    return refusals


def _limit(value):
    # type: (str) -> float
    """Return a limit as a number. Any other text, such as "infinity", means that there is none."""
    if value.isdigit():
        return float(value)
    return float("inf")


def applying(text, version, settings):
    # type: (str, tuple[int, ...], dict[Name, str]) -> dict[Name, str]
    """Return the defaults of a version, given its default.ini, except those that have no effect with these settings."""
    defaults = {name: value for name, value in documented(text).items() if value is not None}
    for default in DEFAULTS:
        if not default.is_documented:
            defaults[default.section, default.key] = default.value_in(version)

    has_jwt = "jwt_authentication_handler" in settings.get(("chttpd", "authentication_handlers"), "")
    relevant = {}
    for name, value in defaults.items():
        section, _key = name
        if section == "jwt_auth" and not has_jwt:
            continue
        is_set_only_in_former_section = name not in settings and lookup(settings, name) is not None
        if not is_set_only_in_former_section:
            relevant[name] = value
    return relevant


def documented(text):
    # type: (str) -> dict[Name, t.Optional[str]]
    """Return each key that a default.ini lists, with None if its comments give several values."""
    defaults = {}  # type: dict[Name, t.Optional[str]]
    written_lines = ini.scan(text)
    uncommented_lines = ini.scan(COMMENTED_DEFAULT.sub("", text), ini.ANY_SEMICOLON)
    for written, uncommented in zip(written_lines, uncommented_lines):
        if written.key or not uncommented.key or not uncommented.section:
            continue
        name = ini.name_of(uncommented)
        if name in defaults and defaults[name] != uncommented.value:
            defaults[name] = None
        else:
            defaults[name] = uncommented.value

    # Active lines are taken as written, because a commented header does not apply to them.
    for line in written_lines:
        if not line.key:
            continue
        name = ini.name_of(line)
        # CouchDB ignores an empty value.
        if line.value or name not in defaults:
            defaults[name] = line.value
    return defaults


def supported(text):
    # type: (str) -> set[Name]
    """Return the keys that a version reads, given its default.ini. Without that, none are known."""
    if not text:
        return set()
    # An example shows a key, although not its default.
    names = set(documented(COMMENTED_EXAMPLE.sub(";", text)))
    for section, keys in LISTED_LATE.items():
        names.update((section, key) for key in keys)
    return names


def spellings(name):
    # type: (Name) -> list[Name]
    """Return the names under which a setting counts, in order of precedence."""
    section, key = name
    return [name] + [(former_section, key) for former_section in FORMER_SECTIONS.get(section, ())]


def lookup(settings, name):
    # type: (dict[Name, str], Name) -> t.Optional[str]
    """Return the value of a setting from its own section or else a former one, or None."""
    for spelling in spellings(name):
        if spelling in settings:
            return settings[spelling]
    return None
