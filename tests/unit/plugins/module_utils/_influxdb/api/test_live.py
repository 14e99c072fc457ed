# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A live server gets only the listed kinds of request."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api import client, live
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import quote

RANGE = u" WHERE time >= 1 AND time <= 2"


@pytest.mark.parametrize(
    "text",
    [
        u"SELECT mean(*) FROM /.*/" + RANGE + u" GROUP BY time(1m), *",
        u'SELECT count("v") FROM "rp"./.*/' + RANGE,
        u'SELECT count("v") FROM "rp"."a","rp"."b"' + RANGE,
        u"SELECT count(*) FROM (SELECT * FROM a, b)" + RANGE,
        u'SELECT * FROM "rp"./.*/' + RANGE + u" LIMIT 1",
        u"SELECT median(v) FROM m" + RANGE,
        u"SELECT mean(*) FROM m WHERE time >= 1 AND time < 2 GROUP BY time(1m), *",
        u"SELECT * FROM m LIMIT 1",
        u"SELECT * FROM m WHERE a = ' time > 1'",
        u"SHOW SERIES EXACT CARDINALITY",
        u"SHOW TAG VALUES CARDINALITY WITH KEY = host",
        u"SHOW SERIES FROM m" + RANGE,
        u"EXPLAIN SELECT * FROM (SELECT mean(v) FROM m) WHERE time >= 0 AND time < 1",
        u"EXPLAIN SELECT v FROM /.*/" + RANGE,
        u"EXPLAIN SELECT v FROM m",
        u"SHOW USERS; KILL QUERY 1",
        u"DROP DATABASE db",
    ],
)
def test_other_statements_are_not_sent(text):
    without_transport = client.Client(None, "http://127.0.0.1", None)
    with pytest.raises(FleetError, match="could harm a live server"):
        without_transport.query(text)
    with pytest.raises(FleetError, match="could harm a live server"):
        without_transport.execute(text, "a statement")


@pytest.mark.parametrize("name", [u"a,b", u"a;b", u"/.*/", u'"', u"'", u"a\\", u"a\nb", u" INTO ", u"\u00fc", u"time"])
def test_no_name_changes_the_kind(name):
    template = u"SELECT count({0}::field) FROM {0}.{0}{1};SELECT {0} FROM {0},{0}{1}; SHOW SERIES FROM {0}"
    kinds = live.admit(template.format(quote(name), RANGE))
    assert [kind.name for kind in kinds] == ["counts", "values", "series"]


def test_a_refusal_quotes_no_password():
    with pytest.raises(FleetError) as refusal:
        live.admit(u"UNKNOWN USER u WITH PASSWORD 'secret'")
    assert "secret" not in str(refusal.value)


def test_an_unlisted_path_is_refused():
    assert live.admit_path("GET", "/api/v2/buckets?orgID=1&limit=100").name == "objects"
    with pytest.raises(FleetError, match="could harm a live server"):
        live.admit_path("GET", "/api/v2/backup/metadata")
