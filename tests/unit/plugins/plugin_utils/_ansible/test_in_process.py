# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import sys
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail

from ansible_collections.dbfleet.upgrade.plugins import action as actions
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import in_process

Answer = dict[str, Any]
API_ACTIONS = sorted(
    path.stem
    for path in Path(actions.__path__[0]).glob("*.py")
    if path.stem != "api" and any(base in path.read_text("utf-8") for base in ("ApiAction", "ProgressAction"))
)


def module(function: Callable[[Answer, bool], Answer]) -> Any:
    arguments = {"port": {"type": "int", "default": 5984}, "password": {"type": "str", "no_log": True}}
    return SimpleNamespace(SPEC={"argument_spec": arguments}, execute=function)


def action(**changes: Any) -> Any:
    """An action that may run its module itself, but for what is changed."""
    task = {"delegate_to": "localhost", "async_val": 0, "environment": [{}], "args": {"port": "1"}, "check_mode": True}
    task.update((key, value) for key, value in changes.items() if key in task)
    return SimpleNamespace(
        _task=SimpleNamespace(**task),
        _connection=SimpleNamespace(transport=changes.get("transport", "local"), become=changes.get("become")),
        _templar=SimpleNamespace(template=lambda value: sys.executable if value == "{{ mine }}" else value),
    )


def python(of_localhost: str | None) -> Answer:
    return {
        "ansible_python_interpreter": "/usr/bin/python3",
        "ansible_delegated_vars": {"localhost": {"ansible_python_interpreter": of_localhost}},
    }


def test_a_module_gets_its_arguments_as_ansible_gives_them() -> None:
    shown = in_process.execute(
        module(lambda params, check: {"port": params["port"], "check": check}), {"port": "1"}, True
    )
    assert (shown["port"], shown["check"], shown["changed"]) == (1, True, False)


def test_a_failure_includes_facts_and_no_secrets() -> None:
    def refuse(params: Answer, _check: bool) -> Answer:
        raise FleetError(
            f"The server refused {params['password']}", reason="credentials", sent=["p=" + params["password"]]
        )

    shown = in_process.execute(module(refuse), {"password": "hunter2"}, False)
    assert shown["failed"]
    assert shown["reason"] == "credentials"
    assert shown["msg"].startswith("The server refused ****")
    assert shown["invocation"]["module_args"]["port"] == 5984
    assert "hunter2" not in json.dumps(shown)


def test_invalid_arguments_are_refused_before_any_request() -> None:
    def never(_params: Answer, _check: bool) -> Answer:
        raise AssertionError("the server was asked")

    for arguments, complaint in [
        ({"port": "x"}, "unable to convert to int"),
        ({"prot": 1}, "Unsupported parameters for this module: prot."),
    ]:
        shown = in_process.execute(module(never), arguments, False)
        assert shown["failed"]
        assert complaint in shown["msg"]


@pytest.mark.parametrize(
    ("changes", "interpreter", "system", "possible"),
    [
        ({}, sys.executable, "Linux", True),
        ({}, "{{ mine }}", "Linux", True),
        ({}, "/usr/bin/python2", "Linux", False),  # it may have the library that ansible-playbook's has not
        ({}, None, "Linux", False),
        ({}, sys.executable, "Darwin", False),
        ({"transport": "ssh"}, sys.executable, "Linux", False),
        ({"become": object()}, sys.executable, "Linux", False),
        ({"async_val": 60}, sys.executable, "Linux", False),
        ({"environment": [{}, {"https_proxy": "http://proxy:3128"}]}, sys.executable, "Linux", False),
        ({"delegate_to": None}, sys.executable, "Linux", False),  # the node itself, which has another Python
    ],
)
def test_can_run_in_process(
    changes: Answer, interpreter: str | None, system: str, possible: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(in_process.platform, "system", lambda: system)
    assert in_process.can_run_in_process(action(**changes), python(interpreter)) is possible


def test_remote_execution_is_left_to_ansible(monkeypatch: pytest.MonkeyPatch) -> None:
    class Asking(in_process.ApiAction):
        module = module(lambda params, check: {"asked": "here"})

        def __init__(self, transport: str) -> None:
            self.__dict__.update(vars(action(transport=transport)))

    monkeypatch.setattr(in_process.NormalAction, "run", lambda self, tmp, task_vars: {"asked": "elsewhere"})
    assert Asking("local").run(None, python(sys.executable))["asked"] == "here"
    assert Asking("ssh").run(None, python(sys.executable))["asked"] == "elsewhere"


@pytest.mark.parametrize("name", API_ACTIONS)
def test_an_action_runs_the_module_of_its_name(name: str) -> None:
    plugin = import_module(f"{actions.__name__}.{name}").ActionModule
    assert plugin.module.__name__.endswith(f".plugins.modules.{name}")
    shown = in_process.execute(plugin.module, {"no_such_option": 1}, False)
    assert "no_such_option" in shown["msg"]


def test_progress_is_displayed_until_the_playbook_exits(monkeypatch: pytest.MonkeyPatch) -> None:
    """A worker outlives an ansible-playbook that is killed, and must not disturb the next run."""
    said: list[str] = []
    of_all = {"databases_done": 1, "databases_total": 3, "database": "b", "progress": {"rows": 7}}

    def work(_params: Answer, _check: bool, tell: Callable[[Answer], None]) -> Answer:
        for progress in ({**of_all, "progress": {}}, of_all):
            monkeypatch.setattr(in_process, "QUIET", 0)
            tell(progress)
        monkeypatch.setattr(in_process, "QUIET", 60)
        tell(of_all)
        monkeypatch.setattr(in_process, "playbook_alive", lambda: False)
        tell(of_all)
        return {}

    plugin: Any = in_process.ProgressAction.__new__(in_process.ProgressAction)
    plugin.__dict__.update(vars(action()), label="work", describe=lambda progress: f"{progress['rows']} rows")
    plugin.module = SimpleNamespace(SPEC=module(dict).SPEC, execute=work)
    monkeypatch.setattr(in_process.console, "show", said.append)
    with pytest.raises(AnsibleActionFail, match="has exited"):
        plugin.run(None, {"inventory_hostname": "db1", **python("{{ mine }}")})
    assert said == ["db1  work: 1/3 databases", "db1  work: 1/3 databases; b, 7 rows"]


@pytest.mark.parametrize("password", ["admin", "1"])
def test_a_password_does_not_alter_facts(password: str) -> None:
    facts = {"users": ["admin"], "values": 10, "version": "1.8.10"}
    shown = in_process.execute(module(lambda params, check: facts), {"password": password}, False)
    assert {key: shown[key] for key in facts} == facts
    assert shown["invocation"]["module_args"]["password"] != password
