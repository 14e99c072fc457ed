# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Raw commands, in a session whose login and logout print and set the exit status."""

import re
import shlex
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible.playbook.task import Task
from ansible.plugins.action import ActionBase
from ansible.plugins.loader import shell_loader
from ansible.utils.display import Display

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import raw
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.action import Action
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.action.scripted import with_sudo_login

PLUGINS = Path(raw.__file__).parents[2]
CONTENT = bytes(range(256)) * 9 + b"\r\n\n"
NOISY = "echo 'sudo: unable to resolve host' >&2; printf Welcome; {command}; printf Bye; printf Bye >&2; exit 3"


@pytest.fixture(params=["", "\r\n", "\r\r\n"], ids=["pipes", "terminal", "two terminals"])
def session(request, monkeypatch):
    """Run commands here, as sudo -i does within session.login. Its action returns their results."""

    def execute(action, command, sudoable=True):
        session.was_hidden = action._connection._play_context.no_log
        script = session.login.format(command=shlex.join(with_sudo_login(command)))
        errors = subprocess.STDOUT if request.param else subprocess.PIPE
        done = subprocess.run(["sh", "-c", script], stdout=subprocess.PIPE, stderr=errors, check=False)
        stdout = done.stdout.decode().replace("\n", request.param or "\n")
        stderr = f"debug1: Sending command: {command}\r\n{(done.stderr or b'').decode()}"
        return {"rc": done.returncode, "stdout": stdout[: session.length], "stderr": stderr}

    monkeypatch.setattr(ActionBase, "_low_level_execute_command", execute)
    context = SimpleNamespace(no_log=False, remote_user="")
    connection = SimpleNamespace(_play_context=context, _shell=shell_loader.get("sh"), transport="other", become=None)
    connection.is_pipelining_enabled = lambda wrap_async: False
    session = SimpleNamespace(login=NOISY, length=None, action=Action(Task(), connection, context, None, None, None))
    return session


@pytest.mark.parametrize(
    ("command", "rc", "stdout", "stderr"),
    [
        ("true", 0, "", ""),
        ("printf 'no line end'", 0, "no line end", ""),
        ("echo one; echo a >&2; echo; echo b >&2; echo two; false", 1, "one\n\ntwo\n", "a\nb"),
        ("(echo '%s {x}') && exit 255", 255, "%s {x}\n", ""),
        ("printf 'dos\\r\\n'", 0, "dos\r\n", ""),
        ("echo dbfleet-0-status 7 dbfleet-0-end", 0, "dbfleet-0-status 7 dbfleet-0-end\n", ""),
    ],
)
def test_a_caller_sees_only_the_result_of_its_command(session, command, rc, stdout, stderr):
    assert session.action.shell(command) == {"rc": rc, "stdout": stdout, "stderr": stderr}


@pytest.mark.parametrize(
    ("login", "cause"),
    [
        ("echo Welcome; echo 'deploy is not in sudoers' >&2; echo Bye; exit 1", "deploy is not in sudoers"),
        ("echo 'Please login as the user ubuntu'", "Please login as the user ubuntu"),
        ("echo 'Sorry, you may not execute' {command}; exit 1", "Sorry, you may not execute"),
        ("exit 0", "exit code 0"),
    ],
)
def test_a_command_that_has_not_run_is_an_error_with_its_cause(session, login, cause):
    session.login = login
    with pytest.raises(raw.NoResultError, match=f"did not run the command: .*{cause}") as raised:
        session.action.shell("true")
    assert "debug1" not in str(raised.value)
    with pytest.raises(OSError, match=cause) as raised:
        session.action.read_file("/missing")
    assert raised.type is OSError
    with pytest.raises(AnsibleConnectionFailure, match=cause):
        session.action._remote_expand_user("~root", sudoable=False)


def test_the_temporary_directory_is_found_in_a_noisy_session(session, tmp_path):
    session.action.get_shell_option = lambda _name, default=None: str(tmp_path)
    session.action._is_become_unprivileged = lambda: False
    assert Path(session.action._make_tmp_path()) == next(tmp_path.iterdir())
    assert session.action._remote_expand_user("~root/tmp", sudoable=False) == str(Path("~root/tmp").expanduser())


@pytest.mark.parametrize("content", [CONTENT, b""], ids=["binary", "empty"])
@pytest.mark.parametrize("name", ["-d", "it's $(a) `b` *"])
def test_a_file_keeps_its_bytes(session, tmp_path, monkeypatch, name, content):
    monkeypatch.chdir(tmp_path)
    (tmp_path / name).write_bytes(content)
    assert session.action.read_file(name) == content


@pytest.mark.parametrize(("name", "kind"), [("missing", FileNotFoundError), (".", OSError)])
def test_an_unreadable_file_is_an_error_with_its_cause(session, tmp_path, name, kind):
    session.login = "echo 'base64: motd: No such file or directory'; {command}"
    with pytest.raises(OSError, match=r"^base64: ") as raised:
        session.action.read_file(str(tmp_path / name))
    assert raised.type is kind


def test_a_response_that_is_cut_off_is_an_error_without_content(session, tmp_path):
    (tmp_path / "file").write_bytes(CONTENT)
    session.length = 500
    with pytest.raises(OSError, match=r"^The session ended before the command did, with exit code 3\.?$"):
        session.action.read_file(str(tmp_path / "file"))


def test_ssh_does_not_show_the_content(session, tmp_path, monkeypatch):
    monkeypatch.setattr(Display(), "verbosity", 3)
    (tmp_path / "file").write_bytes(CONTENT)
    session.action.read_file(str(tmp_path / "file"))
    assert (session.was_hidden, session.action._connection._play_context.no_log) == (True, False)


def test_no_other_code_runs_a_raw_command():
    """Two files run the command true, and ignore its result."""
    python = re.compile(r"\b(?:_low_level_execute_command|exec_command|_execute_remote_\w+|_remote_file_exists)\((.*)")
    calls = {(file.name, call) for file in PLUGINS.rglob("*.py") for call in python.findall(file.read_text())}
    assert {name for name, call in calls if not call.startswith('"true"')} == {"action.py"}

    task = re.compile(r"ansible\.(builtin|legacy)\.(raw|script)\b")  # ansible-lint refuses the short names
    files = [
        *PLUGINS.rglob("*.py"),
        *PLUGINS.parent.glob("roles/*/tasks/*.yml"),
        *PLUGINS.parent.glob("playbooks/*.yml"),
    ]
    assert [file.name for file in files if task.search(file.read_text())] == []
