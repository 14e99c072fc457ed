# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import serving
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.probes import Probe


class OldServer(object):
    """A server of 0.11 that returns the values of all probes to every request."""

    is_clone = False

    def __init__(self, probes):
        self.version = [0, 11, 1]
        self.requests = []
        self._series = [
            {"name": probe.measurement, "tags": dict(probe.tags), "columns": ["time", "v"], "values": [[1, 1.0]]}
            for probe in probes
        ]

    def series(self, text, _database, _chunked):
        self.requests.append(text)
        return self._series


def requests_for(names):
    probes = [Probe(b"", measurement, ((u"host", host),), 1, {u"v": 1.0}, True) for measurement, host in names]
    server = OldServer(probes)
    queries = serving.ShardQueries(server, u"db", u"default", lambda: None)
    queries.query(probes)
    assert queries.take_failures() == []
    return server.requests


def test_an_old_server_scans_a_large_tag_once_for_thousands_of_series():
    assert len(requests_for((u"m", u"{0:05d}".format(number)) for number in range(2000))) == 1


def test_small_measurements_share_statements():
    [request] = requests_for((u"m{0}".format(number), u"{0}".format(number)) for number in range(400))
    assert request.count("SELECT ") == 2


def test_a_large_measurement_does_not_get_the_tag_values_of_others():
    [request] = requests_for([(u"large", host) for host in u"123456789"] + [(u"small", u"other")])
    assert request.count("SELECT ") == 2


def test_many_statements_for_an_old_server_fit_into_urls(monkeypatch):
    monkeypatch.setattr(serving, "POOL_SIZE", 1)
    requests = requests_for((u"m{0}".format(number), u"{0}".format(number)) for number in range(1000))
    assert max(map(len, requests)) < 1.1 * serving.CHARACTERS_PER_URL
    assert sum(text.count("SELECT ") for text in requests) == 1000


def selected_by(wanted, stored):
    [request] = requests_for((u"m", host) for host in wanted)
    pattern = re.search(u"=~ /(.*)/", request).group(1)
    return {host for host in stored if re.search(pattern, host)}


def test_a_value_that_begins_many_others_does_not_select_them(monkeypatch):
    monkeypatch.setattr(OldServer, "is_clone", True)  # which gets them in one request
    hosts = sorted(u"h{0}".format(number) for number in range(20000))
    sample = hosts[:5] + hosts[1000::2000] + [u"h2"]
    assert set(sample) <= selected_by(sample, hosts)
    assert len(selected_by(sample, hosts)) < 200
    batch = hosts[8000:13000]
    assert set(batch) <= selected_by(batch, hosts)
    assert len(selected_by(batch, hosts)) < 1.3 * len(batch)


@pytest.mark.parametrize("is_clone, requests", [(False, 3), (True, 1)])
def test_a_live_server_gets_smaller_requests_than_a_clone(monkeypatch, is_clone, requests):
    monkeypatch.setattr(OldServer, "is_clone", is_clone)
    assert len(requests_for([(u"m", u"{0:04}".format(host)) for host in range(5000)])) == requests
