# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import subprocess
import sys
from importlib import import_module
from pathlib import Path

import pytest
from ansible.errors import AnsibleFilterError

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._deprecated.dispatch import PACKAGE, dispatcher

PLUGINS = Path(__file__).parents[3] / "plugins"
ALL = {
    file.stem: import_module(f"ansible_collections.dbfleet.upgrade.plugins.filter.{file.stem}")
    for file in sorted(PLUGINS.glob("filter/[a-z]*.py"))
}
fleet, influxdb_legacy = ALL["fleet"], ALL["influxdb_legacy"]


def loaded_by(*plugins: str) -> set[str]:
    """Return the plugin_utils modules that a new process imports for some plugins, and whether it imports requests."""
    imports = "".join(f"import ansible_collections.dbfleet.upgrade.plugins.{plugin}\n" for plugin in plugins)
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(filter(None, sys.path))}
    command = [sys.executable, "-c", f"{imports}import sys\nprint(*sys.modules)"]
    modules = subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout.split()
    return {name for name in modules if name.startswith(f"{PACKAGE}._") or name == "requests"}


@pytest.mark.parametrize("name", ALL)
def test_filter_function_names_are_unique(name: str) -> None:
    functions = ALL[name].FUNCTIONS
    names = [function.partition("=")[0] for module in functions.values() for function in module]
    assert len(names) == len(set(names))
    for module, of_module in functions.items():
        found = import_module(f"{PACKAGE}.{module}")
        assert all(callable(getattr(found, function.rpartition("=")[2])) for function in of_module)
    assert list(ALL[name].FilterModule().filters()) == [name]


def test_a_filter_applies_a_function_by_its_name() -> None:
    apply = fleet.FilterModule().filters()["fleet"]
    assert apply(["a", "b"], "without", {"a": {"fact": True}, "b": {}}, "fact") == ["b"]


def test_unknown_function_error_lists_the_valid_names() -> None:
    with pytest.raises(AnsibleFilterError, match=r"no function other\. Expected one of: plan, without"):
        dispatcher({"_engine": ("without", "plan")})([], "other")


def test_function_error_becomes_a_filter_error() -> None:
    spaces = influxdb_legacy.FilterModule().filters()["influxdb_legacy"]
    with pytest.raises(AnsibleFilterError, match="there is no list of shard spaces"):
        spaces(["m"], "wished", {"m": "nothing"}, {})


def test_loading_all_filters_is_cheap() -> None:
    """Otherwise every task that uses one filter pays for the imports of all filters, on every node."""
    assert loaded_by(*(f"filter.{name}" for name in ALL)) == {
        f"{PACKAGE}._deprecated",
        f"{PACKAGE}._deprecated.dispatch",
    }


def test_a_renamed_function_keeps_its_released_name() -> None:
    apply = ALL["influxdb"].FilterModule().filters()["influxdb"]
    assert apply({"version": "1.3.9"}, "why_not", "1.4.3") == "The server reports version 1.3.9. Expected: 1.4.3."


def test_the_first_step_loads_what_later_steps_call_and_no_deprecated_function() -> None:
    """Workers inherit the modules from ansible-playbook, and would otherwise compile them for every task and host."""
    loaded = loaded_by("action.fleet_step")
    assert {f"{PACKAGE}._plan.planner", f"{PACKAGE}._sources.download", f"{PACKAGE}._report.html"} <= loaded
    assert {name for name in loaded if "._deprecated." in name} == {f"{PACKAGE}._deprecated.facts"}
