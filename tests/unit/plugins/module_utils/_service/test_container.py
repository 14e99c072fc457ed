# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import copy
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.engine import Engine
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import baseline, container, rule
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.observer import Observer

Server = collections.namedtuple("Server", ["started"])
SECRET = "hunter2-in-the-container"


class ShellEngine(Engine):
    """The container's shell is this machine's."""

    def command(self, arguments):
        return ["/bin/sh"]


class FakeContainer:
    name = "db"

    def __init__(self):
        self.engine = ShellEngine("docker")
        self.selection = {"program": "influxd", "files": []}
        self.started = 0
        self.image = {"Config": {"Env": ["VERSION=1"]}}
        self.description = {
            "Id": "a" * 64,
            "Name": "/db",
            "State": {"Running": True, "Pid": 7},
            "Config": {"Env": ["VERSION=1", "PASSWORD=" + SECRET], "Hostname": "a" * 12},
            "HostConfig": {"NetworkMode": "bridge"},
            "Mounts": [{"Type": "volume", "Name": "data", "Destination": "/data", "RW": True}],
            "NetworkSettings": {},
        }

    def described(self):
        return copy.deepcopy((self.description, self.image))

    def server(self):
        return Server(self.started)

    def publish(self, address, port, requested=None):
        request = str(port) if requested is None else requested
        self.description["NetworkSettings"]["Ports"] = {"8086/tcp": [{"HostIp": address, "HostPort": str(port)}]}
        self.description["HostConfig"]["PortBindings"] = {"8086/tcp": [{"HostIp": address, "HostPort": request}]}

    def check(self, command, **fields):
        self.description["Config"]["Healthcheck"] = dict(fields, Test=["CMD-SHELL", command + " # " + SECRET])


class Product(Observer):
    """Its operator has edited the configuration, which excuses nothing in the container."""

    patience = 0.0

    def observe(self):
        return {"errors": [], "unchecked": [], "time": 1, "process": [], "files": {}, "jobs": {}}

    def is_edit(self, difference, after):
        return True


class Node:
    def __init__(self, directory):
        self.container = FakeContainer()
        self.directory = directory
        self.params = {
            "url": None,
            "service": "dbfleet-none",
            "backup_dir": str(directory),
            "announced": [],
            "target": None,
            "accept": [],
        }

    def record(self, product=Product, **options):
        baseline.record(product, dict(self.params, **options), False)

    def compare(self, product=Product, **options):
        return baseline.compare(product, dict(self.params, **options), False)

    def finding_ids(self, product=Product, **options):
        return [finding["id"] for finding in self.compare(product, **options)["findings"]]


@pytest.fixture(name="node")
def node_fixture(tmpdir, monkeypatch):
    node = Node(tmpdir)
    monkeypatch.setattr(baseline, "runtime", lambda: node.container)
    monkeypatch.setattr(container, "HEALTH_PAUSE", 0)
    return node


def test_what_follows_the_image_or_the_engine_is_no_difference(node):
    node.record()
    node.container.image["Config"]["Env"] = ["VERSION=2"]
    node.container.description["Config"]["Env"][0] = "VERSION=2"
    node.container.description["HostConfig"]["LogConfig"] = {"Type": "local"}
    result = node.compare()
    assert (result["changes"], result["compared"]) == ([], ["jobs", "container", "published", "health"])


def test_a_rollback_renews_the_watch_of_a_verified_baseline(node):
    def lost_logins():
        return baseline._read(node.params)["watch"]["lost_logins"]

    node.record()
    node.compare()
    node.compare(accept=["logins-lost"])
    assert lost_logins() == ""
    node.compare(accept=["logins-lost"], clients={"upgrade_dir": node.params["backup_dir"]})
    assert lost_logins() == "all"


def test_changed_settings_are_named_without_their_secrets(node):
    node.container.check("true")
    node.record()
    node.container.description["Config"]["Env"][1] += "-new"
    node.container.description["Mounts"][0]["Name"] = "empty"
    result = node.compare()
    assert [finding["id"] for finding in result["findings"]] == ["container-changed"]
    assert "the mount at /data: the volume data -> the volume empty; the variable PASSWORD: " in result["objection"]
    assert SECRET not in str(result) + node.directory.join(baseline.NAME).read()


@pytest.mark.parametrize("is_verified, expected", [(True, []), (False, ["container-changed"])])
def test_a_server_that_was_down_is_not_held_to_the_container_of_a_finished_upgrade(node, is_verified, expected):
    node.record()
    if is_verified:
        node.compare()
    node.container.description["HostConfig"]["Memory"] = 1 << 30
    node.container.selection["was_down"] = True
    assert node.finding_ids() == expected


def test_what_preflight_named_stays_announced_in_a_later_run(node):
    node.container.selection["expected"] = ["the setting Memory", "the published port 8086/tcp"]
    node.record()
    node.container.selection["expected"] = []
    node.container.description["HostConfig"]["Memory"] = 1 << 30
    node.container.publish("127.0.0.1", 8086)
    assert [change["status"] for change in node.compare()["changes"]] == [rule.ANNOUNCED] * 2
    node.container.publish("0.0.0.0", 8086)
    assert node.finding_ids() == ["access-network"]


