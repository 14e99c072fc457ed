# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An in-memory CouchDB in which a test replaces the responses to some requests."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import re

try:
    from urllib.parse import unquote
except ImportError:  # Python 2.7
    from urllib import unquote

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.pair import databases
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.transport import Response
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.answers import answer
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.couch import Couch

DB = databases({"database": "db", "target_database": None})
"""The names of a database that is called db on both sides."""


def failing(status, error, reason="because"):
    return answer({"error": error, "reason": reason}, status)


def in_turn(*responses):
    """Return a function that gives the responses one after the other, and then repeats the last."""
    remaining = list(responses)

    def respond(_body):
        if len(remaining) > 1:
            return remaining.pop(0)
        return remaining[0]

    return respond


class Scripted(Couch):
    """A server with the database db."""

    def __init__(self, host, version="3.5.0"):
        super(Scripted, self).__init__(host, version)
        self.db = self.add("db")
        self._script = []
        self._log = []

    def on(self, pattern, response):
        """Set the response to the requests whose unescaped "METHOD /path?query" begins with a regular expression.

        response is JSON, a Response, an exception to raise, or a function that returns one of them for a body.
        """
        self._script.insert(0, (pattern, response))

    def bodies(self, pattern):
        """Return the bodies of the requests that began with a regular expression."""
        return [body for line, body in self._log if re.match(pattern, line)]

    def request(self, method, url, body=None, anonymous=False, headers=None, stream=False):
        line = "{0} /{1}".format(method, unquote(str(url.partition(":5984/")[2])))
        self._log.append((line, body))
        for pattern, response in self._script:
            if re.match(pattern, line):
                return _respond(response, body, stream)
        return super(Scripted, self).request(method, url, body, anonymous, headers, stream)


def _respond(response, body, stream):
    if callable(response):
        response = response(body)
    if isinstance(response, Exception):
        raise response
    if not isinstance(response, Response):
        response = answer(response)
    if stream and response.code == 200:
        return Response(200, io.BytesIO(response.text.encode("utf-8")))
    return response
