# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of a server's replications, which module_utils/_couchdb/peers/survey.py describes."""

from __future__ import annotations

from collections.abc import Iterable

from ..._records import Facts, Result
from ..._records.full_backup import Replications
from ..._steps.host import Host

SURVEY_SECONDS = 15


def request(client: Host, connection: Facts, action: str, limit: int, **arguments: object) -> Result:
    """Run an action of a restore on a server. Raises FleetError."""
    server = {name: value for name, value in connection.items() if value is not None}
    restore = {"action": action, **arguments}
    # The module requires a source and databases, which it does not use here.
    result = client.call(
        "couchdb_replication", source=server, target=server, databases=[], limit=limit, restore=restore
    )
    return dict(result["restore"])


def survey(client: Host, connection: Facts) -> Replications:
    """Query a running server. Raises FleetError."""
    record: Replications = request(client, connection, "survey", SURVEY_SECONDS)["survey"]
    return record


def merged(records: Iterable[Replications]) -> Replications:
    """Return what any of the records has."""
    whole: Replications = {
        "jobs": [],
        "job_count": 0,
        "internal_count": 0,
        "own_ids": [],
        "peer_ids": [],
        "databases": {},
        "unchecked": 0,
    }
    for record in records:
        listed = {job["name"] for job in whole["jobs"]}
        whole["jobs"] += [job for job in record["jobs"] if job["name"] not in listed]
        whole["job_count"] = max(whole["job_count"], record["job_count"], len(whole["jobs"]))
        whole["internal_count"] = max(whole["internal_count"], record.get("internal_count", 0))
        whole["own_ids"] = sorted({*whole["own_ids"], *record["own_ids"]})
        whole["peer_ids"] = sorted({*whole["peer_ids"], *record["peer_ids"]})
        whole["unchecked"] = max(whole["unchecked"], record["unchecked"])
        for database, kinds in record["databases"].items():
            whole["databases"][database] = sorted({*whole["databases"].get(database, ()), *kinds})
    return whole


def may_have_any(record: Replications) -> bool:
    return bool(record["databases"] or record["job_count"] or record["unchecked"])


def databases_with(record: Replications, kind: str) -> list[str]:
    return sorted(database for database, kinds in record["databases"].items() if kind in kinds)
