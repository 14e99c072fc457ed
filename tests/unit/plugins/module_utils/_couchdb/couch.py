# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An in-memory migration source or target, with the responses of CouchDB 3.3.3 and 3.5.0."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import json

try:
    from urllib.parse import parse_qsl, unquote
except ImportError:  # Python 2.7
    from urllib import unquote

    from urlparse import parse_qsl

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import Client
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.transport import Response
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.answers import NODE_LOCAL, answer

SECRET = u"s3cr\u00e8t"
ADMINS_ONLY = {"members": {"roles": ["_admin"]}, "admins": {"roles": ["_admin"]}}
NO_DATABASE = answer({"error": "not_found", "reason": "Database does not exist."}, 404)
MISSING = answer({"error": "not_found", "reason": "missing"}, 404)


def server(host, **changes):
    """The options of a server, as a module has them."""
    params = {"host": host, "port": 5984, "ssl": False, "username": "admin", "password": SECRET, "retries": 0}
    return dict(params, **changes)


def pair(**more):
    """The options of a module that works on a database of two servers."""
    params = {
        "source": server("old"),
        "target": server("new"),
        "target_database": None,
        "databases": None,
        "parallel": 2,
    }
    return dict(params, **more)


class Database(object):
    """numbered: converts a number to the version's sequence format."""

    def __init__(self, numbered):
        self.rows = []
        self.bodies = {}
        self.last = 0
        self.made = 1700000000
        self.security = ADMINS_ONLY
        self.local = []
        self.former = {}
        self._numbered = numbered

    def put(self, name, *revisions, **body):
        """Store a document with these leaves, the winner first. deleted applies to the winner; others are fields of its body."""
        deleted = body.pop("deleted", False)
        self.remove(name)
        self.last += 1
        self.rows.append((self.last, name, list(revisions), deleted))
        if not deleted:
            self.bodies[name] = dict(body, _id=name, _rev=revisions[0])
        return self

    def remove(self, name):
        """Purge a document, so that no feed shows it."""
        self.rows = [row for row in self.rows if row[1] != name]
        self.bodies.pop(name, None)

    def info(self):
        deleted = len([row for row in self.rows if row[3]])
        counts = {"doc_count": len(self.rows) - deleted, "doc_del_count": deleted}
        return dict(counts, instance_start_time=str(self.made), update_seq=self._numbered(self.last))

    def unknown(self, revisions):
        """Return the revisions that no document has or had, like _revs_diff."""
        known = {name: set(leaves) | set(self.former.get(name, ())) for _seq, name, leaves, _deleted in self.rows}
        found = {name: sorted(set(asked) - known.get(name, set())) for name, asked in revisions.items()}
        return {name: {"missing": missing} for name, missing in found.items() if missing}

    def feed(self, since):
        """On a cluster only some rows have a sequence, including the first."""
        rows = []
        for seq, name, revisions, deleted in self.rows:
            if seq <= since:
                continue
            shown = self._numbered(seq) if not rows or self._numbered(1) == 1 else None
            row = {"seq": shown, "id": name, "changes": [{"rev": revision} for revision in revisions]}
            rows.append(json.dumps(dict(row, deleted=True) if deleted else row))
        last = json.dumps(self._numbered(self.last))
        return (
            '{"results":[\n'
            + (",\n" if self._numbered(1) == 1 else ",\r\n").join(rows)
            + '\n],\n"last_seq":'
            + last
            + "}\n"
        )


