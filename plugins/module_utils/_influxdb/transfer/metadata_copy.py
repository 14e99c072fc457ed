# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates the databases, retention policies, users and continuous queries of one InfluxDB server on another one, or in a cluster.

Existing metadata is never reduced: a longer retention policy, for example, is kept and reported as different.

A server may accept a statement and store something else, so everything that was created is read back. The plan is then made again
from the target's answer: it must have no steps, and no difference that the target did not have before. Passwords cannot be read
back. They are tried, which shows a wrong one only if the target requires authentication.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from ansible.module_utils.common.text.converters import container_to_text, to_native, to_text

from ..._errors import FleetError, name_list
from ..api.metadata import INTERNAL, WRITE_LIMITS, WRITE_LIMITS_SINCE, read_metadata, version_tuple
from ..api.query import literal, quote
from ..metastore.completeness import nanoseconds
from .statements import same_query

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

PLACEHOLDER = u"dbfleet_placeholder"
"""Every new database gets a default retention policy. Dropping that one is the only way to have none."""
NONE = "NO PRIVILEGES"
"""The SHOW GRANTS entry for a database after all privileges were revoked."""
PAUSES = (0.5, 2.0)
"""Seconds before a mismatch is read again. Behind a load balancer, the response may come from a data node that lags."""

Step = collections.namedtuple("Step", ["description", "statement"])
"""The statement may hold a password, so messages use the description."""


def copy_metadata(params, client, check_mode, sleep=time.sleep):
    # type: (Found, Any, bool, Callable[[float], Any]) -> Found
    """Return the result of influxdb_metadata."""
    # Python 2.7 passes bytes, which do not compare equal to the server's text.
    wanted, passwords = container_to_text(params["metadata"]), container_to_text(params["passwords"])
    existing = read_metadata(client)
    plan = _plan(wanted, existing, passwords, params, client)
    if plan.steps and not check_mode:
        for step in plan.steps:
            client.execute(step.statement, step.description)
        _require_stored(plan, lambda: _plan(wanted, read_metadata(client), passwords, params, client), client, sleep)
    namesakes = {}
    for name, grants in plan.namesakes.items():
        namesakes[to_native(name)] = _native(grants)
    return {
        "changed": bool(plan.steps),
        "databases": _native(database["name"] for database in existing["databases"]),
        "made": _native(step.description for step in plan.steps),
        "different": _native(plan.different),
        "without_password": _native(plan.without_password),
        "namesakes": namesakes,
    }


def _require_stored(executed, plan_again, client, sleep):
    # type: (Plan, Callable[[], Plan], Any, Callable[[float], Any]) -> None
    """Fail unless the target now has what the executed plan was to create."""
    remaining = plan_again()
    for pause in PAUSES:
        if _mismatches(executed, remaining):
            sleep(pause)
            remaining = plan_again()
    mismatches = _mismatches(executed, remaining)
    if not mismatches:
        return

    remedy = "see the target's log, correct that there, and run again"
    # An altered query would write wrong values, and the next run would take it for one that somebody else created.
    for database, name in sorted(remaining.altered_queries & executed.created_queries):
        client.execute(
            u"DROP CONTINUOUS QUERY {0} ON {1}".format(quote(name), quote(database)),
            "the removal of a continuous query",
        )
        remedy = (
            "such a query was dropped again. Create it on the target in a form that is stored correctly, and run again"
        )
    message = "The target accepted the statements, but stores something else: {0}".format(
        name_list(_native(mismatches))
    )
    raise FleetError(message, remedy=remedy, reason="metadata-differs", changed=True)


def _mismatches(executed, remaining):
    # type: (Plan, Plan) -> List[str]
    missing = [u"{0} is missing".format(step.description) for step in remaining.steps]
    return missing + [sentence for sentence in remaining.different if sentence not in executed.different]


def require_logins(made, params, connect):
    # type: (List[str], Found, Callable[[Found], Any]) -> None
    """Fail unless the target takes the password of each user that was created. made: that key of copy_metadata's result."""
    refused = []
    for name, password in sorted(params["passwords"].items()):
        if "user {0}".format(to_native(name)) not in made:
            continue
        if not connect(dict(params, username=name, password=to_text(password))).accepts_login():
            refused.append(to_native(name))
    if refused:
        message = "These users were created, but the target refuses their passwords: {0}".format(name_list(refused))
        raise FleetError(
            message, remedy="set them there with SET PASSWORD, and run again", reason="metadata-differs", changed=True
        )


def _native(texts):
    # type: (Iterable[str]) -> List[str]
    return [to_native(text) for text in texts]


