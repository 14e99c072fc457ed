# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates the databases, retention policies, users and continuous queries of one InfluxDB server on another target.

Existing metadata is never reduced: a longer retention policy, for example, is kept and reported as different. A shorter
one is extended. A new user is created only if the caller has a password for it.

A server may accept a statement and store something else, so everything that was created is read back. The plan is then
made again from the target's response: it must have no steps, and no difference that the target did not have before.
Passwords cannot be read back. They are tried, which shows a wrong one only if the target requires authentication.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from ansible.module_utils.common.text.converters import container_to_text, to_native, to_text

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._version_rules.influxdb import POLICY_WRITE_LIMITS
from ..api.metadata import INTERNAL, WRITE_LIMITS, read_metadata, version_tuple
from ..api.query import literal, quote
from ..api.rounding import rounding
from ..metastore.completeness import nanoseconds
from .statements import same_query

Found = t.Dict[str, t.Any]

PLACEHOLDER = u"dbfleet_placeholder"
"""Every new database gets a default retention policy. Dropping that one is the only way to have none."""
NONE = "NO PRIVILEGES"
"""The SHOW GRANTS entry for a database after all privileges were revoked."""
PAUSES = (0.5, 2.0)
"""Seconds before a mismatch is read again. Behind a load balancer, the response may come from a data node that lags."""

Step = collections.namedtuple("Step", ["description", "statement"])
"""The statement may hold a password, so messages use the description."""


def copy_metadata(params, client, check_mode, sleep=time.sleep):
    # type: (Found, t.Any, bool, t.Callable[[float], t.Any]) -> Found
    """Return the result of influxdb_metadata."""
    # Python 2.7 passes bytes, which do not compare equal to the server's text.
    wanted = container_to_text(params["metadata"])
    passwords = container_to_text(params["passwords"])
    existing = read_metadata(client)
    plan = _plan(wanted, existing, passwords, params, client)

    def plan_again():
        # type: () -> Plan
        return _plan(wanted, read_metadata(client), passwords, params, client)

    if plan.steps and not check_mode:
        for step in plan.steps:
            client.execute(step.statement, step.description)
        _require_stored(plan, plan_again, client, sleep)
    namesakes = {}
    for name, grants in plan.namesakes.items():
        namesakes[to_native(name)] = _native(grants)
    incompatible = {to_native(subject): to_native(sentence) for subject, sentence in plan.incompatible.items()}
    return {
        "changed": bool(plan.steps),
        "databases": _native(database["name"] for database in existing["databases"]),
        "made": _native(step.description for step in plan.steps),
        "different": _native(plan.different),
        "incompatible": incompatible,
        "without_password": _native(plan.without_password),
        "namesakes": namesakes,
    }


def _require_stored(executed, plan_again, client, sleep):
    # type: (Plan, t.Callable[[], Plan], t.Any, t.Callable[[float], t.Any]) -> None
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
        statement = u"DROP CONTINUOUS QUERY {0} ON {1}".format(quote(name), quote(database))
        client.execute(statement, "the removal of a continuous query")
        remedy = (
            "such a query was dropped again. Create it on the target in a form that is stored correctly, and run again"
        )
    names = name_list(_native(mismatches))
    message = "The target accepted the statements, but stores something else: {0}".format(names)
    raise FleetError(message, remedy=remedy, reason="metadata-differs", changed=True)


def _mismatches(executed, remaining):
    # type: (Plan, Plan) -> list[str]
    """Return the steps that are still due after a plan was executed, and the differences that are new."""
    missing = [u"{0} is missing".format(step.description) for step in remaining.steps]
    new_differences = [sentence for sentence in remaining.different if sentence not in executed.different]
    return missing + new_differences


def require_logins(made, params, connect):
    # type: (list[str], Found, t.Callable[[Found], t.Any]) -> None
    """Fail unless the target takes the password of each user that was created. made: from copy_metadata's result."""
    refused = []
    for name, password in sorted(params["passwords"].items()):
        if "user {0}".format(to_native(name)) not in made:
            continue
        if not connect(dict(params, username=name, password=to_text(password))).accepts_login():
            refused.append(to_native(name))
    if refused:
        message = "These users were created, but the target refuses their passwords: {0}".format(name_list(refused))
        remedy = "set them there with SET PASSWORD, and run again"
        raise FleetError(message, remedy=remedy, reason="metadata-differs", changed=True)


