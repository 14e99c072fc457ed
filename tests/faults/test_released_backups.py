# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backups that 0.6.0 and 0.7.0 have written are restored. This needs the repository's history."""

from contextlib import closing
from dataclasses import replace

import conftest
import pytest
import user
from backup_data import DATA, LINES, fill, fill_influxdb_2, points
from backups import ACCEPTED, DIRECTORY, back_up, restore_default
from couchdb_documents import names, write
from couchdb_fleet import Cluster
from influxdb2_fleet import NODE, Fleet2, needs_real_servers
from new_machine import NEW_NODE, carry_backups, empty_machines
from outcomes import succeeded
from vendor_versions import LAST, needs

RELEASES = {"0.6.0": "eaa418e9", "0.7.0": "96a06ce9"}
TIDY = "--tidy"  # 0.6.0 does not run in a shared inventory


@pytest.fixture
def back_up_as_released(monkeypatch):
    def run(one, version="0.6.0"):
        released = user.release(conftest.installation(conftest.CORE), RELEASES[version])
        # The cache of packed modules has those of the checkout.
        released = replace(released, settings={**released.settings, "ANSIBLE_CALLBACKS_ENABLED": ""})
        with monkeypatch.context() as patch:
            patch.setattr(conftest, "installation", lambda _core: released)
            name = back_up(one)
        manifest = one.sh(next(iter(one.hosts)), f"cat {DIRECTORY}/*/{name}/manifest.json")
        assert ('"damage"' in manifest, '"rank"' in manifest) == (version != "0.6.0", False)
        return name

    return run


@needs_real_servers
@pytest.mark.parametrize("version", RELEASES)
def test_influxdb_comes_back_on_another_machine(fleet, back_up_as_released, version):
    old = fleet("--version", "1.12.4", "--data", "none", TIDY, kind=Fleet2, fleet_backup_dir=DIRECTORY)
    fill(old)
    back_up_as_released(old, version)
    with closing(old.client()) as client:
        saved = everything(client)
    new = empty_machines(fleet, TIDY, kind=Fleet2, fleet_backup_host=NODE)
    carry_backups(old, NODE, new, NEW_NODE)

    succeeded(new.run(**ACCEPTED))
    with closing(new.client(NEW_NODE)) as client:
        assert everything(client) == saved


def everything(client):
    databases = [name for [name] in client.query("SHOW DATABASES")[0]["values"] if name != "_internal"]
    found = {name: client.query("SELECT * FROM /.*/", db=name) for name in databases}
    assert any(found.values())
    return found


@needs_real_servers
def test_influxdb_whose_newest_backup_has_no_metadata(fleet, back_up_as_released):
    one = fleet("--version", "1.12.4", "--data", "none", TIDY, kind=Fleet2, fleet_backup_dir=DIRECTORY)
    fill(one)
    whole = back_up_as_released(one)
    one.restart(f"rm {DATA}/meta/meta.db")
    back_up_as_released(one)
    restore_default(one, whole)
    assert points(one) == len(LINES)
    back_up(one)


@needs_real_servers
def test_influxdb_2(fleet, back_up_as_released):
    one = fleet("--product", "influxdb2", "--version", "2.7.12", TIDY, kind=Fleet2, fleet_backup_dir=DIRECTORY)
    with closing(one.client()) as client:
        fill_influxdb_2(client)
    name = back_up_as_released(one)
    one.sh(NODE, f"systemctl stop influxdb; rm -r {DATA}/* /var/lib/dbfleet")
    restore_default(one, name)
    assert points(one) == len(LINES)


@needs(LAST)
def test_couchdb(fleet, back_up_as_released):
    options = ("--product", "couchdb", "--version", LAST, "--nodes", "1", "--balancers", "0", TIDY)
    one = fleet(*options, kind=Cluster, fleet_backup_dir=DIRECTORY)
    couch = one.couch("db1")
    couch.put("stock")
    written = write(couch, "stock", "item", 100)
    name = back_up_as_released(one)
    one.sh("db1", "systemctl stop couchdb; rm -r /var/lib/couchdb/* /var/lib/dbfleet")
    restore_default(one, name)
    assert names(couch, "stock") == written
