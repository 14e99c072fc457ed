# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cases that read from CouchDB: the server, logins, documents, views, Mango queries and changes."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any
from urllib.parse import quote

from dbfleet_real.differential.couchdb import fixture
from dbfleet_real.differential.couchdb.fixture import revision
from dbfleet_real.differential.experiment import Case
from dbfleet_real.differential.protocol import Request, basic, bearer, json_request

VIEWS = "/shop/_design/app/_view"
GETS = (
    "/",
    "/_up",
    "/_all_dbs?limit=3",
    '/_all_dbs?startkey="p"&endkey="t"',
    "/_membership",
    "/_session",
    "/_cluster_setup",
    "/_reshard",
    "/_scheduler/jobs",
    "/_scheduler/docs",
    "/_uuids?count=2000",
    "/_absent",
    "/_node/_local",
    "/_node/_local/_config/cluster/n",
    "/_node/_local/_config/absent/key",
    "/_node/_local/_nodes/_all_docs",
    "/_users/org.couchdb.user:absent",
    "/_users/_all_docs?limit=0",
    "/_users/_security",
    "/absent",
    "/Invalid",
    "/private/_all_docs",
    "/public/notice",
    "/public/_all_docs",
    "/public/_changes",
    *(f"/shop/{name}" for name in ("_security", "_shards", "_shards/apple", "_revs_limit", "_purged_infos_limit")),
    *(f"/shop/{name}" for name in ("_purged_infos", "_design_docs", "_local_docs", "_index", "_absent", "_temp_view")),
    *(
        f"/shop/{name}"
        for name in ("apple", "numbers", "absent", "deleted", "_local/checkpoint", "_design/app", "_design%2Fapp")
    ),
    "/shop/%C3%A9crou%2F%C3%BC%20%2B",
    "/shop/%C3%A9crou%2F%C3%BC+%2B",
    "/shop//apple/",
    *(
        f"/shop/conflict?{option}"
        for option in ("conflicts=true", "meta=true", "revs=true", "revs_info=true", "local_seq=true")
    ),
    *(f"/shop/conflict?{option}" for option in ("open_revs=all", f"rev={revision(1, 'a')}", "rev=bad", "r=5", "r=x")),
    f'/shop/conflict?open_revs=["{revision(1, "a")}","{revision(9, "f")}"]&latest=true',
    f"/shop/deleted?rev={revision(2, 'd')}",
    *(
        f"/shop/files{rest}"
        for rest in ("", "?attachments=true", "?att_encoding_info=true", "/a.txt", "/b.bin", "/absent")
    ),
    *(
        f"/shop/_all_docs{options}"
        for options in (
            "",
            "?include_docs=true&conflicts=true&limit=5",
            '?startkey="b"&endkey="conflict"&inclusive_end=false',
            "?descending=true&skip=1&limit=2",
            '?key="apple"',
            '?key="deleted"',
            '?keys=["apple","absent","deleted"]',
            '?keys=["deleted"]',
            '?keys=["absent"]',
            '?keys=["apple"]&startkey="b"',
            '?key="apple"&endkey="carrot"',
            "?keys=[]",
            '?startkey="z"&endkey="a"',
            "?startkey=unquoted",
            "?startkey=1",
            "?key=1",
            "?key=null",
            "?keys=[1]",
            "?endkey=1",
            "?endkey={}",
            "?startkey={}&descending=true",
            "?limit=-1",
            "?limit=0&update_seq=true",
            "?include_docs=yes",
            "?unknown=1&limit=1",
        )
    ),
    *(f"{VIEWS}/{name}" for name in fixture.DESIGN["views"] if name != "lib"),
    *(
        f"{VIEWS}/{rest}"
        for rest in (
            "absent",
            "sum?group=true",
            "sum?group_level=1",
            "stats?group_level=1&descending=true",
            'sum?reduce=false&startkey=["fruit"]&endkey=["fruit",{}]',
            'sum?keys=[["fruit","apple"]]',
            'sum?keys=[["fruit","apple"],["root","carrot"]]',
            'sum?keys=[["fruit","apple"]]&group=true',
            "sum?include_docs=true",
            'kind?key="fruit"&include_docs=true',
            'kind?keys=["root","fruit","root"]',
            'kind?keys=["fruit"]&startkey="root"',
            'kind?startkey="fruit"&startkey_docid=banana&limit=2',
            "kind?stale=ok",
            "kind?stable=true&update=lazy",
            "kind?sorted=false&limit=1",
            "kind?update_seq=true&limit=0",
            "kind?group=true",
            "kind?reduce=true",
            "linked?include_docs=true",
        )
    ),
    *(f"/shop/_design/app/{rest}" for rest in ("_show/name/apple", "_show/name", "_show/absent", "_list/ids/kind")),
    *(f"/shop/_design/app/{rest}" for rest in ("_rewrite/item/apple", "_search/absent?q=a", "_nouveau/absent?q=a")),
    *(
        f"/shop/_changes{options}"
        for options in (
            "",
            "?style=all_docs&include_docs=true&conflicts=true",
            "?descending=true&limit=2",
            "?limit=0",
            "?since=now",
            "?since=0&limit=1",
            "?since=__SEQUENCE__",
            "?since=3",
            "?since=bad",
            "?seq_interval=3&limit=4",
            "?feed=longpoll&limit=1",
            "?feed=continuous&limit=2&timeout=10",
            "?feed=eventsource&limit=1&timeout=10",
            "?feed=bad",
            "?style=bad&limit=1",
            "?heartbeat=bad",
            "?filter=app/kind&kind=fruit",
            "?filter=app/absent",
            "?filter=_view&view=app/kind",
            "?filter=_design",
            "?filter=_design&since=now",
            '?filter=_doc_ids&doc_ids=["apple"]',
        )
    ),
    *(f"/parts/_partition/east/{rest}" for rest in ("_all_docs", "_design/app/_view/kind")),
    "/parts/_design/app/_view/kind",
    "/shop/_partition/east/_all_docs",
)
GETS_OF_STATE = (
    "/_uuids",
    "/_active_tasks",
    "/_dbs_info?limit=1",
    "/_node/_local/_system",
    "/_node/_local/_versions",
    "/_node/_local/_smoosh/status",
    "/shop",
    "/parts",
    "/parts/_partition/east",
    "/shop/_design/app/_info",
    "/_users/org.couchdb.user:member",
)
"""Only the names and the types of their values are compared."""
SELECTORS = {
    "equal": {"kind": "fruit"},
    "range": {"price": {"$gt": 1, "$lte": 3}},
    "not equal": {"kind": {"$ne": "fruit"}},
    "in": {"kind": {"$in": ["root", "Root"]}},
    "not in": {"tags": {"$nin": ["red"]}},
    "empty in": {"kind": {"$in": []}},
    "exists": {"note": {"$exists": True}},
    "indexed field is missing": {"price": {"$exists": False}},
    "null": {"note": None},
    "type": {"price": {"$type": "string"}},
    "size": {"tags": {"$size": 0}},
    "all": {"tags": {"$all": ["red", "sweet"]}},
    "empty all": {"tags": {"$all": []}},
    "elemMatch": {"parts": {"$elemMatch": {"n": {"$gt": 2}}}},
    "allMatch": {"tags": {"$allMatch": {"$eq": "yellow"}}},
    "keyMapMatch": {"size": {"$keyMapMatch": {"$eq": "w"}}},
    "mod": {"price": {"$mod": [2, 0]}},
    "regex": {"kind": {"$regex": "(?i)^ro"}},
    "invalid regex": {"kind": {"$regex": "("}},
    "beginsWith": {"kind": {"$beginsWith": "fr"}},
    "or": {"$or": [{"kind": "root"}, {"price": 3}]},
    "empty or": {"$or": []},
    "empty and": {"$and": []},
    "nor": {"$nor": [{"kind": "root"}, {"kind": "fruit"}]},
    "not": {"$not": {"kind": "fruit"}},
    "nested": {"size.w": 1},
    "escaped dot": {"a\\.b": 1},
    "array index": {"tags.0": "red"},
    "empty": {},
    "unknown operator": {"kind": {"$absent": 1}},
    "text": {"$text": "apple"},
}
PRICED = {"selector": {"price": {"$gt": 0}}}
FINDS = {
    "sort": {**PRICED, "sort": [{"price": "desc"}]},
    "sort without an index": {**PRICED, "sort": ["size"]},
    "fields": {**PRICED, "fields": ["size.w", "price", "absent"]},
    "only indexed fields": {**PRICED, "fields": ["_id", "price"]},
    "limit and skip": {**PRICED, "limit": 1, "skip": 1},
    "earlier bookmark": {**PRICED, "limit": 2, "bookmark": "__BOOKMARK__"},
    "invalid bookmark": {**PRICED, "bookmark": "bad"},
    "partial index": {"selector": {"kind": "fruit"}, "use_index": "kinds"},
    "unusable index": {"selector": {"kind": "fruit"}, "use_index": "prices"},
    "unknown index": {**PRICED, "use_index": "absent"},
    "conflicts": {"selector": {"_id": "conflict"}, "conflicts": True},
    "stale": {**PRICED, "stable": True, "update": False},
    "unknown option": {**PRICED, "absent": 1},
    "negative limit": {**PRICED, "limit": -1},
    "no selector": {},
}


