# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the design documents that depend on the JavaScript engine."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t  # noqa: F401
from ..._errors import name_list

BUILT_IN = ("_design/_auth", "_design/_replicator")
"""The server writes these itself."""
FUNCTIONS = ("validate_doc_update", "filters", "updates", "shows", "lists", "indexes", "nouveau")
NAMED = 3
NOT_CODE = re.compile(r"""/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`[^`]*`""", re.DOTALL)
"""Matches a comment or a string."""
FOR_EACH = re.compile(r"\bfor\s+each\s*\(")
"""Only SpiderMonkey 1.8.5 has this loop. It is a syntax error in the later engines."""


class Survey(object):
    """Collects the names of design documents, one database at a time."""

    def __init__(self):
        # type: () -> None
        self._with_views = []  # type: list[str]
        self._with_functions = []  # type: list[str]
        self._with_legacy_syntax = []  # type: list[str]

    def add(self, database, designs):
        # type: (str, dict[str, dict[str, t.Any]]) -> None
        for design_id, design in sorted(designs.items()):
            language = u"{0}".format(design.get("language") or "javascript")
            # This includes coffeescript, and javascript with the name of an engine.
            if design_id in BUILT_IN or "script" not in language.lower():
                continue
            name = database + "/" + design_id
            if design.get("views"):
                self._with_views.append(name)
            if _has_functions(design):
                self._with_functions.append(name)
            if any(_has_legacy_syntax(design.get(member)) for member in FUNCTIONS + ("views", "rewrites")):
                self._with_legacy_syntax.append(name)

    def result(self):
        # type: () -> dict[str, t.Any]
        """Return a text that names those with views, one for those with other functions, and all with legacy syntax."""
        return {
            "views": name_list(self._with_views, NAMED),
            "functions": name_list(self._with_functions, NAMED),
            "legacy": self._with_legacy_syntax,
        }


def _has_legacy_syntax(code):
    # type: (t.Any) -> bool
    """code: a function, or an object of them."""
    if isinstance(code, dict):
        return any(_has_legacy_syntax(member) for member in code.values())
    return bool(FOR_EACH.search(NOT_CODE.sub(" ", u"{0}".format(code))))


def _has_functions(design):
    # type: (dict[str, t.Any]) -> bool
    rewrites = design.get("rewrites")
    if rewrites and not isinstance(rewrites, list):  # a list has rules, and no code
        return True
    return any(design.get(member) for member in FUNCTIONS)
