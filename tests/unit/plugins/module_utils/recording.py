# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What real servers answered to the questions of the collection: recorded on the way there, and given again in their place.

All questions go over HTTP, so that this is the one place where each can be seen. A recording is a file in tests/fixtures/answers with the
questions in the order in which they were asked. One with a method other than GET is a change: what was asked before it and what was asked
after it are kept apart. A question that is asked again is kept again only where its answer differs.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import collections
import io
import json
import os
import sys
import threading

try:
    from http.client import HTTPConnection
    from http.server import BaseHTTPRequestHandler, HTTPServer
    from urllib.parse import parse_qsl
except ImportError:  # Python 2.7

    from BaseHTTPServer import BaseHTTPRequestHandler, HTTPServer
    from httplib import HTTPConnection
    from urlparse import parse_qsl

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result

FIXTURES = os.path.realpath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "fixtures"))
FOLDER = os.path.join(FIXTURES, "answers")
AUTHORITY = os.path.join(FIXTURES, "ready", "certificate.pem") if sys.version_info >= (3,) else None
"""Means nothing without TLS, but without it open_url reads all authorities of the host each time. Python 2.7 takes no single one."""
KEPT_HEADERS = ("X-Influxdb-Version", "X-Influxdb-Build")

Answer = collections.namedtuple("Answer", ["status", "headers", "text"])


def path_of(product, release):
    return os.path.join(FOLDER, "{0}-{1}.json".format(product, release))


def releases(product):
    """Those of which there is a recording."""
    names = sorted(name for name in os.listdir(FOLDER) if name.startswith(product + "-"))
    return [name[len(product) + 1 : -len(".json")] for name in names]


def question(method, path, query, user="", body="", node=""):
    """A question as it stands in a recording. user: the name only, as passwords are in no recording; node: which of several was asked."""
    query.pop("dbfleet", None)  # only marks the request in the server's log
    query.pop("buffer_response", None)  # only decides how CouchDB sends the body
    if path.endswith("/_dbs/_all_docs"):  # a session has fewer databases than a page
        query.pop("limit", None)
    asked = collections.OrderedDict([("ask", u"{0} {1}".format(method, path))])
    try:
        body = json.loads(body)
    except ValueError:
        pass
    asked.update(
        [(name, value) for name, value in (("node", node), ("query", query), ("user", user), ("body", body)) if value]
    )
    return asked


class Recording(object):
    """The exchanges: questions with status and answer, the latter as JSON documents where it is made of such.

    programs: what those of the package said that the modules run, each with run, code, out, err, and the files that it left.
    """

    def __init__(self, exchanges=(), headers=None, programs=()):
        self.exchanges = list(exchanges)
        self.headers = headers or {}
        self.programs = list(programs)

    @classmethod
    def read(cls, path):
        with io.open(path, encoding="utf-8") as stream:
            found = json.load(stream, object_pairs_hook=collections.OrderedDict)
        return cls(found["exchanges"], found["headers"], found.get("programs", ()))

    def write(self, path):
        """A line for each question, and one for each document of its answer, so that a difference can be read."""
        with io.open(path, "w", encoding="utf-8", newline="\n") as stream:
            stream.write(u'{{"headers": {0},\n"exchanges": ['.format(_dumped(self.headers)))
            stream.write(u",".join(_shown(exchange) for exchange in self.exchanges))
            stream.write(u"\n]")
            if self.programs:
                stream.write(
                    u',\n"programs": [\n{0}\n]'.format(u",\n".join(_dumped(program) for program in self.programs))
                )
            stream.write(u"}\n")

    def run_command(self, argv):
        """Replay a command's output. An unrecorded command fails the test."""
        told = {program["run"]: program for program in self.programs}
        found = told[u" ".join(argv)]
        return Result(found["code"], found["out"], found["err"])

    def add(self, asked, answer):
        """Record a response, unless the same request already got it since the last change."""
        exchange = collections.OrderedDict(asked, status=answer.status)
        documents, end = documents_of(answer.text)
        if documents is None:
            exchange["text"] = answer.text
        else:
            exchange.update([("answer", documents), ("end", end)])
        self.headers = self.headers or answer.headers
        former = [one for one in self.since_change(len(self.exchanges)) if _asked(one) == asked]
        if is_change(asked) or former[-1:] != [exchange]:
            self.exchanges.append(exchange)

    def since_change(self, place):
        """The exchanges before place, back to the last change."""
        start = max([number + 1 for number in range(place) if is_change(self.exchanges[number])] or [0])
        return self.exchanges[start:place]


def is_change(exchange):
    return not exchange["ask"].startswith("GET ")


def _asked(exchange):
    return {key: exchange[key] for key in ("ask", "node", "query", "user", "body") if key in exchange}


def text_of(exchange):
    """The answer as the server sent it."""
    if "text" in exchange:
        return exchange["text"]
    return u"".join(line + exchange["end"] for line in lines_of(exchange))


def lines_of(exchange):
    """The documents of an answer as the server sent them, without what stands between them."""
    return [_compact(document) for document in exchange["answer"]]


def documents_of(text):
    """The JSON documents of a text and what follows each; None where text_of() would not make the same text of them."""
    documents, place = [], 0
    end = u"\n" if text.endswith(u"\n") else u""
    try:
        while place < len(text):
            document, place = json.JSONDecoder(object_pairs_hook=collections.OrderedDict).raw_decode(text, place)
            documents.append(document)
            place += len(end)
    except ValueError:
        return None, end
    same = u"".join(_compact(document) + end for document in documents) == text
    return (documents if same and documents else None), end


