# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Words what InfluxDB's retention does to restored data. _restore/retention.py describes the input."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._restore.records import Outcome, Outlook, Policy, Span, Threat
from ....module_utils._restore.retention import INFINITE
from ..._report.formatting import names, seconds, timestamp
from .products.registry import product_of_backup
from .scope import Restore

KEEP = "-e fleet_restore_keep=restored"
DAY = 86400
MOST_POLICIES = 5


def warnings(node: Restore, prediction: Outlook) -> Iterator[tuple[str, str, str]]:
    """Yield the kind, the message and the remedy of a blocker, if retention endangers restored data."""
    threats = prediction["threats"]
    if not threats:
        return
    if node.keep == "restored":
        changes = [f"{_label(node, threat['policy'])} to {_duration(threat['keeping'])}" for threat in threats]
        message = f"To keep the restored data, the restore lengthens the duration of {names(changes, len(changes))}"
        remedy = "unset fleet_restore_keep if the data may expire"
    else:
        has_losses = any(_has_losses(threat) for threat in threats)
        message = "Retention will delete restored data" if has_losses else "The restore shortens the retention"
        remedy = (
            f"nothing, if that data may expire. To keep it, add {KEEP}, which lengthens the durations before the start"
        )
        if any(threat["keeping"] == INFINITE for threat in threats):
            remedy += ", to infinite where nothing less will do"
    sentences = [message]
    if prediction["was_disabled"]:
        sentences.append("Retention is disabled now, but not in the backup")
    first_check = f"at the first check, {seconds(prediction['check_interval'])} after the start"
    for threat in threats[:MOST_POLICIES]:
        sentences.append(_forecast(node, threat, first_check))
    if others := [_label(node, threat["policy"]) for threat in threats[MOST_POLICIES:]]:
        sentences.append(f"Also affected: {names(others, len(others))}")
    yield "retention", ". ".join(sentences), remedy


def _forecast(node: Restore, threat: Threat, first_check: str) -> str:
    text = (
        f"The {_label(node, threat['policy'])} has the duration {_duration(threat['policy']['duration'])} in the backup"
    )
    if threat["former_duration"] == threat["policy"]["duration"]:
        text += " and now"
    elif threat["former_duration"] is not None:
        text += f", and {_duration(threat['former_duration'])} now"
    if not _has_losses(threat):
        return text
    verb = "would delete" if node.keep == "restored" else "deletes"
    return f"{text}. The backup's duration {verb} {_losses(threat, first_check)}"


def _has_losses(threat: Threat) -> bool:
    return bool(threat["expired"] or threat["expiring"])


def _losses(threat: Threat, next_check: str) -> str:
    expired = threat["expired"]
    expiring = threat["expiring"]
    parts = []
    if expired:
        parts.append(f"{_points(expired)} {next_check}")
    if expiring:
        beginning = timestamp(expiring["first_end"] + threat["policy"]["duration"])
        parts.append(f"Later points begin to expire at {beginning}" if expired else f"its oldest points at {beginning}")
    return ". ".join(parts)


def next_steps(node: Restore, review: Outlook) -> Iterator[str]:
    """Yield a step for each policy that has lost data, is about to, or was lengthened."""
    again = f"stop the service, and repeat the restore with {KEEP}"
    for outcome in review["outcomes"]:
        if outcome["deleted"]:
            lost = f"{_points(outcome['deleted'])} of the {_label(node, outcome['policy'])}"
            yield f"Retention has already deleted {lost}. To get them back, {again}."
        if outcome["is_lengthened"]:
            yield _lengthened(node, outcome, review)

    if not review["threats"]:
        return
    next_check = f"at the next check, within {seconds(review['check_interval'])}"
    losses = [_pending(node, threat, next_check) for threat in review["threats"]]
    if "keep_problem" in review:
        advice = f"The durations could not be lengthened. {review['keep_problem']}. To keep the points, {again}."
    else:
        advice = f"To keep the points, repeat this run in time with {KEEP}."
    yield " ".join([*losses, advice])


def _pending(node: Restore, threat: Threat, next_check: str) -> str:
    if _has_losses(threat):
        return f"In the {_label(node, threat['policy'])}, retention deletes {_losses(threat, next_check)}."
    durations = f"{_duration(threat['policy']['duration'])} again, instead of {_duration(threat['former_duration'])}"
    return f"The {_label(node, threat['policy'])} keeps points for {durations}."


def _lengthened(node: Restore, outcome: Outcome, review: Outlook) -> str:
    label = _label(node, outcome["policy"])
    if outcome["policy"]["duration"] == outcome["usual"]:
        return f"The {label} has the duration {_duration(outcome['policy']['duration'])}, as before the restore."
    if outcome["policy"]["duration"] != INFINITE:
        return f"The {label} has the duration {_duration(outcome['policy']['duration'])}, which is longer than in the backup."
    text = f"The {label} now keeps its points forever, so it can fill the disk."
    text += f" Only when its points older than {_duration(outcome['usual'])} may be deleted, run this on the node"
    return text + product_of_backup(node).shortening(outcome, review["checks_logins"])


def _label(node: Restore, policy: Policy) -> str:
    return product_of_backup(node).label(policy)


def _points(span: Span) -> str:
    return f"the points from {timestamp(span['start'])} to {timestamp(span['end'])}"


def _duration(length: int | None) -> str:
    if not length:
        return "infinite"
    if length % DAY == 0:
        return f"{length // DAY} d"
    return seconds(length)
