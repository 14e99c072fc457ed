# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages of simulated InfluxDB Cluster meta and data nodes. Data nodes include a real server."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from dbfleet_lab.cache import LAB_DIR, Cache, digest
from dbfleet_lab.packaging import deb, rpm
from dbfleet_lab.packaging.deb import RECIPES, Deb, copy, write
from dbfleet_lab.packaging.influx_binaries import Binaries
from dbfleet_lab.packaging.rpm import Rpm

HOME = LAB_DIR / "simulators/influxdb_enterprise"
FILES = RECIPES / "influxdb_enterprise"
RELEASES = {"1.1.2": "1.8.10-c1.1.2", "1.2.0": "1.8.11-c1.2.0", "1.1.5": "1.1.5-c1.1.5", "1.2.5": "1.2.4-c1.2.5"}
"""Package versions by cluster version: InfluxDB Cluster first, then InfluxDB Enterprise."""
BAD = "1.2.0"
"""This version also has a package that does not start, in bad/."""
BINARIES = Binaries("1.8.10")
RUN = 'exec /usr/bin/python3 "$0" "$@"'
PYTHON = f"""#!/bin/sh
''':'
[ "$1" = config ] && exec /usr/bin/python3 - "$@" < "$0"
{RUN}
'''
"""
"""Starts a script like a binary: it is found by its name, and `config` runs below a directory that its user cannot traverse."""
RPM_SCRIPTS = {"post": Path("postinst"), "posttrans": Path("postinst")}


@dataclass(frozen=True)
class Kind:
    """The vendor's names for one node type."""

    name: str
    program: str
    service: str
    config: str


KINDS = {
    "influxdb-meta": Kind("meta", "influxd-meta", "influxdb-meta", "influxdb-meta.conf"),
    "influxdb-data": Kind("data", "influxd", "influxdb", "influxdb.conf"),
}


def sources() -> str:
    """Return a digest of the packages' sources."""
    return digest([FILES, *_simulator(), Path(__file__), Path(deb.__file__), Path(rpm.__file__)], BINARIES.name)


def file_name(package: str, version: str) -> str:
    """The name of a package's file."""
    return f"{package}_{version}_amd64.deb"


def fill(package: str, cache: Cache, packages: Path) -> None:
    """Build all deb packages of one node type."""
    binaries = _binaries(package, cache)
    for content in _releases(package, binaries).values():
        content.pack(packages)
    text = f"A simulator of InfluxDB Cluster {BAD} for the dbfleet lab, which fails to start on purpose"
    contents = partial(_fill, KINDS[package], RELEASES[BAD], binaries, starts=False)
    Deb(Path("bad", file_name(package, BAD)), package, RELEASES[BAD], text, contents, depends="python3").pack(packages)


def rpm_name(package: str, version: str) -> str:
    """Return the vendor's rpm file name. rpm versions cannot contain a dash."""
    return f"{package}-{RELEASES[version].replace('-', '_')}.x86_64.rpm"


def fill_rpms(package: str, cache: Cache, packages: Path) -> None:
    """Build all rpm packages of one node type."""
    for version, content in _releases(package, _binaries(package, cache)).items():
        of_rpm = replace(content, version=f"{content.version.replace('-', '_')}-1")
        Rpm(Path(rpm_name(package, version)), of_rpm, RPM_SCRIPTS).pack(packages)


def _binaries(package: str, cache: Cache) -> Path | None:
    return BINARIES.build(cache) if package == "influxdb-data" else None


def _releases(package: str, binaries: Path | None) -> dict[str, Deb]:
    """Return the packages of one node type by version."""
    found = {}
    for version, full in RELEASES.items():
        text = f"A simulator of InfluxDB Cluster {version} for the dbfleet lab"
        contents = partial(_fill, KINDS[package], full, binaries)
        found[version] = Deb(Path(file_name(package, version)), package, full, text, contents, depends="python3")
    return found


def _fill(kind: Kind, version: str, binaries: Path | None, tree: Path, starts: bool = True) -> None:
    names = {"@KIND@": kind.name, "@PROGRAM@": kind.program, "@SERVICE@": kind.service, "@VERSION@": version}
    names["@CONFIG@"] = f"/etc/influxdb/{kind.config}"
    serves = PYTHON + _named("program", names)
    fails = serves.replace(RUN, "echo 'run: open server: on purpose' >&2; exit 1")
    write(tree / "usr/bin" / kind.program, serves if starts else fails, 0o755)
    if kind.name == "meta":
        write(tree / "usr/bin/influxd-ctl", PYTHON + _named("program", {**names, "@KIND@": "ctl"}), 0o755)
    write(tree / f"usr/lib/influxdb/scripts/{kind.service}.service", _named("service", names))
    write(tree / "DEBIAN/postinst", _named("postinst", names), 0o755)
    copy(FILES / kind.config, tree / "etc/influxdb" / kind.config)
    write(tree / "DEBIAN/conffiles", f"/etc/influxdb/{kind.config}\n")
    for module in _simulator():
        copy(module, tree / "usr/lib/influxdb/lab" / module.relative_to(HOME))
    if binaries:
        copy(binaries / "influxd", tree / "usr/lib/influxdb/server/influxdb-server", 0o755)


def _named(file: str, names: dict[str, str]) -> str:
    text = (FILES / file).read_text(encoding="utf-8")
    for mark, name in names.items():
        text = text.replace(mark, name)
    return text


def _simulator() -> list[Path]:
    """Return the simulator's source files."""
    return sorted((HOME / "enterprise_sim").glob("*.py"))
