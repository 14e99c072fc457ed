# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a running server needs a restart, and whether that would be safe. The server is not touched.

It needs one if a program or library was replaced, a setting differs from what the next start would have, or a file that
only a start reads was changed. Such a file counts even if no difference shows, because no server reports all its settings.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, name_list, problem_of
from .._evidence import DATA_HIDDEN, finding, unknown
from .._host import own_files, service_info, staleness
from . import access, listeners, rule
from .observer import Observer  # noqa: F401

LISTED = 5
_LOCATES_DATA = re.compile(r"\[(meta|data)\] (wal-)?dir$|(bolt|sqlite|engine)-path$|store$|\[couchdb\] database_dir$")
_LOCATES_METADATA = re.compile(r"\[meta\] dir$|bolt-path$|store$|\[couchdb\] database_dir$")
"""Those of _LOCATES_DATA whose files also define the users and the background work."""
_CONNECTS_PEERS = re.compile(r"vm\.args -(s?name|setcookie|proto_dist)$")
_ERLANG_NAME = re.compile(r"vm\.args -s?name$")


def pending(observer_class, params, _check_mode):
    # type: (type[Observer], dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the reasons for a restart, the findings against it, and the differences that it is to make."""
    observer = observer_class(params, {})
    now = observer.observe()
    if not observer.processes:  # on a single core, an old Erlang runs as beam, and not as beam.smp
        observer.processes = observer.processes_behind_url()
    if not observer.processes:
        raise FleetError("No process of {0} was found".format(params["program"]), remedy="start it with its service")
    errors = list(now["errors"])

    def attempt(inspect, fallback):
        # type: (t.Callable[[], t.Any], t.Any) -> t.Any
        """Return a result, or else note the error, so that the other inspections still count."""
        try:
            return inspect()
        except FleetError as error:
            if problem_of(error) not in errors:
                errors.append(problem_of(error))
            return fallback

    differences = attempt(lambda: observer.pending_differences(now), [])
    files = observer.files_read_at_start() + _unit_files(observer)
    pids = [process["pid"] for process in observer.processes]
    changed = attempt(lambda: observer.start_files(files).changed(), [])
    replaced = attempt(lambda: staleness.replaced_files(pids), [])
    sightings = attempt(lambda: observer.start_files(files).new_sightings(), {})

    reasons = _reasons(differences, changed, replaced)
    findings = _findings(differences, params["has_peers"])
    findings += _port_conflicts(differences, pids)
    findings += attempt(lambda: observer.pending_findings(differences), [])
    if _hides_metadata(differences, params["has_peers"]):
        findings += _job_findings(now)
        differences = differences + observer.stored_with_data(now)
    if errors:
        remedy = "fix the cause and run again, or add {0} to fleet_accept".format(rule.UNOBSERVED)
        findings.append(unknown(rule.UNOBSERVED, "what a restart would change", "; ".join(errors), remedy, subjects=[]))
    return {
        "changed": False,
        "reasons": reasons,
        "findings": findings,
        "announced": [{"kind": difference.kind, "name": difference.name} for difference in differences],
        "is_complete": not errors,
        "sightings": sightings,
    }


def test_start(observer_class, params, _check_mode):
    # type: (type[Observer], dict[str, t.Any], bool) -> dict[str, t.Any]
    """Start a second server with the next start's settings, without data. Return why it has failed, or ""."""
    return {"changed": False, "problem": observer_class(params, {}).test_start()}


def _reasons(differences, changed, replaced):
    # type: (list[rule.Difference], list[str], list[str]) -> list[str]
    reasons = []
    settings = [difference for difference in differences if difference.kind in ("settings", "administrators")]
    if settings:
        reasons.append("Not in force: " + _listed(settings))
    if changed:
        reasons.append("Changed since the start: " + name_list(changed, LISTED))
    if replaced:
        reasons.append("Replaced since the start: " + name_list(replaced, LISTED))
    return reasons


def _unit_files(observer):
    # type: (Observer) -> list[str]
    """Return the files that define the service, except those that a run itself edits after a start."""
    paths = service_info.service_files(observer.service)
    return [path for path in paths if not own_files.is_own(path) and not path.startswith(("/run/", "/etc/init.d/"))]