@pytest.mark.parametrize(
    "before, after, expected",
    [
        (("127.0.0.1", 8086), ("0.0.0.0", 8086), ["access-network"]),
        (("0.0.0.0", 8086), ("::", 8086), ["access-network"]),
        (("0.0.0.0", 8086), ("192.0.2.1", 8086), ["container-changed"]),
        (("0.0.0.0", 8086), ("0.0.0.0", 8087), ["container-changed"]),
        (("0.0.0.0", 8086), ("0.0.0.0", 32769, ""), ["container-changed"]),
        (("0.0.0.0", 32768, ""), ("0.0.0.0", 32769, ""), []),
        (("127.0.0.1", 32768, ""), ("0.0.0.0", 32769, ""), ["access-network"]),
    ],
)
def test_published_addresses(node, before, after, expected):
    node.container.publish(*before)
    node.record()
    node.container.publish(*after)
    assert node.finding_ids() == expected
    assert len(node.compare()["changes"]) == 1


def test_the_hosts_network_is_wider_than_any_publication(node):
    node.record()
    node.container.description["HostConfig"]["NetworkMode"] = "host"
    assert node.finding_ids() == ["access-network", "container-changed"]


@pytest.mark.parametrize("before, after, expected", [(0, 0, []), (0, 3, ["health-failed"]), (3, 4, []), (3, 0, [])])
def test_only_a_check_that_passed_before_can_object(node, before, after, expected):
    code = node.directory.join("code")
    node.container.check("exit $(cat {0})".format(code))
    code.write(str(before))
    node.record()
    code.write(str(after))
    assert node.finding_ids() == expected


def test_a_check_is_repeated_within_its_start_period(node):
    runs = node.directory.join("runs")
    node.container.check("echo >> {0}; test $(wc -l < {0}) -gt 3".format(runs))
    runs.write("\n" * 9)
    node.record()
    runs.remove()
    assert node.finding_ids() == ["health-failed"]
    node.container.started = time.time()
    assert node.finding_ids() == []


def test_a_node_out_of_service_may_fail_its_check(node):
    class InMaintenance(Product):
        def is_in_service(self):
            return False

    node.container.check("test ! -e {0}/maintenance".format(node.directory))
    node.record()
    node.directory.join("maintenance").write("")
    assert (node.finding_ids(InMaintenance), node.finding_ids()) == ([], ["health-failed"])


@pytest.mark.parametrize(
    "status, expected", [("healthy", []), ("unhealthy", ["health-failed"]), ("starting", ["verification-partial"])]
)
def test_the_engines_verdict_counts_if_it_cannot_run_the_check(node, status, expected):
    node.container.check("true")
    node.record()
    node.container.engine.command = lambda _arguments: ["/bin/false"]
    node.container.description["State"]["Health"] = {"Status": status}
    assert node.finding_ids() == expected


def test_a_baseline_without_the_container_is_compared_in_the_rest(node, monkeypatch):
    with monkeypatch.context() as released:
        released.setattr(baseline, "_container_observer", lambda _observer: None)
        node.record()
    node.container.check("false")
    result = node.compare()
    assert (result["objection"], result["compared"], result["not_compared"]) == (
        "",
        ["jobs"],
        ["container", "published", "health"],
    )


@pytest.mark.parametrize("is_verified, expected", [(True, []), (False, ["container-changed"])])
def test_a_rollback_keeps_the_owners_changes_since_a_verified_upgrade(node, is_verified, expected):
    node.record()
    if is_verified:
        node.compare()
    node.container.description["HostConfig"]["Memory"] = 1 << 30
    node.record(only_container=True)
    assert node.finding_ids() == expected


@pytest.mark.parametrize(
    "before, after, expected",
    [
        (rule.ANSWERS, "does not resolve", ["clients-cut-off"]),
        ("does not resolve", "no answer", []),
        (None, "no answer", []),
    ],
)
def test_only_a_name_that_answered_before_can_object(before, after, expected):
    differences = rule.differences({"reachable": {"db": before} if before else {}}, {"reachable": {"db": after}})
    assert [finding["id"] for finding in rule.blockers(differences)] == expected


def test_a_new_health_check_that_cannot_be_run_is_a_gap(node, monkeypatch):
    node.record()
    node.container.check("false")
    monkeypatch.setattr(container, "run_check", lambda *_arguments: None)
    [gap] = node.compare()["not_checked"]
    assert "could not run it after the change" in gap


def test_a_look_that_misses_a_kind_does_not_clear_its_difference(node, monkeypatch):
    jobs_by_look = [{"copy": "runs"}, {"copy": "has failed"}, None]

    class Flaky(Product):
        patience = 0.2

        def observe(self):
            observation = Product.observe(self)
            observation["jobs"] = jobs_by_look.pop(0) if jobs_by_look else {"copy": "has failed"}
            if observation["jobs"] is None:
                del observation["jobs"]
            return observation

        def is_edit(self, difference, after):
            return False

    monkeypatch.setattr(baseline, "PAUSE", 0)
    node.record(Flaky)
    assert node.finding_ids(Flaky, accept=["verification-partial"]) == ["jobs-stopped"]


def test_a_look_that_outlasts_the_patience_is_repeated(node, monkeypatch):
    looks = []

    class Stalling(Product):
        patience = 10

        def observe(self):
            observation = Product.observe(self)
            if not looks:
                del observation["jobs"]
            looks.append(observation)
            return observation

    node.record()
    clock = collections.namedtuple("Clock", ["time", "sleep"])(lambda: 30 * len(looks), lambda _seconds: None)
    monkeypatch.setattr(baseline, "time", clock)
    assert node.finding_ids(Stalling) == []
    assert len(looks) == 2
