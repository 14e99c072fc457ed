# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.packages import architecture_errors, packages
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.sources import PLATFORM_PROBE, packages_of

BY_FORMAT = {"deb": {"amd64": "x.deb", "arm64": "a.deb"}, "rpm": {"aarch64": "a.rpm"}}
BY_ARCH = {"x86_64": {"deb": "x.deb"}, "arm64": {"deb": "a.deb", "rpm": "a.rpm"}}


def settings(package, **more):
    return {"package": package, "rollback_package": package, "target_version": "1.4.3", **more}


def requests(package, **more):
    return packages(["a"], {"a": {"fleet_request": settings(package, **more)}}, "influxdb")


def select(package, probe):
    results = [{"item": request, **request["package"]} for request in requests(package)]
    return packages_of(results, settings(package), f"machine=1\r\n{probe}\r\n")


@pytest.mark.parametrize("package", [BY_FORMAT, BY_ARCH])
def test_each_node_gets_its_own_package_or_a_finding(package):
    for probe, file in {"arch=amd64": "x.deb", "arch=arm64": "a.deb", "arch=aarch64\npackages=rpm": "a.rpm"}.items():
        assert select(package, probe) == {"new": {"file": file}, "old": {"file": file}}
    for probe in ("arch=x86_64\npackages=rpm", "arch=s390x", "arch="):
        with pytest.raises(FleetError, match="fleet_package has no package for") as caught:
            select(package, probe)
        assert caught.value.facts == {"reason": "package-arch"}


def test_the_probe_names_the_architecture():
    probe = subprocess.check_output(["sh", "-c", PLATFORM_PROBE], text=True)
    assert select({"amd64": "x", "arm64": "a"}, probe)["new"]


@pytest.mark.parametrize(
    "package", [{"amd64": "x", "amr64": "a"}, {"amd64": "x", "rpm": "a"}, {"amd64": "x", "x86_64": "y"}, ["x", "a"]]
)
def test_a_malformed_setting_is_refused(package):
    with pytest.raises(FleetError, match="A package setting"):
        requests(package)


def test_only_a_checksum_file_covers_several_packages():
    listed = "sha256:https://example.com/SUMS"
    read = requests(BY_ARCH, package_checksum=listed, rollback_package={})
    assert [request["package"]["checksum"] for request in read] == [listed] * 3
    with pytest.raises(FleetError, match="One checksum"):
        requests({"deb": BY_FORMAT["deb"]}, package_checksum="sha256:00")


@pytest.mark.parametrize(("arch", "errors"), [("aarch64", 0), ("noarch", 0), ("", 0), ("amd64", 2)])
def test_a_package_under_the_wrong_key_is_an_error(arch, errors):
    results = [{"item": request, "name": "db", "version": "1", "arch": arch} for request in requests({"arm64": "a"})]
    assert len(architecture_errors(results)) == errors
