# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Packs real InfluxDB binaries into archives, and installs them on a node without a package."""

from __future__ import annotations

import os
import subprocess
import tarfile
from pathlib import Path

import pytest
from conftest import LAB

needs_binaries = pytest.mark.skipif(
    "DBFLEET_BINARIES" not in os.environ, reason="needs real servers in DBFLEET_BINARIES"
)
OLD, NEW = "1.8.10-c1.1.2", "1.8.11-c1.2.0"
UNIT = "[Service]\nUser=nobody\nExecStart=/usr/local/bin/{0} -config /opt/{0}.conf"
DATA = """
[meta]
dir = "/srv/db/client"
{auth}
[data]
dir = "/srv/db/data"
wal-dir = "/srv/db/wal"
cache-snapshot-write-cold-duration = "5s"
query-log-enabled = false
[http]
auth-enabled = true
log-enabled = false
[monitor]
store-enabled = false
"""
TO_ARCHIVE = (
    "set -e; systemctl stop influxdb; mkdir /opt/db; cp /usr/bin/influxd /usr/bin/influx_inspect /opt/db;"
    " sed s,/usr/bin/,/opt/db/, /lib/systemd/system/influxdb.service > /etc/systemd/system/influxdb.service;"
    " dpkg -r influxdb; systemctl daemon-reload; systemctl start influxdb"
)


def real_binaries(version: str) -> Path:
    directory = Path(os.environ["DBFLEET_BINARIES"], version)
    if not directory.is_dir():
        pytest.skip(f"needs {version} in DBFLEET_BINARIES")
    return directory


def pack(directory, name, version, inside="usr/bin"):
    """Pack binaries as the vendors do: below usr/bin, or at the top for a static build."""
    path = directory / f"{name}_{version}_linux_amd64.tar.gz"
    if not path.exists():
        with tarfile.open(path, "w:gz", compresslevel=1) as archive:
            archive.add(real_binaries(version), f"./{name}-{version}-1/{inside}")
    return path


def unpack(one, host, archive):
    script = "tar xzC /opt && ln -s /opt/influxdb-* /opt/db && ln -s /opt/db/usr/bin/* /usr/local/bin && install -do nobody /srv/db"
    subprocess.run([LAB, "exec", one.name, host, "--", "sh", "-c", script], input=archive.read_bytes(), check=True)


def start(one, host, service, binary, config):
    one.sh(
        host,
        f"echo 'reporting-disabled = true\n{config}' > /opt/{binary}.conf;"
        f" echo '{UNIT.format(binary)}' > /etc/systemd/system/{service}.service; systemctl daemon-reload; systemctl start {service}",
    )
