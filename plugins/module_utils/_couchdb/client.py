# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks a node of Apache CouchDB or Cloudant Local over HTTP; every failure is a FleetError that says why in its fact ``reason``."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import re
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import connection
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import session as http_session
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.client import StdlibSession

try:
    from urllib.parse import quote
except ImportError:  # Python 2.7
    from urllib import quote  # type: ignore[attr-defined, no-redef]

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = dict(
    connection.arguments(5984),
    auth={"type": "str", "choices": ["basic", "cookie"], "default": "basic"},
    retries={"type": "int", "default": 2},
)
# For modules that are given the addresses of many nodes.
CLUSTER_ARGUMENTS = {name: option for name, option in ARGUMENTS.items() if name != "host"}
# For modules that also ask for copies of shards.
NODE_LOCAL_ARGUMENTS = {"node_local_port": {"type": "int", "default": 5986}}

Answer = collections.namedtuple("Answer", ["code", "text"])
"""code: HTTP status; text: the body, or what it can be read from."""

SERVER = "a node of CouchDB or Cloudant Local"
RETRY_PAUSE = 0.5
PASSING = (409, 500, 502, 503, 504)
"""What a question may be answered with for a moment, as when a shard is opened (409), or a peer comes or goes."""
IN_MEMORY = {"X-Couch-Persist": "false"}

SEQ_INTERVAL = 1000
"""Of so many rows of a feed one has a sequence. Releases before 2.0 give one to each."""

ALL = 2**31 - 1
"""A limit that is none."""
AT_ONCE = 100
"""So many databases a server tells of in one answer (max_db_number_for_dbs_info_req)."""
REVISIONS_AT_ONCE = 1000
"""So many documents are looked up in one question."""

CHECKPOINTS = "_local/shard-sync"
"""How the names of the documents begin in which the copies of a shard keep how far they have come with each other."""

# The releases that brought what is asked for. Cloudant Local 1.1.0 has the API of 2.0.0.
LOCAL_ALIAS = (2, 2)
SCHEDULER = (2, 1)
DATABASES_AT_ONCE = (2, 2)
SYNC_SHARDS = (2, 3, 1)
NODE_TELLS_ALL = (3, 0)
"""/_node/_local tells the name, and /_node/{name}/ all that the node-local port did, which is gone."""


def connect(params):
    # type: (Dict[str, Any]) -> Client
    """A client from the module's parameters; nothing is sent yet."""
    # The node-local port speaks plain HTTP, whatever the clustered one does.
    port = params.get("node_local_port", NODE_LOCAL_ARGUMENTS["node_local_port"]["default"])
    node_local = connection.base_url(dict(params, ssl=False, port=port))
    return Client(Transport(params), connection.base_url(params), node_local, params["retries"])


def connect_locally(params):
    # type: (Dict[str, Any]) -> Client
    """Return a client for a module that runs on the node: standard library only, basic authentication only."""
    node_local = ""
    if "node_local_port" in params:
        node_local = connection.base_url(dict(params, ssl=False, host=params["node_local_host"], port=params["node_local_port"]))
    return Client(Transport(dict(params, auth="basic", retries=0), stdlib=True), connection.base_url(params), node_local)


def release(welcome):
    # type: (Dict[str, Any]) -> Dict[str, Optional[str]]
    """Product and release from the answer to GET /. Only Cloudant's own release is that of its vendor: 1.1.0 says version 2.0.0."""
    vendor = welcome.get("vendor") or {}
    is_cloudant = u"cloudant" in to_text(vendor.get("name") or u"").lower()
    version = welcome.get("version")
    return {
        "product": "cloudant" if is_cloudant else "couchdb",
        "version": vendor.get("version") or version if is_cloudant else version,
        "vendor": vendor.get("name"),
        "api": version,
    }


def api_version(welcome):
    # type: (Dict[str, Any]) -> Tuple[int, ...]
    """The release of CouchDB whose API the server has, for comparisons: (3, 4, 3)."""
    found = re.match(r"\d+(?:\.\d+)*", to_native(welcome.get("version") or ""))
    return tuple(int(number) for number in found.group(0).split(".")) if found else ()