def _plan(wanted, existing, passwords, params, client):
    # type: (Found, Found, Dict[str, str], Found, Any) -> Plan
    """Return the plan that gives a target with the existing metadata the wanted metadata."""
    plan = Plan(existing, params["replication"], passwords)
    for database in wanted["databases"]:
        if database["name"] == INTERNAL:
            continue
        plan.database(database)
        for policy, key in _write_limits(database):
            is_supported = version_tuple(client.ping()["version"]) >= WRITE_LIMITS_SINCE
            plan.write_limit(database["name"], policy, key, is_supported, params["write_limits"])
        if params["continuous_queries"]:
            plan.continuous_queries(database, client.parse_error)
    databases = {database["name"] for database in wanted["databases"]}
    for user in wanted["users"]:
        plan.user(user, databases)
    return plan


def unconfirmed(namesakes, params, connect):
    # type: (Found, Found, Callable[[Found], Any]) -> Found
    """Return the namesakes that may be other people: all but those whose given password the target takes."""
    logins = {
        to_native(name): dict(params, username=name, password=to_text(text))
        for name, text in params["passwords"].items()
    }
    return {
        name: grants
        for name, grants in namesakes.items()
        if name not in logins or not connect(logins[name]).accepts_login()
    }


def _write_limits(database):
    # type: (Found) -> List[Tuple[Found, str]]
    """Return the policy and the key of each write limit that is set."""
    limits = []
    for policy in database["retention_policies"]:
        limits += [(policy, key) for key in sorted(WRITE_LIMITS) if _limit(policy, key)]
    return limits


def _default_policy(policies):
    # type: (Iterable[Found]) -> str
    """Return the name of the default retention policy, or an empty string."""
    return next((policy["name"] for policy in policies if policy["default"]), u"")


def _limit(policy, key):
    # type: (Found, str) -> int
    return nanoseconds(policy.get(key) or "0s")


