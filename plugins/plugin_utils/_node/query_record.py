# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the comparison record from the results of the fingerprint modules."""

from __future__ import annotations

from ...module_utils._text import all_of, plural
from ...module_utils._verdict import gaps
from .._records import Facts
from .._records.change import Verification
from .checks import some


def query_record(before: Facts, result: Facts) -> Verification:
    """Return the record. before is the baseline fingerprint, result what the module returned for it."""
    totals = dict(before["totals"])
    if result.get("expired_values"):
        totals["values"] -= result["expired_values"]
    is_only_counted = totals.get("values") and not result.get("verified_values")
    additions = [f"{name} is new" for name in result["additions"]]
    record: Verification = {
        "level": before["level"],
        "method": "counts" if is_only_counted else "query",
        "before": totals,
        "after": result["fingerprint"]["totals"],
        "differences": result["differences"],
        "skipped": result.get("not_compared", []),
        "notes": [*result.get("notes", []), *additions],
    }
    if result.get("gap_subjects"):
        record["gap_subjects"] = result["gap_subjects"]
    if result.get("difference_subjects"):
        record["difference_subjects"] = result["difference_subjects"]
    if result["difference_count"]:
        record["sentence"] = plural(result["difference_count"], "difference")
        if not record["differences"]:  # the verdict reads only this list
            record["differences"] = [record["sentence"]]
        return record

    record["sentence"] = _sentence(record, result)
    if result["additions"]:
        record["sentence"] += f" (new since then: {some(result['additions'])})"
    return record


def _sentence(record: Verification, result: Facts) -> str:
    """Say how much was compared, for a comparison that found no difference."""
    totals = record["before"]
    databases = plural(totals["databases"], "database")
    if gaps(record):
        return f"only part of the data in {databases} was compared, and shows no difference"
    if record["level"] == "metadata":
        return f"the metadata of {databases} is intact; no values were compared"
    if record["level"] == "series":
        exception = " beyond what expired" if result.get("notes") else ""
        return f"none of {totals['series']:,} series in {databases} is missing{exception}; no values were compared"

    values = totals["values"]
    verified = result.get("verified_values", 0)
    if values == 1:
        present = f"the 1 value in {databases} is there"
    else:
        present = f"{all_of(values, 'value')} in {databases} are there"
    if values and not verified:
        return f"{present}, compared by count only"
    if verified < values:
        return f"{present}, {values - verified:,} of them compared by count only"
    return f"{present} and unchanged"
