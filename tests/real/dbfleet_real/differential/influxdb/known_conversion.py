# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The known differences between InfluxDB 1.x and 2.x."""

from __future__ import annotations

from dbfleet_real.differential.experiment import Result
from dbfleet_real.differential.pairs import CONVERSIONS, V1_8_TO_2_7, V1_8_TO_2_9, V1_12_TO_2_7, V1_12_TO_2_9
from dbfleet_real.differential.verdict import LOST_ENDPOINT, harmless, row, still_refused, was_served

FROM_1_8, FROM_1_12 = (V1_8_TO_2_7, V1_8_TO_2_9), (V1_12_TO_2_7, V1_12_TO_2_9)
TO_2_7, TO_2_9 = (V1_8_TO_2_7, V1_12_TO_2_7), (V1_8_TO_2_9, V1_12_TO_2_9)
ANYTHING = ["*"]
ERRORS = ["error: *", "status *", "changes /results/#/error"]
UNAUTHORIZED = ["now fails", "status * to 401", "error: *", "stores less", "removes less"]
SERIES = "/results/#/series"
WEB_INTERFACE = [
    "*: trailing slash",
    "*: double slash",
    "GET /",
    "GET /absent",
    "POST /data/process_continuous_queries",
]
"""The web interface answers every unknown path: with 200, or with 404 in a build without it."""


def locked_out(result: Result) -> bool:
    return was_served(result) and result.new.status == 401


def not_implemented(result: Result) -> bool:
    return was_served(result) and "not implemented" in str(result.new.body)


def was_refused(result: Result) -> bool:
    return not was_served(result)


def shows_nothing(result: Result) -> bool:
    """Return whether a refused query now succeeds without a row."""
    has_rows = "values" in str(result.new.body) or (isinstance(result.new.body, list) and bool(result.new.body))
    return result.old.failed and not has_rows and not (result.new.stored or result.new.removed)


LOGINS = [
    row("browser-cors", CONVERSIONS, ["OPTIONS /query", "OPTIONS /write"], ANYTHING),
    row("browser-cors", FROM_1_12, ["OPTIONS /health"], ["changes /", "header *"]),
    row("login-api-v2", CONVERSIONS, ["flux: *", "write v2: *"], UNAUTHORIZED, when=locked_out),
    row(
        "login-api-v2",
        FROM_1_12,
        ["delete v2: tag", "GET /api/v2/buckets", "POST /api/v2/buckets"],
        UNAUTHORIZED,
        when=locked_out,
    ),
    row(LOST_ENDPOINT, CONVERSIONS, ["GET /status", "HEAD /status", "Prometheus remote *"], ANYTHING, when=was_served),
    row("/debug/vars", CONVERSIONS, ["GET /debug/vars"], ANYTHING),
    row("/debug/requests", CONVERSIONS, ["GET /debug/requests"], ANYTHING),
    row("login-none", CONVERSIONS, ANYTHING, UNAUTHORIZED, logins=["open, *"], when=locked_out),
    row("users-limited", CONVERSIONS, ANYTHING, UNAUTHORIZED, logins=["nobody"], when=locked_out),
    row("login-header", CONVERSIONS, ["login: Token USER:PASSWORD", "login: JWT"], UNAUTHORIZED),
    row("passwords-short", CONVERSIONS, ["login: short password"], UNAUTHORIZED),
]