class Transport(object):
    """Sends requests, with credentials or without. pause is time.sleep or what a test puts in its place."""

    def __init__(self, params, pause=time.sleep, stdlib=False):
        # type: (Dict[str, Any], Callable[[float], Any], bool) -> None
        self._stdlib = stdlib
        self._params = params
        self._pause = pause
        self._url = connection.base_url(params)
        self._anonymous = self._new_session()
        self._session = self._new_session()
        self._logged_in = False
        self.requests = 0
        if self.has_credentials and params["auth"] == "basic":
            # As bytes, for requests would send text as Latin-1.
            self._session.auth = (to_bytes(params["username"]), to_bytes(params["password"] or ""))

    @property
    def has_credentials(self):
        # type: () -> bool
        return bool(self._params["username"])

    def ask(self, method, url, body=None, anonymous=False, headers=None, stream=False):
        # type: (str, str, Any, bool, Optional[Dict[str, str]], bool) -> Answer
        """The answer, whatever its status. body is sent as JSON. stream: if it is 200, the body is left to be read piece by piece."""
        with http_session.explained(self._url, SERVER):
            if anonymous or not self._needs_login():
                return self._send(self._anonymous if anonymous else self._session, method, url, body, headers, stream)
            if not self._logged_in:
                self._log_in()
            answer = self._send(self._session, method, url, body, headers, stream)
            if answer.code == 401:  # the cookie is valid for ten minutes
                self._log_in()
                answer = self._send(self._session, method, url, body, headers, stream)
            return answer

    def _needs_login(self):
        # type: () -> bool
        return self.has_credentials and self._params["auth"] == "cookie"

    def _log_in(self):
        # type: () -> None
        """The session keeps the cookie of the answer."""
        body = {"name": self._params["username"], "password": self._params["password"] or ""}
        answer = self._send(self._session, "POST", self._url + "/_session", body)
        if answer.code != 200:
            raise _refusal(self._url, "POST /_session", answer)
        self._logged_in = True

    def _send(self, session, method, url, body, headers=None, stream=False):
        # type: (Any, str, str, Any, Optional[Dict[str, str]], bool) -> Answer
        attempts = 1 + (self._params["retries"] if method == "GET" else 0)
        while True:
            attempts -= 1
            try:
                return self._send_once(session, method, url, body, headers, stream)
            except http_session.NETWORK_ERRORS as error:
                if not attempts or not http_session.is_retryable(error):
                    raise
                self._pause(RETRY_PAUSE)

    def _send_once(self, session, method, url, body, headers, stream):
        # type: (Any, str, str, Any, Optional[Dict[str, str]], bool) -> Answer
        self.requests += 1
        response = session.request(
            method,
            url,
            data=None if body is None else json.dumps(body),
            headers=headers,
            timeout=self._params["timeout"],
            allow_redirects=False,
            stream=stream,
        )
        if stream and response.status_code == 200:
            return Answer(200, response.raw)
        return Answer(response.status_code, to_text(response.content, errors="surrogate_or_replace"))

    def _new_session(self):
        # type: () -> Any
        session = StdlibSession(self._params, SERVER) if self._stdlib else http_session.new_session()  # type: Any
        session.verify = http_session.verification(self._params)
        session.headers.update({"Accept": "application/json", "Content-Type": "application/json"})
        return session


