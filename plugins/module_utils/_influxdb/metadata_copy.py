# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the databases, retention policies, users and continuous queries of one InfluxDB server on another one, or in a cluster.

Only adds. What is there and would have to give something up, such as a retention policy that keeps points longer, stays and is told.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import container_to_text, to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.client import literal, quote
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import INTERNAL, read_metadata
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore.completeness import nanoseconds

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
    Step = Tuple[str, str]
except ImportError:  # Python 2.7 on the node has no typing
    pass

PLACEHOLDER = u"dbfleet_placeholder"
"""Every new database gets a default retention policy. Dropping that one is the only way to have none."""
NONE = "NO PRIVILEGES"
"""What SHOW GRANTS says of a database on which everything was revoked."""


def copy_metadata(params, client, check_mode):
    # type: (Found, Any, bool) -> Found
    """What influxdb_metadata returns."""
    # Python 2.7 hands over bytes, which are not equal to the text that the server sends.
    wanted, passwords = container_to_text(params["metadata"]), container_to_text(params["passwords"])
    there = read_metadata(client)
    plan = Plan(there, params["replication"], passwords)
    for database in wanted["databases"]:
        if database["name"] != INTERNAL:
            plan.database(database)
            if params["continuous_queries"]:
                plan.continuous_queries(database)
    databases = {database["name"] for database in wanted["databases"]}
    for user in wanted["users"]:
        plan.user(user, databases)
    for what, text in plan.steps:
        if not check_mode:
            client.execute(text, what)
    return {
        "changed": bool(plan.steps),
        "databases": [to_native(database["name"]) for database in there["databases"]],
        "made": [to_native(what) for what, _text in plan.steps],
        "different": [to_native(sentence) for sentence in plan.different],
        "without_password": [to_native(name) for name in plan.without_password],
    }


class Plan(object):
    """Statements that are missing for a server to have what another one has.

    steps: what each of them makes, and its text, which may hold a password.
    """

    def __init__(self, there, replication, passwords):
        # type: (Found, int, Dict[str, str]) -> None
        """there: the server's metadata; replication: the number of copies that retention policies want, 0 for that of the other server."""
        self.steps = []  # type: List[Step]
        self.different = []  # type: List[str]
        self.without_password = []  # type: List[str]
        self._databases = {database["name"]: database for database in there["databases"]}
        self._users = {user["name"]: user for user in there["users"]}
        self._replication = replication
        self._passwords = passwords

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
                text += u" WITH {0} NAME {1}".format(self._terms(default[0]), quote(default[0]["name"]))
                self.steps.append((what, text))
            else:
                drop = u"DROP RETENTION POLICY {0} ON {1}".format(PLACEHOLDER, quote(name))
                self.steps += [(what, text + u" WITH NAME " + PLACEHOLDER), (u"no default retention policy for " + what, drop)]
            known = {policy["name"]: policy for policy in default}
        else:
            known = {policy["name"]: policy for policy in self._databases[name]["retention_policies"]}
            self._tell_default(what, policies, known)
        for policy in policies:
            self._policy(name, policy, known.get(policy["name"]))

    def _tell_default(self, what, policies, known):
        # type: (str, List[Found], Dict[str, Found]) -> None
        defaults = [[policy["name"] for policy in some if policy["default"]] for some in (policies, known.values())]
        if defaults[0] != defaults[1]:
            names = [u"".join(names) or u"none" for names in defaults]
            self.different.append(u"the default retention policy of {0} is {2} and not {1}".format(what, *names))

    def _terms(self, policy):
        # type: (Found) -> str
        terms = u"DURATION {0} REPLICATION {1}".format(_shown(nanoseconds(policy["duration"])), self._copies(policy))
        group = policy["shard_group_duration"]
        return terms + (u" SHARD DURATION " + _shown(nanoseconds(group)) if group else u"")

    def _copies(self, policy):
        # type: (Found) -> int
        return self._replication or policy["replica_n"]

    def _policy(self, database, wanted, there):
        # type: (str, Found, Optional[Found]) -> None
        what = u"retention policy {0} of database {1}".format(wanted["name"], database)
        place = u"RETENTION POLICY {0} ON {1} ".format(quote(wanted["name"]), quote(database))
        if there is None:
            self.steps.append((what, u"CREATE " + place + self._terms(wanted)))
            return
        if there is wanted:
            return
        longer, shorter = nanoseconds(wanted["duration"]), nanoseconds(there["duration"])
        if shorter and (not longer or longer > shorter):
            self.steps.append((u"duration of " + what, u"ALTER {0}DURATION {1}".format(place, _shown(longer))))
        elif longer != shorter:
            self.different.append(u"{0} keeps points for {1} and not {2}".format(what, there["duration"], wanted["duration"]))
        if there["replica_n"] < self._copies(wanted):
            self.steps.append((u"replication of " + what, u"ALTER {0}REPLICATION {1}".format(place, self._copies(wanted))))

    def continuous_queries(self, wanted):
        # type: (Found) -> None
        there = self._databases.get(wanted["name"], {"continuous_queries": []})["continuous_queries"]
        known = {query["name"]: query["query"] for query in there}
        for query in wanted["continuous_queries"]:
            what = u"continuous query {0} of database {1}".format(query["name"], wanted["name"])
            if query["name"] not in known:
                self.steps.append((what, query["query"]))
            elif query["query"] != known[query["name"]]:
                self.different.append(u"{0} has another text".format(what))

    def user(self, wanted, databases):
        # type: (Found, Any) -> None
        """InfluxQL neither shows nor accepts a password hash."""
        name = wanted["name"]
        what = u"user {0}".format(name)
        there = self._users.get(name)
        if there is None and name not in self._passwords:
            self.without_password.append(name)
            return
        if there is None:
            text = u"CREATE USER {0} WITH PASSWORD {1}".format(quote(name), literal(self._passwords[name]))
            self.steps.append((what, text + (u" WITH ALL PRIVILEGES" if wanted["admin"] else u"")))
        elif there["admin"] != wanted["admin"]:
            self.different.append(u"{0} is {1} administrator".format(what, u"an" if there["admin"] else u"no"))
        has = (there or {"grants": {}})["grants"]
        for database in sorted(databases.intersection(wanted["grants"])):
            right, other = wanted["grants"][database], has.get(database, NONE)
            if right not in (other, NONE) and other == NONE:
                text = u"GRANT {0} ON {1} TO {2}".format(right, quote(database), quote(name))
                self.steps.append((u"{0} for {1} on database {2}".format(right, what, database), text))
            elif right != other:
                self.different.append(u"{0} has {1} on database {2} and not {3}".format(what, other, database, right))


def _shown(duration):
    # type: (int) -> str
    """A duration in nanoseconds, as InfluxQL has it; 0 is for ever."""
    return u"{0}s".format(duration // 10**9) if duration else u"INF"
