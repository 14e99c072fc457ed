# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes a deb or rpm package for preflight, whatever its source.

The controller unpacks files and downloads by itself, and a node unpacks a repository's package with dpkg-deb or
rpm2cpio. Both leave it to this file what to read and what it means, so every source gives the checks the same facts.
The fields are results of fleet_package.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .. import _annotations as t  # noqa: F401
from .._release import canonical

KIB = 1024
DEFAULTS = "/opt/couchdb/etc/default.ini"
"""CouchDB's defaults, which its packages do not declare as a configuration file."""
CONTROL_FILES = ("control", "conffiles", "config", "postinst")
RELATIONS = ("Pre-Depends", "Depends", "Conflicts", "Breaks", "Replaces")
"""The relationship fields of a deb that can prevent an installation."""


def of_deb(control, read_payload):
    # type: (dict[str, str], t.Callable[[set[str]], tuple[dict[str, int], dict[str, str]]]) -> dict[str, t.Any]
    """Describe a deb. Raises ValueError if it lacks a required field.

    control: the text of each of CONTROL_FILES, or "".
    read_payload: returns the size of every file and the text of the given ones, both by path.
    """
    fields = parse_fields(control["control"])
    for name in ("Package", "Version", "Architecture"):
        if not fields.get(name):
            raise ValueError("its control file has no field {0}".format(name))
    conffiles = {line.strip() for line in control["conffiles"].splitlines()}
    sizes, texts = read_payload(conffiles | {DEFAULTS})
    declared_kib = fields.get("Installed-Size", "")
    installed_size = sum(sizes.values())
    if re.match(r"[0-9]+$", declared_kib):
        installed_size = int(declared_kib) * KIB
    scripts = []
    if DEFAULTS in texts:  # only the checks of CouchDB read them
        scripts = [control["config"], control["postinst"]]
    return {
        "manager": "dpkg",
        "name": fields["Package"],
        "package_version": fields["Version"],
        "version": canonical(fields["Version"]),
        "arch": fields["Architecture"],
        "installed_size": installed_size,
        "relations": {name: fields[name] for name in RELATIONS if name in fields},
        "files": tuple(sizes),
        "conffiles": {path: text for path, text in texts.items() if path in conffiles},
        "defaults": texts.get(DEFAULTS, ""),
        "scripts": scripts,
        "rpm_traits": [],
    }


def of_rpm(metadata, traits, read_texts):
    # type: (t.Any, t.Any, t.Callable[[set[str]], dict[str, str]]) -> dict[str, t.Any]
    """Describe an rpm, given its Metadata and traits from rpm_file. read_texts returns the given files by path."""
    texts = read_texts(set(metadata.conffiles) | {DEFAULTS})
    return {
        "manager": "rpm",
        "name": metadata.name,
        "package_version": metadata.version,
        "version": canonical(metadata.version),
        "arch": metadata.arch,
        "installed_size": metadata.installed_size,
        "relations": metadata.relations,
        "files": tuple(metadata.files),
        "conffiles": {path: text for path, text in texts.items() if path in metadata.conffiles},
        "defaults": texts.get(DEFAULTS, ""),
        "scripts": [],
        "rpm_traits": traits,
    }


def parse_fields(control):
    # type: (str) -> dict[str, str]
    """Return the fields of a control file, each on one line."""
    unfolded = re.sub(r"\n[ \t]+", " ", control)  # an indented line continues its field
    fields = {}
    for line in unfolded.splitlines():
        name, colon, value = line.partition(":")
        if colon:
            fields[name] = value.strip()
    return fields
