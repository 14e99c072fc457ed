# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The metadata of a conversion to 2.x with many databases and a user for each, against a quarter as many."""

import getpass
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import conversion
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.protobuf import encode
from dbfleet_bench.fleets import Bench
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.rows.bolt import influxd

WEEK = 7 * 86400 * 10**9
HASH = b"$2a$10$" + b"a" * 53
SETUP = {"org": "bench", "username": "admin", "password": "bench-password", "token": "bench", "index_version": "inmem"}


def _message(*values: bytes | int) -> bytes:
    return b"".join(encode(number, value) for number, value in enumerate(values, 1))


def _meta_db(count: int) -> bytes:
    parts = [
        _message(1, 1, 1),
        encode(7, 1),
        encode(8, count),
        encode(9, count),
        encode(6, _message(b"admin", HASH, 1)),
    ]
    for number in range(1, count + 1):
        name, policy = (
            b"db%d" % number,
            _message(b"autogen", 0, WEEK, 1, _message(number, 0, WEEK, 0, _message(number))),
        )
        parts += [encode(5, _message(name, b"autogen", policy)), encode(6, _message(name, HASH, 0, _message(name, 3)))]
    return b"".join(parts)


def _cpu_seconds(root: Path, program: Path, count: int) -> list[float]:
    """Return the time that the conversion and its rollback take while the server is down."""
    for part in ("meta", "data", "wal", "backup"):
        (root / part).mkdir(parents=True)
    (root / "meta/meta.db").write_bytes(_meta_db(count))
    old = {f"{part}_dir": str(root / part) for part in ("meta", "data", "wal")}
    new = {part: str(root / "v2" / part) for part in ("bolt", "sqlite", "data", "wal")}
    change = conversion.Conversion(
        new, {**old, **SETUP, "program": str(program), "user": getpass.getuser()}, str(root / "backup")
    )
    change.before_stop()
    seconds = []
    for step in (change.perform, change.undo):
        started = time.process_time()
        step(lambda _note: None)
        seconds.append(time.process_time() - started)
    return seconds


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    count = 200 if small else 2000
    with tempfile.TemporaryDirectory() as directory:
        program = influxd("2.9.1", Path(directory))
        few, many = (_cpu_seconds(Path(directory, str(one)), program, one) for one in (count // 4, count))
    for name, quarter, whole in zip(("Conversion", "Rollback"), few, many, strict=True):
        yield Figure(f"{name} of {count:,} databases and users, CPU during the downtime", whole, "s")
        yield Figure(
            f"{name}, CPU per database against {count // 4} databases", whole / quarter / 4, "times", at_most=1.5
        )