STATEMENTS = [
    row(
        LOST_ENDPOINT,
        CONVERSIONS,
        ANYTHING,
        ["now fails", "changes /results/#/error", "stores less", "removes less"],
        when=not_implemented,
    ),
    row("internal-database", CONVERSIONS, ["select: _internal"], ["now fails"]),
    row(
        "drop-measurement-rights",
        CONVERSIONS,
        ["delete: DROP MEASUREMENT"],
        ["now succeeds", "status 403 to 200", "removes more"],
        logins=["owner"],
    ),
    row(
        "drop-measurement-body",
        CONVERSIONS,
        ["delete: DROP MEASUREMENT", "delete: unknown measurement"],
        ["drops /results"],
    ),
    row("drop-measurement-default", TO_2_7, ["delete: DROP MEASUREMENT"], ["removes less"]),
    row(
        "delete-default-policy",
        CONVERSIONS,
        ["delete: *"],
        ["removes less", "drops /results", "now fails"],
        when=was_served,
    ),
    row("delete-default-policy", [V1_12_TO_2_7], ["delete: policy"], ["status 200 to 400"]),
    row(
        "wildcard-tags", CONVERSIONS, ["select: *tags that differ by policy", "afterwards: *"], [f"drops {SERIES}/#/*"]
    ),
    row("tag-comparison", CONVERSIONS, ["where: two tags", "where: tag order"], [f"adds {SERIES}"]),
    row("tag-comparison", CONVERSIONS, ["where: tag inside &", "where: tag inside |"], [f"drops {SERIES}/#/values/#"]),
    row(
        "policy-durations",
        CONVERSIONS,
        ["SHOW RETENTION POLICIES*"],
        [f"changes {SERIES}/#/values/*", f"drops {SERIES}/#/*"],
    ),
    row("tag-values-time", CONVERSIONS, ["SHOW TAG VALUES * WHERE time *"], [f"drops {SERIES}/#/values/#"]),
    row(
        "tag-lists",
        CONVERSIONS,
        ["SHOW MEASUREMENTS", "SHOW SERIES*", "SHOW TAG KEYS*", "SHOW TAG VALUES *", "query: rp, SHOW *"],
        [f"drops {SERIES}*", f"changes {SERIES}", f"changes {SERIES}/#/values*"],
    ),
    row("database-list", CONVERSIONS, ["*SHOW DATABASES"], [f"drops {SERIES}/#/values"], logins=["writer"]),
    row("cardinality-column", FROM_1_12, ["SHOW SERIES CARDINALITY FROM cpu"], [f"changes {SERIES}/#/columns/#"]),
    harmless(
        "A user without the READ privilege could count series and keys. That was an oversight, on which no writer depends.",
        CONVERSIONS,
        ["SHOW * CARDINALITY*"],
        ["now fails"],
        logins=["writer"],
    ),
    harmless(
        "The order of databases is not defined. The row internal-database covers the clients of _internal.",
        CONVERSIONS,
        ["*SHOW DATABASES"],
        [f"reorders {SERIES}/#/values", f"changes {SERIES}/#/values"],
    ),
    harmless(
        "The query fails on both. 1.12 says why, where 2.x reports only that the statement was not executed.",
        FROM_1_12,
        ["select: a failing statement among others"],
        ["changes /results"],
    ),
]

REQUESTS = [
    row(
        "ping-verbose",
        CONVERSIONS,
        ["GET /ping?verbose=true"],
        ["status 200 to 204", "changes /", "header content-type"],
    ),
    row("query-async", CONVERSIONS, ["query: async"], ["status 204 to 200", "changes /"]),
    row("query-upload", CONVERSIONS, ["query: POST with a file"], ["now fails", "status 200 to 500"]),
    row("statistics-removed", CONVERSIONS, ["GET /metrics"], ["drops *"]),
    row("csv-tags", [V1_8_TO_2_9, V1_12_TO_2_7], ["accept csv: escaped names"], ["changes /#/#"]),
    harmless(
        "A browser sends a preflight request before it logs in, and the row browser-cors names those clients.",
        CONVERSIONS,
        ["query: origin"],
        ["header access-control-allow-origin"],
    ),
    harmless(
        "A client must accept an uncompressed response.", CONVERSIONS, ["query: gzip"], ["header content-encoding"]
    ),
    harmless(
        "The response has no body.",
        CONVERSIONS,
        ANYTHING,
        ["header content-type"],
        when=lambda result: result.old.status == 204,
    ),
    harmless(
        "It reports the new version.",
        CONVERSIONS,
        ["GET /health"],
        ["changes /version", "adds /commit", "header content-type"],
    ),
    harmless("Further metrics, in the same format.", CONVERSIONS, ["GET /metrics"], ["adds *", "header content-type"]),
    harmless(
        "Any successful status completes a preflight request.", FROM_1_12, ["OPTIONS /api/v2/*"], ["status 200 to 204"]
    ),
]

