# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the logins in use keep their rights on a trial server.

1.x logs the user of each request. Each such user gets a temporary password in the clone, and then sends writes and
reads there. If the log does not show all clients, every user is tried with its grants. The real passwords are unknown,
so they are not tested. Nothing is tried on a trial server that requires no login, except after a conversion.

A write has only an invalid line, which every version rejects after it has checked the login. A point must never be
stored: before 1.2, the server ignores [subscriber] enabled, and would pass it on to the real destinations of the
clone's subscriptions.

2.x does not show which tokens are in use, so the permissions on buckets of all active ones are compared.

A right counts only if the live server grants it before and after the clone, because administrators keep working.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import os
import uuid

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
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

ID = "trial-logins"
READ = "READ"
WRITE = "WRITE"
LOG_IN = "LOG IN"
"""All that a user without grants can do. It suffices for SHOW DATABASES, which health checks send."""
MEASUREMENT = "dbfleet_trial"
INVALID_LINE = b"dbfleet_trial value="
REFUSALS = (401, 403, 404)
MAX_RIGHTS = 200
"""Only so many rights are tried, because 2.x hashes the password for each request."""
DEFAULT_POLICY = u""
"""Stands for the default retention policy of a database, which a request need not name."""
V1_USERS = "/private/legacy/authorizations"
AUTHORIZATIONS = {store.TOKENS: "/api/v2/authorizations", store.V1_USERS: V1_USERS}

Right = collections.namedtuple("Right", ["user", "action", "database", "policy"])
"""Something that a user can do. action: READ or WRITE; or LOG_IN, which has no database and no policy."""
LiveRights = collections.namedtuple("LiveRights", ["needed", "granted"])
"""The rights in use on the live server, and those of them that rest on a grant or on being an administrator."""


def for_server(live, params):
    # type: (t.Any, dict[str, t.Any]) -> t.Any
    """Return the check for the live server's version. Call this before the clone."""
    if params["bolt_path"]:
        return Authorizations(live, params["exclude"])
    return Users(live, params)


def rights_in_use(metadata, usage, requires_login):
    # type: (dict[str, t.Any], dict[str, t.Any], bool) -> set[Right]
    """Return the rights that clients need, and that the live server gives them.

    metadata: a result of read_metadata. usage: what the server's logs show of its clients; it may be empty.
    """
    databases = [database for database in metadata["databases"] if database["name"] != INTERNAL]
    uses = []  # type: list[dict[str, t.Any]]
    if usage:
        uses = served(usage)
    saw_all_clients = bool(usage.get("sources")) and not usage.get("gaps")
    rights = set()  # type: set[Right]
    for user in metadata["users"]:
        granted = set(_granted(user, databases))
        if not saw_all_clients:
            rights.update(granted)
        for use in uses:
            if use["user"] == clean(user["name"]):
                rights.update(_used(user, use, databases, granted, requires_login))
    return rights


def _granted(user, databases):
    # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> t.Iterator[Right]
    """Yield each right of a user, on one retention policy of each database that has any."""
    for database in databases:
        if not database["retention_policies"]:
            continue
        for action in (READ, WRITE):
            if _may(user, action, database["name"]):
                yield Right(user["name"], action, database["name"], _any_policy(database))


def _used(user, use, databases, granted, requires_login):
    # type: (dict[str, t.Any], dict[str, t.Any], list[dict[str, t.Any]], set[Right], bool) -> list[Right]
    """Return the rights that one use needs. granted: the user's rights according to _granted."""
    if use["endpoint"] not in (routes.QUERY, routes.WRITE):  # the client findings cover the endpoints that need tokens
        return []
    action = WRITE if use["endpoint"] == routes.WRITE else READ
    if action == READ and requires_login and databases and not granted:
        return [Right(user["name"], LOG_IN, u"", u"")]
    if use["resource"]:
        allowed = databases
        if requires_login:
            allowed = [database for database in databases if _may(user, action, database["name"])]
        return [Right(user["name"], action, name, policy) for name, policy in _places(allowed, use["resource"])]

    # The log does not name the database, so it may be any that the user has a grant for.
    candidates = [right for right in granted if right.action == action]
    if candidates or requires_login:
        return candidates
    # Without authentication, the client has worked without any grant.
    with_policies = [database for database in databases if database["retention_policies"]]
    return [Right(user["name"], action, database["name"], _any_policy(database)) for database in with_policies]


