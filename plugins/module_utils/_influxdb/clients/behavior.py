# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The table of requests that two versions of InfluxDB both take, and treat differently.

routes.py has the requests that one version lacks, and _clients/behavior.py explains the form of a row. The
differential test in tests/real finds these rows, and refers to their names.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._clients.behavior import RECURRING, Across, AnyOf, BackAcross, Row, Sign
from ..._version_rules.influxdb import V0_13, V1_0, V1_4, V1_5, V1_6, V1_8, V1_11, V1_12, V2, V2_8, V2_9, patch
from ..._version_rules.influxdb_clustered import ENTERPRISE_1_9, ENTERPRISE_1_10
from .routes import FLUX, MANAGEMENT, PROM_READ, PROM_WRITE, QUERY, STATEMENTS, WRITE, WRITE_V2

CONVERSION = [Across(V2.at)]
FROM_0_11 = [Across(V0_13.series)]
"""Seen between 0.11.1 and 1.4.3. The exact boundaries were not looked for."""
CLUSTER_1_2 = Across(patch(V1_8, 11), until=ENTERPRISE_1_9.series)
"""InfluxDB Cluster 1.2.0 is 1.8.11, and has some changes of later versions."""
SEVERAL_POLICIES = "several retention policies"
SEVERAL_TSI1_POLICIES = "several retention policies, and a tsi1 index"
OTHER_DURATIONS = "a retention policy with other durations than 0s and 168h"
WRITE_ONLY = "a database that the user may only write"
NAMES_DEFAULT = "a client that names the policy default"
NAMES_AUTOGEN = "a client that names the policy autogen"
READ_POLICY_NAMES = ["Grafana"]
"""These read only the first and the last column of SHOW RETENTION POLICIES: the name, and "default"."""
READ_ANNOTATED_CSV = ["Grafana", "influxdb-client-go"]
"""These request Flux's annotations, and find its columns by name. Grafana uses that library."""

UNKNOWN_PRECISION = AnyOf(
    Sign(endpoint=WRITE, parameters={"precision": "(?!(n|ns|u|ms|s|m|h)$).+"}),
    Sign(endpoint=WRITE_V2, parameters={"precision": "(?!(ns|us|ms|s)$).+"}),
)
CREATES_UNNAMED_POLICY = Sign(statement=r"CREATE DATABASE (?!.*\bWITH\b.*\bNAME\b)")
QUERIES_DEFAULT = Sign(endpoint=QUERY, parameters={"q": r'[\s\S]*"default"[\s\S]*'})
"""Such a request gets the trait NAMES_DEFAULT. The name is a keyword, so it is always quoted."""

