# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Seeded properties: accepted points arrive equal or are named, and every mutation of the target is found.

DBFLEET_SEEDS=50 tries more seeds.
"""

from __future__ import annotations

import os
import random
import struct

import pytest
from migration import post, rows

from dbfleet_lab.datasets.production_model import WEEK

SEEDS = range(int(os.environ.get("DBFLEET_SEEDS", "2")))
PIECES = rb"a|b|Z|\ |\,|\=".split(b"|") * 3 + b'\\ \\\\ " \\" \' # %s / \\\n \t \r \0 \xff = \xc3\xa9'.split(b" ")
NUMBERS = b"-0 0 1 5e-324 1.7976931348623157e308 1e21 -33i 0i 255i 7u t F".split()
NUMBERS += [b"%di" % (2**63 - 1), b"%di" % -(2**63), b"%du" % (2**64 - 1)]


def name(rng):
    return b"".join(rng.choices(PIECES, k=rng.randint(1, 3)))


def value(rng):
    text = b"".join(rng.choices([*PIECES, b"\n", b",", b" ", b"x" * 300], k=rng.randrange(5)))
    quoted = b'"%s"' % text.replace(b"\\", b"\\\\").replace(b'"', b'\\"')
    return rng.choice([quoted, rng.choice(NUMBERS), b"%r" % struct.unpack("d", rng.randbytes(8))])


@pytest.mark.parametrize("seed", SEEDS)
def test_accepted_points_arrive_equal_or_are_named(migration, server, seed):
    rng = random.Random(seed)
    eras = [-150, *(rng.randrange(-(2**63) + 2 * WEEK, 2**63 - 2 * WEEK) for _era in range(2))]
    accepted, exotic = set(), set()
    for number in range(300):
        tags = b"".join(b",%s=%s" % (name(rng), name(rng)) for _tag in range(rng.randrange(3)))
        fields = b",".join(b"%s%d=%s" % (name(rng), 3 * number + n, value(rng)) for n in range(rng.randint(1, 3)))
        stamp = rng.choice(eras) + number
        measurement = rng.choice([b"m", name(rng)]) + b"_%d" % number
        if (
            post(server, "/write?db=db", b"%s%s %s %d" % (measurement, tags, fields, stamp))
            and measurement.lstrip(b"\t\0")[:1] != b"#"
        ):
            accepted.add(stamp)
        if any(mark in measurement + tags + fields for mark in (b"\0", b"\xff", b"\t", b"\\\\")):
            exotic.add(stamp)
        if number == 150:
            server.flush()
    sent = migration.transfer(accept=["values-unsent"])
    named = {one["time"] for one in migration.unsent()}
    assert len(named) < len(accepted) / 2 and sent["refused_values"] == len(migration.unsent())
    assert named <= exotic
    expected = {key: found for key, found in rows(server).items() if key[-1] not in named}
    for node in migration.nodes:
        arrived = {key: found for key, found in rows(node).items() if key[-1] not in named}
        assert arrived == expected
        assert accepted - named <= {key[-1] for key in arrived}
    record = migration.compare(accept=["values-unsent"])["comparison"]
    assert (record["differences"], record["partial_accepted"], record["after"]["values"]) == (
        [],
        True,
        sent["stored_values"],
    )


def remote_write(label, number):
    """Return a Prometheus request with one sample: protobuf in a single Snappy literal."""

    def field(key, content):
        return bytes([key << 3 | 2, len(content)]) + content

    labels = b"".join(field(1, field(1, key) + field(2, text)) for key, text in ((b"__name__", b"up"), (b"l", label)))
    message = field(1, labels + field(2, b"\x09" + struct.pack("<d", number) + b"\x10\x01"))
    return bytes([len(message), 60 << 2, len(message) - 1]) + message


def test_prometheus_labels_that_line_protocol_cannot_carry_are_held_back(migration, server):
    for number, label in enumerate([b"fine", b"line1\nline2", b"C:\\"]):
        assert post(server, "/api/v1/prom/write?db=db", remote_write(label, number))
    assert "line protocol cannot carry" in migration.failure()["msg"]
    assert sorted(one["series"].rpartition("=")[2] for one in migration.unsent()) == ["C:\\", "line1\nline2"]
    assert list(rows(migration.target).values()) == [0]
    assert not migration.compare()["equal"]
    assert not migration.transfer(accept=["values-unsent"])["changed"]
    assert migration.compare(accept=["values-unsent"])["equal"]


FIELDS = 'f=0,g=0.1,i=9007199254740992i,b=true,s="x"'
MUTATIONS = [
    (["{m},h=a f=-0 {t}"], (0, 1, 0)),
    (["{m},h=a g=0.10000000000000002 {t}"], (0, 1, 0)),
    (["{m},h=a i=9007199254740993i {t}"], (0, 1, 0)),
    (["{m},h=a b=false {t}"], (0, 1, 0)),
    (['{m},h=a s="x " {t}'], (0, 1, 0)),
    (["{m},h=a new=1 {t}"], (0, 0, 1)),
    (["{m}_new v=1 {t}"], (0, 0, 1)),
    (["{m} f=1 -99999999999999999"], (0, 0, 1)),
    (["DELETE FROM {m} WHERE h = 'b' AND time = {t}"], (5, 0, 0)),
    (["DELETE FROM {m} WHERE time > now()"], (10, 0, 0)),
    (["DELETE FROM {m} WHERE h = 'a' AND time = {t}", "{m},h=a " + FIELDS + " {next}"], (5, 0, 5)),
    (["DELETE FROM {m} WHERE h = 'a' AND time = {t}", "{m},h=c " + FIELDS + " {t}"], (5, 0, 5)),
    (["DROP SERIES FROM {m} WHERE h = 'a'"], (105, 0, 0)),
    (["DROP MEASUREMENT {m}", "{m},h=a f=0i {t}"], (209, 1, 0)),
]
"""Statements and lines for the target, with the missing, different and extra values that they cause."""


@pytest.mark.parametrize("seed", SEEDS)
def test_every_mutation_of_the_target_is_found_and_classified(migration, server, seed):
    rng = random.Random(seed)
    past = rng.sample(range(0, WEEK, 2), 20)
    names = [f"m{number:02}" for number in range(len(MUTATIONS))]
    server.write("db", [f"{m},h={h} {FIELDS} {t}" for m in names for h in "ab" for t in [*past, 9000 * WEEK]])
    migration.transfer()
    total = (0, 0, 0)
    assert migration.counts() == total
    for measurement, (steps, effect) in zip(names, rng.sample(MUTATIONS, len(MUTATIONS)), strict=True):
        stamp = rng.choice(past)
        for step in (text.format(m=measurement, t=stamp, next=stamp + 1) for text in steps):
            if step.startswith("D"):
                migration.target.query(step, "db")
            else:
                migration.write_to_target(step)
        total = tuple(map(sum, zip(total, effect, strict=True)))
        assert migration.counts() == total, steps
