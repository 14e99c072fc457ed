# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One package gives the same findings as a file, as a URL and from a repository, for each product."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

import couchdb_actions as couchdb
import haproxy_fleet as haproxy
import influxdb2_fleet
import influxdb_enterprise_fleet as enterprise
import influxdb_join_fleet as join
import pytest
from conftest import Fleet, lab, packages
from couchdb_fleet import OLD
from influxdb_legacy_fleet import Legacy
from package_sources import FRESH, REPOSITORIES, TOOLS
from runs import FindingId, Run

Start = Callable[..., Any]

APT = """dpkg-deb -f $file > Packages
printf 'Filename: ./%s\\nSize: %s\\nSHA256: %s\\n' $file $(stat -c %s $file) $(sha256sum $file | cut -c 1-64) >> Packages
rm -f /etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/srv/lab ./' > /etc/apt/sources.list
apt-get update
printf 'Package: %s\\nPin: version *\\nPin-Priority: -1\\n' $name > /etc/apt/preferences.d/pin"""
"""A repository of one package. The pin against it is a finding only for a run that has read the package."""
DNF = f"mkdir -p /etc/yum.repos.d\n{REPOSITORIES['dnf']}\ncreaterepo_c -q .\n{FRESH['dnf']}"
DEPENDENT = """cd /root; printf '%s\\n' 'Name: dashboards' 'Version: 1' 'Release: 1' 'Summary: x' 'License: x' 'BuildArch: noarch' \\
    'Requires: influxdb = 1.3.9' %description x %files > other.spec
rpmbuild --quiet -bb other.spec && rpm -U rpmbuild/RPMS/noarch/dashboards-1-1.noarch.rpm"""


class Case(NamedTuple):
    fleet: Fleet
    files: dict[str, str]
    """Each node's package."""
    expected: str = FindingId("package-pinned")
    start: Callable[..., Run] | None = None
    """Starts the playbook, if the fleet's default is not the product's."""


def standalone(fleet: Start, *options: str, kind: type[Fleet] = Fleet) -> Case:
    one = fleet(*options, "--data", "none", kind=kind)
    _version, file = one.release
    return Case(one, {"influx1": file})


def cluster(fleet: Start) -> Case:
    metas = dict.fromkeys(enterprise.METAS, "influxdb-meta_1.2.0_amd64.deb")
    data_nodes = dict.fromkeys(enterprise.DATA, "influxdb-data_1.2.0_amd64.deb")
    return Case(fleet(*enterprise.OPTIONS, "--data", "none", kind=enterprise.Cluster), {**metas, **data_nodes})


def joining_server(fleet: Start) -> Case:
    server = join.simulated(fleet, "debian12")
    join.prepare(server)
    join.add_names(server)
    return Case(server, {"old1": "influxdb-data_1.2.0_amd64.deb"}, start=server.move)


def balancers(fleet: Start) -> Case:
    files = dict.fromkeys(("lb1", "lb2"), "haproxy_2.6.13_amd64.deb")
    pair = haproxy.start(fleet)
    return Case(pair, files, start=partial(pair.start, playbook="cloudant_lb"))


def couchdb_with_edited_defaults(fleet: Start) -> Case:
    one = couchdb.start(fleet, OLD)
    couchdb.restart(
        one,
        "find . -name '*.ini' -exec sed -i '/^bind_address/d' {} +;"
        " printf '\\n[chttpd]\\nbind_address = 0.0.0.0\\nenable_cors = true\\n' >> default.ini",
    )
    _version, file = one.release
    return Case(one, {"db1": file}, FindingId("default-changed"))


def rpm_host_with_a_dependent(fleet: Start) -> Case:
    one = fleet("--image", "rhel8", "--with", TOOLS["dnf"], "--data", "none")
    one.sh("influx1", DEPENDENT)
    return Case(one, {"influx1": "influxdb-1.4.3.x86_64.rpm"}, FindingId("package-conflicts"))


CASES: dict[str, Callable[[Start], Case]] = {
    "influxdb1": standalone,
    "influxdb2": lambda fleet: standalone(fleet, "--product", "influxdb2", kind=influxdb2_fleet.Fleet2),
    "legacy": lambda fleet: standalone(fleet, "--product", "influxdb_legacy", kind=Legacy),
    "enterprise": cluster,
    "join": joining_server,
    "haproxy": balancers,
    "couchdb": couchdb_with_edited_defaults,
    "rpm": rpm_host_with_a_dependent,
}


def publish(one: Fleet, node: str, file: str) -> dict[str, dict[str, str]]:
    """Put a package into a repository on a node, and return fleet_package for each of its sources."""
    path = packages() / file
    url = f"{lab('serve')}/{file}"
    name = re.split(r"[-_]\d", file)[0]
    repository = DNF if file.endswith(".rpm") else APT
    one.sh(node, f"set -e; file={file} name={name}; mkdir -p /srv/lab; cd /srv/lab; curl -sfO {url}\n{repository}")
    return {
        "file": {"file": str(path)},
        "url": {"url": url, "sha256": hashlib.sha256(path.read_bytes()).hexdigest()},
        "repository": {"repository": name},
    }


def findings_of(run: Run) -> list[tuple[str, ...]]:
    """Return all findings without their numbers, since sizes and times change between runs."""
    findings: list[tuple[str, ...]] = []
    for name, node in run.nodes.items():
        for finding in node["findings"]:
            findings.append((name, finding["id"], finding["severity"], re.sub(r"\d[\d.,]*", "N", finding["message"])))
    return sorted(findings)


@pytest.mark.parametrize("product", CASES)
def test_every_source_gives_the_same_findings(fleet: Start, product: str) -> None:
    case = CASES[product](fleet)
    one = case.fleet
    sources = {node: publish(one, node, file) for node, file in case.files.items()}
    before = [one.effects(node) for node in case.files]
    start = case.start or one.start
    findings = {}
    for source in ("file", "url", "repository"):
        package = f"{{{{ sources[inventory_hostname].{source} | default({{}}) }}}}"
        run = start("--check", sources=sources, fleet_package=package).wait()
        assert run.is_stopped_by(case.expected), run.text
        findings[source] = findings_of(run)
    assert findings["url"] == findings["file"]
    assert findings["repository"] == findings["file"]
    assert [one.effects(node) for node in case.files] == before
