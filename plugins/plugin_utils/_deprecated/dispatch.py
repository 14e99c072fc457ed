# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Exposes functions of plugin_utils through one filter per role."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from importlib import import_module
from typing import Any

from ansible.errors import AnsibleFilterError

from ...module_utils._errors import FleetError

PACKAGE = "ansible_collections.dbfleet.upgrade.plugins.plugin_utils"


def dispatcher(modules: Mapping[str, Sequence[str]]) -> Callable[..., Any]:
    """Return a filter that calls a function by name. modules lists each module's functions, as NAME or as RELEASED=CURRENT.

    Modules are imported on first use, because Ansible loads all filters of a collection for every task that uses one.
    """
    homes = {
        name.partition("=")[0]: (module, name.rpartition("=")[2]) for module, names in modules.items() for name in names
    }

    def apply(value: Any, function: str, *arguments: Any) -> Any:
        if function not in homes:
            raise AnsibleFilterError(f"There is no function {function}. Expected one of: {', '.join(sorted(homes))}.")
        module, name = homes[function]
        try:
            return getattr(import_module(f"{PACKAGE}.{module}"), name)(value, *arguments)
        except FleetError as error:
            raise AnsibleFilterError(str(error)) from error

    return apply


def filter_module(name: str, modules: Mapping[str, Sequence[str]]) -> type:
    """Return the class through which Ansible loads a filter."""

    class FilterModule:
        def filters(self) -> dict[str, Callable[..., Any]]:
            return {name: dispatcher(modules)}

    return FilterModule
