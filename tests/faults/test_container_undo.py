# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The undo of a restore in a container. Only the server's API, the engine and the shell judge."""

import engines
import pytest
from backups import causes
from container_checks import owners
from engines import SECRET, compose, docker_run
from influxdb2_fleet import NODE
from outcomes import succeed
from restore_undo import UNDO, back_up_and_upgrade, restore_and_write, write_newer_data
from server_state import influx_metadata
from vendor_versions import NEW, OLD

pytestmark = engines.needs_engines


@pytest.mark.parametrize("define", [compose, docker_run])
def test_the_newer_container_returns_after_a_prune_and_a_failed_start(fleet, define):
    one = engines.influxdb(fleet, OLD, NEW, define)
    back_up_and_upgrade(one)
    write_newer_data(one)
    before = influx_metadata(one), owners(one), one.definitions()
    restore_and_write(one, OLD)
    restored = influx_metadata(one), owners(one), one.definitions()
    one.sh(NODE, "systemctl stop docker-registry; docker image prune -af; rm /var/lib/dbfleet/stage/*.tar")

    if define is docker_run:
        wrapper = '#!/bin/sh\ncase "$*" in *"start influxdb") rm "$0"; exit 1; esac\nexec /usr/bin/docker "$@"'
        one.sh(NODE, f"echo '{wrapper}' > /usr/local/bin/docker; chmod +x /usr/local/bin/docker")
        assert causes(one.run(**UNDO)) == ["start"]
        assert (influx_metadata(one), owners(one), one.definitions()) == restored
    run = succeed(one, **UNDO)

    assert not run.exposed(SECRET)
    one.require(NEW)
    assert (influx_metadata(one), owners(one), one.definitions()) == before
