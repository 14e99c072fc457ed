# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reading a node's file through its shell."""

import subprocess
from types import SimpleNamespace

import pytest
from ansible.utils.display import Display

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.action import Action
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.action.scripted import with_sudo_login

CONTENT = bytes(range(256)) * 9 + b"</content>\r\n\n"


class Terminal(Action):
    """Runs commands here, and returns their output as SSH does with a terminal, sudo -i and a talkative login shell."""

    def __init__(self, length=None, debugs=False):
        self.length = length
        self.debugs = debugs
        self.was_hidden = None
        self._connection = SimpleNamespace(_play_context=SimpleNamespace(no_log=False))

    def _low_level_execute_command(self, command):
        self.was_hidden = self._connection._play_context.no_log
        done = subprocess.run(
            with_sudo_login(f"echo Welcome; exec 2>&1; {command}"), capture_output=True, text=True, check=False
        )
        stderr = f"debug1: Sending command: {command}" if self.debugs else ""
        return {"rc": done.returncode, "stdout": done.stdout.replace("\n", "\r\n")[: self.length], "stderr": stderr}


@pytest.mark.parametrize("content", [CONTENT, b""], ids=["binary", "empty"])
@pytest.mark.parametrize("name", ["-d", "it's $(a) `b` *"])
def test_a_file_keeps_its_bytes(tmp_path, monkeypatch, name, content):
    monkeypatch.chdir(tmp_path)
    (tmp_path / name).write_bytes(content)
    assert Terminal().read_file(name) == content


@pytest.mark.parametrize(("name", "kind"), [("missing", FileNotFoundError), (".", OSError)])
def test_an_unreadable_file_is_an_error_with_its_cause(tmp_path, name, kind):
    with pytest.raises(OSError, match="base64: ") as raised:
        Terminal().read_file(str(tmp_path / name))
    assert raised.type is kind


def test_a_missing_file_is_recognized_in_the_debug_output_of_ssh(tmp_path):
    with pytest.raises(FileNotFoundError):
        Terminal(debugs=True).read_file(str(tmp_path / "missing"))


def test_a_response_that_is_cut_off_is_an_error_without_content(tmp_path):
    (tmp_path / "file").write_bytes(CONTENT)
    with pytest.raises(OSError, match=r"^the response is incomplete$"):
        Terminal(length=500).read_file(str(tmp_path / "file"))


def test_ssh_does_not_show_the_content(tmp_path, monkeypatch):
    monkeypatch.setattr(Display(), "verbosity", 3)
    (tmp_path / "file").write_bytes(CONTENT)
    terminal = Terminal()
    terminal.read_file(str(tmp_path / "file"))
    assert (terminal.was_hidden, terminal._connection._play_context.no_log) == (True, False)