def cases() -> Iterator[Case]:
    for target in GETS:
        yield Case(f"GET {target}", _get(target))
    for target in GETS_OF_STATE:
        yield Case(f"GET {target}", _get(target), view=shape)
    yield Case("GET /_node/_local/_stats", _get("/_node/_local/_stats?flush=true"), view=_statistic_names)
    yield Case("GET /_node/_local/_prometheus", _get("/_node/_local/_prometheus"), view=_metric_names)
    for target in ("/", "/shop", "/shop/apple", "/shop/absent", "/shop/files/a.txt", "/shop/_all_docs"):
        yield Case(f"HEAD {target}", Request("HEAD", target))
    for line in ("PATCH /shop/apple", "POST /_all_dbs", "GET /shop/_find", "GET /shop/_bulk_docs", "OPTIONS /shop"):
        yield Case(line, Request(*line.split()))
    yield from _headers()
    yield from _posts()
    yield from _mango()
    yield from _logins()


def _get(target: str, **headers: str) -> Request:
    return Request("GET", quote(target, safe="/?&=%+:,"), headers={"Accept": "application/json", **headers})


def _headers() -> Iterator[Case]:
    requests = {
        "any type": _get("/shop/apple", Accept="*/*"),
        "HTML": _get("/shop/apple", Accept="text/html"),
        "multipart document": _get("/shop/files?attachments=true", Accept="multipart/related"),
        "multipart revisions": _get("/shop/conflict?open_revs=all", Accept="multipart/mixed"),
        "range": _get("/shop/files/b.bin", Range="bytes=2-5"),
        "range past the end": _get("/shop/files/b.bin", Range="bytes=100-200"),
        "gzip": _get("/shop/files/a.txt", **{"Accept-Encoding": "gzip"}),
        "earlier ETag": _get("/shop/apple", **{"If-None-Match": "__ETAG__"}),
        "origin": _get("/shop/apple", Origin="http://app.example"),
        "preflight": Request(
            "OPTIONS", "/shop/apple", headers={"Origin": "http://app.example", "Access-Control-Request-Method": "PUT"}
        ),
    }
    for name, request in requests.items():
        yield Case(f"header: {name}", request)


