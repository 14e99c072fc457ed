# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measurements that are deleted and written again with other fields, and the queries that show them."""

from __future__ import annotations

FIRST = [
    'meter,n=1 account="a",power=1 1',
    "retyped v=1 1",
    "gone v=1 1",
    *(f"load,n={number} v=1 1" for number in range(400)),
]
SECOND = ["meter,account=a power=2 2", "retyped v=2i 2", "later v=3 3"]
QUERIES = [
    "SELECT power FROM meter WHERE account='a'",
    "SELECT * FROM retyped",
    "SELECT * FROM later",
    "SHOW FIELD KEYS",
]


def answers(server, database):
    return [server.query(query, database) for query in QUERIES]
