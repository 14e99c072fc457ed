# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import hashlib
import json
import shlex
import subprocess
from pathlib import Path
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ansible_collections.dbfleet.upgrade.plugins.action import influxdb_config
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.action.scripted import with_sudo_login

DEFAULTS = (Path(__file__).parents[3] / "fixtures" / "influxd-config" / "1.3.9.toml").read_text(encoding="utf-8")
OLD = '[http]\nshared-secret = "hunter2"\nauth-enabled = true\n'
PACKAGED = (
    '[meta]\n  dir = "/var/lib/influxdb/meta"\n[data]\n  dir = "/var/lib/influxdb/data"\n  wal-dir = "/var/lib/influxdb/wal"\n'
    "[http]\n  # auth-enabled = false\n"
)
MERGED = (
    PACKAGED + '  auth-enabled = true\n  max-body-size = 0\n  shared-secret = "hunter2"\n\n[ifql]\n  enabled = false\n'
)
PATH = "/etc/influxdb/influxdb.conf"
DEST = "/var/lib/dbfleet/stage/influxdb.conf"


class Task:
    """The task interface that the action uses."""

    def __init__(self, check_mode: bool) -> None:
        self.check_mode = check_mode
        self.args: dict[str, Any] = {}


class Node(influxdb_config.ActionModule):
    """The action with a node of literals: files by path, and the answer of each program."""

    def __init__(self, files: dict[str, bytes], check_mode: bool = False, **answers: Result) -> None:
        self.files = files
        self.answers = {"/usr/bin/influxd": Result(0, DEFAULTS, "Merging with configuration at: /dev/null\n")}
        self.answers.update({f"/{name}/influxd": answer for name, answer in answers.items()})
        self.commands: list[str] = []
        self.written = 0
        self._task = Task(check_mode)
        self.task_vars = {}

    def merge(self, **options: Any) -> dict[str, Any]:
        given = {"packaged": PACKAGED, "from_version": "1.3.9", "to_version": "1.4.3", **options}
        defaults = {name: spec.get("default") for name, spec in influxdb_config.ARGUMENTS.items()}
        return self._merge({**defaults, **given})

    def _execute_module(
        self, module_name: str, module_args: dict[str, Any], task_vars: dict[str, Any]
    ) -> dict[str, Any]:
        if module_name == "ansible.legacy.slurp":
            return self._expand_and_read(module_args["src"])
        [call] = json.loads(module_args["calls"])
        assert (module_name, call["module"]) == ("dbfleet.upgrade.fleet_calls", "node_note")
        note = call["arguments"]
        assert note["encoding"] == "base64", "ansible-core 2.22 would redact the text in the diff"
        return {"responses": [self._note(note["path"], base64.b64decode(note["content"]))]}

    def read_file(self, path: str) -> bytes:
        data = self.files.get(path, b"none")
        if data == b"locked":
            raise OSError("no permission")
        if data == b"none":
            raise FileNotFoundError("file not found")
        return data

    def _expand_and_read(self, path: str) -> dict[str, Any]:
        try:
            data = self.read_file(path.replace("~", "").replace("$HOME", ""))
        except OSError as error:
            return {"failed": True, "msg": str(error)}
        return {"content": base64.b64encode(data).decode()}

    def _note(self, path: str, content: bytes) -> dict[str, Any]:
        if path.startswith("/full"):
            return {"failed": True, "msg": "no space"}
        changed = self.files.get(path) != content
        if changed and not self._task.check_mode:
            self.written += 1
            self.files[path] = content
        return {"changed": changed}

    def shell(self, command: str) -> dict[str, Any]:
        if command.startswith("readlink"):
            words = shlex.split(command)
            link, dest = words[words.index("ln") + 3 :][:2]
            done = self._note(dest, link.encode())
            return {
                "rc": int("failed" in done),
                "stdout": "linked" * done.get("changed", 0),
                "stderr": done.get("msg", ""),
            }
        self.commands.append(command)
        quiet = command.endswith(" 2>&1 >/dev/null")
        if f"-config {PATH} " in command and b"# refused" in self.files[PATH]:
            return {"rc": 1, "stdout": "config: parse config: Near line 1", "stderr": ""}
        (answer,) = [answer for program, answer in self.answers.items() if f" {program} config" in command]
        out, err = (answer.err, "") if quiet else (answer.out, answer.err)
        return {"rc": answer.rc, "stdout": out, "stderr": err}


