# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides what another version does with each use of a server, and which settings the client then needs.

A use is one kind of request by one client, as the server's log or counters show it. It breaks if the target lacks its
endpoint or statement, refuses its login, or treats it differently; differences.py picks those rows. A break is usually
a blocker, but never if an operator seems to have sent the requests by hand from a shell or a browser.

2.x does not show how its clients log in. A rollback to 1.x therefore assumes an API token, unless the same program
worked with 1.x before the conversion. Clients that were not seen at all are judged by _clients/coverage.py.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, partial
from typing import cast

from ....module_utils._clients import coverage, verdict
from ....module_utils._clients.behavior import RECURRING, Row
from ....module_utils._clients.usage import UNKNOWN_LOGIN, client_name, is_same_program, is_served, listing, served
from ....module_utils._clients.verdict import Break
from ....module_utils._evidence import unknown
from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._influxdb.clients import routes
from ....module_utils._influxdb.clients.manual import RECURRING_COUNT, is_manual, recurs
from ....module_utils._version_rules.influxdb import TOKEN_HEADER, V2
from ..._records import Facts, Finding, Result
from ..._records.node import Usage
from ..._versions import release
from . import differences
from .records import Server
from .row_conditions import objects_meeting, unmet_conditions

WITH_PASSWORD = (routes.BASIC, routes.IN_URL)
LAYOUT_ROWS = ("policy-columns", "cardinality-column", "drop-measurement-body")
"""The differences in a response's layout, which matter only to a program."""
USE_BASIC_LOGIN = "send the user and password by basic authentication"
USE_PING = "request /ping, which answers 204"
INSTEAD = {
    "/status": USE_PING,
    "/health": USE_PING,
    "/ready": USE_PING,
    "/debug/vars": "read /metrics",
    "/metrics": "read /debug/vars",
    "/api/v2/delete": "send DELETE to /query",
    "/api/v2/buckets": "manage databases and retention policies through /query",
    routes.FLUX: "send InfluxQL to /query",
    routes.WRITE_V2: "write to /write?db=DATABASE&rp=POLICY with a user and password",
    routes.PROM_READ: "remove remote_read from Prometheus",
    routes.SOCKET: "connect over TCP",
}
"""What a client can do in place of an endpoint that the target lacks."""
TELEGRAF = {
    routes.PROM_WRITE: "inputs.http_listener_v2 with data_format prometheusremotewrite and metric_version 1",
    routes.INPUTS["collectd"]: "inputs.socket_listener with data_format collectd",
    routes.INPUTS["graphite"]: "inputs.socket_listener with data_format graphite",
    routes.INPUTS["opentsdb"]: "inputs.socket_listener with data_format opentsdb",
    routes.INPUTS["udp"]: "inputs.socket_listener with data_format influx",
}
"""The plugin that receives each protocol in the server's place."""
COMMANDS = {
    routes.SELECT_INTO: "a Flux task with to()",
    "CREATE DATABASE": "influx bucket create",
    "DROP DATABASE": "influx bucket delete",
    "CREATE RETENTION POLICY": "influx bucket create",
    "ALTER RETENTION POLICY": "influx bucket update",
    "DROP RETENTION POLICY": "influx bucket delete",
    "CREATE CONTINUOUS QUERY": "influx task create",
    "DROP CONTINUOUS QUERY": "influx task delete",
    "SHOW CONTINUOUS QUERIES": "influx task list",
    "CREATE USER": "influx v1 auth create",
    "DROP USER": "influx v1 auth delete",
    "SET PASSWORD": "influx v1 auth set-password",
    "GRANT": "influx v1 auth create, with all of the user's buckets",
    "REVOKE": "influx v1 auth create, with all of the user's buckets",
    "SHOW USERS": "influx v1 auth list",
    "SHOW GRANTS": "influx v1 auth list",
    "DROP SERIES": "DELETE",
    "DROP SHARD": "DELETE with a time range",
    "SHOW STATS": "/metrics",
    "SHOW DIAGNOSTICS": "/metrics",
}
"""What replaces a statement in 2.x. The others have no replacement."""