class Client(object):
    """One node. transport is a Transport or whatever answers ask() as it does; pause is time.sleep or what a test puts in its place."""

    def __init__(self, transport, url, node_local_url, retries=2, pause=time.sleep):
        # type: (Any, str, str, int, Callable[[float], Any]) -> None
        self.url = url
        self._transport = transport
        self._node_local_url = node_local_url
        self._retries = retries
        self._pause = pause
        self._lasting = False
        self._api = None  # type: Optional[Tuple[int, ...]]

    @property
    def requests(self):
        # type: () -> int
        """How many requests were sent, repeated ones among them."""
        return self._transport.requests

    def welcome(self):
        # type: () -> Dict[str, Any]
        """The answer to GET /, for which credentials are sent only where the server asks for them."""
        found = self._read(self._ask_openly(""), "GET /")
        with self._understood("GET /"):
            if "couchdb" not in found:
                raise ValueError("no welcome of CouchDB")
            self._api = api_version(found)
        return found

    def api(self):
        # type: () -> Tuple[int, ...]
        """The release of CouchDB whose API the server has; asked for once."""
        if self._api is None:
            self.welcome()
        return self._api or ()

    def up(self):
        # type: () -> Dict[str, Any]
        """What a load balancer sees: status ok (code 200), or maintenance_mode, nolb or seeding (code 404)."""
        answer = self._ask_openly("_up")
        if answer.code != 404 or not re.search(r'"status"', answer.text):
            self._read(answer, "GET /_up")
        with self._understood("GET /_up"):
            return {"status": json.loads(answer.text)["status"], "code": answer.code}

    def membership(self):
        # type: () -> Dict[str, List[str]]
        """all_nodes: connected to this one now, itself among them; cluster_nodes: those that it counts as members."""
        with self._understood("GET /_membership"):
            found = self._get("_membership")
            return {key: sorted(found[key]) for key in ("all_nodes", "cluster_nodes")}

    def node_name(self):
        # type: () -> Optional[str]
        """The Erlang name of the node that answers; None where its release does not tell."""
        if self.api() < LOCAL_ALIAS:
            return None
        with self._understood("the question for its name"):
            if self.api() >= NODE_TELLS_ALL:
                return self._get("_node", "_local")["name"]
            # all_nodes are the node itself and those to which it has connections.
            others = self.system("_local")["distribution"]
            own = [name for name in self.membership()["all_nodes"] if name not in others]
            return own[0] if len(own) == 1 else None

    def config(self, node, section, key):
        # type: (str, str, str) -> Optional[str]
        """A value of a node's configuration, None where it is not set."""
        return self._config("GET", node, section, key)

    def set_config(self, node, section, key, value, persist=True):
        # type: (str, str, str, Optional[str], bool) -> None
        """Sets a value, or removes it (None): now and, to persist, in the last of the node's configuration files."""
        more = {} if persist else {"headers": IN_MEMORY}
        self._config("DELETE" if value is None else "PUT", node, section, key, value, **more)

    def _config(self, method, node, section, key, body=None, **more):
        # type: (str, str, str, str, Optional[str], Any) -> Optional[str]
        path = _path("_node", node, "_config", section, key)
        answer = self._ask(method, self.url + path, body, **more)
        if answer.code == 404 and u"unknown_config_value" in answer.text:
            return None
        return self._read(answer, "{0} {1}".format(method, path))

    def system(self, node):
        # type: (str) -> Dict[str, Any]
        """Numbers of a node's Erlang machine; internal_replication_jobs is one of them."""
        return self._get("_node", node, "_system")

    def all_dbs(self):
        # type: () -> List[str]
        return self._get("_all_dbs")

    def database(self, database):
        # type: (str) -> Dict[str, Any]
        """What the cluster says of a database: numbers of documents, sizes, disk_format_version."""
        return self._get(database)

    def databases(self, names):
        # type: (List[str]) -> Dict[str, Dict[str, Any]]
        """The same of several, by name. One that is gone meanwhile is left out.

        Asked for many, a server says not_found of each that it cannot read just now, too. So those are asked for again, one by one.
        """
        told = self._told_at_once(names) if self.api() >= DATABASES_AT_ONCE else {}
        found = {name: told.get(name) or self._get_if_there(_path(name)) for name in names}
        return {name: info for name, info in found.items() if info is not None}

    def _told_at_once(self, names):
        # type: (List[str]) -> Dict[str, Dict[str, Any]]
        rows = []  # type: List[Dict[str, Any]]
        with self._understood("the question for databases"):
            for start in range(0, len(names), AT_ONCE):
                answer = self._ask("POST", self.url + "/_dbs_info", {"keys": names[start : start + AT_ONCE]})
                rows += self._read(answer, "POST /_dbs_info")
            return {row["key"]: row["info"] for row in rows if "info" in row}

    def address(self, database):
        # type: (str) -> str
        """The URL of a database."""
        return self.url + _path(database)

    def is_admin(self):
        # type: () -> bool
        """Whether the user is a server administrator."""
        with self._understood("the question for the user"):
            return "_admin" in self._get("_session")["userCtx"]["roles"]

    def shards(self, database):
        # type: (str) -> Dict[str, List[str]]
        """The nodes that should hold a copy of each range of a database, whether they are there or not."""
        with self._understood("the question for shards"):
            return {shard: sorted(nodes) for shard, nodes in self._get(database, "_shards")["shards"].items()}

    def security(self, database):
        # type: (str) -> Dict[str, Any]
        return self._get(database, "_security")

    def shard_maps(self):
        # type: () -> Dict[str, Dict[str, Tuple[str, List[str]]]]
        """By database and range: the name of the shard, and the nodes that should hold a copy, as this node knows them.

        Cloudant Local writes default/ before the name of the database.
        """
        with self._understood("the question for the maps of databases"):
            documents = [row["doc"] for row in self._map_rows()["rows"]]
            return {found["_id"]: _shards(found) for found in documents if not found["_id"].startswith("_design/")}

    def _map_rows(self):
        # type: () -> Any
        query = "/_all_docs?include_docs=true"
        if self.api() >= NODE_TELLS_ALL:
            return self._fetch(self.url, _path("_node", "_local", "_dbs") + query)
        try:
            return self._fetch(self._node_local_url, "/_dbs" + query)
        except FleetError as error:
            if error.facts["reason"] != "not-found":
                raise
            return self._fetch(self._node_local_url, "/dbs" + query)  # as Cloudant Local calls it

    def shard_info(self, node, shard):
        # type: (str, str) -> Dict[str, Any]
        """What a node says of its own copy of a shard; update_seq is a number. Before 3.0 node must be the one that is asked."""
        return self._fetch(*self._copy(node, shard))

    def shard_checkpoints(self, node, shard):
        # type: (str, str) -> List[Dict[str, Any]]
        """What a node's own copy of a shard keeps of its synchronization with others. Before 3.0 node must be the one that is asked."""
        url, path = self._copy(node, shard)
        path += "/_local_docs?include_docs=true&startkey=%22{0}-%22&endkey=%22{0}.%22".format(CHECKPOINTS)
        with self._understood("the question for checkpoints"):
            return [row["doc"] for row in self._fetch(url, path)["rows"] if row["id"].startswith(CHECKPOINTS)]

    def shard_last_seq(self, node, shard):
        # type: (str, str) -> Any
        """The sequence of the last change of a document in a node's own copy of a shard, 0 without any.

        update_seq may be greater, for it also counts purges and changes of _security or of limits, which no feed shows.
        """
        url, path = self._copy(node, shard)
        with self._understood("the question for the last change"):
            changes = self._fetch(url, path + "/_changes?descending=true&limit=1")["results"]
            return changes[0]["seq"] if changes else 0

    def changes(self, database, since):
        # type: (str, Any) -> Any
        """The feed of changes after a sequence, to be read: each document once, with all its leaves.

        To make a sequence costs a cluster more than all else in a row, so that it is asked for one now and then only.
        """
        path = _path(database, "_changes")
        query = "?style=all_docs&seq_interval={0}&since={1}".format(SEQ_INTERVAL, _since(since))
        answer = self._ask("GET", self.url + path + query, headers={"Accept-Encoding": "identity"}, stream=True)
        if answer.code != 200:
            raise _refusal(self.url, "GET {0}".format(path), answer)
        return answer.text

    def documents(self, database, names):
        # type: (str, List[str]) -> Dict[str, Dict[str, Any]]
        """The documents that are there, by id; of attachments what there is to know without their content."""
        path = _path(database, "_all_docs")
        with self._understood("the question for documents"):
            answer = self._ask("POST", self.url + path + "?include_docs=true", {"keys": names})
            rows = self._read(answer, "POST {0}".format(path))["rows"]
            return {row["id"]: row["doc"] for row in rows if row.get("doc")}

    def unknown(self, database, revisions):
        # type: (str, Dict[str, List[str]]) -> List[str]
        """Those of some documents of which the database does not know all these revisions, not as leaves and not as former ones."""
        path = _path(database, "_revs_diff")
        names = sorted(revisions)
        found = []  # type: List[str]
        for start in range(0, len(names), REVISIONS_AT_ONCE):
            asked = {name: revisions[name] for name in names[start : start + REVISIONS_AT_ONCE]}
            found += self._read(self._ask("POST", self.url + path, asked), "POST {0}".format(path))
        return found

    def names(self, database):
        # type: (str) -> List[str]
        """The names of all documents, for databases that have few. None of one that is not there."""
        with self._understood("the question for names of documents"):
            found = self._get_if_there(_path(database, "_all_docs"))
            return [row["id"] for row in found["rows"]] if found else []

    def designs(self, database):
        # type: (str) -> Dict[str, Dict[str, Any]]
        """The design documents, by id."""
        query = "?include_docs=true&startkey=%22_design/%22&endkey=%22_design0%22"
        with self._understood("the question for design documents"):
            return {row["id"]: row["doc"] for row in self._fetch(self.url, _path(database, "_all_docs") + query)["rows"]}

    def view(self, database, design, view):
        # type: (str, str, str) -> None
        """Asks a view for nothing, which has it built, and all others of its design document."""
        name = design[len("_design/") :]
        self._fetch(self.url, _path(database, "_design", name, "_view", view) + "?limit=0&reduce=false")

    def unindexed(self, database, design):
        # type: (str, str) -> Optional[int]
        """How many changes the views of a design document do not know yet. None where the release (before 2.1) does not tell."""
        with self._understood("the question for views"):
            found = self._get(database, "_design", design[len("_design/") :], "_info")["view_index"]
            return (found.get("updates_pending") or {}).get("total")

    def local_documents(self, database):
        # type: (str) -> Optional[List[str]]
        """The names of the documents that no replication carries. None where the release (before 2.0) does not tell."""
        with self._understood("the question for local documents"):
            found = self._get_if_there(_path(database, "_local_docs"))
            return None if found is None else [row["id"] for row in found["rows"]]

    def pending(self, database, since):
        # type: (str, Any) -> Optional[int]
        """How many documents changed after a sequence. None where there are some and the release (before 2.0) does not count them."""
        with self._understood("the question for what is pending"):
            found = self._fetch(self.url, _path(database, "_changes") + "?limit=0&since={0}".format(_since(since)))
            # Some releases take 0 for 1.
            rows = len(found["results"])
            return rows + found["pending"] if "pending" in found else None if rows else 0

    def document(self, database, name):
        # type: (str, str) -> Optional[Dict[str, Any]]
        """A document, None where there is none."""
        return self._get_if_there(_path(database, name))

    def save(self, database, document):
        # type: (str, Dict[str, Any]) -> None
        self._change("PUT", _path(database, document["_id"]), document)

    def remove(self, database, document):
        # type: (str, Dict[str, Any]) -> None
        self._change("DELETE", "{0}?rev={1}".format(_path(database, document["_id"]), document["_rev"]))

    def replications(self):
        # type: () -> List[Dict[str, Any]]
        """What the scheduler (from 2.1 on) says of the jobs of all documents."""
        with self._understood("the question for replications"):
            return self._fetch(self.url, "/_scheduler/docs?limit={0}".format(ALL))["docs"]

    def replication(self, name):
        # type: (str) -> Optional[Dict[str, Any]]
        """The same of one document, None as long as it knows of none.

        For a moment between two states the answer is 500, function_clause (apache/couchdb#1000, up to 3.5.1).
        """
        try:
            return self._get_if_there(_path("_scheduler", "docs", "_replicator", name))
        except FleetError as error:
            if error.facts.get("http_status") != 500 or "function_clause" not in str(error):
                raise
            return None

    def set_security(self, database, security):
        # type: (str, Dict[str, Any]) -> None
        self._change("PUT", _path(database, "_security"), security)

    def _get_if_there(self, path):
        # type: (str) -> Optional[Dict[str, Any]]
        try:
            return self._fetch(self.url, path)
        except FleetError as error:
            if error.facts["reason"] != "not-found":
                raise
            return None

    def _change(self, method, path, body=None):
        # type: (str, str, Optional[Dict[str, Any]]) -> None
        self._read(self._ask(method, self.url + path, body), "{0} {1}".format(method, path))

    def sync_shards(self, database):
        # type: (str) -> bool
        """Starts the synchronization of all copies of a database. False where the release (before 2.3.1) cannot be told to."""
        if self.api() < SYNC_SHARDS:
            return False
        self._change("POST", _path(database, "_sync_shards"))
        return True

    def _get(self, *segments):
        # type: (str) -> Any
        return self._fetch(self.url, _path(*segments))

    def _fetch(self, url, path):
        # type: (str, str) -> Any
        return self._read(self._ask("GET", url + path), "GET {0}".format(path), url)

    def _ask(self, method, url, body=None, **more):
        # type: (str, str, Any, Any) -> Answer
        """A question is asked again where its answer may pass; not each one, where the last one's did not."""
        left = self._retries if method == "GET" and not self._lasting else 0
        answer = self._transport.ask(method, url, body, **more)
        while answer.code in PASSING and left:
            left -= 1
            self._pause(RETRY_PAUSE)
            answer = self._transport.ask(method, url, body, **more)
        self._lasting = answer.code in PASSING
        return answer

    def _copy(self, node, shard):
        # type: (str, str) -> Tuple[str, str]
        """Where a node's own copy of a shard is asked for."""
        if self.api() >= NODE_TELLS_ALL:
            return self.url, _path("_node", node, shard)
        return self._node_local_url, _path(shard)

    def _ask_openly(self, name):
        # type: (str) -> Answer
        """Without credentials, and with them where the server insists (require_valid_user)."""
        url = self.url + _path(name)
        answer = self._ask("GET", url, anonymous=True)
        if answer.code == 401 and self._transport.has_credentials:
            return self._ask("GET", url)
        return answer

    def _read(self, answer, question, url=None):
        # type: (Answer, str, Optional[str]) -> Any
        if not 200 <= answer.code < 300:
            raise _refusal(url or self.url, question, answer)
        with self._understood(question):
            return json.loads(answer.text)

    def _understood(self, question):
        # type: (str) -> Any
        remedy = "check that host and port are those of a node of CouchDB or Cloudant Local"
        return connection.understood(self.url, question, "JSON of CouchDB", remedy)


