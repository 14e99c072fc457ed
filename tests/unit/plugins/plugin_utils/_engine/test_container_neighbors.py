# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which server and container a run selects on a host that has several."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import selection
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_servers import (
    BOTH,
    COUCH,
    INFLUX,
    NO_CONTAINER,
    PROXY,
    VERSIONS,
    host,
    node_info,
)

PROGRAMS = {INFLUX: "influxd", COUCH: "beam.smp"}
TWO_CONTAINERS = {INFLUX: "container", COUCH: "container"}
BESIDE_PACKAGE = {INFLUX: "container", COUCH: ""}
STOPPED_BESIDE_PACKAGE = {INFLUX: "removed halted", COUCH: "changed"}


def engine(servers):
    """Return node_container for containers that are named after their product. halted describes a stopped one."""

    def node_container(arguments):
        for product, program in PROGRAMS.items():
            words = servers.get(product, "").split()
            if arguments.get("name", product) != product or program not in arguments.get("programs", [program]):
                continue
            if "halted" in words:
                return {"failed": True, "msg": "No server runs", "reason": "service-not-running", "program": program}
            if "container" in words:
                found = {"name": product, "package": product}
                return {"selection": found, "running": VERSIONS[product], "account": [0, 0]}
        return NO_CONTAINER

    return node_container


def selected(direction, servers, groups=tuple(BOTH), image="", **variables):
    """Return the product and its container, or the reason of the refusal."""
    packages = {"new": {"name": "", "image": image} if image else variables.pop("package", {}), "old": {}}
    settings = {"fleet_packages": packages, "fleet_target_version": "1.12.4", **variables}
    fleet = host(direction, node_info(**servers), list(groups), {"node_container": engine(servers)}, **settings)
    try:
        selection.select_server(fleet)
    except FleetError as error:
        return error.facts["reason"]
    return fleet.runtime["selection"]["name"] if fleet.runtime else f"package of {fleet.product}"


@pytest.mark.parametrize(
    ("servers", "limit", "expected"),
    [
        (TWO_CONTAINERS, INFLUX, INFLUX),
        (TWO_CONTAINERS, COUCH, COUCH),
        (BESIDE_PACKAGE, COUCH, "package of couchdb"),
        (STOPPED_BESIDE_PACKAGE, COUCH, "package of couchdb"),
        (STOPPED_BESIDE_PACKAGE, "a", "package of couchdb"),
        (STOPPED_BESIDE_PACKAGE, INFLUX, "service-not-running"),
        ({INFLUX: "container", COUCH: "removed halted"}, COUCH, "service-not-running"),
        ({COUCH: "changed"}, COUCH, "container-none"),
        ({COUCH: "", PROXY: "changed"}, PROXY, "package of haproxy"),
    ],
)
def test_the_named_container_concerns_only_its_product(servers, limit, expected):
    assert selected("rollback", servers, [*BOTH, PROXY], fleet_container=INFLUX, ansible_limit=limit) == expected


@pytest.mark.parametrize(
    ("servers", "image", "variables", "expected"),
    [
        (TWO_CONTAINERS, "influxdb:1.12.4", {}, INFLUX),
        (TWO_CONTAINERS, "registry.example.com:5000/couchdb:3.5.2", {"fleet_container": INFLUX}, COUCH),
        (TWO_CONTAINERS, "db:1.12.4", {}, "other-server"),
        (TWO_CONTAINERS, "db:1.12.4", {"fleet_container": INFLUX}, INFLUX),
        (BESIDE_PACKAGE, "db:1.12.4", {}, INFLUX),
        (BESIDE_PACKAGE, "influxdb:1.12.4", {"ansible_limit": COUCH}, "container-none"),
        (BESIDE_PACKAGE, "couchdb:3.5.2", {}, "container-none"),
    ],
)
def test_an_image_goes_to_the_container_that_is_meant(servers, image, variables, expected):
    assert selected("upgrade", servers, image=image, **variables) == expected


def test_an_image_does_not_go_to_a_product_that_the_inventory_omits():
    assert selected("upgrade", BESIDE_PACKAGE, [COUCH], image="influxdb:1.12.4") == "other-server"


@pytest.mark.parametrize(
    ("groups", "variables"), [([INFLUX, PROXY], {"ansible_limit": INFLUX}), ([], {"fleet_product": INFLUX})]
)
def test_haproxy_does_not_stand_in_for_a_container_that_its_stop_removed(groups, variables):
    assert selected("rollback", {PROXY: "changed"}, groups, **variables) == "other-server"


def test_a_backup_names_the_container_that_its_stop_removed():
    fleet = host("backup", node_info(haproxy=""), [INFLUX])
    selection.find_servers(fleet)
    assert selection.Servers(fleet.host).notes == ["InfluxDB was not found on the host"]


def test_a_package_goes_to_the_server_beside_the_named_container():
    assert selected("upgrade", BESIDE_PACKAGE, package={"name": COUCH}, fleet_container=INFLUX) == "package of couchdb"


@pytest.mark.parametrize(
    ("servers", "role", "image", "expected"),
    [
        (TWO_CONTAINERS, "cloudant_db", "couchdb:3.5.2", COUCH),
        (TWO_CONTAINERS, "influxdb", "influxdb:1.12.4", INFLUX),
        (STOPPED_BESIDE_PACKAGE, "cloudant_db", "", "package of couchdb"),
        ({PROXY: ""}, "cloudant_lb", "", "package of haproxy"),
    ],
)
def test_the_playbook_of_a_product_ignores_the_container_of_another(servers, role, image, expected):
    assert (
        selected("upgrade", servers, image=image, fleet_path=role, fleet_role=role, fleet_container=INFLUX) == expected
    )
