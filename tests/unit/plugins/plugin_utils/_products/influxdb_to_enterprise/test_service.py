# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How the service of a cluster differs from that of the server, for the server's clients."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server.settings import QUERY
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.rule import ALLOWED, REFUSED, RUNS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise import service

MOVE = {"metadata": {"databases": [{"name": "app"}]}}
UDP = {"udp input": RUNS}


def info(anonymous=REFUSED, administrators=("root",), jobs=None):
    """Return a result of influxdb_info."""
    users = dict.fromkeys(administrators, "an administrator")
    return {"service": {"anonymous": {QUERY: anonymous}, "administrators": users, "jobs": jobs or {}}}


@pytest.mark.parametrize(
    ("server", "data_nodes", "joins", "databases", "ids"),
    [
        (info(), [info()], False, [], []),
        (info(), [info(), {"msg": "no response"}], False, [], ["service-unchecked"]),
        (info(), [info(), info(ALLOWED)], False, [], ["access-anonymous"]),
        (info(ALLOWED), [info()], False, [], ["cluster-stricter"]),
        (info(jobs=UDP), [info()], False, [], ["jobs-stopped"]),
        (info(jobs=UDP), [info()], True, [], []),
        (info(jobs=UDP), [info(), info(jobs=UDP)], False, [], []),
        (info(), [info(administrators=["root", "operator"])], False, [], []),
        (info(), [info(administrators=["root", "ann"])], False, [], ["access-administrators"]),
        (info(ALLOWED), [info(ALLOWED, ["root", "ann"])], False, [], []),
        (info(administrators=["root", "ann"]), [info()], False, ["app", "_internal"], []),
        (info(administrators=["root", "ann"]), [info()], False, ["other"], ["access-administrators"]),
    ],
)
def test_wider_access_and_stopped_jobs_are_blockers(server, data_nodes, joins, databases, ids):
    observed = {"server": server, "data_nodes": data_nodes, "user": "operator", "joins": joins}
    assert [finding["id"] for finding in service.cluster_findings(MOVE, databases, observed)] == ids
