# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The data, the logins and the readers by which test_rebuild.py judges a rebuilt CouchDB member."""

from __future__ import annotations

import base64
import http.client
import itertools
import json
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

from dbfleet_lab.clients.couch_load import EXISTS, FAILED
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.loopback.couchdb import password_hash
from dbfleet_lab.shell import wait_until

PRIVATE = "private"
KEPT = [f"kept{number:04}" for number in range(600)]
PURGED = [f"purged{number}" for number in range(12)]
READER, OUTSIDER = ("reader", "reader-pw"), ("outsider", "outsider-pw")
FORMER, LATER = ("former", "former-pw"), ("later", "later-pw")
"""Administrators from before and after the backup."""
NEW_SECRET = "a-cookie-secret-after-the-backup"
VIEWS = ("_design/app/_view/all?update=false", "_design/app/_view/all")
Login = tuple[str, str] | str | None
"""A name and a password, a session cookie, or none."""


def send(couch: Couch, login: Login, path: str, method: str = "GET", body: Any = None) -> tuple[int, Any, str]:
    """Return the status, the JSON and the cookie of a response."""
    headers = {"Content-Type": "application/json"}
    if isinstance(login, tuple):
        headers["Authorization"] = "Basic " + base64.b64encode(":".join(login).encode()).decode()
    elif login:
        headers["Cookie"] = login
    connection = http.client.HTTPConnection(couch.address, couch.port, timeout=60)
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        return response.status, json.loads(response.read()), response.getheader("Set-Cookie", "").partition(";")[0]
    finally:
        connection.close()


def fill(couch: Couch) -> None:
    couch.put("_users", tolerate=[EXISTS])
    for name, password in (READER, OUTSIDER):
        user = {"name": name, "password": password, "roles": [], "type": "user"}
        couch.put("_users", f"org.couchdb.user:{name}", body=user)
    couch.put(PRIVATE)
    couch.put(PRIVATE, "_security", body={"members": {"names": [READER[0], OUTSIDER[0]]}})
    couch.post(PRIVATE, "_bulk_docs", body={"docs": [{"_id": name} for name in KEPT + PURGED]})


def change_logins(members: Sequence[Couch], between: Callable[[], object]) -> str:
    """Replace an administrator and the cookie secret, and return a cookie that was valid before."""
    config = ("_node", "_local", "_config")
    for couch in members:
        couch.put(*config, "admins", FORMER[0], body=password_hash(FORMER[1], "salt"))
        couch.put(*config, "chttpd_auth", "timeout", body="7200")
    cookie = send(members[0], None, "/_session", "POST", {"name": READER[0], "password": READER[1]})[2]
    assert send(members[-1], cookie, f"/{PRIVATE}")[0] == 200
    between()
    for couch in members:
        couch.delete(*config, "admins", FORMER[0])
        couch.put(*config, "admins", LATER[0], body=password_hash(LATER[1], "salt"))
        couch.put(*config, "chttpd_auth", "timeout", body="1")  # 3.4 and later honor a former secret for so long
    for couch in members:
        couch.put(*config, "chttpd_auth", "secret", body=NEW_SECRET)
    time.sleep(1)
    for couch in members:
        couch.put(*config, "chttpd_auth", "timeout", body="7200")
    wait_until("the cookie is invalid", lambda: all(send(one, cookie, f"/{PRIVATE}")[0] != 200 for one in members))
    return cookie


def purge(couch: Couch) -> None:
    """Purge some documents, revoke a reader's right, and change the limits."""
    couch.post(PRIVATE, "_purge", body={name: [couch.get(PRIVATE, name)["_rev"]] for name in PURGED})
    couch.put(PRIVATE, "_security", body={"members": {"names": [READER[0]]}})
    couch.put(PRIVATE, "_revs_limit", body=1234)
    couch.put(PRIVATE, "_purged_infos_limit", body=4321)