def _compact(document):
    """JSON as Go writes it."""
    text = json.dumps(document, separators=(",", ":"), ensure_ascii=False)
    for letter in u"<>&":
        text = text.replace(letter, u"\\u{0:04x}".format(ord(letter)))
    return text


def _dumped(value):
    return json.dumps(value, ensure_ascii=False)


def _shown(exchange):
    plain = collections.OrderedDict((key, exchange[key]) for key in exchange if key != "answer")
    if "answer" not in exchange:
        return u"\n" + _dumped(plain)
    documents = u",\n  ".join(_dumped(document) for document in exchange["answer"])
    return u'\n{0}, "answer": [\n  {1}]}}'.format(_dumped(plain)[:-1], documents)


class Replay(object):
    """Replays recorded responses in the order of the changes.

    unknown: unrecorded requests; unasked: unused exchanges.
    """

    def __init__(self, recording):
        self.recording = recording
        self.unknown = []
        self.unasked = list(recording.exchanges)
        self._place = 0
        self._told = collections.Counter()
        self._one_by_one = threading.Lock()  # several nodes answer out of one recording

    def answer(self, asked, _request):
        with self._one_by_one:
            return self._find(asked)

    def _find(self, asked):
        exchanges = self.recording.exchanges
        end = next(
            (number for number in range(self._place, len(exchanges)) if is_change(exchanges[number])), len(exchanges)
        )
        if is_change(asked):
            found = exchanges[end : end + 1]
            found = found if found and _asked(found[0]) == asked else []
            self._place, self._told = (end + 1, collections.Counter()) if found else (self._place, self._told)
        else:
            found = [one for one in exchanges[self._place : end] if _asked(one) == asked]
        if not found:
            self.unknown.append(_dumped(asked))
            return Answer(500, {}, u"Nobody recorded " + self.unknown[-1])
        key = _dumped(asked)
        chosen = found[min(self._told[key], len(found) - 1)]
        self._told[key] += 1
        self.unasked = [one for one in self.unasked if one is not chosen]
        return Answer(chosen["status"], self.recording.headers, text_of(chosen))


class Relay(object):
    """Forwards requests to a real server and records them with their responses. normal: removes volatile values from a text."""

    def __init__(self, host, port, normal=lambda text: text, recording=None):
        self.recording = recording or Recording()
        self._address = host, port
        self._normal = normal

    def answer(self, asked, request):
        method, target, headers, body = request
        connection = HTTPConnection(*self._address, timeout=600)
        try:
            connection.request(method, target, body, headers)
            response = connection.getresponse()
            text = response.read().decode("utf-8")
            kept = {name: response.getheader(name) for name in KEPT_HEADERS if response.getheader(name)}
        finally:
            connection.close()
        answer = Answer(response.status, kept, text)
        plain = json.loads(self._normal(_dumped(asked)), object_pairs_hook=collections.OrderedDict)
        self.recording.add(plain, answer._replace(text=self._normal(text)))
        return answer


class _Handler(BaseHTTPRequestHandler):
    def respond(self):
        path, _mark, query = self.path.partition("?")
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        pairs = collections.OrderedDict(sorted(_text(pair) for pair in parse_qsl(query, keep_blank_values=True)))
        user = pairs.pop("u", u"") or _user(self.headers.get("Authorization"))
        pairs.pop("p", None)
        asked = question(self.command, path, pairs, user, body.decode("utf-8"), self.server.node)
        passed = {
            name: self.headers[name] for name in ("Authorization", "Accept", "Content-Type") if self.headers.get(name)
        }
        answer = self.server.answerer.answer(asked, (self.command, self.path, passed, body or None))
        content = answer.text.encode("utf-8")
        self.send_response(answer.status)
        for name in answer.headers:
            self.send_header(name, answer.headers[name])
        if answer.status != 204:
            self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_PUT = do_DELETE = respond

    def log_message(self, *_arguments):
        pass


def _text(pair):
    """Python 2.7 has bytes here."""
    return tuple(part if isinstance(part, type(u"")) else part.decode("utf-8") for part in pair)


def _user(header):
    """The name of basic authentication."""
    if not header:
        return u""
    return base64.b64decode(header.partition(" ")[2]).decode("utf-8").partition(u":")[0]


class Serving(object):
    """A Replay or a Relay behind a port of loopback, for a with statement. node: the name of one of several."""

    def __init__(self, answerer, node=""):
        self.answerer = answerer
        self._server = HTTPServer(("127.0.0.1", 0), _Handler)
        self._server.answerer, self._server.node = answerer, node
        self._thread = threading.Thread(target=self._server.serve_forever, args=(0.01,))

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_error):
        self._server.shutdown()
        self._thread.join()
        self._server.server_close()

    def params(self, **changes):
        """The connection's options of a module."""
        params = {
            "host": "127.0.0.1",
            "port": self._server.server_port,
            "ssl": False,
            "validate_certs": True,
            # A Python 3.6 that was built with OpenSSL 3 cannot read a single certificate, only those of the system.
            "ca_path": AUTHORITY if sys.version_info[:2] != (3, 6) else None,
            "username": None,
            "password": None,
            "timeout": 600,
        }
        return dict(params, **changes)
