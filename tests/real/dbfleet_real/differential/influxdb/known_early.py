# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The known differences between InfluxDB 0.11 and 1.4, and between 1.4 and 1.8."""

from __future__ import annotations

from dbfleet_real.differential.experiment import Result
from dbfleet_real.differential.pairs import V0_TO_1_4, V1_4_TO_1_8
from dbfleet_real.differential.verdict import harmless, row, still_refused

TO_1_4, TO_1_8 = [V0_TO_1_4], [V1_4_TO_1_8]
SERIES = "/results/#/series"
ERRORS = ["error: *", "status *"]
INVALID_PRECISIONS = ["write: precision=us", "write: precision=bad"]

FROM_1_4 = [
    row("query-rp", TO_1_8, ["query: rp", "query: unknown rp"], [f"changes {SERIES}/*", "now fails"]),
    row("precision-refused", TO_1_8, INVALID_PRECISIONS, ["now fails", "status 204 to 400"]),
    row(
        "prometheus-schema", TO_1_8, ["Prometheus remote read", "Prometheus remote write"], ["changes /", "stores more"]
    ),
    row("prometheus-read-rights", TO_1_8, ["Prometheus remote read"], ["now succeeds", "status 403 to 200"]),
    row(
        "batch-type-conflict",
        TO_1_8,
        ["write: type conflict within the batch"],
        ["stores less", "error: changes /error"],
    ),
    row("csv-content-type", TO_1_8, ["accept csv: *"], ["header content-type", "error: header content-type"]),
    row("constant-condition", TO_1_8, ["where: constant"], [f"adds {SERIES}"]),
    row("delete-by-field", TO_1_8, ["delete: field"], ["now fails"]),
    harmless(
        "1.4 counted a series once for each shard. The new count is correct.",
        TO_1_8,
        ["SHOW SERIES *CARDINALITY*"],
        [f"changes {SERIES}/#/values/#/#"],
    ),
    harmless(
        "Further statistics and settings, which clients find by name.",
        TO_1_8,
        ["SHOW STATS*", "SHOW DIAGNOSTICS", "GET /debug/vars"],
        ["adds *"],
    ),
    harmless(
        "A client sends this parameter in order to get 200.",
        TO_1_8,
        ["GET /ping?verbose=true"],
        ["status 204 to 200", "changes /"],
    ),
    harmless(
        "1.4 did not know the request. 1.8 serves it to those who may, and refuses the others.",
        TO_1_8,
        ["flux: *", "write v2: *", "* /health", "GET /metrics", "OPTIONS /api/v2/*"],
        ["now succeeds", "status 404 to *", "error: *", "stores more"],
    ),
    harmless("1.4 refused this condition, so no client sends it.", TO_1_8, ["where: tag inside *"], ["now succeeds"]),
    harmless(
        "1.4 did not know the function, the kind of parameter or the way to log in.",
        TO_1_8,
        ["function: *", "bound parameter: identifier", "bound parameter: duration", "login: Token USER:PASSWORD"],
        ["now succeeds", *ERRORS],
    ),
    harmless(
        "The request fails on both, for the same cause or for an earlier one.",
        TO_1_8,
        ["select: arithmetic on a string", "login: *JWT*", *INVALID_PRECISIONS],
        ["changes /results/#/error", *ERRORS],
        when=still_refused,
    ),
]

RESULTS = [f"* {SERIES}*"]
LISTINGS = [
    "SHOW RETENTION POLICIES ON *",
    "SHOW FIELD KEYS*",
    "select: several statements",
    "query: chunks of several statements",
]
EFFECTS = ["stores *", "removes *"]


def was_unknown(result: Result) -> bool:
    """Return whether 0.11 could not parse, route or survive a request, or lacked its function, and 1.4 serves it."""
    is_refused_login = result.old.status in (401, 403)
    return result.old.failed and not is_refused_login and not result.old.stored and not result.new.failed


def had_no_body(result: Result) -> bool:
    return result.old.status == 204