def add_view(couch: Couch) -> None:
    """Create a view, and wait until it is built."""
    design = {"_id": "_design/app", "views": {"all": {"map": "function (doc) { emit(doc._id); }"}}}
    couch.post(PRIVATE, body=design)

    def is_indexed() -> bool:
        send(couch, ADMIN, f"/{PRIVATE}/_design/app/_view/all?limit=0")
        rows = [send(couch, ADMIN, f"/{PRIVATE}/_design/app/_view/all?update=false")[1]["rows"] for _try in range(9)]
        return all(len(listed) == len(KEPT) for listed in rows)

    wait_until("the view is built", is_indexed)


def wrongly_admitted(couch: Couch, cookie: str) -> list[str]:
    logins: list[Login] = [None, OUTSIDER, FORMER, cookie]
    statuses = {login: send(couch, login, f"/{PRIVATE}/{KEPT[0]}")[0] for login in logins}
    return [f"{couch.address} admits {login}" for login, status in statuses.items() if status == 200]


def wrong_answers(couch: Couch, views: Sequence[str] = ()) -> list[str]:
    """Return what a client with valid logins should not have got."""
    wrong = []
    for path in ("_all_docs?start_key=%22a%22", *views):
        status, answer, _cookie = send(couch, READER, f"/{PRIVATE}/{path}")
        listed = sorted(row["id"] for row in answer.get("rows", ()))
        if listed != KEPT:
            wrong.append(f"{path}: status {status} and {len(listed)} rows")
    if (status := send(couch, READER, f"/{PRIVATE}/{PURGED[0]}")[0]) != 404:
        wrong.append(f"a purged document: status {status}")
    if (status := send(couch, LATER, "/_membership")[0]) != 200:
        wrong.append(f"the new administrator: status {status}")
    return wrong


def require_logins(member: Couch, cookie: str) -> None:
    wait_until("it has reached its peers", lambda: send(member, READER, f"/{PRIVATE}")[0] == 200)
    assert wrongly_admitted(member, cookie) + wrong_answers(member) == []


def require_equal_shards(peer: Couch, member: Couch) -> None:
    """Compare what each shard has, on both nodes' own files."""

    def content(couch: Couch) -> dict[str, Any]:
        shards = [name for name in couch.get("_node", "_local", "_all_dbs") if name.startswith("shards/")]
        found = {}
        for shard in shards:
            parts = [f"/_node/_local/{quote(shard, safe='')}/{part}" for part in ("_security", "_revs_limit")]
            found[shard] = [send(couch, ADMIN, path)[1] for path in parts]
        return found

    assert content(member) == content(peer)
    assert member.get(PRIVATE, "_revs_limit") == 1234
    assert member.get(PRIVATE, "_purged_infos_limit") == 4321


@dataclass
class Clients:
    """Reads through the load balancer, tries revoked logins on the member itself, and creates databases."""

    balancer: Couch
    member: Couch
    cookie: str
    views: Sequence[str] = ()
    secret: str = NEW_SECRET
    wrong: list[str] = field(default_factory=list)
    rounds: int = 0
    _stop: threading.Event = field(default_factory=threading.Event)

    def __enter__(self) -> Clients:
        self._threads = [threading.Thread(target=loop, daemon=True) for loop in (self._read, self._create)]
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        for thread in self._threads:
            thread.join(150)

    def await_member(self) -> None:
        """Wait until enough requests have been sent for the balancer to give the member each kind."""
        wanted = self.rounds + 6
        wait_until("the readers have gone on", lambda: self.rounds >= wanted)

    def _read(self) -> None:
        while not self._stop.wait(0.5):
            try:
                found = wrongly_admitted(self.balancer, self.cookie) + wrong_answers(self.balancer, self.views)
            except FAILED as error:
                found = [repr(error)]
            with suppress(*FAILED):  # it is down
                found += wrongly_admitted(self.member, self.cookie)
            self.wrong += [f"{time.strftime('%X')} {one}" for one in found]
            self.rounds += 1

    def _create(self) -> None:
        for number in itertools.count():
            # Each database prolongs every sync. At a steady rate, a slow machine would never end the rebuild.
            if self._stop.wait(4 + 2 * number):
                return
            try:
                self.balancer.put(f"new{number}")
                self.balancer.put(f"new{number}", "_security", body={"members": {"names": [f"owner{number}"]}})
            except FAILED as error:
                self.wrong.append(repr(error))