WRITES = [
    row(
        "precision-coarse",
        CONVERSIONS,
        ["write: precision=u", "write: precision=m", "write: precision=h"],
        ["stores *"],
    ),
    row(
        "reserved-tags",
        CONVERSIONS,
        ["write: tag named _field*", "write: tag named _measurement"],
        ["now fails", "status 204 to 400", "stores less"],
    ),
    row("long-strings", FROM_1_8, ["write: string over 1 MB"], ["now fails", "status 204 to 422", "stores less"]),
    row("time-field", [V1_8_TO_2_9], ["write: field named time beside another"], ["now fails", "status 204 to 422"]),
    row("partial-write", CONVERSIONS, ["write: * among good lines"], ["stores less"]),
    row("partial-write", CONVERSIONS, ["write: *"], ["status 400 to 422"]),
    harmless(
        "1.x answered 400. 2.x knows microseconds under this name, and takes any other name for nanoseconds, as 1.8 did.",
        CONVERSIONS,
        ["write: precision=us", "write: precision=bad"],
        ["now succeeds", "status 400 to 204", "stores *"],
    ),
    harmless(
        "2.x keeps the valid points, which 1.8 dropped too.",
        FROM_1_8,
        ["write: type conflict within the batch"],
        ["stores more"],
    ),
    harmless(
        "Both store the other fields. 2.7 does not report the field that it leaves out.",
        [V1_12_TO_2_7],
        ["write: field named time beside another"],
        ["now succeeds", "status 400 to 204"],
    ),
]

FAILURES = [
    harmless("Neither version serves the path.", CONVERSIONS, WEB_INTERFACE, ANYTHING, when=was_refused),
    harmless(
        "The login is refused on 1.x, and 2.x lacks the endpoint.",
        CONVERSIONS,
        ["Prometheus remote *"],
        ANYTHING,
        when=was_refused,
    ),
    harmless(
        "The request fails on both. The row login-api-v2 names the client for its requests that work.",
        CONVERSIONS,
        ["flux: *", "* v2: *", "* /api/v2/*"],
        ERRORS,
        when=still_refused,
    ),
    row("error-format", CONVERSIONS, ANYTHING, ERRORS, when=lambda result: result.old.failed and result.new.failed),
    row(
        "error-format",
        CONVERSIONS,
        ["*SHOW *", "accept *csv: *", "delete: *"],
        ["now succeeds", "status 403 to 200"],
        when=shows_nothing,
    ),
    harmless(
        "1.x did not know the request. 2.x serves it to those who may.",
        CONVERSIONS,
        [
            "SHOW MEASUREMENTS ON plant.*",
            "query: POST with a plain body",
            "query: PUT",
            "query: HEAD",
            "HEAD /health",
            "GET /ready",
            "write: unsigned",
            "write: consistency=bad",
        ],
        ["now succeeds", "status 40* to 20*", "stores more"],
    ),
    harmless(
        "1.8 did not know the request.",
        FROM_1_8,
        ["function: count_hll*", "OPTIONS /api/v2/*", "OPTIONS /health"],
        ["now succeeds", "status 405 to 20*"],
    ),
    harmless(
        "1.8 did not know this syntax.",
        [V1_8_TO_2_9],
        ["delete: policy"],
        ["now succeeds", "status 400 to 200", "removes more"],
    ),
    harmless(
        "2.x ignores the parameter.", FROM_1_12, ["query: time_format=bad"], ["now succeeds", "status 400 to 200"]
    ),
]

ENTRIES = [*LOGINS, *STATEMENTS, *REQUESTS, *WRITES, *FAILURES]
