# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Downtime and verification time of the upgrades to InfluxDB 2, on real servers that all start with the same data."""

from __future__ import annotations

import base64
import json
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, ClassVar

from common import ToolError

from dbfleet_bench.comparison import FLOOR, Method, Sample, Summary, interleaved, median_steps, summarize, swap_steps
from dbfleet_bench.downtime import PAUSE, TARGET
from dbfleet_bench.fleets import NAME, Bench, Fleet, lab
from dbfleet_bench.methods import STAGED_PACKAGE, install, nothing
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_load import Prober
from dbfleet_lab.datasets.influxdb2_fixture import ORG, TOKEN
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.packaging import influxdb2_packages, vendor_packages
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD

V1, LATER_V1 = "1.8.10", "1.12.4"
STORAGE, CONFIG = "/var/lib/influxdb", "/etc/influxdb/config.toml"
DROP_INS = "/etc/systemd/system/influxdb.service.d"
SETUPS = {V1: ("--auth", "--index", "tsi1"), OLD: ("--product", "influxdb2")}
PARTS = {V1: "meta data wal", OLD: "influxd.bolt influxd.sqlite engine"}
VARIABLES = {
    "influxdb_token": TOKEN,
    "influxdb_org": ORG,
    # The copied data is older than the request log of the fresh node.
    "fleet_accept": ["continuous-queries", "passwords-short", "clients-unchecked"],
    # Only 1.x has continuous queries, and their catch-up would add its wait to the baseline of the verification.
    "influxdb_catch_up": False,
    "influxdb_translate_queries": False,
}
BY_VENDOR = f"""set -e
systemctl stop influxdb; dpkg -r influxdb; dpkg -i {STAGED_PACKAGE}
influxd upgrade --force --username {ADMIN[0]} --password {ADMIN[1]} --org {ORG} --bucket default --token {TOKEN} \\
    --config-file /etc/influxdb/influxdb.conf --v2-config-path {CONFIG} \\
    --bolt-path {STORAGE}/influxd.bolt --engine-path {STORAGE}/engine
chown -R influxdb: {CONFIG} {STORAGE}/influxd.* {STORAGE}/engine
grep -q '^reporting-disabled = true' {CONFIG}
systemctl daemon-reload; systemctl start influxdb
"""
"""The steps of the package's influxdb2-upgrade.sh, without its prompts."""


@dataclass(frozen=True)
class Fleet2(Fleet):
    """A node that starts with InfluxDB 2."""

    product: ClassVar[str] = "influxdb2"


@dataclass(frozen=True)
class Ratio:
    """The collection's method compared with a baseline, which comes first."""

    title: str
    target: str
    ratio: float
    met: bool
    methods: list[Summary]
    steps: dict[str, float]
    """Median seconds of each step of the swap."""


@dataclass(frozen=True)
class Influxdb2:
    """The three comparisons on production data of one size."""

    size: str
    ratios: list[Ratio]


def _package(fleet: Fleet, version: str) -> Path:
    return fleet.package(version) if version < "2" else fleet.bench.packages / influxdb2_packages.file_name(version)


def _stage(fleet: Fleet, version: str) -> None:
    fleet.ssh(f"cat > {STAGED_PACKAGE}", _package(fleet, version).read_bytes())


def _install_ahead(fleet: Fleet) -> None:
    _stage(fleet, NEW)
    fleet.ssh(f"mkdir -p {DROP_INS} && cat > {DROP_INS}/clean.conf", b"[Service]\nKillSignal=SIGINT\n")
    fleet.ssh(f"{install(fleet)} && systemctl daemon-reload")


def _collection(version: str) -> Callable[[Fleet], object]:
    def change(fleet: Fleet) -> None:
        package = {"file": str(_package(fleet, version))}
        fleet.run(fleet.upgrade(fleet_target_version=version, fleet_package=package, **VARIABLES))

    return change


RESTART = Method(
    FLOOR, "installed before, then one clean restart", _install_ahead, lambda one: one.ssh("systemctl restart influxdb")
)
VENDOR = Method(
    "vendor",
    "stop, replace the package, influxd upgrade, start",
    lambda one: _stage(one, OLD),
    lambda one: one.ssh(BY_VENDOR),
)
WITHIN_1 = Method("within-1", f"the collection, {V1} to {LATER_V1}", nothing, _collection(LATER_V1))
CONVERSION = Method("conversion", f"the collection, {V1} to {OLD}", nothing, _collection(OLD))
WITHIN_2 = Method("within-2", f"the collection, {OLD} to {NEW}", nothing, _collection(NEW))
VERSIONS = {
    CONVERSION: (V1, OLD),
    VENDOR: (V1, OLD),
    WITHIN_2: (OLD, NEW),
    RESTART: (OLD, NEW),
    WITHIN_1: (V1, LATER_V1),
}
"""The versions before and after each method. The first one produces the data of 2.x."""


