# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.plugins.action import api

ROOT = Path(__file__).resolve().parents[4]
PLAYBOOK = """
- hosts: localhost
  gather_facts: false
  collections: [dbfleet.upgrade]
  module_defaults:
    group/dbfleet.upgrade.all: {url: "{{ server }}/group"}
  tasks:
    - assert: {that: "'ansible_collections.dbfleet.upgrade.plugins.modules.haproxy_info' is imported"}
    - ignore_errors: true  # the server is no HAProxy
      block:
        - dbfleet.upgrade.haproxy_info:
        - haproxy_info:
        - haproxy_info:
          module_defaults:
            dbfleet.upgrade.haproxy_info: {url: "{{ server }}/own"}
            dbfleet.upgrade.influxdb_info: {gather: [version]}
        - haproxy_info: {url: "{{ server }}/subprocess"}
          environment: {ANY: value}
"""
IMPORTED = """
import sys

class TestModule:
    def tests(self):
        return {"imported": lambda name: name in sys.modules}
"""


def test_the_routed_modules_are_those_of_the_action():
    routes = yaml.safe_load((ROOT / "meta" / "runtime.yml").read_text("utf-8"))["plugin_routing"]["modules"]
    assert {name for name in routes if routes[name].get("action_plugin") == "dbfleet.upgrade.api"} == set(api.MODULES)


@pytest.mark.parametrize("prefix", ["", "dbfleet.upgrade."])
@pytest.mark.parametrize("name", api.NAMES)
def test_the_action_runs_the_module_that_the_task_names(name, prefix):
    action = api.ActionModule.__new__(api.ActionModule)
    task = {"delegate_to": None, "async_val": 0, "environment": [], "check_mode": False}
    action._task = SimpleNamespace(name="", action=prefix + name, args={"no_such_option": 1}, **task)
    action._connection = SimpleNamespace(transport="local", become=None)
    action._templar = SimpleNamespace(template=lambda value: sys.executable)
    assert "no_such_option" in action.run(None, {})["msg"]
    assert action.module.__name__.endswith(f".plugins.modules.{name}")


def test_a_name_from_another_collection_is_left_to_ansible(monkeypatch):
    monkeypatch.setattr(api.NormalAction, "run", lambda self, tmp, task_vars: {"ran": "normally"})
    action = api.ActionModule.__new__(api.ActionModule)
    action._task = SimpleNamespace(action="example.site.ping_url")
    assert action.run(None, {}) == {"ran": "normally"}


@pytest.mark.slow
def test_a_playbook_imports_the_modules_before_it_forks_and_applies_their_defaults(tmp_path):
    paths = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            paths.append(self.path.partition(";")[0])
            self.send_response(204)
            self.end_headers()

    (tmp_path / "play.yml").write_text(PLAYBOOK)
    (tmp_path / "test_plugins").mkdir()
    (tmp_path / "test_plugins" / "imported.py").write_text(IMPORTED)
    (tmp_path / "ansible_collections" / "dbfleet").mkdir(parents=True)
    (tmp_path / "ansible_collections" / "dbfleet" / "upgrade").symlink_to(ROOT)
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        run = subprocess.run(
            [sys.executable, "-B", "-m", "ansible", "playbook", "play.yml", "-e", f"server={url}"],
            cwd=tmp_path,
            env={
                "PATH": os.environ["PATH"],
                "HOME": str(tmp_path),
                "LC_ALL": "C.UTF-8",
                "ANSIBLE_COLLECTIONS_PATH": str(tmp_path),
            },
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        server.shutdown()
    assert run.returncode == 0, run.stdout + run.stderr
    assert paths == ["/group", "/group", "/own", "/subprocess"]
