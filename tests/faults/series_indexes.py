# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Packages whose start scripts treat series files as the vendor's do, and requests that write and read series."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

from conftest import Fleet, packages
from influxdb_fleet import NODE

from dbfleet_lab.packaging import deb, vendor_packages

DATA = "/var/lib/influxdb/data"
WAIT = "for n in $(seq 300); do curl -sf http://127.0.0.1:8086/ping && break; sleep 0.2; done"
RESTART = f"systemctl reset-failed; service influxdb restart >/dev/null 2>&1; {WAIT}"
COMPACT = f"/usr/bin/influx_inspect buildtsi -compact-series-file -datadir {DATA} -waldir /var/lib/influxdb/wal"
TRUNCATE = f"#!/bin/sh\nperl -0777 -pi -e 's/\\0+\\z//' {DATA}/*/_series/*/0000\n"
"""Simulates the part of the compaction that shows on disk: segments lose their padding."""
LAUNCH = "/usr/bin/influxd -config /etc/influxdb/influxdb.conf"
START = f"{LAUNCH} &\necho $! >/var/lib/influxdb/influxd.pid\nuntil curl -sf 127.0.0.1:8086/ping; do sleep 1; done\n"
FORKING = "/usr/lib/influxdb/scripts/start.sh\nType=forking\nPIDFile=/var/lib/influxdb/influxd.pid"


def edit(path: Path, old: str, new: str) -> None:
    assert old.encode() in path.read_bytes()
    path.write_bytes(path.read_bytes().replace(old.encode(), new.encode()))


def package(version: str, directory: Path) -> Path:
    """Return the vendor's package, or the lab's under this version (six characters) with start scripts that behave alike."""
    for one in vendor_packages.packages():
        if (one.package, one.version) == ("influxdb", version):
            return one.file
    tree = directory / version
    subprocess.run(["dpkg-deb", "-R", packages() / "influxdb_1.8.10_amd64.deb", tree], check=True)
    scripts = tree / "usr/lib/influxdb/scripts"
    compact = f"yes | {COMPACT}\n" if version == "1.12.4" else ""
    for name in ("usr/bin/influxd", "DEBIAN/control"):
        edit(tree / name, "1.8.10", version)
    deb.write(tree / "usr/bin/influx_inspect", TRUNCATE, 0o755)
    deb.write(scripts / "start.sh", f"#!/bin/bash -e\n{compact}{START}", 0o755)
    edit(scripts / "influxdb.service", f"{LAUNCH} $INFLUXD_OPTS", FORKING)
    edit(scripts / "init.sh", "#!/bin/sh", "#!/bin/bash")
    edit(scripts / "init.sh", "    start-stop-daemon", f"{compact}    start-stop-daemon")
    subprocess.run(["dpkg-deb", "-Zgzip", "-z1", "-b", tree, f"{tree}.deb"], check=True)
    return Path(f"{tree}.deb")


def post(one: Fleet, path: str, body: str) -> bytes:
    with build_opener(ProxyHandler({})).open(f"http://{one.address(NODE)}:8086/{path}", body.encode(), 60) as response:
        return bytes(response.read())


def query(one: Fleet, text: str) -> Any:
    result = json.loads(post(one, "query?db=app", urlencode({"q": text})))["results"][0]
    assert "error" not in result, result
    return result


def write(one: Fleet, env: str, hosts: range, second: int = 1) -> None:
    post(one, "write?db=app&precision=s", "\n".join(f"cpu,env={env},host=h{host} v=1 {second}" for host in hosts))