def measure(bench: Bench, repeat: int, size: str) -> Influxdb2:
    """Load the data once, and measure all methods, interleaved, each on a fresh node with a copy of it."""
    available = {*vendor_packages.versions("influxdb"), *vendor_packages.versions("influxdb2")}
    if missing := sorted({V1, LATER_V1, OLD, NEW} - available):
        raise ToolError(f"{vendor_packages.VARIABLE} lacks InfluxDB {', '.join(missing)}")
    downtimes, verifications = [], []
    try:
        archives = {V1: _archive(_start(bench, "load", V1, "--data", "production", "--size", size), V1)}
        for turn in range(repeat):
            for method in interleaved(list(VERSIONS), turn):
                old, new = VERSIONS[method]
                one = _start(bench, f"{method.name}-{turn + 1}", old, "--data", "none")
                _unpack(one, archives[old])
                seconds, is_collection = _downtime(one, method, new), method.prepare is nothing
                print(f"influxdb2 {method.name} {turn + 1}/{repeat}: down for {seconds:.3f} s", flush=True)
                downtimes.append(Sample(method.name, seconds, swap_steps(one) if is_collection else {}))
                verifications += [Sample(method.name, _verification(one), {})] if is_collection else []
                if OLD not in archives:
                    archives[OLD] = _archive(one, OLD)
    finally:
        lab("down", NAME)
    ratios = [
        _compare("Downtime within 2.x", downtimes, (RESTART, WITHIN_2), f"at most {TARGET}", lambda x: x <= TARGET),
        _compare("Downtime from 1.x", downtimes, (VENDOR, CONVERSION), "below 1", lambda x: x < 1),
        _compare("Verification", verifications, (WITHIN_1, WITHIN_2), "at most 1", lambda x: x <= 1),
    ]
    return Influxdb2(size, ratios)


def _start(bench: Bench, label: str, version: str, *options: str) -> Fleet:
    """Start a node in place of the previous one."""
    inventory = bench.folder / f"inventory-{NAME}.yml"
    lab("up", NAME, "--tidy", "--version", version, *SETUPS[version], *options, "--inventory", str(inventory))
    return (Fleet if version == V1 else Fleet2)(bench, version, inventory, f"influxdb2-{label}")


def _archive(fleet: Fleet, version: str) -> bytes:
    return base64.b64decode(fleet.ssh(f"systemctl stop influxdb && tar -cSz -C {STORAGE} {PARTS[version]} | base64"))


def _unpack(fleet: Fleet, archive: bytes) -> None:
    parts = PARTS[fleet.release]
    fleet.ssh(f"systemctl stop influxdb && cd {STORAGE} && rm -rf {parts} && tar -xz && sync", archive)
    fleet.ssh("systemctl start influxdb")
    Influx(fleet.addresses[0]).wait()


def _downtime(fleet: Fleet, method: Method[Fleet], expected: str) -> float:
    method.prepare(fleet)
    with fleet.pin_cores(), Prober(fleet.addresses[0]) as prober:
        time.sleep(PAUSE)
        method.change(fleet)
        version = Influx(fleet.addresses[0]).wait().lstrip("v")
        time.sleep(PAUSE)
    if version != expected or not prober.outages:
        raise ToolError(f"{method.name}: {version} serves after {len(prober.outages)} outages, expected {expected}")
    return prober.downtime


def _verification(fleet: Fleet) -> float:
    """Return the duration of the phase verify."""
    report = json.loads((fleet.bench.folder / "reports" / fleet.label / "report.json").read_text(encoding="utf-8"))
    return sum(one["ended"] - one["started"] for one in report["nodes"][0]["timeline"] if one["phase"] == "verify")


def _compare(
    title: str, samples: list[Sample], methods: tuple[Method[Any], ...], target: str, meets: Callable[[float], bool]
) -> Ratio:
    _base, own = found = summarize(samples, methods, methods[0].name)
    steps = median_steps([one for one in samples if one.method == own.name])
    return Ratio(title, target, own.ratio, meets(own.ratio), found, steps)