class Plan(object):
    """The statements that give the target the source's metadata.

    different: the differences that the steps leave. namesakes: the grants that each existing user gains.
    created_queries and altered_queries: database and name of those that the target lacks, and has with another meaning.
    """

    def __init__(self, existing, replication, passwords):
        # type: (Found, int, Dict[str, str]) -> None
        """existing: the target's metadata; replication: the replication factor, 0 for the source's."""
        self.steps = []  # type: List[Step]
        self.different = []  # type: List[str]
        self.without_password = []  # type: List[str]
        self.namesakes = {}  # type: Dict[str, List[str]]
        self.created_queries = set()  # type: Set[Tuple[str, str]]
        self.altered_queries = set()  # type: Set[Tuple[str, str]]
        self._databases = {database["name"]: database for database in existing["databases"]}
        self._users = {user["name"]: user for user in existing["users"]}
        self._replication = replication
        self._passwords = passwords

    def _add(self, description, statement):
        # type: (str, str) -> None
        self.steps.append(Step(description, statement))

    def database(self, wanted):
        # type: (Found) -> None
        """A database comes with its default policy, so that no client finds it without one."""
        name = wanted["name"]
        what = u"database {0}".format(name)
        policies = wanted["retention_policies"]
        if name not in self._databases:
            default = [policy for policy in policies if policy["default"]]
            text = u"CREATE DATABASE " + quote(name)
            if default:
                text += u" WITH {0} NAME {1}".format(self._clauses(default[0]), quote(default[0]["name"]))
                self._add(what, text)
            else:
                drop = u"DROP RETENTION POLICY {0} ON {1}".format(PLACEHOLDER, quote(name))
                self._add(what, text + u" WITH NAME " + PLACEHOLDER)
                self._add(u"no default retention policy for " + what, drop)
            known = {policy["name"]: policy for policy in default}
        else:
            known = {policy["name"]: policy for policy in self._databases[name]["retention_policies"]}
            self._report_default(what, policies, known)
        for policy in policies:
            self._policy(name, policy, known.get(policy["name"]))

    def _report_default(self, what, policies, known):
        # type: (str, List[Found], Dict[str, Found]) -> None
        wanted, existing = _default_policy(policies), _default_policy(known.values())
        if wanted != existing:
            sentence = u"the default retention policy of {0} is {1} and not {2}"
            self.different.append(sentence.format(what, existing or u"none", wanted or u"none"))

    def _clauses(self, policy):
        # type: (Found) -> str
        terms = u"DURATION {0} REPLICATION {1}".format(
            _duration(nanoseconds(policy["duration"])), self._replicas(policy)
        )
        group = policy["shard_group_duration"]
        return terms + (u" SHARD DURATION " + _duration(nanoseconds(group)) if group else u"")

    def _replicas(self, policy):
        # type: (Found) -> int
        return self._replication or policy["replica_n"]

    def _policy(self, database, wanted, existing):
        # type: (str, Found, Optional[Found]) -> None
        what = u"retention policy {0} of database {1}".format(wanted["name"], database)
        place = u"RETENTION POLICY {0} ON {1} ".format(quote(wanted["name"]), quote(database))
        if existing is None:
            self._add(what, u"CREATE " + place + self._clauses(wanted))
            return
        if existing is wanted:
            return
        longer, shorter = nanoseconds(wanted["duration"]), nanoseconds(existing["duration"])
        if shorter and (not longer or longer > shorter):
            self._add(u"duration of " + what, u"ALTER {0}DURATION {1}".format(place, _duration(longer)))
        elif longer != shorter:
            self.different.append(
                u"{0} keeps points for {1} and not {2}".format(what, existing["duration"], wanted["duration"])
            )
        group, existing_group = wanted["shard_group_duration"], existing["shard_group_duration"]
        if group and existing_group and nanoseconds(group) != nanoseconds(existing_group):
            self.different.append(u"{0} has the shard duration {1} and not {2}".format(what, existing_group, group))
        if existing["replica_n"] < self._replicas(wanted):
            self._add(u"replication of " + what, u"ALTER {0}REPLICATION {1}".format(place, self._replicas(wanted)))

    def write_limit(self, database, wanted, key, is_supported, is_due):
        # type: (str, Found, str, bool, bool) -> None
        """A limit would reject the transfer's old and future-dated points, so it is only due after the last transfer."""
        clause = u"{0} LIMIT {1}".format(key.partition("_")[0].upper(), _duration(_limit(wanted, key)))
        what = u"{0} of retention policy {1} of database {2}".format(clause, wanted["name"], database)
        policies = self._databases.get(database, {}).get("retention_policies", [])
        current = sum(_limit(policy, key) for policy in policies if policy["name"] == wanted["name"])
        if not is_supported:
            self.different.append(what + u" is not copied: it needs InfluxDB 1.12")
        elif current not in (0, _limit(wanted, key)):
            self.different.append(u"{0} is not copied: the target has {1}".format(what, _duration(current)))
        elif is_due and not current:
            self._add(
                what, u"ALTER RETENTION POLICY {0} ON {1} {2}".format(quote(wanted["name"]), quote(database), clause)
            )

    def continuous_queries(self, wanted, parse_error):
        # type: (Found, Callable[[str], str]) -> None
        """A query is stored without optional quotes, so a keyword of another version can make it invalid."""
        existing = self._databases.get(wanted["name"], {"continuous_queries": []})["continuous_queries"]
        known = {query["name"]: query["query"] for query in existing}
        for query in wanted["continuous_queries"]:
            what = u"continuous query {0} of database {1}".format(query["name"], wanted["name"])
            error = query["name"] not in known and parse_error(query["query"])
            if error:
                self.different.append(u"{0} is not copied: {1}".format(what, to_text(error)))
            elif query["name"] not in known:
                self._add(what, query["query"])
                self.created_queries.add((wanted["name"], query["name"]))
            elif not same_query(
                query["query"], known[query["name"]], wanted["name"], _default_policy(wanted["retention_policies"])
            ):
                self.different.append(u"{0} has a different query: {1}".format(what, known[query["name"]]))
                self.altered_queries.add((wanted["name"], query["name"]))

    def user(self, wanted, databases):
        # type: (Found, Any) -> None
        """InfluxQL neither shows nor accepts a password hash."""
        name = wanted["name"]
        what = u"user {0}".format(name)
        existing = self._users.get(name)
        if existing is None and name not in self._passwords:
            self.without_password.append(name)
            return
        if existing is None:
            text = u"CREATE USER {0} WITH PASSWORD {1}".format(quote(name), literal(to_text(self._passwords[name])))
            self._add(what, text + (u" WITH ALL PRIVILEGES" if wanted["admin"] else u""))
        elif existing["admin"] != wanted["admin"]:
            self.different.append(u"{0} is {1} administrator".format(what, u"an" if existing["admin"] else u"not an"))
        gained = []  # type: List[str]
        if existing is not None:
            self.namesakes[name] = gained
        has = (existing or {"grants": {}})["grants"]
        for database in sorted(databases.intersection(wanted["grants"])):
            right, other = wanted["grants"][database], has.get(database, NONE)
            if right not in (other, NONE) and other == NONE:
                text = u"GRANT {0} ON {1} TO {2}".format(right, quote(database), quote(name))
                self._add(u"{0} for {1} on database {2}".format(right, what, database), text)
                gained.append(u"{0} on {1}".format(right, database))
            elif right != other:
                self.different.append(u"{0} has {1} on database {2} and not {3}".format(what, other, database, right))


def _duration(duration):
    # type: (int) -> str
    """Format nanoseconds as an InfluxQL duration; 0 is infinite."""
    if not duration:
        return u"INF"
    if duration % 10**9:
        return u"{0}ns".format(duration)
    return u"{0}s".format(duration // 10**9)
