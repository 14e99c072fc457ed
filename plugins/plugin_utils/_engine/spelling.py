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

from .._deprecated.facts import RELEASED_NAMES
from .._node.fleet import Fleet, Run
from .._products.registry import PRODUCTS, UTILITIES
from .._steps.scope import Scope

_ROOT = Path(__file__).parents[3]
_PREFIXES = ("fleet", "influxdb", "cloudant", "cleanup")
_NAME = rf"(?:{'|'.join(_PREFIXES)})_\w+"


def spelling_warning(names: Iterable[str], hostvars: Mapping[str, Iterable[str]], hosts: Iterable[str]) -> str:
    """Return the warning about the play's variable names and those of its hosts, or ""."""
    found = misspelled({*names, *(name for host in hosts for name in hostvars[host])})
    return " ".join(f"WARNING: {name} is ignored. Did you mean {nearest}?" for name, nearest in found.items())


def misspelled(names: Iterable[str]) -> dict[str, str]:
    """Return the nearest documented name for each name that is probably a mistake.

    Other roles use influxdb_* too, so only a slip of one character counts there. Under fleet_*, a similar name is enough.
    """
    unknown = sorted(set(names) - _used())
    return {name: nearest for name in unknown if name[:1] != "_" and (nearest := _nearest(name.lower()))}


def _nearest(name: str) -> str:
    slip = next((known for known in _documented() if _is_slip(name, known)), "")
    if slip or not name.startswith("fleet_"):
        return slip
    stems = [known.removeprefix("fleet_") for known in _documented() if known.startswith("fleet_")]
    return "".join(f"fleet_{stem}" for stem in get_close_matches(name.removeprefix("fleet_"), stems, 1, 0.65))


def _is_slip(name: str, known: str) -> bool:
    """Return whether one insertion, deletion, substitution or transposition explains the difference."""
    if abs(len(name) - len(known)) > 1:
        return False
    if name.endswith("s") and name[:-1] == known and name.startswith("influxdb_"):
        return False  # other roles have lists such as influxdb_packages
    start = next((index for index, pair in enumerate(zip(name, known, strict=False)) if pair[0] != pair[1]), None)
    if start is None:
        return True
    left, right = name[start:], known[start:]
    return left[1:] in (right, right[1:]) or right in (right[0] + left, left[1::-1] + left[2:])


@cache
def _documented() -> list[str]:
    """Return the options in the roles' argument specs. A text search is much faster than parsing them."""
    return sorted(_search(rf"(?m)^ +({_NAME}):", "roles/*/meta/argument_specs.yml"))


@cache
def _used() -> set[str]:
    """Return every name in the roles, their steps and the playbooks, which includes their facts."""
    scopes: tuple[type[Scope], ...] = (Fleet, Run, *(role.scope for role in (*PRODUCTS, *UTILITIES)))
    declared = {name for scope in scopes for name, _variable in scope.declared()}
    return (
        declared
        | {*RELEASED_NAMES.values(), "fleet_timeline", "fleet_status"}
        | _search(_NAME, "roles/*/*/*.yml")
        | _search(_NAME, "playbooks/*.yml")
    )


def _search(pattern: str, files: str) -> set[str]:
    return {name for path in _ROOT.glob(files) for name in re.findall(pattern, path.read_text(encoding="utf-8"))}
