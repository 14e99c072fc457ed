# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Retention and credentials after the restore of a server in a container."""

import re
from dataclasses import replace

import engines
import pytest
from backups import ACCEPTED, DIRECTORY, back_up, blockers, column
from engines import compose, podman_run, unit
from influxdb2_fleet import NODE
from restore_outlook import Server1, Server2, play

pytestmark = engines.needs_engines


def config_in_volume(one, name):
    directory = one.sh(NODE, f"{one.definition.engine} volume inspect -f '{{{{.Mountpoint}}}}' {name}")
    return one.sh(NODE, f"ls {directory}/influxdb.conf || echo {directory}/config.toml")


def test_influxdb(fleet):
    def with_mounted_config(server):
        return podman_run(replace(server, volumes={**server.volumes, "config": "/etc/influxdb"}))

    one = engines.influxdb(fleet, "1.12.4", "1.12.4", with_mounted_config)
    play(Server1(one, config_in_volume(one, "config"), "podman {} influxdb"))


@pytest.mark.parametrize(
    ("define", "volume", "control"),
    [(compose, "influxdb_config", "docker {} influxdb"), (unit, "config", "systemctl {} influxdb")],
    ids=["compose", "unit"],
)
def test_influxdb2(fleet, define, volume, control):
    one = engines.influxdb(fleet, "2.7.12", "2.7.12", define)
    server = Server2(one, config_in_volume(one, volume), control)
    paths = 'bolt-path = "/var/lib/influxdb2/influxd.bolt"\nengine-path = "/var/lib/influxdb2/engine"'
    one.sh(NODE, f"echo '{paths}' > {server.config}")  # it replaces the image's file
    server.restart()
    play(server)


def test_couchdb(fleet):
    one = engines.couchdb(fleet, "3.5.*", "3.5.*", podman_run, nodes=1)
    one.variables["fleet_backup_dir"] = DIRECTORY
    back_up(one)
    one.set("db1", "admins", "later", "later-password")
    run = one.run(**ACCEPTED)
    assert run.code == 0, run.text
    assert re.findall(r'admin "(\w+)"', blockers(run)["credentials"]) == ["later"]
    assert "cloudant_db_admin_password" not in repr([column(run, "findings"), column(run, "next_steps")])
