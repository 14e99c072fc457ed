# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The findings for influxdb_trial_queries: the operator's own queries, which a trial runs with both versions.

Every query gets a finding with its result. One that fails on either version, or whose rows differ, also blocks the
change, and so do queries that cannot run because there is no trial. One that does not finish, or whose rows change in
each run, is listed under "Not checked".
"""

from collections.abc import Sequence
from typing import Any

from ....module_utils._errors import FleetError, name_list
from ....module_utils._evidence import not_checked
from ....module_utils._influxdb.trial.queries import MAX_ROWS, why_unfinished
from ....module_utils._influxdb.trial.statements import validate
from ....module_utils._text import plural
from ..._node.checks import finding
from ..._records import Facts, Finding, Severity

ID = "trial-queries"
BLOCKING_RESULTS = ("differs", "fails", "invalid")


def input_findings(queries: Any, allows_flux: bool = False) -> list[Finding]:
    """Return an error if the value of influxdb_trial_queries is not valid."""
    try:
        validate(queries, allows_flux)
    except FleetError as error:
        return [input_error(str(error))]
    return []


def input_error(problem: str) -> Finding:
    """Return the error for queries that are not valid, or that could write."""
    return finding(ID, "error", problem, "correct influxdb_trial_queries")


def not_run(queries: Any) -> list[Finding]:
    """Return the blocker for a change without a trial, if there are queries."""
    if not queries:
        return []
    remedy = f"remove the cause of trial-skipped, or add {ID} to fleet_accept"
    return [
        finding(
            ID, "blocker", "Without a trial, influxdb_trial_queries cannot run", remedy, subjects=[], kind="no-trial"
        )
    ]


def query_findings(records: Sequence[Facts], target: str) -> list[Finding]:
    """Return a finding for each query, those that block first, and one blocker for all of those.

    records is the result queries of influxdb_trial.
    """
    blocking = [record for record in records if record["result"] in BLOCKING_RESULTS]
    others = [record for record in records if record["result"] in ("same", "changing")]
    unfinished = [record for record in records if record["result"] == "unfinished"]
    changing = [record for record in records if record["result"] == "changing"]

    findings = []
    for record in blocking + others:
        has_same_rows = record["result"] == "same" and record["live"]["rows"]
        severity: Severity = "info" if has_same_rows else "warning"
        findings.append(finding(ID, severity, describe_query(record, target), ""))
    if changing:
        question = f"the rows of the queries {_names(changing)} on {target}"
        findings.append(not_checked(question, "they change from one run to the next"))
    for record in unfinished:
        findings.append(not_checked(f"the query {_names([record])} on {target}", why_unfinished(record)))
    if blocking:
        message = f"These queries fail, or differ on {target}: {_names(blocking)}"
        remedy = f"change them in influxdb_trial_queries and in the clients that send them, or add {ID} to fleet_accept"
        findings.append(finding(ID, "blocker", message, remedy))
    return findings


def _names(records: Sequence[Facts]) -> str:
    return name_list([f'"{record["name"]}"' for record in records])


def describe_query(record: Facts, target: str) -> str:
    """Return the sentence that reports the result of one query."""
    live, trial = record["live"], record["trial"]
    subject = f'The query "{record["name"]}"'
    if record["result"] == "invalid":
        return f"{subject} already fails on the running version: {live['error']}"
    if record["result"] == "fails":
        return f"{subject} fails on {target}: {trial['error']}"

    if record["result"] == "unfinished":
        return f"{subject} did not finish"
    timing = f"{subject} takes {live['seconds']:.3f} s now and {trial['seconds']:.3f} s on {target}"
    if record["result"] == "differs":
        live_row, trial_row = record["examples"]
        example = f"{live_row or 'nothing'} -> {trial_row or 'nothing'}"
        return f"{timing}, and differs in {plural(record['different_rows'], 'row')}, such as {example}"
    if record["result"] == "changing":
        return f"{timing}. Its rows were not compared, because they keep changing"
    if not live["rows"]:
        return f"{timing}, and returns no rows on either"
    rows = plural(live["rows"], "row")
    if live["rows"] == MAX_ROWS:
        rows = f"first {rows}"
    return f"{timing}, and returns the same {rows}"
