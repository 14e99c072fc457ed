# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the logins in use keep their rights on a trial server.

1.x logs the user of each request. Each such user gets a temporary password in the clone, and then sends writes and reads there. If the
log does not show all clients, every user is tried with its grants. The real passwords are unknown, so they are not tested.

A write has only an invalid line, which every version rejects after it has checked the login. A point must never be stored: before 1.2,
the server ignores [subscriber] enabled, and would pass it on to the real destinations of the clone's subscriptions.

2.x does not show which tokens are in use, so the permissions of all of them are compared.

A right counts only if the live server grants it before and after the clone, because administrators keep working.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import os
import uuid

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ..._clients.usage import clean, served
from ..._errors import name_list
from ..._host.paths import os_path
from ..._http.client import basic_auth
from ..._text import plural
from ..api.metadata import INTERNAL, read_metadata
from ..api.query import QueryFailed, literal, quote, repeated
from ..clients import routes
from ..formats import meta_file
from ..v2 import store
from .raw_request import send

try:
    from typing import Any, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ID = "trial-logins"
READ, WRITE = "READ", "WRITE"
LOG_IN = "LOG IN"
"""All that a user without grants can do. It suffices for SHOW DATABASES, which health checks send."""
MEASUREMENT = "dbfleet_trial"
INVALID_LINE = b"dbfleet_trial value="
REFUSALS = (401, 403, 404)
MAX_RIGHTS = 200
"""2.x hashes the password for each request."""
V1_USERS = "/private/legacy/authorizations"
AUTHORIZATIONS = {store.TOKENS: "/api/v2/authorizations", store.V1_USERS: V1_USERS}

Right = collections.namedtuple("Right", ["user", "action", "database", "policy"])


def for_server(live, params):
    # type: (Any, Dict[str, Any]) -> Any
    """Return the check for the live server's version. Call this before the clone."""
    if params["bolt_path"]:
        return Authorizations(live, params["exclude"])
    return Users(live, params)


def rights_in_use(metadata, usage, requires_login):
    # type: (Dict[str, Any], Dict[str, Any], bool) -> Set[Right]
    """Return the rights that clients need, and that the live server gives them. metadata: a result of read_metadata."""
    databases = [database for database in metadata["databases"] if database["name"] != INTERNAL]
    uses = []  # type: List[Dict[str, Any]]
    if usage:
        uses = served(usage)
    saw_all_clients = bool(usage.get("sources")) and not usage.get("gaps")
    rights = set()  # type: Set[Right]
    for user in metadata["users"]:
        granted = set(_granted(user, databases))
        if not saw_all_clients:
            rights.update(granted)
        for use in uses:
            if use["user"] == clean(user["name"]):
                rights.update(_used(user, use, databases, granted, requires_login))
    return rights


def _granted(user, databases):
    # type: (Dict[str, Any], List[Dict[str, Any]]) -> Iterator[Right]
    for database in databases:
        for action in (READ, WRITE):
            if database["retention_policies"] and _may(user, action, database):
                yield Right(user["name"], action, database["name"], _any_policy(database))


def _used(user, use, databases, granted, requires_login):
    # type: (Dict[str, Any], Dict[str, Any], List[Dict[str, Any]], Set[Right], bool) -> List[Right]
    """Return the rights that one use needs."""
    if use["endpoint"] not in (routes.QUERY, routes.WRITE):  # the client findings cover the endpoints that need tokens
        return []
    action = WRITE if use["endpoint"] == routes.WRITE else READ
    if action == READ and requires_login and databases and not granted:
        return [Right(user["name"], LOG_IN, u"", u"")]
    if use["resource"]:
        allowed = [database for database in databases if not requires_login or _may(user, action, database)]
        return [Right(user["name"], action, *place) for place in _places(allowed, use["resource"])]

    # The log does not name the database, so it may be any that the user has a grant for.
    candidates = [right for right in granted if right.action == action]
    if candidates or requires_login:
        return candidates
    # Without authentication, the client has worked without any grant.
    with_policies = [database for database in databases if database["retention_policies"]]
    return [Right(user["name"], action, database["name"], _any_policy(database)) for database in with_policies]


def _places(databases, resource):
    # type: (List[Dict[str, Any]], str) -> Iterator[Tuple[str, str]]
    """Yield the database and policy that a use calls DATABASE/POLICY, or DATABASE. The default policy stays unnamed."""
    for database in databases:
        for policy in database["retention_policies"]:
            if resource == clean(u"{0}/{1}".format(database["name"], policy["name"])):
                yield database["name"], policy["name"]
            elif resource == clean(database["name"]) and policy["default"]:
                yield database["name"], u""


def _may(user, action, database):
    # type: (Dict[str, Any], str, Dict[str, Any]) -> bool
    return bool(user["admin"]) or user["grants"].get(database["name"]) in (action, "ALL PRIVILEGES")


def _has_grant(users, right):
    # type: (List[Dict[str, Any]], Right) -> bool
    """users: those of the API or of a meta.db, whose names are bytes on Python 2."""
    for user in users:
        if to_text(user["name"]) == right.user:
            grants = {to_text(name): privilege for name, privilege in user["grants"].items()}
            return _may(dict(user, grants=grants), right.action, {"name": right.database})
    return False


