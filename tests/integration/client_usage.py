# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server with logins, clients that write to it, and the calls that survey those clients."""

from __future__ import annotations

import threading
from contextlib import contextmanager, suppress

import pytest
import requests

from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations.products.selection import observer_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.baseline import STATES
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.loopback import influxd2

ADMIN, WRITER = ("admin", "hush-admin"), ("writer", "hush-writer")


def call(server, state, period=3600, earlier=None, backup_dir=None):
    params = {
        **dict.fromkeys(("certificate", "target")),
        "state": state,
        "product": "influxdb2" if isinstance(server, influxd2.Influxd2) else "influxdb",
        "token": influxdb2_fixture.TOKEN if isinstance(server, influxd2.Influxd2) else None,
        "service": "dbfleet-none",
        "program": str(server.binary),
        "config": str(server.config_file),
        "url": server.url,
        "username": ADMIN[0],
        "password": ADMIN[1],
        "timeout": 30,
        "announced": [],
        "accept": [],
        "backup_dir": str(backup_dir or server.directory / "backup"),
        "clients": {"period": period, "earlier": earlier},
    }
    return STATES[state](observer_of(params["product"]), params, False)


def post(server, path="/write?db=db", data="m v=1", agent="agent/1", auth=WRITER, **headers):
    with requests.Session() as session:
        session.trust_env = False
        return session.post(
            server.url + path, data, auth=auth, headers={"User-Agent": agent, **headers}, timeout=30
        ).status_code


@contextmanager
def repeating(request):
    def repeat():
        while not done.wait(0.3):
            with suppress(requests.RequestException):
                request()

    done, thread = threading.Event(), threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


@pytest.fixture
def start(start_server):
    def started(http=(), **sections):
        server = start_server({"http": {"auth-enabled": True, "log-enabled": True, **dict(http)}, **sections}, ADMIN)
        for name, password in (ADMIN, WRITER):
            server.query(f"CREATE USER {name} WITH PASSWORD '{password}' WITH ALL PRIVILEGES")
        server.query("CREATE DATABASE db")
        return server

    return started
