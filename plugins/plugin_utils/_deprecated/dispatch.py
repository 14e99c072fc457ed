# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Exposes functions of plugin_utils through one filter per role."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from importlib import import_module
from typing import Any, NamedTuple

from ansible.errors import AnsibleFilterError

from ...module_utils._errors import FleetError

PACKAGE = "ansible_collections.dbfleet.upgrade.plugins.plugin_utils"


class Location(NamedTuple):
    """Where a released function is now."""

    module: str  # below PACKAGE
    name: str


def _locations(modules: Mapping[str, Sequence[str]]) -> dict[str, Location]:
    """Return each function's location by its released name."""
    locations = {}
    for module, entries in modules.items():
        for entry in entries:
            released_name, _equals, current_name = entry.partition("=")
            locations[released_name] = Location(module, current_name or released_name)
    return locations


def dispatcher(modules: Mapping[str, Sequence[str]]) -> Callable[..., Any]:
    """Return a filter that calls a function by its released name, with the filter's input as the first argument.

    modules lists each module's functions, as NAME or as RELEASED=CURRENT.
    """
    locations = _locations(modules)

    def apply(value: Any, function: str, *arguments: Any) -> Any:
        if function not in locations:
            expected = ", ".join(sorted(locations))
            raise AnsibleFilterError(f"There is no function {function}. Expected one of: {expected}.")
        location = locations[function]
        try:
            # Imported on first use, because Ansible loads all filters of a collection for every task that uses one.
            module = import_module(f"{PACKAGE}.{location.module}")
            implementation = getattr(module, location.name)
            return implementation(value, *arguments)
        except FleetError as error:
            raise AnsibleFilterError(str(error)) from error

    return apply


def filter_module(name: str, modules: Mapping[str, Sequence[str]]) -> type:
    """Return the class through which Ansible loads a filter."""

    class FilterModule:
        def filters(self) -> dict[str, Callable[..., Any]]:
            return {name: dispatcher(modules)}

    return FilterModule