def _has_policy(databases, right):
    # type: (List[Dict[str, Any]], Right) -> bool
    """Return whether the databases of a meta.db have the retention policy that a right refers to."""
    for database in databases:
        if to_text(database["name"]) == right.database:
            names = [to_text(policy["name"]) for policy in database["retention_policies"]]
            return (right.policy or to_text(database["default_policy"])) in names
    return False


def _meta_db(directory):
    # type: (str) -> bytes
    return bytes(meta_file.content_of(os.path.join(directory, "meta.db")))


def _any_policy(database):
    # type: (Dict[str, Any]) -> str
    """Return "" for the default policy, or else the name of the first."""
    policies = database["retention_policies"]
    return u"" if any(policy["default"] for policy in policies) else policies[0]["name"]


def _requires_login(params):
    # type: (Dict[str, Any]) -> bool
    return send(params, "GET", "/query", {"q": "SHOW DATABASES"}).status in (401, 403)


class Users(object):
    """The users of 1.x, on a trial server of 1.x or 2.x."""

    def __init__(self, live, params):
        # type: (Any, Dict[str, Any]) -> None
        self._live = live
        self._params = params
        self._error = ""
        self._granted = set()  # type: Set[Right]
        self._before = self._needed()
        self._granted_before = self._granted
        self._cloned_meta_db = b""

    def note_clone(self, dirs):
        # type: (Dict[str, str]) -> None
        """Call this before the trial server starts. dirs: the clone's parts."""
        self._cloned_meta_db = _meta_db(dirs["meta"])

    def _granted_since_clone(self, rights):
        # type: (List[Right]) -> List[Right]
        """Return the rights that the clone lacks only because it was made between a REVOKE and a GRANT, or a DROP and a CREATE."""
        current = _meta_db(os_path(self._params["meta_dir"]))
        if current == self._cloned_meta_db:
            return []
        # The server saves all of its metadata with each change, so a restart would no longer lose a grant.
        cloned = meta_file.parse_metastore(self._cloned_meta_db)
        lacking = []
        for right in self._granted_before.intersection(rights):
            if not _has_grant(cloned["users"], right) or not _has_policy(cloned["databases"], right):
                lacking.append(right)
        return lacking

    def _needed(self):
        # type: () -> Set[Right]
        try:
            metadata = repeated(lambda: read_metadata(self._live))
        except QueryFailed as failure:
            self._error = "the running server does not list its users: " + failure.error
            return set()
        rights = rights_in_use(metadata, self._params["usage"], _requires_login(self._params))
        self._granted = {right for right in rights if _has_grant(metadata["users"], right)}
        return rights

    def check(self, trial, params, version, outcome):
        # type: (Any, Dict[str, Any], str, Any) -> None
        """This changes the trial server's passwords, so it must be its last use. params: those of the trial server."""
        if not self._params["conversion"] and not _requires_login(params):
            return
        # Writes come first: a client that may not write loses data.
        rights = sorted(self._before, key=lambda right: (right.action != WRITE, right))
        if len(rights) > MAX_RIGHTS:
            users = sorted({right.user for right in rights[MAX_RIGHTS:]})
            outcome.not_checked(
                "all rights of the users " + name_list(users, 3), "only {0} are tried".format(MAX_RIGHTS)
            )
        rights = rights[:MAX_RIGHTS]

        try:
            session = _Session(trial, params)
            refused = [right for right in rights if not session.is_allowed(right)]
        except QueryFailed as failure:
            refused = []
            self._error = failure.error
        if refused:
            still_needed = self._needed().difference(self._granted_since_clone(refused))
            refused = [right for right in refused if right in still_needed]

        if self._error:
            self._add_unknown(version, outcome)
        elif refused:
            message = "{0} refuses logins that work now: {1}".format(version, name_list(_sentences(refused), 10))
            outcome.differs(
                ID, message, 'on the running server, send GRANT READ, WRITE or ALL ON "DATABASE" TO "USER" for each'
            )
        elif rights:
            outcome.holds(plural(len({right.user for right in rights}), "login"))

    def _add_unknown(self, version, outcome):
        # type: (str, Any) -> None
        """Only a conversion rewrites the users."""
        question = "that the logins in use keep their rights on " + version
        if self._params["conversion"]:
            outcome.unknown("trial-logins-unchecked", question, self._error, "fix the cause and run again")
        else:
            outcome.not_checked(question, self._error)


def _sentences(rights):
    # type: (List[Right]) -> List[str]
    databases = collections.defaultdict(set)  # type: Dict[Tuple[str, str], Set[str]]
    for right in rights:
        databases[right.user, right.action].add(u'"{0}"'.format(right.database))
    sentences = []
    for (user, action), names in sorted(databases.items()):
        if action == LOG_IN:
            sentences.append('user "{0}", who has no grants, cannot log in'.format(to_native(user)))
            continue
        verb = "read" if action == READ else "write to"
        sentences.append('user "{0}" cannot {1} {2}'.format(to_native(user), verb, name_list(sorted(names), 3)))
    return sentences


