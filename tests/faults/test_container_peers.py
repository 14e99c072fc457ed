# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restored CouchDB in a container gets in step with its replication peer."""

import engines
from backups import DIRECTORY
from replication_peers import choose_afterwards, servers
from vendor_versions import FIRST

pytestmark = engines.needs_engines


def test_the_restored_documents_stay(fleet):
    one = engines.couchdb(fleet, "3.5.*", "3.5.*", engines.podman_run, nodes=1)
    one.sh("db1", f"mkdir -p {DIRECTORY}")
    one.variables["fleet_backup_dir"] = DIRECTORY
    choose_afterwards(one, servers(fleet, FIRST))
