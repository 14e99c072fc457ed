# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replays editable administrator responses of real InfluxDB servers in place of the library's client."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.client import Client
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.session import ADMIN
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import Recording, lines_of


class Response(object):
    """An answer that arrives in these pieces."""

    def __init__(self, headers, pieces):
        self.headers = headers
        self._pieces = pieces

    def iter_content(self, _size):
        return iter(self._pieces)


class Transport(object):
    """Stands for influxdb.InfluxDBClient. A question that is not among the answers is a KeyError and fails the test."""

    def __init__(self, answers, version="1.3.9", build="OSS"):
        self.answers = answers
        self.headers = {"X-Influxdb-Version": version, "X-Influxdb-Build": build}
        self.asked = []

    def request(self, url, params=None, stream=False, expected_response_code=200):
        if url == "ping":
            assert expected_response_code == 204
            return Response(self.headers, [])
        assert params["chunked"] == "true"
        assert stream
        question = u"{0}|{1}".format(params.get("db", ""), params["q"])
        self.asked.append(question)
        answer = self.answers[question]
        if isinstance(answer, Exception):
            raise answer
        return Response(self.headers, [line.encode("utf-8") for line in answer])


def recorded(path):
    """The transport of the server of a recording."""
    recording = Recording.read(path)
    asked = [exchange for exchange in recording.exchanges if exchange.get("user") == ADMIN[0]]
    answers = {u"{0}|{1}".format(one["query"].get("db", u""), one["query"]["q"]): lines_of(one) for one in asked}
    return Transport(answers, recording.headers["X-Influxdb-Version"], recording.headers.get("X-Influxdb-Build"))


def client_of(transport, anonymous=None):
    return Client(transport, "http://db:8086", anonymous or transport)


def answer(columns, values, name=None):
    """One line of an answer with one series."""
    series = {"columns": columns, "values": values}
    if name:
        series["name"] = name
    return json.dumps({"results": [{"series": [series]}]})