def _native(texts):
    # type: (t.Iterable[str]) -> list[str]
    return [to_native(text) for text in texts]


def _plan(wanted, existing, passwords, params, client):
    # type: (Found, Found, dict[str, str], Found, t.Any) -> Plan
    """Return the plan that gives a target with the existing metadata the wanted metadata."""
    plan = Plan(existing, params["replication"], passwords)
    for database in wanted["databases"]:
        if database["name"] == INTERNAL:
            continue
        plan.add_database(database)
        for policy, key in _write_limits(database):
            is_supported = POLICY_WRITE_LIMITS.applies_to(version_tuple(client.ping()["version"]))
            plan.add_write_limit(database["name"], policy, key, is_supported, params["write_limits"])
        if params["continuous_queries"]:
            plan.add_continuous_queries(database, client)
    databases = {database["name"] for database in wanted["databases"]}
    for user in wanted["users"]:
        plan.add_user(user, databases)
    return plan


def unconfirmed(namesakes, params, connect):
    # type: (Found, Found, t.Callable[[Found], t.Any]) -> Found
    """Return the namesakes that may be other people: all but those whose given password the target takes."""
    logins = {}
    for name, password in params["passwords"].items():
        logins[to_native(name)] = dict(params, username=name, password=to_text(password))
    strangers = {}
    for name, grants in namesakes.items():
        is_confirmed = name in logins and connect(logins[name]).accepts_login()
        if not is_confirmed:
            strangers[name] = grants
    return strangers


def _write_limits(database):
    # type: (Found) -> list[tuple[Found, str]]
    """Return the policy and the key of each write limit that is set."""
    limits = []
    for policy in database["retention_policies"]:
        limits += [(policy, key) for key in sorted(WRITE_LIMITS) if _limit(policy, key)]
    return limits


def _default_policy(policies):
    # type: (t.Iterable[Found]) -> str
    """Return the name of the default retention policy, or an empty string."""
    for policy in policies:
        if policy["default"]:
            return policy["name"]
    return u""


def _limit(policy, key):
    # type: (Found, str) -> int
    """Return a write limit of a policy in nanoseconds; 0 if it has none."""
    return nanoseconds(policy.get(key) or "0s")


