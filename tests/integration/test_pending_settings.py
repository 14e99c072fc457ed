# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Edits of the configuration under a running server."""

import os
from contextlib import closing
from types import SimpleNamespace
from urllib.request import urlopen

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import sentences_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.account import Account
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe import pending
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import settings
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2.api2 import Api2
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.loopback.influxd2 import VARIABLE, Influxd2

OPTIONS = {"certificate": None, "username": None, "password": None, "timeout": 30}
EDITS = {
    "[data] cache-max-memory-size: ": ('"512m"', '"256m"'),
    "[http] auth-enabled": ("[http]", "[http]\nauth-enabled = true"),
    "with this [http] shared-secret": ("[http]", '[http]\nshared-secret = "hush"'),
    "index-version": ("tsi1", "inmem"),
    "UDP port 8089: closed": ("[http]", '[[udp]]\nenabled = true\nbind-address = ":8089"\n[http]'),
}


def test_1x_names_the_settings_that_differ(start_server):
    server = start_server({"data": {"cache-max-memory-size": "512m", "index-version": "tsi1"}})
    server.query("CREATE DATABASE db")
    urlopen(f"{server.url}/write?db=db", b"cpu v=1").close()
    text = server.config_file.read_text()
    own = {"program": str(server.binary), "config": str(server.config_file), "url": server.url}

    def differs(old, new):
        server.config_file.write_text(text.replace(old, new))
        return "; ".join(
            sentences_of(pending.of_v1({**OPTIONS, **own, "product": "influxdb", "service": "dbfleet-none"}))
        )

    assert differs('"512m"', "536870912 # a comment") == ""
    for words, edit in EDITS.items():
        assert words in (found := differs(*edit)) and "hush" not in found


# The simulator does not report its settings.
@pytest.mark.skipif(not os.environ.get(VARIABLE), reason="needs real servers in DBFLEET_BINARIES")
@pytest.mark.parametrize("version", ["2.7.12", "2.9.1"])
def test_2x_names_the_settings_that_differ(tmp_path, version):
    config = {"storage-cache-max-memory-size": "512m", "http-idle-timeout": "90s", "query-memory-bytes": 10**8}
    with Influxd2(tmp_path, version, config) as server, closing(server.client()) as client:
        influxdb2_fixture.set_up(client)

        def differs(line):
            server.config_file.write_text(f"{server.config_file.read_text()}{line}\n")
            wanted = settings.read(
                str(server.binary), settings.running_environment(server.process.pid), Account(0, 0, [])
            )
            return sentences_of(
                pending.of_v2(Api2({**OPTIONS, "url": server.url, "token": server.token, "bolt_path": ""}), wanted, "/")
            )

        assert differs("# a comment") == []
        assert differs('log-level = "debug"\nvault-token = "hush"') == [
            "log-level: info -> debug",
            'vault-token: "" -> ***',
        ]


@pytest.mark.parametrize("variant", evidence.spoiled({"config": {"log-level": "info"}}), ids=str)
def test_influxdb_2_that_does_not_report_its_settings_is_not_unchanged(variant):
    api = SimpleNamespace(get=lambda _path: variant.sources)
    assert sentences_of(pending.of_v2(api, {"log-level": "info"}, "/")) == [pending.UNREPORTED]