@dataclass(frozen=True)
class Move:
    """A change from one version to another, as clients see it."""

    source: str
    target: str
    url: str
    """The server's URL, as the advice to clients names it."""
    org: str = ""
    """The organization that a conversion creates."""
    buckets: Mapping[str, str] = field(default_factory=dict)
    """The bucket that a conversion makes of each DATABASE/POLICY, and of each DATABASE's default policy."""
    affected: Mapping[str, Sequence[str]] = field(default_factory=dict)
    """The objects that each harmful row can affect, as far as they are known."""
    requires_login: bool = True
    """Whether the 1.x to which a rollback returns requires a login."""
    is_serving: bool = True
    """False for a server that is down. A change cannot take anything from its clients."""
    node: Server | None = None
    """The server's record, whose metadata rules out some differences."""

    def findings(self, usage: Usage) -> list[Finding]:
        """Return the findings for the clients that were seen, and for those that may not have been."""
        earlier_uses = usage.get("before_upgrade", {}).get("uses", [])
        judge = partial(self.judge, before_upgrade=earlier_uses)
        risk = self._risk_to_unseen_clients()
        client_findings = verdict.findings(dict(usage, uses=self._uses_to_judge(usage)), judge, risk, self._advice())
        return self._untested_passwords(usage) + cast(list[Finding], client_findings)

    def broken_uses(self, usage: Usage) -> list[Result]:
        """Return the uses that a blocker names. Nobody has accepted a warning, so its clients must keep working."""
        uses = []
        for use in self._uses_to_judge(usage):
            if not is_served(use):
                continue
            broken = self.judge(use, usage.get("before_upgrade", {}).get("uses", []))
            if broken and broken.severity == "blocker":
                uses.append(use)
        return uses

    def _uses_to_judge(self, usage: Usage) -> list[Result]:
        unmet = unmet_conditions(usage)
        harmless_rows = {row.name for row in self._behavior_rows if row.only_with in unmet}
        return [use for use in usage["uses"] if use["endpoint"] not in harmless_rows]

    def judge(self, use: Facts, before_upgrade: Sequence[Facts] = ()) -> Break | None:
        """Return how a use breaks; None if it keeps working, or is that of a version before the source.

        before_upgrade: for a rollback, the uses that were recorded before the upgrade.
        """
        broken = self._break(use, before_upgrade)
        if broken and is_manual(use):
            return Break(broken.id, "warning", broken.effect, broken.settings)
        return broken

    @cached_property
    def _lost_endpoints(self) -> list[str]:
        return differences.lost_endpoints(self.source, self.target)

    @cached_property
    def _behavior_rows(self) -> list[Row]:
        return differences.behavior_rows(self.source, self.target)

    @cached_property
    def _is_conversion(self) -> bool:
        return V2.is_crossed(release(self.source), release(self.target))

    def _risk_to_unseen_clients(self) -> coverage.Change:
        """Return what is at stake for clients that were not seen."""
        breaking_endpoints = set()
        for endpoint in self._lost_endpoints:
            # Nodes of a cluster sent each other the requests to /data.
            if endpoint not in routes.UNLOGGED and not endpoint.startswith("/data/"):
                breaking_endpoints.add(endpoint)
        if differences.login_rows(self.source, self.target):
            breaking_endpoints.update((routes.QUERY, routes.WRITE))

        is_exempt = not self.is_serving or coverage.is_routine(release(self.source), release(self.target))
        change = coverage.Change(self.target, breaking_endpoints, is_exempt, self._unlogged_losses())
        return coverage.with_rows(change, self._behavior_rows, self.affected)

    def _advice(self) -> str:
        """Return what clients must do, or "" if the change also takes endpoints or logins away."""
        if self._lost_endpoints or differences.login_rows(self.source, self.target):
            return ""
        return "; ".join(row.remedy for row in self._behavior_rows if row.severity == "blocker")

    def _unlogged_losses(self) -> list[coverage.Unseen]:
        """Return the note on lost endpoints whose clients no log shows, if there are any."""
        endpoints = [endpoint for endpoint in routes.UNLOGGED if endpoint in self._lost_endpoints]
        if not endpoints:
            return []
        remedy = ""
        if "/debug/vars" in endpoints:
            remedy = "if Telegraf's inputs.influxdb polls /debug/vars, replace it with inputs.prometheus on /metrics"
        return [coverage.Unseen(f"does not serve {' or '.join(endpoints)}", (), remedy, objects=None)]

    def _untested_passwords(self, usage: Usage) -> list[Finding]:
        """Return a blocker for a conversion whose clients send passwords that 1.x has never checked."""
        if not self._is_conversion or usage.get("checks_passwords"):
            return []
        # Without authentication, 1.x logs the user that a client sends, and takes any password.
        clients = []
        for use in served(dict(usage)):
            if use["login"] in WITH_PASSWORD and use["user"] != routes.UNKNOWN_USER:
                clients.append(client_name(use))
        if not clients:
            return []
        question = f"whether {self.target} accepts the passwords of {listing(clients)}"
        remedy = (
            "set [http] auth-enabled = true in 1.x and see that they still work;"
            " or check their passwords, and add passwords-unchecked to fleet_accept"
        )
        return [
            unknown(
                "passwords-unchecked",
                question,
                "authentication is off, so 1.x takes any password",
                remedy,
                subjects=clients,
            )
        ]

    def _break(self, use: Facts, before_upgrade: Sequence[Facts]) -> Break | None:
        """Return how a use breaks, whoever sent it."""
        source, target = release(self.source), release(self.target)
        endpoint = use["endpoint"]
        if endpoint not in routes.ROUTES:  # it is the name of a behavior row
            return self._changed_behavior(use)
        if not routes.is_served(endpoint, source):
            return None
        if endpoint in self._lost_endpoints:
            return _lost_statement(use) if endpoint in routes.STATEMENTS else self._lost_endpoint(use)
        if self._is_conversion:
            return self._login_to_v2(use)
        if V2.is_crossed(target, source):
            return self._login_to_v1(use, before_upgrade)

        loses_token_header = TOKEN_HEADER.is_crossed(target, source)
        if loses_token_header and endpoint in (routes.QUERY, routes.WRITE):
            if use["login"] in (routes.IN_HEADER, UNKNOWN_LOGIN):
                return self._refused_login("Token USER:PASSWORD")
        return None

    def _changed_behavior(self, use: Facts) -> Break | None:
        program, _slash, _version = use["program"].partition("/")
        for row in self._behavior_rows:
            if row.name != use["endpoint"] or program in row.spares:
                continue
            if row.name in LAYOUT_ROWS and is_manual(use):
                continue
            effect = f"{self.target} {row.effect}"
            names = None
            if row.only_with and self.node:
                names = objects_meeting(row.only_with, self.node, use["user"], use["resource"])
                if names == []:
                    continue
                if names:
                    effect += f" (affects {listing(names, limit=5)})"
            severity = _severity_by_recurrence(use) if row.severity == RECURRING else row.severity
            return Break(row.finding, severity, effect, row.remedy, names or ())
        return None

    def _lost_endpoint(self, use: Facts) -> Break:
        endpoint = use["endpoint"]
        is_input = endpoint in routes.INPUTS.values()
        effect = f"{self.target} does not serve {endpoint}"
        if is_input and use["login"]:  # for an input, this field has the address
            effect += f" on {use['login']}"
        if V2.applies_to(release(self.target)) and routes.ROUTES[endpoint].v2 == routes.WEB:
            effect += "; its web interface answers 200 and discards the request"

        manages_v2_buckets = endpoint == "/api/v2/buckets" and V2.applies_to(release(self.source))
        if endpoint == routes.MANAGEMENT or manages_v2_buckets:
            # The counters cannot tell a program from an operator who once created a token.
            return Break("clients-management", "warning", effect, INSTEAD["/api/v2/buckets"])

        if endpoint in TELEGRAF:
            advice = self._relay_advice(use)
        else:
            advice = INSTEAD.get(endpoint, "stop these requests")
        if is_input or endpoint == routes.SOCKET:
            return Break("inputs-unsupported", "blocker", effect, advice)
        return Break("clients-endpoint", "blocker", effect, advice)

    def _relay_advice(self, use: Facts) -> str:
        """Describe two relays that can receive a protocol in the server's place."""
        resource = use["resource"] or "DATABASE"
        database, _slash, policy = resource.partition("/")
        if not policy:
            default_bucket = self.buckets.get(database, "DATABASE/POLICY")
            _database, _slash, policy = default_bucket.partition("/")
        # Both relays write to either version, so the client can move first, and stay after a rollback.
        return (
            f'send to Telegraf ({TELEGRAF[use["endpoint"]]}; outputs.influxdb with {self.url} and database "{database}"),'
            f' or to a small 1.x server with CREATE SUBSCRIPTION relay ON "{database}"."{policy}" DESTINATIONS ALL \'{self.url}\''
            " (add a writer's login to that URL)"
        )

    def _refused_login(self, kind: str) -> Break:
        return Break("clients-login", "blocker", f"{self.target} refuses a login with {kind}", USE_BASIC_LOGIN)

    def _login_to_v2(self, use: Facts) -> Break | None:
        """Return how a conversion breaks a use of a route that both versions serve."""
        row = differences.login_to_v2(use)
        if row == "login-api-v2":
            bucket = self.buckets.get(use["resource"], "DATABASE/POLICY")
            settings = (
                f'after the change, set url "{self.url}", org "{self.org}", bucket "{bucket}" and an API token'
                " (influxdb_token works at once; replace it with one for that bucket)"
            )
            effect = f"{self.target} needs an API token, an organization and a full bucket name on {use['endpoint']}"
            return Break("clients-login", "blocker", effect, settings)
        if row == "login-none":
            settings = (
                "create users with grants and passwords of at least 8 characters in 1.x, and give each client its login"
            )
            effect = "2.x refuses these clients, which have no valid login"
            return Break("anonymous-clients", "blocker", effect, settings)
        if row == "login-header":
            if use["login"] == routes.IN_HEADER:
                return self._refused_login(routes.IN_HEADER)
            effect = (
                f"{self.target} needs a user name. Before the server's last start, these clients sent no login,"
                f" or {routes.IN_HEADER}"
            )
            return Break("clients-login", "blocker", effect, USE_BASIC_LOGIN)
        if use["login"] == routes.FORMERLY_NO_LOGIN:
            effect = "These clients sent no login before authentication was turned on, so 1.x already refuses them"
            return Break("clients-ended", "warning", effect, "check that each has a login now")
        if row == "internal-database":
            effect = f"2.x has no database {INTERNAL}"
            return Break("clients-endpoint", _severity_by_recurrence(use), effect, "read /metrics")
        return None

    def _login_to_v1(self, use: Facts, before_upgrade: Sequence[Facts]) -> Break | None:
        """Return how a rollback to 1.x may break a use of a route that both versions serve."""
        endpoint = use["endpoint"]
        login_in_v2 = routes.ROUTES[endpoint].v2
        if login_in_v2 == routes.TOKEN:
            return self._api_token_to_v1(endpoint)

        replacements = {}  # for each thing that 1.x refuses
        if login_in_v2 == routes.LEGACY and self.requires_login:
            replacements["API tokens"] = "the name and password of a user of 1.x"
        if endpoint == routes.WRITE:
            replacements["the precision us"] = "the precision s, ms or ns"
        if not replacements:
            return None
        refused = " and ".join(replacements)
        effect = f"{self.target} refuses {refused} on {endpoint}, and 2.x does not show what these clients send"
        remedy = f"give them {', and '.join(replacements.values())}"
        if self._worked_with_v1(use, before_upgrade):
            effect += ". Clients of the same programs worked with 1.x"
            return Break(
                "clients-tokens", "warning", effect, f"if any are new or changed since the conversion, {remedy}"
            )
        return Break("clients-tokens", "blocker", effect, remedy)

    def _api_token_to_v1(self, endpoint: str) -> Break:
        """Return the break on a route that 2.x serves only with an API token, and 1.x with a user and password."""
        effect = f"{self.target} knows no API tokens or bucket ids on {endpoint}"
        settings = f'after the change, set url "{self.url}", org "-", bucket "DATABASE/POLICY" and token "USER:PASSWORD" of 1.x'
        if endpoint == routes.FLUX:
            settings += ", which needs [http] flux-enabled = true"
            return Break("clients-login", "blocker", effect, settings)
        if self.requires_login and endpoint != "/api/v2/buckets":
            return Break("clients-login", "blocker", effect, settings)
        return Break("clients-login", "warning", effect, settings)

    def _worked_with_v1(self, use: Facts, before_upgrade: Sequence[Facts]) -> bool:
        """Return whether the program used /query or /write before the conversion, with a login that it could keep."""
        logins = []
        for earlier in served({"uses": before_upgrade}):
            if earlier["endpoint"] not in (routes.QUERY, routes.WRITE) or earlier["login"] == routes.FORMERLY_NO_LOGIN:
                continue
            # An empty name is a part of every other.
            if bool(earlier["program"]) != bool(use["program"]):
                continue
            if is_same_program(earlier, dict(use)):
                logins.append(earlier["login"])
        if not logins:
            return False
        return not self.requires_login or all(login in WITH_PASSWORD for login in logins)