def _path(*segments):
    # type: (str) -> str
    """Each name is one segment: the database t/one+x is /t%2Fone%2Bx."""
    return "/" + "/".join(quote(to_bytes(segment), safe="@") for segment in segments)


def _since(sequence):
    # type: (Any) -> str
    """A sequence as it stands in a URL: a text as it is, the number of releases before 2.0 and the list of old Cloudant as JSON."""
    return quote(to_bytes(sequence if isinstance(sequence, type(u"")) else json.dumps(sequence)), safe="")


def _shards(document):
    # type: (Dict[str, Any]) -> Dict[str, Tuple[str, List[str]]]
    """The shards of a database, from the document that maps it. Its suffix, which no other database has, is a list of characters."""
    name = document["_id"] + u"".join(chr(code) for code in document["shard_suffix"])
    return {
        bounds: (u"shards/{0}/{1}".format(bounds, name), sorted(nodes)) for bounds, nodes in document["by_range"].items()
    }


def _refusal(url, question, answer):
    # type: (str, str, Answer) -> FleetError
    error, words = _error(answer.text)
    found = "{0} answers {1} to {2}: {3}".format(url, answer.code, question, words)
    if answer.code in (401, 403):
        expected, remedy = "the right of a server administrator", "set username and password to those of one"
        return FleetError(found, expected, remedy, reason="credentials", http_status=answer.code)
    if error == "nodedown":
        remedy = "start the node, or take it out of maintenance; /_membership shows who is connected"
        return FleetError(found, "a node that is up", remedy, reason="node-down", http_status=answer.code)
    if error == "not_found":
        remedy = "check the name; /_membership lists nodes, /_all_dbs databases"
        return FleetError(found, "something that exists", remedy, reason="not-found", http_status=answer.code)
    remedy = "see the log of the server, and check that host and port are those of a node"
    return FleetError(found, "an answer", remedy, reason="server", http_status=answer.code)


def _error(text):
    # type: (str) -> Tuple[str, str]
    """The error of {"error": "...", "reason": "..."} and both as words, or the beginning of what stands in its place."""
    try:
        document = json.loads(text)
        error = to_native(document["error"])
    except (ValueError, KeyError, TypeError):
        return "", to_native(text).strip()[:200]
    return error, "{0}, {1}".format(error, to_native(document.get("reason")))
