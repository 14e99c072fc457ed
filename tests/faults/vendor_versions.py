# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The vendors' versions that tests use, and the marks that skip a test without their packages."""

from __future__ import annotations

import pytest

from dbfleet_lab.packaging import vendor_packages

OLD, NEW = "1.8.10", "1.12.4"
needs_influxdb = pytest.mark.skipif(
    not {OLD, NEW} <= set(vendor_packages.versions("influxdb")),
    reason="needs InfluxData's packages in DBFLEET_LAB_PACKAGES",
)
FIRST, MIDDLE, LAST = "3.3.1", "3.4.3", "3.5.2"
"""Versions of CouchDB. The lab's own package of the first has a real server, but not Apache's scripts."""
COUCHDB = ("--product", "couchdb", "--version", ("3.3.1", *vendor_packages.versions("couchdb"))[-1])
"""The newest real server."""
needs_real_cluster = pytest.mark.skipif(
    "1.2.0" not in vendor_packages.versions("influxdb-data"),
    reason="needs real packages of InfluxDB Cluster in DBFLEET_LAB_PACKAGES",
)


def needs(*versions: str) -> pytest.MarkDecorator:
    return pytest.mark.skipif(
        not {*versions} <= {*vendor_packages.versions("couchdb")},
        reason="needs Apache's packages in DBFLEET_LAB_PACKAGES",
    )


def package_of(product: str, version: str) -> str:
    for package in vendor_packages.packages():
        if (package.product, package.version) == (product, version):
            return str(package.file)
    return pytest.skip(f"needs the real package of {version} in DBFLEET_LAB_PACKAGES")