def _places(databases, resource):
    # type: (list[dict[str, t.Any]], str) -> t.Iterator[tuple[str, str]]
    """Yield the names of the database and policy that a use calls DATABASE/POLICY, or only DATABASE."""
    for database in databases:
        for policy in database["retention_policies"]:
            if resource == clean(u"{0}/{1}".format(database["name"], policy["name"])):
                yield database["name"], policy["name"]
            elif resource == clean(database["name"]) and policy["default"]:
                yield database["name"], DEFAULT_POLICY


def _may(user, action, database_name):
    # type: (dict[str, t.Any], str, str) -> bool
    return bool(user["admin"]) or user["grants"].get(database_name) in (action, "ALL PRIVILEGES")


def _has_grant(users, right):
    # type: (list[dict[str, t.Any]], Right) -> bool
    """Return whether a right's user is an administrator, or has a grant for it.

    users: those of the API or of a meta.db, whose names are bytes on Python 2.
    """
    for user in users:
        if to_text(user["name"]) == right.user:
            grants = {to_text(name): privilege for name, privilege in user["grants"].items()}
            return _may(dict(user, grants=grants), right.action, right.database)
    return False


def _has_policy(databases, right):
    # type: (list[dict[str, t.Any]], Right) -> bool
    """Return whether the databases of a meta.db have the retention policy that a right refers to."""
    for database in databases:
        if to_text(database["name"]) == right.database:
            names = [to_text(policy["name"]) for policy in database["retention_policies"]]
            if right.policy == DEFAULT_POLICY:
                return to_text(database["default_policy"]) in names
            return right.policy in names
    return False


def _meta_db(directory):
    # type: (str) -> bytes
    return bytes(meta_file.content_of(os.path.join(directory, "meta.db")))


def _any_policy(database):
    # type: (dict[str, t.Any]) -> str
    """Return DEFAULT_POLICY if a database has one, or else the name of its first policy."""
    policies = database["retention_policies"]
    if any(policy["default"] for policy in policies):
        return DEFAULT_POLICY
    name = policies[0]["name"]  # type: str
    return name


def _requires_login(params):
    # type: (dict[str, t.Any]) -> bool
    """Return whether a server refuses a query without credentials."""
    return send(params, "GET", "/query", {"q": "SHOW DATABASES"}).status in (401, 403)


