# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the tag keys that 2.x refuses on a real influxd."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import ARGUMENTS, Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import reserved_tags
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import meta_file


@pytest.mark.parametrize("index", ["inmem", "tsi1"])
def test_a_reserved_tag_is_written_until_its_client_renames_it(server):
    server.query('CREATE DATABASE db WITH NAME "not default"')
    server.write("db", ['i"mp,_field=t v=1', "renamed,_measurement=m v=1 1", "renamed,measurement=m v=1"])
    server.write("db", ["harmless,_fields=a _field=1", "dropped,_field=t v=1"])
    server.query("DROP MEASUREMENT dropped", "db")
    server.query("CREATE RETENTION POLICY other ON db DURATION INF REPLICATION 1 DEFAULT")
    server.write("db", "cpu v=1")
    api = Api({**dict.fromkeys(ARGUMENTS), "url": server.url, "timeout": 30})
    databases = meta_file.load(str(server.meta_dir / "meta.db"))["databases"]
    assert reserved_tags.find(api, databases, 3600) == {
        "written": ['_field in measurement "i\\"mp" of "db"'],
        "stored": ['_measurement in measurement "renamed" of "db"'],
        "errors": [],
    }
    server.stop()
    assert reserved_tags.find(api, databases, 3600)["errors"]


def test_a_wide_measurement_is_searched_in_parts(start_server):
    server = start_server({"data": {"query-log-enabled": True}})
    server.query("CREATE DATABASE db")
    server.write("db", [f"m,_field=t,host={host} a=1,b=1 1" for host in range(1500)])
    api = Api({**dict.fromkeys(ARGUMENTS), "url": server.url, "timeout": 30})
    databases = meta_file.load(str(server.meta_dir / "meta.db"))["databases"]
    assert reserved_tags.find(api, databases, 3600)["stored"] == ['_field in measurement "m" of "db"']
    assert server.log_file.read_text().count("SELECT *::field") > 1
