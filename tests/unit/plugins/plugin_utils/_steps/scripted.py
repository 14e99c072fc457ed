# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host for unit tests of steps: its modules return scripted results. Calls and results must fit the real modules."""

from functools import cache

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import bundles
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.host import Host
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps import contract

ROLES = contract.ROOT / "roles"
RUN = {"id": "r1", "direction": "upgrade", "path": "auto", "started": 0.0, "check": False}


class Modules:
    """results holds, by a module's short name, a result, a list of successive results, or a function of the arguments."""

    def __init__(self, results):
        self.results, self.calls = results, []
        self.result = {"changed": False}
        self.together = []

    def run(self, module, arguments, dry_run, delegate):
        collection, _dot, name = module.rpartition(".")
        self.calls.append((name, {**arguments, "dry_run": dry_run, "delegate": delegate}))
        result = self.results[name]
        result = dict(result.pop(0) if isinstance(result, list) else result(arguments) if callable(result) else result)
        if collection == "dbfleet.upgrade":
            errors = contract.step_argument_errors(name, arguments) + contract.result_errors(name, result)
            if errors:  # no step catches what pytest.fail raises
                pytest.fail(f"{name}: {'; '.join(errors)}")
        return result

    def carry(self, earlier, call):
        calls = [*earlier, call]
        modules = [each.module for each in calls]
        if any(bundles.choose(modules, role) for role in ("influxdb", "cloudant_db")):
            self.send(calls)

    def send(self, calls):
        """Run calls as a bundle does. together lists their names."""
        self.together.append([])
        for call in calls:
            self.together[-1].append(call.module.rpartition(".")[2])
            call.result = self.run(call.module, call.arguments, call.dry_run, None)
            if any(call.result.get(key) for key in call.stops_at):
                return

    def read_file(self, _path):
        raise OSError("the result of slurp is scripted")

    def upload_package(self, _source, _directory, _sha256):
        """Return the result "upload". Without one, the package may be staged already."""
        return self.results.get("upload", "")

    def shell(self, command):
        return self.run("shell", {"command": command}, False, None)

    def define(self, facts):
        pass

    @property
    def names(self):
        return [name for name, _arguments in self.calls]

    def arguments(self, name):
        """Return the arguments of each call of a module, with dry_run and delegate."""
        return [arguments for called, arguments in self.calls if called == name]


@cache
def _defaults():
    return {
        name: value
        for file in ROLES.glob("*/defaults/main.yml")
        for name, value in (yaml.safe_load(file.read_bytes()) or {}).items()
        if "{{" not in str(value)
    }


def scripted(scope, results=None, *, direction="upgrade", run=None, others=None, check_mode=False, **variables):
    """Return a scope on the host "a", and its modules. Every role's defaults apply, except those that are templates.

    run holds further facts of localhost, and others the variables of other hosts.
    """
    hosts = {
        "a": variables,
        "localhost": {"fleet_run": {**RUN, "direction": direction}, **(run or {})},
        **(others or {}),
    }
    hostvars = {name: {**known, "inventory_hostname": name} for name, known in hosts.items()}
    modules = Modules(results or {})
    usual = {"fleet_cluster": "a", "fleet_cache_dir": "/cache", "group_names": [], "groups": {"all": list(hosts)}}
    known = {**_defaults(), **usual, **hostvars["a"], "hostvars": hostvars}
    return scope(Host(known, lambda value: value, modules, check_mode)), modules
