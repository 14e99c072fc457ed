# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible.plugins.action import ActionBase

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.keepalive import digest
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._operations import node_package

MISSING = {"failed": True, "reason": "no-rollback-package", "msg": "cannot be had"}
KEPT = {"changed": False, "path": "/var/lib/dbfleet/stage/influxdb_1.4.3-1_amd64.deb"}
UPLOADED = f"/tmp/task/package-{digest('/home/a.deb')[:8]}.deb"
WANTED = {"name": "influxdb", "version": "1.4.3", "dest": "/var/lib/dbfleet/stage", "sha256": "6b"}


class Node(node_package.PackageAction):
    """The action with a node that gives these answers."""

    has_packages = True

    def __init__(self, arguments: dict[str, Any], *answers: dict[str, Any]) -> None:
        self._task = SimpleNamespace(args=arguments)
        self._connection = SimpleNamespace(_shell=SimpleNamespace(tmpdir=None, join_path="/".join))
        self._connection._shell.join_path = lambda *parts: "/".join(parts)
        self.answers = list(answers)
        self.asked: list[dict[str, Any]] = []
        self.copied: list[tuple[str, str]] = []

    def _call(self, module_name: str, module_args: dict[str, Any]) -> dict[str, Any]:
        assert module_name == "dbfleet.upgrade.node_package"
        self.asked.append(module_args)
        return self.answers.pop(0)

    def shell(self, command: str) -> dict[str, Any]:
        assert command == """grep -qsF -e 6b -e '"source": "rebuilt"' -- /var/lib/dbfleet/stage/*.json"""
        return {"rc": 0 if self.has_packages else 2}

    def _make_tmp_path(self) -> None:
        self._connection._shell.tmpdir = "/tmp/task"

    def _transfer_file(self, local_path: str, remote_path: str) -> None:
        self.copied.append((local_path, remote_path))

    def _fixup_perms2(self, remote_paths: tuple[str, ...]) -> None:
        assert remote_paths == ("/tmp/task", UPLOADED)


@pytest.fixture(autouse=True)
def no_base(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ActionBase, "run", lambda *_: {})


def test_a_package_that_the_node_has_is_not_copied() -> None:
    node = Node({**WANTED, "src": "/home/a.deb", "sources": ["repository"]}, KEPT)
    assert node.run() == KEPT
    assert (node.asked, node.copied) == ([{**WANTED, "sources": ["file"]}], [])


def test_a_missing_package_is_copied_and_verified() -> None:
    node = Node({**WANTED, "src": "/home/a.deb"}, MISSING, {**KEPT, "changed": True})
    assert node.run() == {**KEPT, "changed": True}
    assert node.copied == [("/home/a.deb", UPLOADED)]
    assert node.asked[1] == {**WANTED, "sources": ["file"], "path": UPLOADED}


def test_an_empty_stage_skips_the_first_module_call() -> None:
    node = Node({**WANTED, "src": "/home/a.deb"}, KEPT)
    node.has_packages = False
    assert node.run() == KEPT
    assert [one["path"] for one in node.asked] == [UPLOADED]


def test_without_src_the_node_uses_its_own_sources() -> None:
    node = Node({**WANTED, "sources": ["cache"]}, MISSING)
    assert node.run() == MISSING
    assert (node.asked, node.copied) == ([{**WANTED, "sources": ["cache"]}], [])
