# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The data of a fleet of hosts that each write 10 measurements with 10 fields every 10 seconds.

A real server encodes the values of a few hosts, and its blocks are copied to the others. So any size loads at the speed of the disk.
"""

import hashlib
import itertools
import random
import shutil
import struct
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPException
from pathlib import Path

from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.influxd2 import Influxd2
from dbfleet_lab.shell import LabError

DATABASE = "fleet"
STEP, WEEK = 10 * 10**9, 7 * 86400 * 10**9
MONDAY = 1704067200 * 10**9
ENCODED_HOSTS, WAL_ROUNDS = 8, 2
LEVELS = (3, 3, 2, 2, 1)
"""The compaction levels of the hot shard's files: too few of each for the server to compact them."""
ENTRY = struct.Struct(">qqQI")


@dataclass(frozen=True)
class Shape:
    """cold: the rounds of each cold weekly shard. hot: the rounds of each of the hot shard's files."""

    hosts: int
    cold: tuple[int, ...]
    hot: tuple[int, ...] = ()
    measurements: int = 10
    fields: int = 10

    @property
    def start(self) -> int:
        """The beginning of the first week."""
        return MONDAY

    @property
    def end(self) -> int:
        """The time after the last round in files."""
        if self.hot:
            return self.start + len(self.cold) * WEEK + sum(self.hot) * STEP
        return self.start + (len(self.cold) - 1) * WEEK + self.cold[-1] * STEP

    def series(self, measurement: int, host: int) -> str:
        return f"metric{measurement},dc=dc{host // 500},host=host{host:06d}.example.com,role=role{host % 20}"

    def values(self, _measurement: int, number: int, rng: random.Random) -> Iterator[str]:
        """Yield the fields of a point in a round."""
        for field in range(self.fields):
            if field % 2:
                yield f"count{field}={number * 1000 + rng.randrange(1000)}i"
            else:
                yield f"usage{field}={rng.uniform(0, 100):.2f}"

    def lines(self, hosts: range, week: int, rounds: range) -> Iterator[str]:
        rng = random.Random(f"{hosts} {week} {rounds}")
        for number, host, measurement in itertools.product(rounds, hosts, range(self.measurements)):
            fields = ",".join(self.values(measurement, number, rng))
            yield f"{self.series(measurement, host)} {fields} {self.start + week * WEEK + number * STEP}"

    def write_round(self, server: Influxd, number: int, hosts: range) -> None:
        """Write to the hot shard. Round 0 is the first after its files."""
        lines = self.lines(hosts, len(self.cold), range(sum(self.hot) + number, sum(self.hot) + number + 1))
        while batch := list(itertools.islice(lines, 5000)):
            server.write(DATABASE, batch)


def data_set(directory: Path, shape: Shape, binaries: Path, index: str) -> Path:
    """Return the directory of a stopped server with this data, loading it unless an earlier run did."""
    path = directory / f"fleet-{index}-{hashlib.sha256(repr((shape, binaries)).encode()).hexdigest()[:8]}"
    if (path / "loaded").exists():
        return path
    shutil.rmtree(path, ignore_errors=True)
    if index == "inmem":
        _load(path, shape, binaries / "influxd")
    else:
        copy(data_set(directory, shape, binaries, "inmem"), path)
        (path / "loaded").unlink()
        command = [binaries / "influx_inspect", "buildtsi", "-datadir", path / "data", "-waldir", path / "wal"]
        subprocess.run(command, input=b"y\n", check=True, capture_output=True)
    (path / "loaded").touch()
    return path


def data_set2(directory: Path, shape: Shape, binary: Path) -> Path:
    """The same for InfluxDB 2, with cold shards only. The server builds their indexes."""
    path = directory / f"fleet-v2-{hashlib.sha256(repr((shape, binary)).encode()).hexdigest()[:8]}"
    if (path / "loaded").exists():
        return path
    shutil.rmtree(path, ignore_errors=True)
    server = Influxd2(path, binary=binary)
    with server:
        client = server.client()
        influxdb2_api.create_bucket(client, influxdb2_fixture.set_up(client), DATABASE)
        for week, rounds in enumerate(shape.cold):
            client.write(DATABASE, "", list(shape.lines(range(ENCODED_HOSTS), week, range(rounds))))
        server.flush()
    for file in server.data_dir.glob("*/*/*/*.tsm"):
        _multiply(file, file.with_name(f"{file.name[:9]}-{4:09d}.tsm"), shape)
        shutil.rmtree(file.with_name("index"))
    with server:
        (path / "loaded").touch()
    return path


