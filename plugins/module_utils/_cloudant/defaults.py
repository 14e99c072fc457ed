# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The defaults of a CouchDB version, from its own default.ini, where most of them are comments."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cloudant import ini

try:
    from typing import Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    Name = Tuple[str, str]
except ImportError:  # Python 2.7 on the node has no typing
    pass

COMMENTED = re.compile(r"^;(?=\[[^\]]+\]\s*$|[\w.:-]+ *=)", re.MULTILINE)
"""Prose and examples have a space after the semicolon."""
FORMER_SECTIONS = {"chttpd": ("httpd", "couch_httpd_auth"), "chttpd_auth": ("couch_httpd_auth",)}
"""Where the keys of a section were before 3.2, and where later versions still look for them."""


def documented(text):
    # type: (str) -> Dict[Name, Optional[str]]
    """Return each key that a default.ini lists, with None if it lists several values."""
    found = {}  # type: Dict[Name, Optional[str]]
    for line in ini.scan(COMMENTED.sub("", text), ";"):
        if line.key and line.section:
            name = (line.section, line.key)
            found[name] = line.value if found.get(name, line.value) == line.value else None
    return found


def spellings(name):
    # type: (Name) -> List[Name]
    """Return the names under which a setting counts, in order of precedence."""
    return [name] + [(section, name[1]) for section in FORMER_SECTIONS.get(name[0], ())]


def lookup(settings, name):
    # type: (Dict[Name, str], Name) -> Optional[str]
    return next((settings[one] for one in spellings(name) if one in settings), None)