def _posts() -> Iterator[Case]:
    wanted = {
        "docs": [
            {"id": "apple"},
            {"id": "conflict"},
            {"id": "absent"},
            {"id": "deleted"},
            {"id": "apple", "rev": revision(9, "f")},
        ]
    }
    revisions = {"conflict": [revision(1, "a"), revision(2, "c")], "absent": [revision(1, "a")]}
    bodies: dict[str, Any] = {
        "/shop/_all_docs with keys": {"keys": ["apple", "absent", "deleted"], "include_docs": True},
        "/shop/_all_docs with one deleted key": {"keys": ["deleted"]},
        "/shop/_all_docs with invalid keys": {"keys": "apple"},
        "/shop/_all_docs/queries": {"queries": [{"keys": ["apple"]}, {"limit": 1, "skip": 1}]},
        "/shop/_design_docs with keys": {"keys": ["_design/app", "apple"]},
        "/shop/_local_docs with keys": {"keys": ["_local/checkpoint", "apple"]},
        f"{VIEWS}/kind with keys": {"keys": ["fruit"], "limit": 1},
        f"{VIEWS}/sum with one key": {"keys": [["fruit", "apple"]]},
        f"{VIEWS}/sum/queries": {"queries": [{"group_level": 1}, {"reduce": False, "limit": 1}]},
        "/shop/_bulk_get": wanted,
        "/shop/_bulk_get?revs=true&latest=true": wanted,
        "/shop/_bulk_get?attachments=true": {"docs": [{"id": "files"}]},
        "/shop/_bulk_get with invalid entries": {"docs": [{}, {"id": "apple", "rev": "bad"}, {"id": "_bad"}]},
        "/shop/_bulk_get without docs": {},
        "/shop/_revs_diff": revisions,
        "/shop/_missing_revs": revisions,
        "/shop/_changes?filter=_selector": {"selector": {"kind": "root"}},
        "/shop/_changes?filter=_doc_ids": {"doc_ids": ["apple", "deleted"]},
        "/shop/_changes without a body": None,
        "/shop/_ensure_full_commit": None,
        "/shop/_find with invalid JSON": "{",
        "/parts/_partition/east/_find": {"selector": {"kind": "a"}},
        "/_search_analyze": {"analyzer": "standard", "text": "a"},
    }
    for name, body in bodies.items():
        yield Case(f"POST {name}", json_request("POST", name.split()[0], body, {"Accept": "application/json"}))
    yield Case("POST /_dbs_info", json_request("POST", "/_dbs_info", {"keys": ["shop", "absent"]}), view=shape)
    yield Case("POST /shop/_find without a content type", Request("POST", "/shop/_find", '{"selector": {}}'))