FROM_0_11 = [
    harmless(
        "Further members, which clients ignore.", TO_1_4, ["*"], ["adds */statement_id", "adds /results/#/messages"]
    ),
    harmless("The response has no body.", TO_1_4, ["*"], ["header content-*"], when=had_no_body),
    row("early-formats", TO_1_4, ["accept csv: *", "accept text/csv: *", "accept msgpack: *"], ["*"]),
    row("early-listings", TO_1_4, LISTINGS, [*RESULTS, f"* /chunks/#{SERIES}*"]),
    row("early-listings", TO_1_4, ["SHOW STATS*", "SHOW DIAGNOSTICS", "GET /debug/vars"], ["adds *", "drops *"]),
    row("early-listings", TO_1_4, ["SHOW SERVERS"], ["now fails", "status 200 to 400"]),
    row(
        "early-access",
        TO_1_4,
        ["select: forbidden database", "SHOW RETENTION POLICIES ON private"],
        ["now fails", "status 200 to 403"],
    ),
    row("early-access", TO_1_4, ["*"], ["status 401 to 403", "status 400 to 200"], when=still_refused),
    row(
        "early-results",
        TO_1_4,
        ["select: *", "where: *", "function: *", "query: *", "login: *", "accept *", "afterwards: *"],
        RESULTS,
    ),
    row("early-results", TO_1_4, ["where: other time", "where: invalid time"], ["now fails"]),
    row(
        "early-results",
        TO_1_4,
        ["query: chunks", "query: over 10,000 rows in chunks"],
        ["adds /chunks", "drops /results", "changes /"],
    ),
    harmless(
        "Both store the point. By default 0.11 returns none before 1970 or after now, which early-results covers.",
        TO_1_4,
        ["write: negative timestamp", "write: far future"],
        ["stores more"],
    ),
    harmless(
        "The same points are stored. 0.11 also counted empty windows as written.",
        TO_1_4,
        ["SELECT INTO another policy"],
        [f"changes {SERIES}/#/values/#/#"],
    ),
    row(
        "early-writes",
        TO_1_4,
        ["write: *named time*", "write: beyond retention*", "write: consistency=bad", "write: timestamp out of range"],
        ["now fails", "status 20* to 400", "stores *"],
    ),
    row("early-databases", TO_1_4, ["CREATE DATABASE", "CREATE DATABASE by GET"], ["stores less", "stores more"]),
    row(
        "early-databases",
        TO_1_4,
        [
            "* DATABASE IF *",
            "CREATE DATABASE with a slash",
            "CREATE RETENTION POLICY that differs",
            "GRANT on an unknown database",
        ],
        ["now fails", "status 200 to 400", "stores less"],
    ),
    harmless(
        "This only started continuous queries early. They run on their schedule anyway.",
        TO_1_4,
        ["POST /data/process_continuous_queries"],
        ["now fails", "status 204 to 404"],
    ),
    harmless(
        "1.4 sorts the values, and no longer cuts a name at an escaped comma.",
        TO_1_4,
        ["SHOW MEASUREMENTS", "SHOW TAG *"],
        RESULTS,
    ),
    harmless(
        "1.4 stores the valid points, which 0.11 dropped.",
        TO_1_4,
        ["write: comments and empty lines", "write: type conflict*"],
        ["stores more"],
    ),
    harmless(
        "The status is the same, and the message still begins with the cause.",
        TO_1_4,
        ["write: * among good lines", "write: type conflict*"],
        ["error: changes /error"],
    ),
    harmless(
        "Users now get what their grants allow, whichever database the request names and however they log in.",
        TO_1_4,
        ["*SHOW DATABASES", "query: * database, full name", "login: JWT"],
        ["now succeeds", "status 401 to 200"],
    ),
    harmless(
        "No client sends a parameter that its server does not know yet.",
        TO_1_4,
        ["query: invalid params"],
        ["now fails", "status 200 to 400"],
    ),
    harmless(
        "0.11 did not know the request. 1.4 serves it to those who may.",
        TO_1_4,
        ["*"],
        ["now succeeds", "status *", *EFFECTS],
        when=was_unknown,
    ),
    harmless(
        "The request fails on both. The row early-access covers the statuses on which clients act.",
        TO_1_4,
        ["*"],
        [*ERRORS, "changes /results/#/error"],
        when=still_refused,
    ),
]

ENTRIES = [*FROM_0_11, *FROM_1_4]
