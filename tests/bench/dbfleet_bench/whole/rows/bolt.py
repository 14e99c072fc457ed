# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The peak memory of the node code that reads a bolt file of 43 MiB, each part in a process of its own."""

import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import store
from dbfleet_bench.fleets import Bench
from dbfleet_bench.whole.figure import Figure
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.loopback.influxd2 import Influxd2
from dbfleet_lab.packaging import vendor_packages

SHAPES = {"tokens": store.TOKENS, "dashboards": store.DASHBOARDS}
"""Few large records, and many small ones."""
PRELUDE = """
import os, sys, types
sys.path[:] = {path!r}
import ansible.module_utils.basic
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import api2, downgrade, startup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import catalog
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import clone
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_swap
root, token = {root!r}, {token!r}
dirs = dict(bolt=root + "/influxd.bolt", sqlite=root + "/influxd.sqlite", data=root + "/engine/data")
params = dict(url={url!r}, token=token, bolt_path=dirs["bolt"], timeout=300, certificate=None, username=None, password=None)
change, earlier = downgrade.Downgrade(dirs, root, token), root + "/metadata/influxd.bolt"
"""
BEFORE = {
    "inspection": "api2.connect(params); startup.obstacles(dirs['bolt'], root)",
    "swap": "change.before_install(); change.before_stop()",
    "check and verification": "catalog.disagreements(api2.connect(params), dirs); os.link(earlier, root + '/bolt');"
    " catalog.compare([types.SimpleNamespace(dirs=dict(dirs, bolt=earlier), activity=root)], dirs)",
}
AFTER = {
    "trial of the rollback": "clone.clone_bolt(dirs['bolt'], root + '/clone', dict(earlier_bolt=earlier, token=token))",
    "rollback": "assert change.undo(len)",
}


def influxd(version: str, directory: Path) -> Path:
    """Unpack the server of a real package of 2.x."""
    package = next(
        one for one in vendor_packages.packages() if one.package == "influxdb2" and one.version.startswith(version)
    )
    subprocess.run(["dpkg-deb", "-x", package.file, directory / version], check=True)
    return directory / version / "usr/bin/influxd"


def _inflate(path: Path, bucket: bytes, size: int) -> None:
    """Add copies of a bucket's largest record, with their index entries, until the file has the size."""
    found, info = store.Store(str(path), whole=True), path.stat()
    record, count, wanted = max(found.records(bucket).values(), key=lambda one: len(str(one))), 0, 200
    while wanted > count:
        for key in (f"{number + 1:016x}" for number in range(count, wanted)):
            if bucket == store.TOKENS:
                found.put(bucket, key, {**record, "id": key, "token": key})
                found.root[b"authorizationindexv1"][key.encode()] = key.encode()
            else:
                found.put(bucket, key, {**record, "id": key, "description": key * 20})
                found.root[b"orgsdashboardsv1"][(record["orgID"] + key).encode()] = b""
        found.write(str(path), (info.st_uid, info.st_gid, 0o600))
        count, wanted = wanted, wanted * size // path.stat().st_size // 20 * 20


def _peak(server: Influxd2, code: str) -> float:
    prelude = PRELUDE.format(path=sys.path, root=str(server.directory), token=server.token, url=server.url)
    script = f"{prelude}{code}\nprint(open('/proc/self/status').read())"
    status = subprocess.run([sys.executable, "-"], input=script, check=True, text=True, stdout=subprocess.PIPE).stdout
    return int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) * 1024 / 1e6


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    size = (2 if small else 43) << 20
    with tempfile.TemporaryDirectory() as directory:
        old, new = (influxd(version, Path(directory)) for version in ("2.7.12", "2.9.1"))
        for shape, bucket in SHAPES.items():
            with Influxd2(Path(directory, shape), binary=old) as server, closing(server.client()) as client:
                influxdb2_fixture.add_extras(client)
            _inflate(server.bolt_file, bucket, size)
            with server:
                idle, peaks = _peak(server, ""), {name: _peak(server, code) for name, code in BEFORE.items()}
                server.binary = new
                server.restart()
            peaks |= {name: _peak(server, code) for name, code in AFTER.items()}
            for name, peak in peaks.items():
                yield Figure(f"{size >> 20} MiB of {shape}: {name}", peak, "MB", at_most=150)
            yield Figure(
                f"Highest growth against the file of {shape}", (max(peaks.values()) - idle) * 1e6 / size, "times"
            )