class Users(object):
    """The users of 1.x, on a trial server of 1.x or 2.x."""

    def __init__(self, live, params):
        # type: (t.Any, dict[str, t.Any]) -> None
        self._live = live
        self._params = params
        self._error = ""  # why the check has no evidence
        self._before = self._read_live_rights()
        self._cloned_meta_db = b""

    def note_clone(self, dirs):
        # type: (dict[str, str]) -> None
        """Keep the clone's meta.db. Call this before the trial server starts. dirs: the clone's parts."""
        self._cloned_meta_db = _meta_db(dirs["meta"])

    def _granted_since_clone(self, rights):
        # type: (list[Right]) -> list[Right]
        """Return those of some rights that the clone lacks only because of the moment at which it was made.

        That may have been between a REVOKE and a GRANT, or between a DROP and a CREATE.
        """
        current = _meta_db(os_path(self._params["meta_dir"]))
        if current == self._cloned_meta_db:
            return []
        # The server saves all of its metadata with each change, so a restart would no longer lose a grant.
        cloned = meta_file.parse_metastore(self._cloned_meta_db)
        lacking = []
        for right in self._before.granted.intersection(rights):
            if not _has_grant(cloned["users"], right) or not _has_policy(cloned["databases"], right):
                lacking.append(right)
        return lacking

    def _read_live_rights(self):
        # type: () -> LiveRights
        """Return the rights in use now. If the live server does not list its users, note the error and return none."""
        try:
            metadata = repeated(lambda: read_metadata(self._live))
        except QueryFailed as failure:
            self._error = "the running server does not list its users: " + failure.error
            return LiveRights(set(), set())
        needed = rights_in_use(metadata, self._params["usage"], _requires_login(self._params))
        granted = {right for right in needed if _has_grant(metadata["users"], right)}
        return LiveRights(needed, granted)

    def check(self, trial, params, version, outcome):
        # type: (t.Any, dict[str, t.Any], str, t.Any) -> None
        """Try the rights on the trial server, and add the result to an Outcome. params: those of the trial server.

        This changes the trial server's passwords, so it must be its last use.
        """
        if not self._params["conversion"] and not _requires_login(params):
            return
        rights = self._rights_to_try(outcome)
        refused = self._refused(trial, params, rights)
        if self._error:
            self._add_unknown(version, outcome)
        elif refused:
            message = "{0} refuses logins that work now: {1}".format(version, name_list(_sentences(refused), 10))
            remedy = 'on the running server, send GRANT READ, WRITE or ALL ON "DATABASE" TO "USER" for each'
            outcome.differs(ID, message, remedy)
        elif rights:
            users = {right.user for right in rights}
            outcome.holds(plural(len(users), "login"))

    def _rights_to_try(self, outcome):
        # type: (t.Any) -> list[Right]
        """Return the first MAX_RIGHTS rights in use, and report the others as not checked."""
        # Writes come first: a client that may not write loses data.
        writes = sorted(right for right in self._before.needed if right.action == WRITE)
        others = sorted(right for right in self._before.needed if right.action != WRITE)
        rights = writes + others
        untried_users = sorted({right.user for right in rights[MAX_RIGHTS:]})
        if untried_users:
            question = "all rights of the users " + name_list(untried_users, 3)
            outcome.not_checked(question, "only {0} are tried".format(MAX_RIGHTS))
        return rights[:MAX_RIGHTS]

    def _refused(self, trial, params, rights):
        # type: (t.Any, dict[str, t.Any], list[Right]) -> list[Right]
        """Return the rights that the trial server refuses although the live server still gives them."""
        try:
            session = _Session(trial, params)
            refused = [right for right in rights if not session.is_allowed(right)]
        except QueryFailed as failure:
            self._error = failure.error
            return []
        if not refused:
            return []
        still_needed = self._read_live_rights().needed
        granted_since_clone = self._granted_since_clone(refused)
        return [right for right in refused if right in still_needed and right not in granted_since_clone]

    def _add_unknown(self, version, outcome):
        # type: (str, t.Any) -> None
        """Report that the check has no evidence. That blocks only a conversion: nothing else rewrites the users."""
        question = "that the logins in use keep their rights on " + version
        if self._params["conversion"]:
            outcome.unknown("trial-logins-unchecked", question, self._error, "fix the cause and run again")
        else:
            outcome.not_checked(question, self._error)