def _mango() -> Iterator[Case]:
    for name, selector in SELECTORS.items():
        yield Case(f"selector: {name}", json_request("POST", "/shop/_find", {"selector": selector, "fields": ["_id"]}))
    for name, body in FINDS.items():
        yield Case(f"find: {name}", json_request("POST", "/shop/_find", body))
    yield Case("find: statistics", json_request("POST", "/shop/_find", {**PRICED, "execution_stats": True}), view=shape)
    yield Case("find: explain", json_request("POST", "/shop/_explain", PRICED))


def _logins() -> Iterator[Case]:
    password = fixture.PASSWORDS["member"]
    roles = {"sub": "service", "_couchdb.roles": ["staff"]}
    headers = {
        "earlier cookie": {"Cookie": "__COOKIE__"},
        "invalid cookie": {"Cookie": "AuthSession=bad"},
        "JWT": bearer(fixture.JWT_KEY, exp=4_102_444_800, **roles),
        "JWT without expiry": bearer(fixture.JWT_KEY, **roles),
        "expired JWT": bearer(fixture.JWT_KEY, exp=1, **roles),
        "JWT with another key": bearer("another", exp=4_102_444_800, **roles),
        "proxy": {
            "X-Auth-CouchDB-UserName": "service",
            "X-Auth-CouchDB-Roles": "staff",
            "X-Auth-CouchDB-Token": "__PROXY__",
        },
        "proxy with spaces between roles": {
            "X-Auth-CouchDB-UserName": "service",
            "X-Auth-CouchDB-Roles": "other, staff",
            "X-Auth-CouchDB-Token": "__PROXY__",
        },
        "proxy without a token": {"X-Auth-CouchDB-UserName": "service", "X-Auth-CouchDB-Roles": "staff"},
        "unknown user": basic("absent", password),
        "empty password": basic("member", ""),
        "invalid header": {"Authorization": "Basic !"},
    }
    for name, header in headers.items():
        yield Case(f"login: {name}", _get("/shop/apple", **header), logins=["anonymous"])
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    sessions = {
        "session by JSON": json_request("POST", "/_session", {"name": "member", "password": password}),
        "session by a form": Request("POST", "/_session", f"name=member&password={password}", form),
        "session with a redirect": Request("POST", "/_session?next=/shop", f"name=member&password={password}", form),
        "session of an administrator": json_request(
            "POST", "/_session", {"name": "admin", "password": fixture.PASSWORDS["admin"]}
        ),
        "session with a wrong password": json_request("POST", "/_session", {"name": "member", "password": "wrong"}),
        "session without a name": json_request("POST", "/_session", {}),
        "end of a session": Request("DELETE", "/_session", headers={"Cookie": "__COOKIE__"}),
    }
    for name, request in sessions.items():
        yield Case(f"login: {name}", request, logins=["anonymous"])
    mistakes = [_get("/shop/apple", **basic("member", "outdated"))] * 8
    yield Case("login: after wrong passwords", _get("/shop/apple"), before=mistakes, logins=["member"])


def shape(body: Any) -> Any:
    """Return the names in a body, with the types of their values."""
    if isinstance(body, dict):
        return {key: shape(value) for key, value in body.items() if key != "message_queues"}
    if isinstance(body, list):
        return [shape(item) for item in body[:1]]
    return "number" if type(body) in (int, float) else type(body).__name__


def _statistic_names(body: Any) -> Any:
    if not isinstance(body, dict):
        return shape(body)
    if "desc" in body and "type" in body:
        return body["type"]
    return {key: _statistic_names(value) for key, value in body.items()}


def _metric_names(body: str) -> dict[str, str]:
    declarations = (line.split() for line in body.splitlines() if line.startswith("# TYPE "))
    return {name: kind for _hash, _type, name, kind in declarations}