ROWS = [
    # From 1.x to 2.x
    Row(
        "precision-coarse",
        [WRITE],
        "reads the precisions u, m and h as nanoseconds, and stores such points in 1970",
        "write with the precision s, ms or n",
        changes=CONVERSION,
        sign=Sign(parameters={"precision": "u|m|h"}),
        finding="clients-precision",
        severity="blocker",
    ),
    Row(
        "partial-write",
        [WRITE, WRITE_V2],
        "drops a whole batch if one line is malformed, where 1.x stores the other lines. For a type conflict or an expired point,"
        " it keeps them and answers 422 in place of 400. These clients got HTTP 400 for a write",
        "correct the lines that the client's own log shows as 'unable to parse', and see that it does not retry a 422 forever",
        changes=CONVERSION,
        sign=Sign(status=400),
        finding="clients-partial",
        severity="blocker",
    ),
    Row(
        "delete-default-policy",
        [QUERY],
        "applies DELETE only to the default retention policy, and only for a user with READ and WRITE. It answers 200 in any case",
        "after the change, delete in each policy: by /api/v2/delete?bucket=DATABASE/POLICY, or from 2.9 by DELETE FROM POLICY.MEASUREMENT",
        changes=CONVERSION,
        sign=Sign(statement="DELETE "),
        finding="clients-delete",
        severity=RECURRING,
    ),
    Row(
        "drop-measurement-body",
        [QUERY],
        "answers DROP MEASUREMENT with a body that has no results",
        "check that the client accepts the body {}",
        changes=CONVERSION,
        sign=Sign(statement="DROP MEASUREMENT "),
        finding="clients-statement",
    ),
    Row(
        "tag-lists",
        [QUERY],
        "covers only the default retention policy in SHOW MEASUREMENTS, SERIES, TAG KEYS and TAG VALUES",
        "send SHOW MEASUREMENTS ON DATABASE.*, and SHOW SERIES FROM POLICY./.*/ for the tags of another policy",
        changes=CONVERSION,
        sign=Sign(statement="SHOW (MEASUREMENTS?|SERIES|TAG (KEYS?|VALUES)) "),
        finding="clients-statement",
        only_with=SEVERAL_POLICIES,
    ),
    Row(
        "tag-values-time",
        [QUERY],
        "honors a time condition in SHOW TAG VALUES, and may then list fewer values",
        "remove the condition on time",
        changes=CONVERSION,
        sign=Sign(statement=r"SHOW TAG VALUES .*\bWHERE\b.*\bTIME\b"),
        finding="clients-statement",
    ),
    Row(
        "policy-durations",
        [QUERY],
        "reports 0s and 168h for every policy in SHOW RETENTION POLICIES",
        "if the client uses the durations, read them from /api/v2/buckets?name=DATABASE/POLICY with an API token",
        changes=CONVERSION,
        sign=Sign(statement="SHOW RETENTION POLICIES "),
        finding="clients-statement",
        only_with=OTHER_DURATIONS,
        spares=READ_POLICY_NAMES,
    ),
    Row(
        "browser-cors",
        [QUERY, WRITE, "/health"],
        "sends no CORS headers on /query, /write and /health, so pages from another origin cannot use them",
        "send the requests through the page's own server or a proxy; in Grafana, choose the access mode Server",
        changes=CONVERSION,
        sign=Sign(method="OPTIONS"),
        severity="blocker",
    ),
    Row(
        "ping-verbose",
        ["/ping"],
        "answers /ping?verbose with 204, which fails a health check that expects 200",
        "request /health",
        changes=CONVERSION,
        sign=Sign(status=200, parameters={"verbose": ".+"}),
        severity="blocker",
    ),
    Row(
        "query-async",
        [QUERY],
        "ignores async=true: it waits for the query, and answers 200 in place of 204",
        "remove async, and allow for the query's duration",
        changes=CONVERSION,
        sign=Sign(parameters={"async": "true"}),
    ),
    Row(
        "query-upload",
        [QUERY],
        "answers 500 to a query that is uploaded as a file",
        "send it as a form: curl --data-urlencode q@FILE in place of -F q=@FILE",
        changes=CONVERSION,
        sign=Sign(method="POST", parameters={"q": ""}, has_form=True),
        severity="blocker",
    ),
    Row(
        "query-unlogged",
        [QUERY],
        "lacks some statements, and this version's log does not show which ones these clients post",
        "check their statements against docs/clients.md",
        changes=CONVERSION,
        sign=Sign(method="POST", parameters={"q": ""}, has_form=False),
        finding="clients-unknown",
    ),
    Row(
        "drop-measurement-default",
        [QUERY],
        "applies DROP MEASUREMENT only to the default retention policy",
        "delete in the other policies by /api/v2/delete?bucket=DATABASE/POLICY, or upgrade to 2.9",
        changes=[Across(V2.at, until=V2_9.series)],
        sign=Sign(statement="DROP MEASUREMENT "),
        finding="clients-delete",
        severity=RECURRING,
        only_with=SEVERAL_POLICIES,
    ),
    Row(
        "database-list",
        [QUERY],
        "leaves the databases that a user may only write out of SHOW DATABASES",
        "if the client checks that its database exists, turn that check off, or grant its user ALL there",
        changes=CONVERSION,
        sign=Sign(statement="SHOW DATABASES "),
        finding="clients-statement",
        only_with=WRITE_ONLY,
    ),
    # Within 1.x
    Row(
        "precision-invalid",
        [WRITE, WRITE_V2],
        "stores nothing of a write with an unknown precision. Until now, these clients' points are stored despite any error",
        "for microseconds, send precision=u to /write, and precision=us to /api/v2/write",
        changes=[Across(ENTERPRISE_1_10.series, until=V2.at), CLUSTER_1_2],
        sign=UNKNOWN_PRECISION,
        finding="clients-precision",
        severity="blocker",
    ),
    Row(
        "precision-refused",
        [WRITE],
        "answers 400 to a write with an unknown precision",
        "send the precision n, u, ms, s, m or h",
        changes=[Across(V1_8.series, until=V2.at)],
        sign=UNKNOWN_PRECISION,
        finding="clients-precision",
        severity=RECURRING,
    ),
    Row(
        "flux-annotations",
        [FLUX],
        "orders the columns of a Flux result differently, and annotates them only on request",
        'find columns by name, and send "dialect": {"annotations": ["datatype", "group", "default"]}',
        changes=[Across(ENTERPRISE_1_9.series, until=V2.at)],
        sign=Sign(),
        spares=READ_ANNOTATED_CSV,
    ),
    Row(
        "policy-columns",
        [QUERY],
        'has two more columns before "default" in SHOW RETENTION POLICIES',
        'if the client takes "default" from the fifth column, have it find that column by name',
        changes=[Across(V1_12.series, until=V2.at)],
        sign=Sign(statement="SHOW RETENTION POLICIES "),
        finding="clients-statement",
        spares=READ_POLICY_NAMES,
    ),
    Row(
        "cardinality-column",
        [QUERY],
        "gives the column of SHOW SERIES CARDINALITY FROM another name",
        "send SHOW SERIES EXACT CARDINALITY",
        changes=[Across(ENTERPRISE_1_9.series, until=V2.at), Across(V2.at, since=ENTERPRISE_1_9.series)],
        sign=Sign(statement=r"SHOW SERIES CARDINALITY .*\b(FROM|WHERE|GROUP)\b"),
        finding="clients-statement",
    ),
    Row(
        "tag-values-policy",
        [QUERY],
        "lists only the values of the retention policy that SHOW TAG VALUES names, if the index is tsi1",
        "leave the policy out to get the values of all",
        changes=[Across(patch(ENTERPRISE_1_9, 4), until=V2.at)],
        sign=Sign(statement=r"SHOW TAG VALUES .*\bFROM\b.*\..*\bWITH\b"),
        finding="clients-statement",
        only_with=SEVERAL_TSI1_POLICIES,
    ),
    Row(
        "drop-shard-unknown",
        [QUERY],
        "answers DROP SHARD with an error if the shard does not exist",
        "ignore the error 'shard not found'",
        changes=[Across(ENTERPRISE_1_9.series, until=V2.at), CLUSTER_1_2],
        sign=Sign(statement="DROP SHARD "),
        finding="clients-statement",
    ),
    Row(
        "query-rp",
        [QUERY],
        "reads the retention policy that the parameter rp names, which was ignored until now",
        "leave rp out to keep the default policy",
        changes=[Across(V1_6.series)],
        sign=Sign(parameters={"rp": ".+"}),
    ),
    Row(
        "prometheus-schema",
        [PROM_WRITE, PROM_READ],
        "stores Prometheus samples by metric name, so remote read misses the old ones",
        'read the old samples from the measurement "_" with InfluxQL',
        changes=[Across(V1_6.series, until=V2.at)],
        sign=Sign(),
    ),
    Row(
        "batch-type-conflict",
        [WRITE],
        "drops a whole batch that has two types for one new field. These clients got HTTP 400 for a write",
        "send one type for each field",
        changes=[Across(V1_5.series, until=ENTERPRISE_1_9.series)],
        sign=Sign(status=400),
        finding="clients-partial",
        severity=RECURRING,
    ),
    Row(
        "delete-by-field",
        [QUERY],
        "answers a DELETE that has a condition on a field with an error, where nothing was deleted until now",
        "delete only by tags and time",
        changes=[Across(V1_5.series)],
        sign=Sign(statement=r"DELETE .*\bWHERE\b"),
        finding="clients-statement",
    ),
    # Between 0.x and 1.x
    Row(
        "policy-autogen",
        [QUERY],
        'calls the policy of a new database "autogen", so requests that name "default" fail there. These clients create databases',
        'send CREATE DATABASE ... WITH NAME "default", or leave the policy out of writes and queries',
        changes=[Across(V1_0.series)],
        sign=CREATES_UNNAMED_POLICY,
        only_with=NAMES_DEFAULT,
    ),
    Row(
        "policy-default",
        [QUERY],
        'calls the policy of a new database "default", so requests that name "autogen" fail there. These clients create databases',
        'send CREATE DATABASE ... WITH NAME "autogen", or leave the policy out of writes and queries',
        changes=[BackAcross(V1_0.series)],
        sign=CREATES_UNNAMED_POLICY,
        only_with=NAMES_AUTOGEN,
    ),
    Row(
        "database-if-exists",
        [QUERY],
        "refuses CREATE DATABASE IF NOT EXISTS and DROP DATABASE IF EXISTS",
        "leave out IF NOT EXISTS and IF EXISTS",
        changes=[Across(V1_0.series)],
        sign=Sign(statement="(CREATE|DROP) DATABASE IF "),
        finding="clients-statement",
    ),
    # No log shows the following.
    Row(
        "reserved-tags",
        [WRITE, WRITE_V2],
        "drops a whole batch that has a tag named _field or _measurement",
        "rename tags named _field or _measurement",
        changes=CONVERSION,
    ),
    Row(
        "time-field",
        [WRITE, WRITE_V2],
        "answers a point that has a field named time with an error",
        "rename a field named time",
        changes=[
            Across(patch(V1_12, 3), until=V2.at),
            Across(V2_9.series, since=V2.at),
            Across(patch(V1_12, 3), target=V2_9.series),
        ],
    ),
    Row(
        "long-strings",
        [WRITE, WRITE_V2],
        "by default drops a point that has a string of more than 1 MiB",
        "shorten strings over 1 MiB, or within 1.x set skip-field-size-validation = true in [data] before the upgrade",
        changes=[Across(patch(ENTERPRISE_1_9, 4))],
        is_harmful=True,
    ),
    Row(
        "error-format",
        [QUERY, WRITE],
        "has other bodies and statuses for errors, such as 200 and no data for a forbidden query",
        'read an error from "message" in place of "error"',
        changes=CONVERSION,
    ),
    Row(
        "wildcard-tags",
        [QUERY],
        "leaves the tags of other retention policies out of SELECT * and GROUP BY *",
        "name the columns of a query",
        changes=CONVERSION,
    ),
    Row(
        "tag-comparison",
        [QUERY],
        "may return more or fewer rows for a tag that is compared with another tag, with < or >, or inside & or |",
        "compare tags only with constants, by =, != or a regular expression, and join conditions with AND or OR",
        changes=CONVERSION,
    ),
    Row(
        "csv-tags",
        [QUERY],
        "escapes the column tags differently in CSV",
        "request JSON if tags have commas, spaces or equal signs",
        changes=[
            CLUSTER_1_2,
            Across(patch(V1_11, 2), until=V2.at),
            Across(patch(V1_11, 2), target=V2_9.series),
            Across(V2.at, since=patch(V1_11, 2), until=V2_9.series),
            Across(V2_9.series, since=V2.at),
        ],
    ),
    Row(
        "drop-measurement-rights",
        [QUERY, WRITE],
        "lets every user with READ and WRITE drop a measurement",
        "take READ from writers that send no queries",
        changes=CONVERSION,
        is_harmful=True,
    ),
    Row(
        "statistics-removed",
        [],
        "lacks or renames some statistics of /metrics, /debug/vars, SHOW STATS or SHOW DIAGNOSTICS",
        "compare the names that dashboards and alerts use with those of the new version",
        changes=[Across(ENTERPRISE_1_9.series), Across(V2.at), CLUSTER_1_2],
    ),
    Row(
        "csv-content-type",
        [QUERY],
        "sends application/csv in place of text/csv to a client that asks for it",
        "accept both content types",
        changes=[Across(V1_5.series)],
    ),
    Row(
        "constant-condition",
        [QUERY],
        "returns every point for a condition such as 1 = 1, and not none",
        "remove constant conditions",
        changes=[Across(V1_5.series)],
    ),
    Row(
        "measurements-policy",
        [QUERY],
        "may list nothing for SHOW MEASUREMENTS ON with a retention policy or *, if the index is inmem",
        "send SHOW MEASUREMENTS ON DATABASE",
        changes=[CLUSTER_1_2],
    ),
    Row(
        "prometheus-read-rights",
        [],
        "lets every user read every database through Prometheus remote read, whatever the grants",
        "upgrade to 1.9 or later, or block /api/v1/prom/read in a proxy",
        changes=[Across(V1_6.series, since=V1_4.series, until=ENTERPRISE_1_9.series)],
        is_harmful=True,
    ),
    Row(
        "tokens-hidden",
        [MANAGEMENT],
        "no longer shows existing tokens in /api/v2/authorizations",
        "keep each token from the response that creates it",
        changes=[Across(V2_8.series, since=V2.at)],
    ),
    Row(
        "drop-measurement-policies",
        [QUERY],
        "applies DROP MEASUREMENT to every retention policy of the database, and not only to the default one",
        "send DELETE FROM to delete only in the default policy",
        changes=[Across(V2_9.series, since=V2.at)],
        is_harmful=True,
    ),
    Row(
        "flux-negative-offset",
        [FLUX],
        "refuses a negative offset in Flux's limit(), also for empty tables",
        "use tail() in place of a negative offset",
        changes=[Across(V2_8.series, since=V2.at)],
    ),
    Row(
        "early-results",
        [QUERY],
        "answers some queries differently, such as null for a missing field, the point's own time for min(), or more chunks",
        "compare your queries with influxdb_trial_queries",
        changes=FROM_0_11,
    ),
    Row(
        "early-listings",
        [QUERY] + STATEMENTS,
        "has other columns in SHOW RETENTION POLICIES, FIELD KEYS and STATS, and no SHOW SERVERS",
        "find columns by name",
        changes=FROM_0_11,
    ),
    Row(
        "early-access",
        [QUERY, WRITE],
        "needs a grant on each database that a query names, and answers 403 in place of 401 without one",
        "grant READ on each database that a query names",
        changes=FROM_0_11,
    ),
    Row(
        "early-formats",
        [QUERY],
        "honors an Accept header for CSV or MessagePack",
        "accept only application/json",
        changes=FROM_0_11,
    ),
    Row(
        "early-writes",
        [WRITE],
        "answers 400 to JSON, expired points, a tag named time and an invalid consistency",
        "write valid line protocol",
        changes=FROM_0_11,
        is_harmful=True,
    ),
    Row(
        "early-databases",
        [QUERY] + STATEMENTS,
        "calls a new database's policy autogen, and refuses IF EXISTS, IF NOT EXISTS, a conflicting policy and a GRANT on no database",
        "name the policy in CREATE DATABASE, and leave out IF",
        changes=FROM_0_11,
    ),
]
