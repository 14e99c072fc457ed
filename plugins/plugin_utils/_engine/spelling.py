# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds variables that look like misspellings of the collection's."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from difflib import get_close_matches
from functools import cache
from pathlib import Path

from .._node.fleet import Fleet, Run
from .._products.registry import PRODUCTS, UTILITIES
from .._steps.scope import Scope

_ROOT = Path(__file__).parents[3]
_PREFIXES = ("fleet", "influxdb", "cloudant", "cleanup")
_NAME = rf"(?:{'|'.join(_PREFIXES)})_\w+"
_MIN_SIMILARITY = 0.65


def spelling_warning(names: Iterable[str], hostvars: Mapping[str, Iterable[str]], hosts: Iterable[str]) -> str:
    """Return the warning about the play's variable names and those of its hosts, or ""."""
    all_names = set(names)
    for host in hosts:
        all_names.update(hostvars[host])
    corrections = misspelled(all_names)
    return " ".join(f"WARNING: {name} is ignored. Did you mean {nearest}?" for name, nearest in corrections.items())


def misspelled(names: Iterable[str]) -> dict[str, str]:
    """Return the nearest documented name for each name that is probably a mistake."""
    corrections = {}
    for name in sorted(set(names) - _used()):
        if name.startswith("_"):
            continue
        if nearest := _nearest(name.lower()):
            corrections[name] = nearest
    return corrections


def _nearest(name: str) -> str:
    """Return the documented name that was probably meant, or ""."""
    for known in _documented():
        if _is_slip(name, known):
            return known
    # Other roles use influxdb_* too, so only a slip counts there. Under fleet_*, a similar name is enough.
    if not name.startswith("fleet_"):
        return ""
    stems = [known.removeprefix("fleet_") for known in _documented() if known.startswith("fleet_")]
    similar = get_close_matches(name.removeprefix("fleet_"), stems, n=1, cutoff=_MIN_SIMILARITY)
    return f"fleet_{similar[0]}" if similar else ""


def _is_slip(name: str, known: str) -> bool:
    """Return whether one insertion, deletion, substitution or transposition explains the difference."""
    if abs(len(name) - len(known)) > 1:
        return False
    if name.startswith("influxdb_") and name == known + "s":
        return False  # other roles have lists such as influxdb_packages

    # Compare the two from their first difference on.
    typed = name
    meant = known
    while typed and meant and typed[0] == meant[0]:
        typed = typed[1:]
        meant = meant[1:]
    is_inserted = typed[1:] == meant
    is_deleted = typed == meant[1:]
    is_substituted = typed[1:] == meant[1:]
    is_transposed = typed[1:2] + typed[:1] + typed[2:] == meant
    return is_inserted or is_deleted or is_substituted or is_transposed


@cache
def _documented() -> list[str]:
    """Return the options in the roles' argument specs. A text search is much faster than parsing them."""
    return sorted(_search(rf"(?m)^ +({_NAME}):", "roles/*/meta/argument_specs.yml"))


@cache
def _used() -> set[str]:
    """Return every name in the roles, their steps and the playbooks, which includes their facts."""
    names = {"fleet_timeline", "fleet_status"}  # facts that no scope declares
    scopes: list[type[Scope]] = [Fleet, Run]
    scopes += [role.scope for role in (*PRODUCTS, *UTILITIES)]
    for scope in scopes:
        names.update(name for name, _variable in scope.declared())
    names.update(_search(_NAME, "roles/*/*/*.yml"))
    names.update(_search(_NAME, "playbooks/*.yml"))
    return names


def _search(pattern: str, files: str) -> set[str]:
    """Return the matches of a regular expression in the collection's files that match a glob."""
    matches = set()
    for path in _ROOT.glob(files):
        matches.update(re.findall(pattern, path.read_text(encoding="utf-8")))
    return matches