def _listed(differences):
    # type: (list[rule.Difference]) -> str
    return name_list([rule.describe(difference) for difference in differences], LISTED)


def _findings(differences, has_peers):
    # type: (list[rule.Difference], bool) -> list[dict[str, t.Any]]
    """Return the findings for what is more than a changed setting. The operator has asked for that."""
    findings = rule.blockers([difference for difference in differences if _is_harmful(difference)])
    settings = [difference for difference in differences if difference.kind == "settings"]
    widening = [setting for setting in settings if access.may_widen(setting.name, setting.after)]
    if any(entry["id"] == "access-unencrypted" for entry in findings):  # one decision for that harm
        widening = [setting for setting in widening if setting.name != "[http] https-enabled"]
    if widening:
        findings.append(_blocker("access-settings", "Settings may admit more clients", widening, "undo them"))
    hiding = [setting for setting in settings if _LOCATES_DATA.match(setting.name)]
    if has_peers:
        isolating = [setting for setting in settings if _CONNECTS_PEERS.match(setting.name)]
        if isolating:
            findings.append(isolation_finding(isolating))
    else:  # the shard maps name the node
        hiding += [setting for setting in settings if _ERLANG_NAME.match(setting.name)]
    if hiding:
        findings.append(_blocker(DATA_HIDDEN, "The server would no longer serve its data", hiding, "undo that"))
    return findings


def isolation_finding(differences):
    # type: (list[rule.Difference]) -> dict[str, t.Any]
    message = "After its restart, the node could not rejoin its cluster: " + _listed(differences)
    return finding("restart-isolates", "error", message, "undo that. Such a change needs a stop of the whole cluster")


def _port_conflicts(differences, pids):
    # type: (list[rule.Difference], list[int]) -> list[dict[str, t.Any]]
    """Return the error for new ports that another process has. A test start uses other ports, and cannot show that."""
    wanted = [difference for difference in differences if difference.kind == "listeners" and not difference.before]
    if not wanted:
        return []
    others = listeners.sockets_in_network_of(pids[-1])
    for pid in pids:
        others -= listeners.sockets_of(pid)
    taken = set()
    for other in others:
        name = listeners.name_of(other.protocol, other.port)
        for difference in wanted:
            if difference.name == name and listeners.overlaps(other.address, difference.after.split(", ")):
                taken.add(name)
    if not taken:
        return []
    message = "The server would not start again, because another process listens on " + name_list(sorted(taken))
    return [finding("restart-fails", "error", message, "choose a free port, and run again")]


def _hides_metadata(differences, has_peers):
    # type: (list[rule.Difference], bool) -> bool
    if has_peers:  # they have it too
        return False
    names = [difference.name for difference in differences if difference.kind == "settings"]
    return any(_LOCATES_METADATA.match(name) or _ERLANG_NAME.match(name) for name in names)


def _job_findings(now):
    # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return the blocker for the background work that stops with its metadata. data-hidden does not accept that."""
    jobs = sorted(now.get("jobs", {}).items())
    stopped = [rule.Difference("jobs", name, state, None) for name, state in jobs if state == rule.RUNS]
    if not stopped:
        return []
    problem = "Unless you have copied its metadata to the new place, background work stops"
    return [_blocker("jobs-stopped", problem, stopped, "undo the setting")]


def _is_harmful(difference):
    # type: (rule.Difference) -> bool
    breaks_handshake = difference.kind == "tls" and (difference.after or "").startswith(rule.FAILS)
    return breaks_handshake or rule.finding_id(difference) != "service-changed"


def _blocker(id_, problem, differences, remedy):
    # type: (str, str, list[rule.Difference], str) -> dict[str, t.Any]
    message = "{0}: {1}".format(problem, _listed(differences))
    remedy = "{0}, or add {1} to fleet_accept".format(remedy, id_)
    return finding(id_, "blocker", message, remedy, subjects=[rule.describe(change) for change in differences])


STATES = {"pending": pending, "tested": test_start}