def _severity_by_recurrence(use: Facts) -> str:
    """Return blocker for requests that recur and for any SELECT INTO, and warning for the rest."""
    if recurs(use) or use["endpoint"] == routes.SELECT_INTO:
        return "blocker"
    return "warning"


def _lost_statement(use: Facts) -> Break:
    """Return what a client needs in place of a statement that 2.x lacks."""
    statement = use["endpoint"]
    program = use["program"]
    not_implemented = f"2.x does not implement {statement}"
    no_management = "2.x has no statements that manage the server, its databases or users. These clients sent some"

    if statement.endswith(" CARDINALITY"):  # dashboards send it, and configuration management does not
        severity = "blocker" if use["count"] >= RECURRING_COUNT else "warning"
        exact = statement.replace(" CARDINALITY", " EXACT CARDINALITY")
        return Break("clients-statement", severity, not_implemented, f"send {exact}, and add up its rows")
    if program.startswith("Kapacitor") and "SUBSCRIPTION" in statement:
        effect = "2.x has no subscriptions, from which Kapacitor gets its points"
        remedy = (
            "set disable-subscriptions = true in Kapacitor's [[influxdb]] section."
            " Its stream tasks then get only the points that clients also write to Kapacitor"
        )
        return Break("clients-statement", "blocker", effect, remedy)
    # Telegraf sends this at every start, and only logs a failure.
    if program.startswith("Telegraf") and statement == "CREATE DATABASE":
        remedy = "set skip_database_creation = true in outputs.influxdb"
        return Break("clients-management", "warning", no_management, remedy)

    if statement in COMMANDS:
        remedy = f"in place of {statement}, use {COMMANDS[statement]}"
    else:
        remedy = f"stop sending {statement}"
    if _severity_by_recurrence(use) == "blocker":
        return Break("clients-statement", "blocker", not_implemented, remedy)
    return Break("clients-management", "warning", no_management, remedy)
