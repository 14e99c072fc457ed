# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which edits of haproxy.cfg are certain to change a restarted HAProxy."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._haproxy import observer, unloaded

RUNNING = """
global
  stats socket ipv4@127.0.0.1:9999 level admin
frontend http
  bind *:5984,:::5984 name both  # bind *:1
  bind unix@/run/http.sock
backend couchdbs
  server db1 10.0.0.1:5984 check
"""


@pytest.mark.parametrize(
    ("text", "differences"),
    [
        (RUNNING, []),
        (RUNNING + "frontend new\n bind [::1]:7000 ssl", ["port 7000 would open"]),
        (RUNNING.replace("*:5984,:::5984", ":80"), ["port 80 would open", "port 5984 would close"]),
        (RUNNING.replace("*:5984,:::5984", '"*:${PORT}"'), []),
        (RUNNING.replace("*:5984,:::5984", ":5980-5989"), []),
        (RUNNING + "frontend new\n bind :7000\n disabled", []),
        (RUNNING + "defaults\n disabled\nfrontend new\n bind :7000", []),
        (RUNNING + "frontend new\n bind quic4@:443", []),
        (RUNNING + ".if defined(NEW)\nfrontend new\n bind :7000\n.endif", []),
    ],
)
def test_ports(text, differences):
    assert unloaded.port_differences(unloaded.sections_of(text), {5984, 9999}) == differences


@pytest.mark.parametrize(
    ("more", "servers"),
    [
        ("peers all\n server lb1 10.0.0.9:1024", ["couchdbs/db1"]),
        (" server db2 10.0.0.2:5984", ["couchdbs/db1", "couchdbs/db2"]),
        (" server-template db 3 db.example.com:5984", []),
    ],
)
def test_servers(more, servers):
    assert unloaded.servers_of(unloaded.sections_of(RUNNING + more)) == servers


@pytest.mark.parametrize(("age", "edited"), [(60, {"ports": [], "servers": ["couchdbs/db1"]}), (0, {})])
def test_only_files_that_are_newer_than_the_worker_are_compared(tmpdir, monkeypatch, age, edited):
    tmpdir.join("haproxy.cfg").write(RUNNING)
    arguments = ["haproxy", "-f", str(tmpdir), "-S", "127.0.0.1:1234"]
    master = {"pid": 1, "args": arguments, "started": 0}
    worker = {"pid": 2, "args": arguments, "started": time.time() - age}
    sockets = {observer.listeners.Socket("TCP", "0.0.0.0", port) for port in (1234, 5984, 9999)}
    monkeypatch.setattr(observer.procfs, "find", lambda _name: [master, worker])
    monkeypatch.setattr(observer, "current_processes", lambda processes, _unit: processes)
    monkeypatch.setattr(observer.listeners, "sockets_of", lambda _pid: sockets)
    assert observer.unloaded_edits("/usr/sbin/haproxy", 1) == edited