class Couch(object):
    """One server. feeds: called before each feed is read, with the name of the database; jobs: what the scheduler says, by document."""

    def __init__(self, host, version="3.5.0"):
        self.host = host
        self.version = version
        self.databases = {}
        self.jobs = {}
        self.roles = ["_admin"]
        self.settings = {}
        self.asked = []
        self.feeds = lambda name: None
        self.has_credentials = True
        self.add("_replicator")

    @property
    def requests(self):
        return len(self.asked)

    def add(self, name):
        return self.databases.setdefault(name, Database(self._numbered))

    def _numbered(self, number):
        """Integers before 2.0, lists in old Cloudant, texts since."""
        if self.version.endswith("-local"):
            return [number, "g1AAAA"]
        return number if self.version < "2" else "{0}-g1AAAA".format(number)

    def client(self):
        return Client(self, "http://{0}:5984".format(self.host), NODE_LOCAL, retries=0, pause=lambda _seconds: None)

    def request(self, method, url, body=None, anonymous=False, headers=None, stream=False):
        path, _mark, query = url.partition(":5984/")[2].partition("?")
        self.asked.append((method, path, body))
        names = [unquote(str(part)) for part in path.split("/")]
        known = {
            "": lambda: answer({"couchdb": "Welcome", "version": self.version}),
            "_session": lambda: answer({"ok": True, "userCtx": {"name": "admin", "roles": self.roles}}),
            "_scheduler": lambda: self._scheduler(names[1:]),
            "_all_dbs": lambda: answer(sorted(self.databases)),
            "_dbs_info": lambda: answer([self._info(name) for name in body["keys"]]),
            "_node": lambda: self._node(names[1:]),
            "_config": lambda: answer({"couchdb": self.settings}) if self.version < "2" else NO_DATABASE,
            "_membership": lambda: answer({"all_nodes": ["n@h"], "cluster_nodes": ["n@h"]}),
        }
        if names[0] in known:
            return known[names[0]]()
        if method == "PUT" and len(names) == 1:
            self.add(names[0])
        if names[0] not in self.databases:
            return NO_DATABASE
        found = self._of_database(self.databases[names[0]], names, method, dict(parse_qsl(query)), body)
        return Response(200, io.BytesIO(found.text.encode("utf-8"))) if stream and found.code == 200 else found

    def _info(self, name):
        """Only from 2.2 on. One that was deleted has no info."""
        if self.version < "2.2":
            raise AssertionError("there is no _dbs_info in " + self.version)
        known = name in self.databases
        return {"key": name, "info": self.databases[name].info()} if known else {"key": name, "error": "not_found"}

    def _node(self, names):
        if self.version < "2" or (names[0] == "_local" and self.version < "2.1.2"):
            return NO_DATABASE
        return answer({"couchdb": self.settings} if names[1] == "_config" else {})

    def _scheduler(self, names):
        if self.version < "2.1":
            raise AssertionError("there is no scheduler in " + self.version)
        if len(names) < 3:
            return answer({"total_rows": len(self.jobs), "offset": 0, "docs": list(self.jobs.values())})
        return answer(self.jobs[names[2]]) if names[2] in self.jobs else MISSING

    def _of_database(self, database, names, method, query, body):
        part = "/".join(names[1:])
        if not part:
            return answer(database.info())
        if part == "_changes":
            self.feeds(names[0])
            return self._changes(database, query)
        if part == "_security":
            if method == "PUT":
                database.security = body
            return answer(database.security)
        if part == "_local_docs" and self.version >= "2":
            return answer({"rows": [{"id": name, "doc": {"session_id": "x"}} for name in database.local]})
        if part in ("_revs_limit", "_compact") or (part == "_purged_infos_limit" and self.version >= "2.3"):
            return answer(1000)
        if part == "_revs_diff":
            return answer(database.unknown(body))
        if part == "_all_docs" and method == "GET":
            names = [
                name for name in sorted(database.bodies) if name.startswith(json.loads(query.get("startkey", '""')))
            ]
            return answer({"rows": [{"id": name, "doc": database.bodies[name]} for name in names]})
        if part == "_all_docs":
            rows = [{"id": name, "doc": database.bodies[name]} for name in body["keys"] if name in database.bodies]
            return answer({"rows": rows + [{"key": "x", "error": "not_found"}]})
        return self._document(database, part, method, body)

    def _changes(self, database, query):
        since = json.loads(query["since"].partition("-")[0])
        number = since[0] if isinstance(since, list) else since
        if query.get("limit") != "0":
            return Response(200, database.feed(number))
        rows = [row for row in database.rows if row[0] > number]
        return answer({"results": [], "pending": len(rows)} if self.version >= "2" else {"results": rows[:1]})

    @staticmethod
    def _document(database, name, method, body):
        if method == "GET":
            return answer(database.bodies[name]) if name in database.bodies else MISSING
        if method == "DELETE":
            database.remove(name)
        elif name in database.bodies:
            return answer({"error": "conflict", "reason": "Document update conflict."}, 409)
        else:
            # The server notes who wrote it.
            database.put(
                name, "1-a", **dict({key: value for key, value in body.items() if key != "_id"}, owner="admin")
            )
        return answer({"ok": True})


def connector(*servers):
    """Return a factory that builds a client from a server's options."""

    def connect(params):
        for one in servers:
            if one.host == params["host"]:
                return one.client()
        raise FleetError("{0} does not answer".format(params["host"]), reason="unreachable")

    return connect