def copy(data: Path, target: Path) -> None:
    """Link the TSM files and copy the rest. They count as just written, so the server does not compact the hot shard as cold."""

    def link_or_copy(source: str, destination: str) -> None:
        if source.endswith(".tsm"):
            Path(destination).hardlink_to(source)
            Path(destination).touch()
        else:
            subprocess.run(["cp", source, destination], check=True)

    shutil.copytree(data, target, copy_function=link_or_copy, dirs_exist_ok=True)


def config(index: str, **data: object) -> dict[str, dict[str, object]]:
    return {"data": {"index-version": index, "max-series-per-database": 0, "max-values-per-tag": 0, **data}}


def _load(path: Path, shape: Shape, binary: Path) -> None:
    starts = [0, *itertools.accumulate(shape.hot)]
    files = [(week, range(rounds), 4) for week, rounds in enumerate(shape.cold)]
    files += [
        (len(shape.cold), range(*pair), level) for pair, level in zip(itertools.pairwise(starts), LEVELS, strict=False)
    ]
    with Influxd(path, binary, config("inmem")) as server:
        server.query(f"CREATE DATABASE {DATABASE}")
        for week, rounds, _level in files:
            server.write(DATABASE, shape.lines(range(ENCODED_HOSTS), week, rounds))
            server.flush()
    for file, (_week, _rounds, level) in zip(sorted(path.glob("data/*/*/*/*.tsm")), files, strict=True):
        _multiply(file, file.with_name(f"{file.name[:9]}-{level:09d}.tsm"), shape)
    with Influxd(path, binary, config("inmem")) as server:
        for number in range(WAL_ROUNDS if shape.hot else 0):
            shape.write_round(server, number, range(min(shape.hosts, 2000)))


def _read(file: Path) -> dict[bytes, list[tuple[bytes, bytes, list[tuple[int, int, bytes]]]]]:
    """Return field, type and blocks by series."""
    content, found = file.read_bytes(), {}
    at = int.from_bytes(content[-8:])
    while at < len(content) - 8:
        end = at + 2 + int.from_bytes(content[at : at + 2])
        series, _separator, field = content[at + 2 : end].partition(b"#!~#")
        at = end + 3 + ENTRY.size * int.from_bytes(content[end + 1 : end + 3])
        blocks = [
            (first, last, content[start : start + size])
            for first, last, start, size in ENTRY.iter_unpack(content[end + 3 : at])
        ]
        found.setdefault(series, []).append((field, content[end : end + 3], blocks))
    return found


def _multiply(file: Path, target: Path, shape: Shape) -> None:
    encoded, index = _read(file), bytearray()
    file.unlink()
    pairs = itertools.product(range(shape.measurements), range(shape.hosts))
    with target.open("wb") as stream:
        at = stream.write(b"\x16\xd1\x16\xd1\x01")
        for prefix, measurement, host in sorted((f"{shape.series(*pair)}#!~#".encode(), *pair) for pair in pairs):
            for field, header, blocks in encoded[shape.series(measurement, host % ENCODED_HOSTS).encode()]:
                index += len(prefix + field).to_bytes(2) + prefix + field + header
                for first, last, block in blocks:
                    index += ENTRY.pack(first, last, at, len(block))
                    at += stream.write(block)
        stream.write(index + at.to_bytes(8))


@contextmanager
def writing(server: Influxd, shape: Shape, first_round: int = WAL_ROUNDS) -> Iterator[None]:
    """Write as 2,000 of the hosts do, 200 of them each second. A write to a stopped server is dropped."""
    done = threading.Event()

    def write() -> None:
        for second in itertools.count():
            begun = time.monotonic()
            with suppress(LabError, OSError, HTTPException):
                shape.write_round(server, first_round + second // 10, range(second % 10 * 200, second % 10 * 200 + 200))
            if done.wait(begun + 1 - time.monotonic()):
                return

    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
