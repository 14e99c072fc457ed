# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Words what InfluxDB's retention does to restored data. _restore/outlook/retention.py describes the input."""

from __future__ import annotations

import posixpath
import shlex
from collections.abc import Iterator
from urllib.parse import urlsplit

from ....module_utils._restore.outlook.durations import bucket_update, statement
from ....module_utils._restore.outlook.retention import INFINITE
from ..._records import Facts
from ..._report.formatting import names, seconds, timestamp
from .scope import Restore

KEEP = "-e fleet_restore_keep=restored"
DAY = 86400
MOST_POLICIES = 5


def warnings(node: Restore, prediction: Facts) -> Iterator[tuple[str, str, str]]:
    """Yield the kind, the message and the remedy of a blocker, if retention endangers restored data."""
    threats = prediction["threats"]
    if not threats:
        return
    if node.keep == "restored":
        changes = [f"{_label(node, threat)} to {_duration(threat['keeping'])}" for threat in threats]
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
    if others := [_label(node, threat) for threat in threats[MOST_POLICIES:]]:
        sentences.append(f"Also affected: {names(others, len(others))}")
    yield "retention", ". ".join(sentences), remedy


def _forecast(node: Restore, threat: Facts, first_check: str) -> str:
    text = f"The {_label(node, threat)} has the duration {_duration(threat['duration'])} in the backup"
    if threat["former_duration"] == threat["duration"]:
        text += " and now"
    elif threat["former_duration"] is not None:
        text += f", and {_duration(threat['former_duration'])} now"
    if not _has_losses(threat):
        return text
    verb = "would delete" if node.keep == "restored" else "deletes"
    return f"{text}. The backup's duration {verb} {_losses(threat, first_check)}"


def _has_losses(threat: Facts) -> bool:
    return bool(threat["expired"] or threat["expiring"])


def _losses(threat: Facts, next_check: str) -> str:
    expired = threat["expired"]
    expiring = threat["expiring"]
    if not expiring:
        return f"{_points(expired)} {next_check}"
    beginning = timestamp(expiring["first_end"] + threat["duration"])
    if not expired:
        return f"its oldest points at {beginning}"
    return f"{_points(expired)} {next_check}. Later points begin to expire at {beginning}"


def next_steps(node: Restore, review: Facts) -> Iterator[str]:
    """Yield a step for each policy that has lost data, is about to, or was lengthened."""
    again = f"stop the service, and repeat the restore with {KEEP}"
    for outcome in review["outcomes"]:
        if outcome["deleted"]:
            lost = f"{_points(outcome['deleted'])} of the {_label(node, outcome)}"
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


def _pending(node: Restore, threat: Facts, next_check: str) -> str:
    if _has_losses(threat):
        return f"In the {_label(node, threat)}, retention deletes {_losses(threat, next_check)}."
    durations = f"{_duration(threat['duration'])} again, instead of {_duration(threat['former_duration'])}"
    return f"The {_label(node, threat)} keeps points for {durations}."


def _lengthened(node: Restore, outcome: Facts, review: Facts) -> str:
    label = _label(node, outcome)
    if outcome["duration"] == outcome["usual"]:
        return f"The {label} has the duration {_duration(outcome['duration'])}, as before the restore."
    if outcome["duration"] != INFINITE:
        return f"The {label} has the duration {_duration(outcome['duration'])}, which is longer than in the backup."
    text = f"The {label} now keeps its points forever, so it can fill the disk."
    text += f" Only when its points older than {_duration(outcome['usual'])} may be deleted, run this on the node"
    if _is_v2(node):
        return f"{text}, with an operator token in INFLUX_TOKEN:\n{_bucket_command(node, outcome)}"
    if review["checks_logins"]:
        text += ", with an administrator's INFLUX_USERNAME and INFLUX_PASSWORD exported"
    return f"{text}:\n{_policy_command(node, outcome)}"


def _policy_command(node: Restore, outcome: Facts) -> str:
    url = urlsplit(node.server["ready"]["url"])
    command = ["influx"]
    if container := node.server.get("container"):
        selection = container["selection"]
        variables = ["-e", "INFLUX_USERNAME", "-e", "INFLUX_PASSWORD"]
        command = [selection["engine"], "exec", *variables, selection["name"], "influx"]
    elif node.server.get("binary"):
        command = [posixpath.join(posixpath.dirname(node.server["binary"]), "influx")]
    command += ["-host", str(url.hostname), "-port", str(url.port)]
    if url.scheme == "https":
        command += ["-ssl", "-unsafeSsl"]  # the certificate is not for the node's local address
    return shlex.join([*command, "-execute", statement(outcome, outcome["usual"])])


def _bucket_command(node: Restore, outcome: Facts) -> str:
    """Use curl, because the server's package has no client. The token reaches it through a pipe."""
    url = urlsplit(node.server["ready"]["url"])
    curl = ["curl", "-fsSg", "-K", "-", "-X", "PATCH", "-d", bucket_update(outcome["usual"])]
    if url.scheme == "https":
        curl.append("--insecure")
    command = shlex.join([*curl, f"{url.scheme}://{url.netloc}/api/v2/buckets/{outcome['database']}"])
    if container := node.server.get("container"):
        selection = container["selection"]
        pid = shlex.join(
            [selection["engine"], "inspect", "--type=container", "-f", "{{.State.Pid}}", selection["name"]]
        )
        command = f'nsenter --net --target "$({pid})" {command}'
    return f"""printf 'header = "Authorization: Token %s"' "$INFLUX_TOKEN" | {command}"""


def _is_v2(node: Restore) -> bool:
    return bool(node.found["manifest"]["product"] == "influxdb2")


def _label(node: Restore, policy: Facts) -> str:
    if _is_v2(node):
        return f'bucket "{policy["name"]}" ({policy["database"]})'
    return f'policy "{policy["database"]}"."{policy["policy"]}"'


def _points(span: Facts) -> str:
    return f"the points from {timestamp(span['start'])} to {timestamp(span['end'])}"


def _duration(length: int) -> str:
    if length == INFINITE:
        return "infinite"
    if length % DAY == 0:
        return f"{length // DAY} d"
    return seconds(length)