class _Session(object):
    """Sends requests to a trial server as its users. Raises QueryFailed for an answer that neither allows nor refuses."""

    def __init__(self, trial, params):
        # type: (Any, Dict[str, Any]) -> None
        self._trial = trial
        self._params = params
        self._passwords = {}  # type: Dict[str, str]
        self._ids = {}  # type: Dict[str, str]
        if params["conversion"]:
            listed = trial.get(V1_USERS, "authorizations", ("id", "token")).get("authorizations") or []
            self._ids = {to_text(record["token"]): record["id"] for record in listed}
        elif params["username"]:  # the trial's own client keeps its password
            self._passwords[to_text(params["username"])] = params["password"]

    def is_allowed(self, right):
        # type: (Right) -> bool
        if right.user not in self._passwords:
            self._passwords[right.user] = uuid.uuid4().hex
            self._set_password(right.user, self._passwords[right.user])
        login = basic_auth(right.user, self._passwords[right.user])
        place = {"db": right.database, "rp": right.policy}
        if right.action == WRITE:
            response = send(self._params, "POST", "/write", place, INVALID_LINE, login)
            is_served = response.status == 400 and "unable to parse" in response.text
        elif right.action == LOG_IN:
            response = send(self._params, "GET", "/query", {"q": "SHOW DATABASES"}, None, login)
            # Early versions of 1.x accept the login, but show the databases only to administrators.
            is_served = response.status == 200 or "requires admin" in response.text
        else:
            query = dict(place, q="SELECT value FROM {0} WHERE time = 0".format(MEASUREMENT))
            response = send(self._params, "GET", "/query", query, None, login)
            is_served = response.status == 200 and '"results"' in response.text
            if is_served and '"error"' in response.text:  # 2.x hides a database that the user may not read
                return False
        if not is_served and response.status not in REFUSALS:
            raise QueryFailed("the trial server answered HTTP {0}: {1}".format(response.status, response.text.strip()))
        return is_served

    def _set_password(self, user, password):
        # type: (str, str) -> None
        """A user that the trial server lacks gets none, and is then refused."""
        if user in self._ids:
            headers = {"Authorization": "Token " + to_native(self._params["token"]), "Content-Type": "application/json"}
            path = "{0}/{1}/password".format(V1_USERS, self._ids[user])
            response = send(self._params, "POST", path, None, to_bytes(json.dumps({"password": password})), headers)
            if response.status != 204:
                raise QueryFailed("the trial server answered HTTP {0} to a new password".format(response.status))
        elif not self._params["conversion"]:
            try:
                self._trial.query(u"SET PASSWORD FOR {0} = {1}".format(quote(user), literal(password)))
            except QueryFailed as failure:
                if "user not found" not in failure.error:
                    raise


class Authorizations(object):
    """The tokens and v1 authorizations of 2.x. excluded: the names of those whose loss is known."""

    def __init__(self, live, excluded):
        # type: (Any, List[str]) -> None
        self._live = live
        self._gap = "the running server lists no active token"  # the operator token is one
        try:
            listed = _bucket_access(live)
        except QueryFailed as failure:
            listed = {}
            self._gap = "the running server does not list them: " + failure.error
        self._before = {name: access for name, access in listed.items() if name not in excluded}

    def note_clone(self, _dirs):
        # type: (Dict[str, str]) -> None
        """A token's permissions never change, so the two readings of the live server suffice."""

    def check(self, trial, _params, version, outcome):
        # type: (Any, Dict[str, Any], str, Any) -> None
        if not self._before:
            outcome.not_checked("that tokens keep their rights on " + version, self._gap)
            return
        in_trial = _bucket_access(trial)
        changed = [name for name, access in self._before.items() if in_trial.get(name) != access]
        if changed:
            after = _bucket_access(self._live)
            changed = [name for name in changed if after.get(name) == self._before[name]]
        if changed:
            message = "On {0}, these logins are gone, inactive, or have other rights: {1}".format(
                version, name_list(sorted(changed))
            )
            outcome.differs(ID, message, "give their clients new ones")
        else:
            outcome.holds(plural(len(self._before), "login"))


def _bucket_access(api):
    # type: (Any) -> Dict[str, int]
    """Return a hash of the permissions on buckets of each active authorization. Migrations add permissions of other types."""
    access = {}
    for bucket, path in AUTHORIZATIONS.items():
        kind = store.LISTED[bucket]
        fields = ("id", store.TITLES[kind], "status", "permissions")
        for record in api.get(path, "authorizations", fields).get("authorizations") or ():
            if record.get("status") != "active":
                continue
            permissions = set()
            for permission in record.get("permissions") or ():
                resource = permission["resource"]
                if resource["type"] == "buckets":
                    permissions.add((permission["action"], resource.get("orgID"), resource.get("id")))
            access[store.name_of(kind, record["id"], record)] = hash(frozenset(permissions))
    return access
