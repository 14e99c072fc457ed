# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The total wait for a silent host, with a scripted connection and clock."""

from __future__ import annotations

from contextlib import suppress
from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import keepalive, silence


class Host:
    def __init__(self):
        self.time = 0
        self.seconds = 10
        self.answers = False

    def call(self):
        self.time += self.seconds
        if not self.answers:
            raise AnsibleConnectionFailure("no answer")


class Connection:
    transport = "ssh"
    become = True

    def __init__(self, host, reconnect_timeout=300, **options):
        self.host = host
        self.options = {"host": "db1", "timeout": 10, "ssh_args": "-C", **options}
        self.get_option = self.options.get
        self.set_option = self.options.__setitem__
        variables = {"fleet_reconnect_timeout": reconnect_timeout}
        for _action in range(2):
            silence.limit_waits(self, keepalive.SshSettings(variables, SimpleNamespace(template=str)))

    def exec_command(self, command="", sudoable=True):
        self.host.call()
        return dict(self.options)

    def put_file(self):
        self.host.time += 20  # sftp and scp
        self.exec_command()

    fetch_file = put_file


@pytest.fixture(name="host")
def silent_host(monkeypatch, tmp_path):
    host = Host()
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(silence.WaitLimit, "clock", lambda _self: host.time)
    return host


def gives_up(host, method="exec_command", pause=0, **settings):
    for _task in range(100):
        try:
            getattr(Connection(host, **settings), method)()
        except silence.SilentHostError:
            return True
        except AnsibleConnectionFailure:
            host.time += pause
    return False


@pytest.mark.parametrize("method", ["exec_command", "put_file", "fetch_file"])
@pytest.mark.parametrize("pause", [0, 5, 15])
def test_all_tasks_share_the_timeout(host, method, pause):
    assert gives_up(host, method, pause)
    assert 270 <= host.time <= 300


def test_later_tasks_do_not_wait_until_the_host_may_be_back(host):
    assert gives_up(host)
    gave_up_at = host.time
    assert gives_up(host)
    assert host.time == gave_up_at
    host.answers = True
    assert Connection(host, port=2222).exec_command()
    host.time += 300
    assert Connection(host).exec_command()


def test_a_slow_host_with_many_stalls_is_never_given_up(host):
    host.seconds = 100
    for _stall in range(10):
        host.answers = False
        with suppress(AnsibleConnectionFailure):
            Connection(host).exec_command()
        host.answers = True
        assert Connection(host).exec_command()


def test_a_host_that_refuses_connections_after_a_long_call_is_not_silent(host):
    host.seconds = 3000
    with suppress(AnsibleConnectionFailure):
        Connection(host, reconnect_timeout=5).exec_command()
    host.seconds = 0
    assert not gives_up(host, pause=1, reconnect_timeout=5)


def test_the_users_own_plays_have_no_limit():
    assert not keepalive.has_our_defaults({"ansible_ssh_args": "-C", "fleet_reconnect_timeout": 60})


def test_become_outwaits_the_keepalives_unless_the_user_has_set_a_timeout(host):
    host.answers = True
    connection = Connection(host)
    assert connection.exec_command() == {"host": "db1", "timeout": 80, "ssh_args": "-C -o ConnectTimeout=10"}
    assert connection.options == {"host": "db1", "timeout": 10, "ssh_args": "-C"}
    assert Connection(host, timeout=30).exec_command()["timeout"] == 30
