# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Findings for a package that cannot be installed."""

from __future__ import annotations

import os
import subprocess
from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.installation import of_conffiles, of_installation

OFFER = {"name": "influxdb", "package_version": "1.8.10-1"}
FINE: dict[str, Any] = {
    "manager": "dpkg",
    "status": "install ok installed",
    "unmet": [],
    "displaced": [],
    "diverted": [],
    "fixed": [],
}
CLIENT = {"name": "influxdb-client", "version": "1.6.7~rc0-1+b13", "files": ["/usr/bin/influx"], "needed": ""}
CURL = {"relation": "depends on curl", "found": "curl is not installed"}
TZDATA = {"relation": "depends on tzdata (>= 9999)", "found": "tzdata is installed, but is version 2026b"}
BREAKS = {"relation": "breaks chronograf", "found": "chronograf (version 1.3) is present and installed"}


@pytest.mark.parametrize(
    ("found", "id_", "severity", "message", "remedy"),
    [
        (
            {"unmet": [CURL, TZDATA]},
            "package-needs",
            "error",
            "it depends on curl, but curl is not installed",
            "apt-get update && apt-get install curl tzdata",
        ),
        ({"pins": ["a pin selects 1.3"]}, "package-pinned", "blocker", "a pin selects 1.3", "fleet_accept"),
        ({"unrotated": ["/etc/logrotate.d/x"]}, "logrotate-removed", "info", "keeps the file", ""),
        ({"displaced": [{**CLIENT, "programs": ["/p"]}]}, "package-displaces", "blocker", "loses /p", "copy"),
        ({"dangling": [{"file": "/u", "path": "/s"}]}, "service-file-dangling", "error", "uses /s", "drop-in"),
        ({"overwritten": ["/s"]}, "service-script-replaced", "blocker", "/s was edited", "drop-in"),
        ({"unreadable": ["data.tar.zst"]}, "package-compression", "error", "(data.tar.zst)", "-Zgzip"),
        ({"unmet": [BREAKS]}, "package-conflicts", "error", "it breaks chronograf", "apt-get remove chronograf, if"),
        (
            {"unmet": [{"relation": "", "found": "odd"}]},
            "package-conflicts",
            "error",
            "installed: odd",
            "made for this system",
        ),
        ({"displaced": [CLIENT]}, "package-displaces", "warning", "contains /usr/bin/influx", "nothing"),
        (
            {"displaced": [{**CLIENT, "needed": "x needs it"}]},
            "package-displaces",
            "error",
            "removed: x needs it",
            "what depends on influxdb-client",
        ),
        (
            {"fixed": [{"path": "/e/c", "why": "mounted"}]},
            "file-fixed",
            "error",
            "/e/c is a mount",
            "umount /e/c && mv /e/c.new /e/c",
        ),
        (
            {"fixed": [{"path": "/e/c", "why": "immutable"}]},
            "file-fixed",
            "error",
            "/e/c is immutable",
            "chattr -i /e/c",
        ),
        ({"fixed": [{"path": "/usr", "why": "read-only"}]}, "file-fixed", "error", "/usr is on", "remount,rw"),
        (
            {"status": "install ok half-configured"},
            "package-unfinished",
            "error",
            "half-configured",
            "dpkg --configure -a",
        ),
        (
            {"status": "install ok triggers-pending"},
            "package-unfinished",
            "error",
            "triggers-pending",
            "dpkg --configure -a",
        ),
        (
            {"status": "install reinstreq installed"},
            "package-unfinished",
            "error",
            "incompletely",
            "--reinstall influxdb",
        ),
        (
            {"status": "install reinstreq half-installed"},
            "package-unfinished",
            "error",
            "incompletely",
            "--reinstall influxdb",
        ),
        (
            {"diverted": [{"path": "/usr/bin/influxd", "to": "/usr/bin/influxd.real"}]},
            "file-diverted",
            "warning",
            "the existing /usr/bin/influxd stays",
            "a wrapper around /usr/bin/influxd.real",
        ),
        ({"status": "hold ok installed"}, "package-held", "info", "on hold", "no action"),
        (
            {"manager": "rpm", "status": "influxdb-1.3.9-1.x86_64, influxdb-1.4.3-1.x86_64"},
            "package-unfinished",
            "error",
            "several versions of influxdb on record",
            "rpm -e --justdb",
        ),
        (
            {"manager": "rpm", "status": "influxdb-1.3.9-1.x86_64", "unmet": [CURL]},
            "package-needs",
            "error",
            "it depends on curl",
            "yum install curl",
        ),
    ],
)
def test_each_obstacle(found: dict[str, Any], id_: str, severity: str, message: str, remedy: str) -> None:
    [told] = of_installation({**FINE, **found}, OFFER)
    assert (told["id"], told["severity"]) == (id_, severity)
    assert message in told["message"]
    assert remedy in told["remedy"]


def test_no_findings_without_blockers() -> None:
    assert of_installation(FINE, OFFER) == []
    assert of_installation({**FINE, "status": ""}, OFFER) == []


def test_a_package_of_another_kind_is_told_before_all_else() -> None:
    [told] = of_installation({**FINE, "manager": "rpm", "unmet": [CURL]}, {**OFFER, "manager": "dpkg"})
    assert (told["id"], told["severity"]) == ("package-manager", "error")
    assert "is a package for dpkg, but the node uses rpm" in told["message"]


def test_failed_query_is_an_error_with_its_reason() -> None:
    [told] = of_installation({"failed": True, "msg": "There is no room in /tmp."}, OFFER)
    assert (told["id"], told["severity"]) == ("package-unchecked", "error")
    assert told["message"].endswith("can be installed: There is no room in /tmp")


def test_the_remedy_for_unprotected_files_changes_their_digest_but_not_their_time(tmp_path):
    path = tmp_path / "it's a.conf"
    path.write_text("mine\n")
    os.utime(path, (1500000000, 1500000000))
    (found,) = of_conffiles({"db": [str(path)]})
    assert (found["id"], found["severity"]) == ("config-unprotected", "warning")
    subprocess.run(["sh", "-c", found["remedy"].partition(": ")[2]], check=True)
    assert (path.read_text(), path.stat().st_mtime) == ("mine\n\n", 1500000000)


@pytest.mark.parametrize(
    ("found", "expected"),
    [
        ({"diverted": [{"path": "/etc/influxdb/influxdb.conf", "to": "/x"}]}, []),
        ({"diverted": [{"path": "/etc/init.d/influxdb", "to": "/x"}]}, [("file-diverted", "warning")]),
        ({"reset": ["/usr/bin/influxd"]}, [("path-replaced", "blocker")]),
        ({"overlays": [{"path": "/", "needed": 2, "free": 1, "exact": True}]}, [("overlay-space", "blocker")]),
        ({"overlays": [{"path": "/", "needed": 2, "free": 1, "exact": False}]}, [("overlay-space", "warning")]),
    ],
)
def test_changed_paths(found, expected):
    usual = {"manager": "dpkg", "status": "", "unmet": [], "displaced": [], "diverted": [], "fixed": []}
    findings = of_installation({**usual, **found}, {"name": "influxdb", "package_version": "1.4.3-1"})
    assert [(one["id"], one["severity"]) for one in findings] == expected
