# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cleanup import cleanup_refusal


@pytest.mark.parametrize(
    "survey", [{"unreachable": True, "msg": "why"}, {"removed": [], "blockers": ["x"], "msg": "why"}]
)
@pytest.mark.parametrize("cluster", [{"fleet_cluster": "east"}, {"group_names": ["influxdb_enterprise"]}])
def test_blocked_host_blocks_only_its_own_cluster(survey, cluster):
    ready = {"cleanup_survey": {"removed": []}}
    hosts = {
        "a": {**cluster, "cleanup_survey": survey},
        "b": {**cluster, **ready},
        "c": ready,
        "d": {"cleanup_survey": survey},
    }
    assert cleanup_refusal("a", hosts, list(hosts)) == "why"
    assert "blocked on a in the same cluster" in cleanup_refusal("b", hosts, list(hosts))
    assert cleanup_refusal("c", hosts, list(hosts)) == ""