def test_the_merged_configuration_is_written_once() -> None:
    node = Node({PATH: OLD.encode()})
    assert node.merge(dest=DEST)["changed"] is True
    assert node.files[DEST].decode() == MERGED
    assert node.merge(dest=DEST)["changed"] is False
    assert node.written == 1


@pytest.mark.parametrize("dest", [None, ""])
def test_without_dest_nothing_is_written(dest: str | None) -> None:
    node = Node({PATH: OLD.encode()})
    assert (node.merge(dest=dest)["changed"], node.written, len(node.commands)) == (False, 0, 2)


def test_check_mode_reads_and_writes_nothing() -> None:
    node = Node({PATH: OLD.encode()}, check_mode=True)
    assert (node.merge(dest=DEST)["changed"], list(node.files)) == (True, [PATH])


def test_no_secret_is_returned() -> None:
    result = Node({PATH: OLD.encode()}).merge(dest=DEST)
    assert "hunter2" not in json.dumps(result)
    assert result["diff"]["before_header"] == PATH
    assert result["diff"]["after_header"] == DEST
    assert result["diff"]["before"] == OLD.replace('"hunter2"', "***")
    assert result["diff"]["after"] == MERGED.replace('"hunter2"', "***")


def test_result_lists_the_changed_settings() -> None:
    result = Node({PATH: OLD.encode() + b"[admin]\nenabled = true\n"}).merge()
    assert {"key": "[http] auth-enabled", "value": True} in result["carried"]
    assert [one["key"] for one in result["dropped"]] == ["[admin] enabled"]
    assert [one["id"] for one in result["findings"]] == ["request-limits"]
    assert result["renamed"] == []
    assert result["unchanged_defaults_that_change"] == []


@pytest.mark.parametrize(
    ("files", "options", "answers", "message"),
    [
        ({}, {}, {}, "/etc/influxdb/influxdb.conf cannot be read: file not found"),
        ({PATH: b"locked"}, {}, {}, "influxdb.conf cannot be read: no permission"),
        ({PATH: b"a ="}, {}, {}, "is not valid TOML at line 1"),
        (
            {PATH: b"# refused"},
            {},
            {},
            "/usr/bin/influxd rejects /etc/influxdb/influxdb.conf: config: parse config",
        ),
        (
            {PATH: b""},
            {"program": "/old/influxd"},
            {"old": Result(127, "", "not found")},
            "/old/influxd rejects /dev/null: not found",
        ),
        ({PATH: b""}, {"dest": "/full/x"}, {}, "/full/x cannot be written: no space"),
    ],
)
def test_merge_errors(
    files: dict[str, bytes], options: dict[str, Any], answers: dict[str, Result], message: str
) -> None:
    with pytest.raises(FleetError, match=message):
        Node(files, False, **answers).merge(**options)


def test_secrets_in_influxd_output_are_masked() -> None:
    node = Node({PATH: b""}, old=Result(1, "", 'near shared-secret = "hunter2"'))
    with pytest.raises(FleetError, match="near shared-secret") as caught:
        node.merge(program="/old/influxd")
    assert "hunter2" not in str(caught.value)


def test_influxd_runs_in_a_clean_environment() -> None:
    assert influxdb_config.command(["/a b", "config"]) == (
        "env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C HOME=/root USER=root"
        " INFLUXDB_ADMIN_ENABLED=false INFLUXDB_META_DIR=/var/lib/influxdb/meta INFLUXDB_DATA_DIR=/var/lib/influxdb/data"
        " INFLUXDB_DATA_WAL_DIR=/var/lib/influxdb/wal '/a b' config"
    )
    assert influxdb_config.command(["a"], quiet=True).endswith(" a 2>&1 >/dev/null")


def test_an_error_fails_the_task(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ActionBase, "run", lambda *_: {})
    monkeypatch.setattr(Node, "validate_argument_spec", lambda *_, **__: (None, {"path": PATH}), raising=False)
    with pytest.raises(AnsibleActionFail, match="file not found"):
        influxdb_config.ActionModule.run(Node({}))


