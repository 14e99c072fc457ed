# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""InfluxDB packages with the vendor's layout and names, plus variants that must be rejected."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from dbfleet_lab import influxdb_0_11
from dbfleet_lab.cache import Cache, digest
from dbfleet_lab.packaging import deb, rpm
from dbfleet_lab.packaging.deb import RECIPES, Deb, copy, write
from dbfleet_lab.packaging.influx_binaries import Binaries
from dbfleet_lab.packaging.rpm import Rpm

RELEASES = {version: Binaries(version) for version in ("0.10.3", "0.11.1", "1.3.9", "1.4.3", "1.8.10")}
BAD = Binaries("1.4.3", bad=True)
INFLUXDB = RECIPES / "influxdb"
RPM_SCRIPTS = {
    name: INFLUXDB / "rpm" / file for name, file in (("post", "post"), ("postun", "postun"), ("posttrans", "post"))
}
TELEGRAF = RECIPES / "telegraf"


def sources() -> str:
    """Return a digest of the packages' sources."""
    builds = [binaries.name for binaries in (*RELEASES.values(), BAD)]
    return digest([INFLUXDB, TELEGRAF, Path(__file__), Path(deb.__file__), Path(rpm.__file__)], *builds)


def file_name(version: str, name: str = "influxdb", architecture: str = "amd64") -> str:
    """The vendor's name of a package's file, which since 0.13 lacks the package's "-1"."""
    iteration = "-1" if influxdb_0_11.is_old(version) else ""
    return f"{name}_{version}{iteration}_{architecture}.deb"


def rpm_name(version: str) -> str:
    """Return the vendor's rpm file name."""
    return f"influxdb-{version}.x86_64.rpm"


def fill(cache: Cache, packages: Path) -> None:
    """Build all deb packages."""
    for package in _debs(cache):
        package.pack(packages)


def fill_rpms(cache: Cache, packages: Path) -> None:
    """Build the rpm packages."""
    debs = [_influxdb(version, RELEASES[version].build(cache)) for version in ("0.11.1", "1.3.9", "1.4.3", "1.8.10")]
    for one in (*debs, _bad(cache)):
        Rpm(one.file.parent / rpm_name(one.version.partition("-")[0]), one, RPM_SCRIPTS).pack(packages)


def _debs(cache: Cache) -> list[Deb]:
    releases = [_influxdb(version, binaries.build(cache)) for version, binaries in RELEASES.items()]
    telegraf = Deb(
        Path("other", file_name("1.4.3", name="telegraf")),
        "telegraf",
        "1.4.3-1",
        "The dbfleet lab's placeholder for another product",
        _fill_telegraf,
    )
    foreign = Deb(
        Path("other", file_name("1.4.3", architecture="armhf")),
        "influxdb",
        "1.4.3-1",
        "The dbfleet lab's placeholder for a package of another architecture",
        partial(_fill_foreign, "1.4.3"),
        architecture="armhf",
    )
    return [*releases, _bad(cache), telegraf, foreign]


def _bad(cache: Cache) -> Deb:
    return _influxdb("1.4.3", BAD.build(cache), folder="bad", remark=", which fails to start on purpose")


def _influxdb(version: str, programs: Path, folder: str = ".", remark: str = "") -> Deb:
    around = " in a simulator" if influxdb_0_11.is_old(version) else ""
    text = f"Debian's InfluxDB server{around} stamped {version} for the dbfleet lab{remark}"
    contents = partial(_fill_influxdb, version, programs)
    return Deb(Path(folder, file_name(version)), "influxdb", f"{version}-1", text, contents)


def _fill_influxdb(version: str, programs: Path, tree: Path) -> None:
    # Every test unpacks a package several times, so the converter is only in those from which a test takes it.
    for program in ("influxd", "influx", *([] if version in ("1.3.9", "1.8.10") else ["influx_tsm"])):
        copy(programs / program, tree / "usr/bin" / program, 0o755)
    copy(INFLUXDB / "influx_inspect", tree / "usr/bin/influx_inspect", 0o755)
    _fill_scripts(version, tree)


def _fill_foreign(version: str, tree: Path) -> None:
    write(tree / "usr/bin/influxd", "A placeholder: this package is never installed.\n", 0o755)
    _fill_scripts(version, tree)


def _fill_telegraf(tree: Path) -> None:
    copy(TELEGRAF / "telegraf", tree / "usr/bin/telegraf", 0o755)


def _fill_scripts(version: str, tree: Path) -> None:
    """Add everything except the binaries to a package tree."""
    copy(INFLUXDB / f"influxdb-{version}.conf", tree / "etc/influxdb/influxdb.conf")
    copy(INFLUXDB / "logrotate", tree / "etc/logrotate.d/influxdb")
    old = influxdb_0_11.is_old(version)
    scripts = tree / "usr/lib/influxdb/scripts"
    copy(INFLUXDB / ("influxdb-to-file.service" if old else "influxdb.service"), scripts / "influxdb.service")
    init = (INFLUXDB / "init.sh").read_text(encoding="utf-8")
    # The result of `status` for a stopped server changed in 1.0.
    write(scripts / "init.sh", init.replace("not_running=1\n", "not_running=3\n") if old else init, 0o755)
    for empty in ("var/lib/influxdb", "var/log/influxdb"):
        (tree / empty).mkdir(parents=True)
    for script in ("preinst", "postinst", "postrm"):
        copy(INFLUXDB / script, tree / "DEBIAN" / script, 0o755)
    write(tree / "DEBIAN/conffiles", "/etc/influxdb/influxdb.conf\n/etc/logrotate.d/influxdb\n")