def _sentences(rights):
    # type: (list[Right]) -> list[str]
    """Return what is refused in words, with one sentence for each user and action."""
    databases = collections.defaultdict(set)  # type: dict[tuple[str, str], set[str]]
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
    """Sends requests to a trial server as its users."""

    def __init__(self, trial, params):
        # type: (t.Any, dict[str, t.Any]) -> None
        self._trial = trial
        self._params = params
        self._passwords = {}  # type: dict[str, str]
        # A conversion turns each user into a v1 authorization, whose token is the user's name.
        self._authorization_ids = {}  # type: dict[str, str]
        if params["conversion"]:
            listed = trial.get(V1_USERS, "authorizations", ("id", "token")).get("authorizations") or []
            self._authorization_ids = {to_text(record["token"]): record["id"] for record in listed}
        elif params["username"]:  # the trial's own client keeps its password
            self._passwords[to_text(params["username"])] = params["password"]

    def is_allowed(self, right):
        # type: (Right) -> bool
        """Return whether the trial server gives a right. Raises QueryFailed if it neither allows nor refuses."""
        login = self._login(right.user)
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

    def _login(self, user):
        # type: (str) -> dict[str, str]
        """Return the headers that log a user in. The user gets a random password the first time."""
        if user not in self._passwords:
            password = uuid.uuid4().hex
            self._passwords[user] = password
            # A user that the trial server lacks gets none, and is then refused.
            if not self._params["conversion"]:
                self._set_user_password(user, password)
            elif user in self._authorization_ids:
                self._set_authorization_password(self._authorization_ids[user], password)
        return basic_auth(user, self._passwords[user])

    def _set_user_password(self, user, password):
        # type: (str, str) -> None
        try:
            self._trial.query(u"SET PASSWORD FOR {0} = {1}".format(quote(user), literal(password)))
        except QueryFailed as failure:
            if "user not found" not in failure.error:
                raise

    def _set_authorization_password(self, authorization_id, password):
        # type: (str, str) -> None
        headers = {"Authorization": "Token " + to_native(self._params["token"]), "Content-Type": "application/json"}
        path = "{0}/{1}/password".format(V1_USERS, authorization_id)
        body = to_bytes(json.dumps({"password": password}))
        response = send(self._params, "POST", path, body=body, headers=headers)
        if response.status != 204:
            raise QueryFailed("the trial server answered HTTP {0} to a new password".format(response.status))


class Authorizations(object):
    """The tokens and v1 authorizations of 2.x. excluded: the names of those whose loss is known."""

    def __init__(self, live, excluded):
        # type: (t.Any, list[str]) -> None
        self._live = live
        # The cause to report if there is nothing to compare. The operator token, at least, should be listed.
        self._gap = "the running server lists no active token"
        try:
            listed = _bucket_access(live)
        except QueryFailed as failure:
            listed = {}
            self._gap = "the running server does not list them: " + failure.error
        self._before = {name: access for name, access in listed.items() if name not in excluded}

    def note_clone(self, _dirs):
        # type: (dict[str, str]) -> None
        """Do nothing. A token's permissions never change, so the two readings of the live server suffice."""

    def check(self, trial, _params, version, outcome):
        # type: (t.Any, dict[str, t.Any], str, t.Any) -> None
        """Compare the trial server's authorizations with those of the live one, and add the result to an Outcome."""
        if not self._before:
            outcome.not_checked("that tokens keep their rights on " + version, self._gap)
            return
        in_trial = _bucket_access(trial)
        changed = [name for name, access in self._before.items() if in_trial.get(name) != access]
        if changed:
            after = _bucket_access(self._live)
            changed = [name for name in changed if after.get(name) == self._before[name]]
        if changed:
            message = "On {0}, these logins are gone, inactive, or have other rights: {1}"
            outcome.differs(ID, message.format(version, name_list(sorted(changed))), "give their clients new ones")
        else:
            outcome.holds(plural(len(self._before), "login"))


def _bucket_access(api):
    # type: (t.Any) -> dict[str, int]
    """Return a hash of the permissions on buckets of each active authorization, by its name."""
    access = {}
    for bucket, path in AUTHORIZATIONS.items():
        kind = store.LISTED[bucket]
        fields = ("id", store.TITLES[kind], "status", "permissions")
        records = api.get(path, "authorizations", fields).get("authorizations") or ()
        for record in records:
            if record.get("status") == "active":
                access[store.name_of(kind, record["id"], record)] = hash(_bucket_permissions(record))
    return access


def _bucket_permissions(record):
    # type: (dict[str, t.Any]) -> frozenset[tuple[str, t.Optional[str], t.Optional[str]]]
    """Return the action, organization and bucket of each of an authorization's permissions on buckets."""
    permissions = set()
    for permission in record.get("permissions") or ():
        resource = permission["resource"]
        if resource["type"] == "buckets":  # migrations add permissions of other types
            permissions.add((permission["action"], resource.get("orgID"), resource.get("id")))
    return frozenset(permissions)
