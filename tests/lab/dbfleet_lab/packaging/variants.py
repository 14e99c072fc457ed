# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages derived from others for one test: new revisions, other layouts, signatures."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

from dbfleet_lab.packaging import influx_packages
from dbfleet_lab.packaging.deb import Deb, write
from dbfleet_lab.packaging.rpm import Rpm
from dbfleet_lab.shell import run

WRAPPER = """#!/bin/sh
/usr/bin/influxd -config /etc/influxdb/influxdb.conf $INFLUXD_OPTS &
echo $! > /var/lib/influxdb/influxd.pid
until curl -s -o /dev/null http://127.0.0.1:8086/ping; do kill -0 $! || exit 1; sleep 0.2; done
"""


def derive(source: Path, folder: Path, revision: str = "", edit: Callable[[Path], None] = lambda _tree: None) -> Path:
    """Write a copy of a deb to a new directory, with a suffix to its revision, or a first revision, and with its tree edited."""
    name, version, depends, conflicts = (_field(source, key) for key in ("Package", "Version", "Depends", "Conflicts"))

    def fill(tree: Path) -> None:
        run(["dpkg-deb", "--raw-extract", str(source), str(tree)])
        edit(tree)
        (tree / "DEBIAN/md5sums").unlink(missing_ok=True)  # dpkg computes them for the edited files

    head, tilde, distribution = version.partition("~")
    version = head + ("-1" if revision and not re.search(r"-\d", head) else "") + revision + tilde + distribution
    folder.mkdir(parents=True, exist_ok=True)
    text = "A variant for the dbfleet lab"
    Deb(Path(source.name), name, version, text, fill, depends=depends, conflicts=conflicts).pack(folder)
    return folder / source.name


def influxdb_rpm(source: Path, folder: Path, release: str = "1") -> Path:
    """Convert one of the lab's InfluxDB debs."""
    version = _field(source, "Version").partition("-")[0]

    def fill(tree: Path) -> None:
        run(["dpkg-deb", "--raw-extract", str(source), str(tree)])

    file = Path(f"influxdb-{version}-{release}.x86_64.rpm")
    folder.mkdir(parents=True, exist_ok=True)
    Rpm(file, Deb(file, "influxdb", f"{version}-{release}", "A variant", fill), influx_packages.RPM_SCRIPTS).pack(
        folder
    )
    return folder / file


def wrapper_in(directory: str) -> Callable[[Path], None]:
    """Return the edit that gives InfluxDB a forking unit, as from 1.8.7. 1.11.8 has its script below /usr/share."""

    def edit(tree: Path) -> None:
        script = f"{directory}/influxd-systemd-start.sh"
        write(tree / script.lstrip("/"), WRAPPER, 0o755)
        unit = tree / "usr/lib/influxdb/scripts/influxdb.service"
        lines = unit.read_text(encoding="utf-8").splitlines()
        start = f"ExecStart={script}\nType=forking\nPIDFile=/var/lib/influxdb/influxd.pid"
        write(unit, "".join(f"{start if line.startswith('ExecStart=') else line}\n" for line in lines))

    return edit


def _field(package: Path, key: str) -> str:
    return run(["dpkg-deb", "--field", str(package), key]).stdout.strip()