SAVED = "/backup/swap/files/0"
BEFORE = PACKAGED.replace("[http]\n", "") + OLD
EDITED = MERGED + "[coordinator]\n  max-select-point = 5\n"


@pytest.mark.parametrize(
    ("current", "placed", "old", "expected"),
    [
        (MERGED, MERGED, "1.3.9", SAVED),
        (EDITED, MERGED, "1.3.9", PATH),
        (BEFORE + "# a comment\n", "", "1.3.9", PATH),
        (MERGED, None, "1.3.9", SAVED),
        (EDITED, None, "1.3.9", PATH),
        (EDITED, MERGED, "0.13.0", BEFORE + "\n[cluster]\n  max-select-point = 5\n"),
    ],
)
def test_a_rollback_stages_the_saved_file_only_if_nothing_was_edited(current, placed, old, expected):
    """placed is None for the backup of an earlier release."""
    before = {"files": [{"existed": True, "copy": "files/0"}], "tracks_edits": placed is not None}
    files = {PATH: current.encode(), SAVED: BEFORE.encode(), "/backup/swap/before.json": json.dumps(before).encode()}
    if placed:
        files["/backup/swap/placed.json"] = json.dumps({PATH: hashlib.sha256(placed.encode()).hexdigest()}).encode()
    node = Node(files)
    options = {"path": PATH, "program": "/usr/bin/influxd", "backup_dir": "/backup", "environment": {}, "dest": DEST}
    result = node._carry_back({**options, "from_version": "1.4.3", "to_version": old})
    assert node.files[DEST].decode() == expected
    assert "hunter2" not in json.dumps(result)


@pytest.mark.parametrize("old", ["0.13.0", "1.3.9"])
def test_a_rollback_writes_a_size_as_the_old_version_reads_it(old):
    before = {"files": [{"existed": True, "copy": "files/0"}], "tracks_edits": True}
    current = b'[data]\ncache-max-memory-size = "2g"\n'
    node = Node({PATH: current, SAVED: b"[data]\n", "/backup/swap/before.json": json.dumps(before).encode()})
    options = {"path": PATH, "program": "/usr/bin/influxd", "backup_dir": "/backup", "dest": DEST}
    options.update(from_version="1.8.10", to_version=old)
    node._carry_back({**options, "environment": {}})
    assert b"cache-max-memory-size = 2147483648" in node.files[DEST]
    with pytest.raises(FleetError, match="SIZE=1024"):
        node._carry_back({**options, "environment": {"INFLUXDB_DATA_CACHE_MAX_MEMORY_SIZE": "1k"}})


def carry_back_from(backup_dir, **more_files):
    before = {"files": [{"existed": True, "copy": "files/0"}], "tracks_edits": True}
    files = {PATH: EDITED.encode(), SAVED: BEFORE.encode(), "/backup/swap/before.json": json.dumps(before).encode()}
    files.update({f"/backup/swap/{name}.json": content for name, content in more_files.items()})
    options = {"path": PATH, "program": "/usr/bin/influxd", "backup_dir": backup_dir, "environment": {}, "dest": None}
    return Node(files)._carry_back({**options, "from_version": "1.4.3", "to_version": "1.3.9"})


@pytest.mark.parametrize("backup_dir", ["~/backup", "$HOME/backup"])
def test_a_path_is_expanded_as_modules_expand_it(backup_dir):
    assert carry_back_from(backup_dir) == carry_back_from("/backup")


@pytest.mark.parametrize("backup_dir", ["/backup", "~/backup"])
def test_an_unreadable_record_of_the_placed_files_is_not_taken_for_a_missing_one(backup_dir):
    with pytest.raises(FleetError, match=r"placed\.json cannot be read: no permission"):
        carry_back_from(backup_dir, placed=b"locked")


def test_the_link_replaces_a_staged_file_once(tmp_path) -> None:
    (dest := tmp_path / "a b").touch()
    command = with_sudo_login(influxdb_config.LINK.format(link=shlex.quote(str(dest)), target=PATH))
    assert [subprocess.check_output(command) for _run in range(2)] == [b"linked\n", b""]
    assert str(dest.readlink()) == PATH