class Plan(object):
    """The statements that give the target the source's metadata.

    different: the differences that the steps leave.
    incompatible: by subject, those of them that change what clients get. A longer retention, for example, does not.
    without_password: the users that cannot be created.
    namesakes: the users that the target already has, each with the grants that it gains.
    created_queries: database and name of the continuous queries that the target lacks.
    altered_queries: those that it has with another meaning.
    """

    def __init__(self, existing, replication, passwords):
        # type: (Found, int, dict[str, str]) -> None
        """existing: the target's metadata; replication: the replication factor, 0 for the source's."""
        self.steps = []  # type: list[Step]
        self.different = []  # type: list[str]
        self.incompatible = {}  # type: dict[str, str]
        self.without_password = []  # type: list[str]
        self.namesakes = {}  # type: dict[str, list[str]]
        self.created_queries = set()  # type: set[tuple[str, str]]
        self.altered_queries = set()  # type: set[tuple[str, str]]
        self._databases = {database["name"]: database for database in existing["databases"]}
        self._users = {user["name"]: user for user in existing["users"]}
        self._replication = replication
        self._passwords = passwords

    def _add_step(self, description, statement):
        # type: (str, str) -> None
        self.steps.append(Step(description, statement))

    def _add_incompatibility(self, subject, sentence):
        # type: (str, str) -> None
        self.different.append(sentence)
        self.incompatible[subject] = sentence

    def add_database(self, wanted):
        # type: (Found) -> None
        """Plan a database of the source with its retention policies."""
        name = wanted["name"]
        policies = wanted["retention_policies"]
        if name not in self._databases:
            self._create_database(name, policies)
            return
        existing = {policy["name"]: policy for policy in self._databases[name]["retention_policies"]}
        self._compare_default(name, _default_policy(policies), _default_policy(existing.values()))
        for policy in policies:
            if policy["name"] in existing:
                self._extend_policy(name, policy, existing[policy["name"]])
            else:
                self._create_policy(name, policy)

    def _create_database(self, name, policies):
        # type: (str, list[Found]) -> None
        description = u"database {0}".format(name)
        create = u"CREATE DATABASE " + quote(name)
        defaults = [policy for policy in policies if policy["default"]]
        if defaults:
            # A database comes with its default policy, so that no client finds it without one.
            default = defaults[0]
            clauses = u" WITH {0} NAME {1}".format(self._clauses(default), quote(default["name"]))
            self._add_step(description, create + clauses)
        else:
            drop = u"DROP RETENTION POLICY {0} ON {1}".format(PLACEHOLDER, quote(name))
            self._add_step(description, create + u" WITH NAME " + PLACEHOLDER)
            self._add_step(u"no default retention policy for " + description, drop)
        for policy in policies:
            if not policy["default"]:
                self._create_policy(name, policy)

    def _compare_default(self, database, wanted, existing):
        # type: (str, str, str) -> None
        if wanted != existing:
            subject = u"the default retention policy of database {0}".format(database)
            sentence = u"{0} is {1} and not {2}".format(subject, existing or u"none", wanted or u"none")
            self._add_incompatibility(subject, sentence)

    def _clauses(self, policy):
        # type: (Found) -> str
        """Return the clauses that create a retention policy with its properties."""
        duration = _duration(nanoseconds(policy["duration"]))
        clauses = u"DURATION {0} REPLICATION {1}".format(duration, self._replication_of(policy))
        if policy["shard_group_duration"]:
            clauses += u" SHARD DURATION " + _duration(nanoseconds(policy["shard_group_duration"]))
        return clauses

    def _replication_of(self, policy):
        # type: (Found) -> int
        return self._replication or policy["replica_n"]

    def _create_policy(self, database, wanted):
        # type: (str, Found) -> None
        statement = u"CREATE {0} {1}".format(_policy_clause(database, wanted), self._clauses(wanted))
        self._add_step(_describe_policy(database, wanted), statement)

    def _extend_policy(self, database, wanted, existing):
        # type: (str, Found, Found) -> None
        """Raise a policy's duration and replication to the wanted ones. Report other durations that differ."""
        description = _describe_policy(database, wanted)
        alter = u"ALTER " + _policy_clause(database, wanted)

        wanted_duration = nanoseconds(wanted["duration"])
        existing_duration = nanoseconds(existing["duration"])
        if _is_longer(wanted_duration, existing_duration):
            self._add_step(u"duration of " + description, u"{0} DURATION {1}".format(alter, _duration(wanted_duration)))
        elif wanted_duration != existing_duration:
            sentence = u"{0} keeps points for {1} and not {2}"
            self.different.append(sentence.format(description, existing["duration"], wanted["duration"]))

        wanted_shards = wanted["shard_group_duration"]
        existing_shards = existing["shard_group_duration"]
        if wanted_shards and existing_shards and nanoseconds(wanted_shards) != nanoseconds(existing_shards):
            sentence = u"{0} has the shard duration {1} and not {2}"
            self.different.append(sentence.format(description, existing_shards, wanted_shards))

        replication = self._replication_of(wanted)
        if existing["replica_n"] < replication:
            self._add_step(u"replication of " + description, u"{0} REPLICATION {1}".format(alter, replication))

    def add_write_limit(self, database, wanted, key, is_supported, is_due):
        # type: (str, Found, str, bool, bool) -> None
        """Plan one write limit of a policy, unless the target has its own.

        A limit would reject the transfer's old and future-dated points, so it is only due after the last transfer.
        """
        limit = _limit(wanted, key)
        direction, _underscore, _rest = key.partition("_")  # past or future
        clause = u"{0} LIMIT {1}".format(direction.upper(), _duration(limit))
        description = u"{0} of {1}".format(clause, _describe_policy(database, wanted))
        current = self._existing_limit(database, wanted["name"], key)
        if not is_supported:
            self._add_incompatibility(description, description + u" is not copied: it needs InfluxDB 1.12")
        elif current and current != limit:
            sentence = u"{0} is not copied: the target has {1}".format(description, _duration(current))
            self._add_incompatibility(description, sentence)
        elif is_due and not current:
            self._add_step(description, u"ALTER {0} {1}".format(_policy_clause(database, wanted), clause))

    def _existing_limit(self, database, policy_name, key):
        # type: (str, str, str) -> int
        if database in self._databases:
            for policy in self._databases[database]["retention_policies"]:
                if policy["name"] == policy_name:
                    return _limit(policy, key)
        return 0

    def add_continuous_queries(self, wanted, client):
        # type: (Found, t.Any) -> None
        """Plan the continuous queries of a database, except those that the target cannot parse or would round."""
        database = wanted["name"]
        existing = {}
        if database in self._databases:
            existing = {query["name"]: query["query"] for query in self._databases[database]["continuous_queries"]}
        for query in wanted["continuous_queries"]:
            name = query["name"]
            description = u"continuous query {0} of database {1}".format(name, database)
            if name in existing:
                default_policy = _default_policy(wanted["retention_policies"])
                if not same_query(query["query"], existing[name], database, default_policy):
                    sentence = u"{0} has a different query: {1}, and not {2}"
                    self._add_incompatibility(description, sentence.format(description, existing[name], query["query"]))
                    self.altered_queries.add((database, name))
                continue
            # A query is stored without optional quotes, so a keyword of another version can make it invalid.
            error = client.parse_error(query["query"]) or rounding(client, query["query"])
            if error:
                self._add_incompatibility(description, u"{0} is not copied: {1}".format(description, to_text(error)))
            else:
                self._add_step(description, query["query"])
                self.created_queries.add((database, name))

    def add_user(self, wanted, databases):
        # type: (Found, set[str]) -> None
        """Plan a user, with its grants on these databases."""
        name = wanted["name"]
        if name in self._users:
            existing = self._users[name]
            if existing["admin"] != wanted["admin"]:
                article = u"an" if existing["admin"] else u"not an"
                subject = u"user {0}".format(name)
                self._add_incompatibility(subject, u"{0} is {1} administrator".format(subject, article))
            self.namesakes[name] = self._grant(wanted, existing["grants"], databases)
        elif name in self._passwords:
            password = literal(to_text(self._passwords[name]))
            statement = u"CREATE USER {0} WITH PASSWORD {1}".format(quote(name), password)
            if wanted["admin"]:
                statement += u" WITH ALL PRIVILEGES"
            self._add_step(u"user {0}".format(name), statement)
            self._grant(wanted, {}, databases)
        else:
            # InfluxQL neither shows nor accepts a password hash.
            self.without_password.append(name)

    def _grant(self, user, existing_grants, databases):
        # type: (Found, dict[str, str], set[str]) -> list[str]
        """Plan a user's grants where it has no privilege yet, and return them. Report any other difference."""
        name = user["name"]
        gained = []
        for database in sorted(databases.intersection(user["grants"])):
            wanted = user["grants"][database]
            existing = existing_grants.get(database, NONE)
            if wanted == existing:
                continue
            if existing == NONE:
                statement = u"GRANT {0} ON {1} TO {2}".format(wanted, quote(database), quote(name))
                self._add_step(u"{0} for user {1} on database {2}".format(wanted, name, database), statement)
                gained.append(u"{0} on {1}".format(wanted, database))
            else:
                sentence = u"user {0} has {1} on database {2} and not {3}"
                subject = u"user {0} on database {1}".format(name, database)
                self._add_incompatibility(subject, sentence.format(name, existing, database, wanted))
        return gained


def _describe_policy(database, policy):
    # type: (str, Found) -> str
    return u"retention policy {0} of database {1}".format(policy["name"], database)


def _policy_clause(database, policy):
    # type: (str, Found) -> str
    return u"RETENTION POLICY {0} ON {1}".format(quote(policy["name"]), quote(database))


def _is_longer(duration, other):
    # type: (int, int) -> bool
    """Return whether one duration keeps points longer than another; 0 is infinite."""
    if not other:
        return False
    return not duration or duration > other


def _duration(duration):
    # type: (int) -> str
    """Format nanoseconds as an InfluxQL duration; 0 is infinite."""
    if not duration:
        return u"INF"
    if duration % 10**9:
        return u"{0}ns".format(duration)
    return u"{0}s".format(duration // 10**9)
