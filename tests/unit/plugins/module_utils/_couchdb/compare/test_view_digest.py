# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""View responses that a healthy server does not send, and the order of rows."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare.view_digest import (
    difference,
    hashed,
    summarize,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

BODY = b'{"total_rows":2,"rows":[\r\n{"id":"a"},\r\n{"id":"b"}\r\n]}\n'


def rows(body):
    client = api.Api(None, "http://db", "")
    client.stream = lambda _path: io.BytesIO(body)
    return [row["id"] for row in client.rows("/view")]


def digest(values):
    return summarize([(hashed(name), hashed(name), hashed([name, value])) for name, value in values])


@pytest.mark.parametrize("chunk", [1, 7, 1000])
def test_rows_are_complete_or_an_error(monkeypatch, chunk):
    monkeypatch.setattr(api, "CHUNK", chunk)
    assert rows(BODY) == rows(BODY.replace(b"\r\n", b"")) == ["a", "b"]
    for body in [BODY[:end] for end in range(len(BODY) - 1)] + [BODY.replace(b'"id":"b"', b'"error":"timeout"')]:
        with pytest.raises(FleetError):
            rows(body)


def test_another_order_is_a_difference():
    before = [(str(number), 0) for number in range(100)]
    assert "order" in difference(digest(before), digest(before[::-1]))
