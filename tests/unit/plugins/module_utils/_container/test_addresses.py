# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container import addresses
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result


class Engine(object):
    def __init__(self, name, used=(), **pool):
        self.name = name
        members = {number: {"IPv4Address": "10.0.0.{0}/24".format(number)} for number in used}
        self.network = {
            "IPAM": {"Config": [{"Subnet": "fd00::/64"}, dict(pool, Subnet="10.0.0.0/24")]},
            "Containers": members,
        }

    def inspect(self, _kind, _name):
        return self.network


def container(name, command="", depends_on="", **endpoint):
    labels = {"com.docker.compose.service": name, "com.docker.compose.depends_on": depends_on}
    return {
        "Name": name,
        "State": {"Running": True, "Pid": os.getpid()},
        "HostConfig": {"NetworkMode": "n"},
        "Config": {"Labels": labels, "CreateCommand": command.split()},
        "NetworkSettings": {"Networks": {"n": dict(endpoint, IPAddress="10.0.0.4", Aliases=["tsdb"])}},
    }


@pytest.fixture(autouse=True)
def proxy_directory(monkeypatch, tmpdir):
    monkeypatch.setattr(addresses, "PROXY_DIRECTORIES", [str(tmpdir)])


@pytest.mark.parametrize(
    "engine,server,changes",
    [
        (Engine("docker", [2, 3, 4]), container("db"), False),
        (Engine("docker", [3, 4, 5]), container("db"), True),
        (Engine("docker", [2, 3, 4], Gateway="10.0.0.254"), container("db"), True),
        (Engine("docker", [4], IPRange="10.0.0.4/30"), container("db"), False),
        (Engine("docker", [4]), container("db", IPAMConfig={"IPv4Address": "10.0.0.4"}), False),
        (Engine("podman"), container("db"), True),
        (Engine("podman"), dict(container("db"), HostConfig={"NetworkMode": "container:infra"}), False),
        (Engine("podman"), container("db", "podman run --ip 10.0.0.4"), False),
    ],
)
def test_a_new_address_is_predicted_where_it_has_neighbors(engine, server, changes):
    assert bool(addresses.survey(engine, server, [container("app")])["networks"]) == changes
    assert addresses.survey(engine, server, []) == {"networks": [], "neighbors": []}


@pytest.mark.parametrize(
    "text,depends_on,is_stranded",
    [
        ("location / { proxy_pass http://tsdb:8086; }", "", True),
        ("backend b\n  server one db:8086 check", "", True),
        ("backend b\n  server one db:8086 resolvers docker", "", False),
        ("# proxy_pass http://db:8086;\nproxy_pass http://other-db:3000;", "db:service_started:false", False),
        ("", "init:service_started:false,db:service_started:true", True),
    ],
)
def test_neighbors_that_keep_an_address(tmpdir, text, depends_on, is_stranded):
    tmpdir.mkdir("conf.d").join("a.conf").write(text)
    neighbors = addresses.survey(Engine("podman"), container("db"), [container("app", depends_on=depends_on)])[
        "neighbors"
    ]
    assert neighbors == (["app"] if is_stranded else [])


@pytest.mark.parametrize("required,expected", [("db.service", ["app"]), ("other-db.service", [])])
def test_a_unit_that_would_be_restarted_with_the_server(monkeypatch, required, expected):
    monkeypatch.setattr(
        addresses, "run_command", lambda _argv: Result(0, "Requires=a.mount {0}\nPartOf=\n".format(required), "")
    )
    server, neighbor = container("db"), container("app")
    for described in (server, neighbor):
        described["Config"]["Labels"][addresses.UNIT_LABEL] = described["Name"] + ".service"
    assert addresses.survey(Engine("podman"), server, [neighbor])["neighbors"] == expected


def test_udp_senders_are_found_in_the_flows_of_the_kernel(monkeypatch, tmpdir):
    ports = {
        "1/udp": [{"HostPort": "8289"}],
        "2/udp": [{"HostPort": "33075"}],
        "3/tcp": [{"HostPort": "8086"}],
        "4/udp": None,
    }
    server = dict(container("db"), NetworkSettings={"Ports": ports})
    monkeypatch.setattr(addresses, "FLOWS", str(tmpdir / "flows"))
    assert addresses.stranded_udp_ports(Engine("podman"), server) == ["33075", "8289"]
    tmpdir.join("flows").write(
        "ipv4 2 udp 17 29 src=1 dst=2 sport=33075 dport=8289 [UNREPLIED] src=3 dst=1 sport=8089 dport=33075 use=2\n"
    )
    assert addresses.stranded_udp_ports(Engine("podman"), server) == ["8289"]
    assert addresses.stranded_udp_ports(Engine("docker"), server) == []
    assert (
        addresses.stranded_udp_ports(Engine("podman"), dict(server, HostConfig={"NetworkMode": "container:infra"}))
        == []
    )


def test_udp_senders_reach_a_fixed_address(monkeypatch, tmpdir):
    server = container("db")
    server["NetworkSettings"]["Ports"] = {"1/udp": [{"HostPort": "8289"}]}
    monkeypatch.setattr(addresses, "FLOWS", str(tmpdir / "flows"))
    tmpdir.join("db.container").write("IP=10.0.0.4")
    assert addresses.stranded_udp_ports(Engine("podman"), server) == ["8289"]
    assert addresses.stranded_udp_ports(Engine("podman"), server, [str(tmpdir / "db.container")]) == []


def test_a_link_asks_for_no_restart():
    linked = container("app", depends_on="db:service_started:true", Links=["db:influxdb"])
    assert addresses.survey(Engine("podman"), container("db"), [linked]) == {"networks": ["n"], "neighbors": []}


def test_compose_can_give_podman_a_fixed_address(tmpdir):
    tmpdir.join("compose.yml").write("ipv4_address: 10.0.0.4")
    assert not addresses.survey(Engine("podman"), container("db"), [container("app")], [str(tmpdir / "compose.yml")])[
        "networks"
    ]


@pytest.mark.parametrize("address,expected", [("10.0.0.4", ["app"]), ("10.0.0.40", [])])
@pytest.mark.parametrize("place", ["argument", "variable", "host", "file"])
def test_a_neighbor_that_was_given_the_address(tmpdir, place, address, expected):
    url = "http://{0}:8086".format(address)
    tmpdir.join("telegraf.conf").write(url)
    settings = {
        "argument": {"Args": ["--url", url]},
        "variable": {"Config": {"Labels": {}, "Env": ["URL=" + url]}},
        "host": {"HostConfig": {"NetworkMode": "n", "ExtraHosts": ["db:" + address]}},
        "file": {"Mounts": [{"Source": str(tmpdir.join("telegraf.conf"))}]},
    }
    neighbor = dict(container("app"), **settings[place])
    assert addresses.survey(Engine("podman"), container("db"), [neighbor])["neighbors"] == expected
