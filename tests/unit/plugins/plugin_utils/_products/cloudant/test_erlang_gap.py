# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which builds of CouchDB can be members of one cluster."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.erlang_gap import gap_findings

REFUSED = ["membership-differs"]


@pytest.mark.parametrize(
    ("running", "new", "target", "expected"),
    [
        ("8.3.5", "14.2.5", "3.5.2", REFUSED),
        ("8.3.5", "12.3.2", "3.3.1", []),
        ("7.3", "12.3.2", "3.3.1", REFUSED),
        ("9.3", "13.2", "3.4.1", REFUSED),
        ("11.2", "13.2", "3.4.1", []),
        ("11.2", "15.1", "3.5.2", REFUSED),
        ("12.3.2", "14.2.5", "3.5.2", []),
        ("12.3.2", None, "3.4.3", []),
        ("9.3", None, "3.5.2", REFUSED),
        ("9.3", None, "3.4.3", ["not-checked"]),
    ],
)
def test_the_new_erlang_must_accept_the_old(running, new, target, expected):
    node = {"processes": [{"service": True, "exe": f"/opt/couchdb/erts-{running}/bin/beam.smp"}]}
    package = {"files": [f"/opt/couchdb/erts-{new}/bin/erlexec"]} if new else {}
    assert [finding["id"] for finding in gap_findings(node, package, target)] == expected
