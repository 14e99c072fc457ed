# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts, records and compares a service for node_service.

The baseline is recorded before a change, and the service is compared with it afterwards by rule.py. Once a swap has
restarted the server, the baseline's observation is kept until a comparison has passed, so that a second run cannot
hide what the first one changed. If the server may have changed and has no baseline, the operator must decide.

BACKUP_DIR/service.json holds the baseline. Older ones may lack the last three members.

    format       FORMAT
    observation  the service before the change
    announced    the differences that preflight has named
    verified     whether a comparison has passed
    usage        the clients before the change
    answers      the reads of answers.py
    watch        see client_watch.py
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .. import _annotations as t  # noqa: F401
from .._clients.comparison import look_again
from .._clients.usage import new_usage
from .._errors import FleetError, problem_of
from .._host import lock, procfs
from .._host.store import make_dir, read_json, write_json
from .._runtime.current import runtime
from .._verdict import accepted_ids
from . import answers, client_watch, rule
from .observer import (
    Observer,  # noqa: F401
    concealed,
    digest,
)
from .rule import Announcement, Observation  # noqa: F401

NAME = "service.json"
FORMAT = 1
PAUSE = 0.5
"""Seconds between two observations while a difference persists."""


def predict(observer_class, params, _check_mode):
    # type: (type[Observer], dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the findings for a change to params["target"], and what they announce."""
    observer = observer_class(params, {})
    now = observer.observe()
    predicted = concealed(observer.predict(now))
    result = rule.forecast(now, predicted, params["announced"], observer.same)
    result["findings"] += observer.restart_findings()
    if "javascript" in predicted:
        result["javascript"] = predicted["javascript"]
    return dict(result, changed=False, usage=_usage(observer, now))


def survey(observer_class, params, _check_mode):
    # type: (type[Observer], dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return only how clients use the service, and what any restart would break."""
    try:
        observer = observer_class(params, {})
        usage = _usage(observer, observer.observe_settings())
        return {"changed": False, "usage": usage, "findings": observer.restart_findings()}
    except FleetError as error:
        return {"changed": False, "usage": new_usage(gaps=[problem_of(error)])}


def _client_reader(observer, observation):
    # type: (Observer, dict[str, t.Any]) -> t.Any
    """Return the Reader of the clients, or None if none is wanted or the server's process was not found."""
    if observer.params.get("clients") and observer.processes:
        return observer.client_reader(observation)
    return None


def _usage(observer, observation, for_plan=True):
    # type: (Observer, dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return how clients use the service, or {} if the option clients is not set."""
    options = observer.params.get("clients")
    if not options:
        return {}
    reader = _client_reader(observer, observation)
    if not reader:
        return new_usage(gaps=["the server's process was not found"])
    earlier_uses = options["earlier"]["uses"] if options.get("earlier") else None
    usage = dict(reader.recent(options["period"], earlier_uses, for_plan, options.get("read_time")))
    if options.get("earlier"):
        usage["announced"] = options["earlier"].get("announced", [])
    if options.get("upgrade_dir"):
        usage["before_upgrade"] = _before_upgrade(os.path.join(options["upgrade_dir"], NAME))
    return usage


def _before_upgrade(path):
    # type: (str) -> dict[str, t.Any]
    """Return when an upgrade was verified and the uses from before it, given its baseline. Without one, return {}."""
    try:
        usage = read_json(path).get("usage") or {}
        verified = os.path.getmtime(path)
    except (FleetError, OSError):
        return {}
    # An earlier attempt of the rollback has replaced the baseline, and carried this over.
    if "before_upgrade" in usage:
        return dict(usage["before_upgrade"])
    return {"time": verified, "uses": usage.get("uses", [])}


def record(observer_class, params, check_mode):
    # type: (type[Observer], dict[str, t.Any], bool) -> dict[str, t.Any]
    """Save the baseline."""
    earlier = _read(params)
    observer = observer_class(params, {})
    container = _container_observer(observer)
    if params.get("only_container"):
        return _record_container(container, earlier, params, check_mode)
    observation = _observe(observer, container)
    announced = params["announced"]
    if container:  # a later run, which finishes this change, no longer finds what preflight has named
        announced = announced + container.announcements()
    usage = _usage(observer, observation, for_plan=False)
    run_lock = os.path.normpath(os.path.join(params["backup_dir"], os.pardir, os.pardir, lock.NAME))
    if os.path.exists(run_lock):  # an earlier edit is the subject of preflight, not of this run
        observation["pending"] = observer.pending_edits(observation, os.path.getmtime(run_lock))
    if params.get("was_edited"):
        observation["pending"] = True
    awaits_verification = _awaits_verification(earlier, observation, params)
    if awaits_verification:  # a new observation would hide what that restart changed
        was_edited = observer_class(params, earlier["observation"]).files_were_edited(observation)
        observation = dict(earlier["observation"], pending=was_edited)  # a file that is staged now includes that edit
        usage = earlier.get("usage", usage)
        announced = announced + [announcement for announcement in earlier["announced"] if announcement not in announced]
    staged_config = (params["target"] or {}).get("config")
    if staged_config:
        observation["staged"] = digest(procfs.read_text(staged_config))
    baseline = {"format": FORMAT, "observation": observation, "announced": announced, "verified": False, "usage": usage}
    if awaits_verification or params.get("keep_answers"):
        baseline["answers"] = earlier.get("answers")
    else:  # last, so that clients have little time to change the answers
        baseline["answers"] = _record_answers(observer, observation)
    if not check_mode:
        _write(params, baseline)
    return {"changed": True}


def _container_observer(observer):
    # type: (Observer) -> t.Any
    """Return the observer of the server's container, or None."""
    if not runtime().selection:
        return None
    from .container import ContainerObserver  # other nodes do not compile it

    return ContainerObserver(runtime(), observer)


def _observe(observer, container):
    # type: (Observer, t.Any) -> dict[str, t.Any]
    """Return the product's observation, with the container's kinds if there is an observer for them."""
    observation = observer.observe()
    if container:
        container.add_to(observation)
    return observation


def _record_container(container, baseline, params, check_mode):
    # type: (t.Any, dict[str, t.Any], dict[str, t.Any], bool) -> dict[str, t.Any]
    """Bring the container in a baseline up to date, unless the change since then was never verified."""
    if not (container and baseline and baseline["verified"]):
        return {"changed": False}
    observation = dict(baseline["observation"], errors=list(baseline["observation"]["errors"]))
    container.add_to(observation)
    announced = []
    for announcement in baseline["announced"]:
        if announcement["kind"] not in rule.CONTAINER_KINDS:
            announced.append(announcement)
    if not check_mode:
        _write(params, dict(baseline, observation=observation, announced=announced + container.announcements()))
    return {"changed": True}


def _record_answers(observer, observation):
    # type: (Observer, dict[str, t.Any]) -> t.Any
    """Return the result of answers.record(), or None if the product has no reads or the node is out of service."""
    if observation.get("deferred"):
        return None
    source = observer.answer_source(observation)
    if not source:
        return None
    return answers.record(source)


def _awaits_verification(earlier, observation, params):
    # type: (dict[str, t.Any], dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether a swap has restarted the server since an earlier baseline, and no comparison has passed."""
    if not earlier or earlier["verified"]:
        return False
    return _swap_has_begun(params) and earlier["observation"]["process"] != observation["process"]


def _swap_has_begun(params):
    # type: (dict[str, t.Any]) -> bool
    return os.path.exists(os.path.join(params["backup_dir"], "swap", "before.json"))


def reopen(_observer_class, params, check_mode):
    # type: (type[Observer], dict[str, t.Any], bool) -> dict[str, t.Any]
    """Make another comparison with the same baseline due, without observing the service."""
    baseline = _read(params)
    was_verified = bool(baseline.get("verified"))
    if was_verified and not check_mode:
        _write(params, dict(baseline, verified=False))
    return {"changed": was_verified}


def compare(observer_class, params, check_mode):
    # type: (type[Observer], dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the comparison with the baseline. A difference counts if it persists."""
    baseline = _read(params)
    if not baseline:
        return _compare_without_baseline(params, check_mode)
    observer = observer_class(params, baseline["observation"])
    reads = answers.Comparison(_recorded_answers(baseline).get("reads", []))
    begun = time.time()
    container = _container_observer(observer)
    first_observation = _observe(observer, container)
    result = _judge(observer, container, baseline, first_observation, reads)
    # Counted from here, because one request that times out takes longer than the patience.
    deadline = time.time() + observer.patience
    while result["objection"] and time.time() < deadline:
        time.sleep(PAUSE)
        later = _judge(observer, container, baseline, _observe(observer, container), reads)
        # With verification-partial accepted, a look that has missed a kind does not object. It clears nothing.
        has_missed_kind = not set(later["compared"]).issuperset(result["compared"])
        if later["objection"] or not has_missed_kind:
            result = later
    # A health check has its own start period. A node that fails anyway does not wait for that.
    finding_ids = [finding["id"] for finding in result["findings"]]
    if finding_ids == [rule.HEALTH_FAILED] and container.await_health():
        result = _judge(observer, container, baseline, _observe(observer, container), reads)
    is_verified = not result["objection"] and not first_observation.get("deferred")
    reader = _client_reader(observer, first_observation)
    # A rollback that keeps the upgrade's baseline finds it verified, but has accepted other losses of clients.
    is_rollback = bool((params.get("clients") or {}).get("upgrade_dir"))
    if not check_mode and (baseline["verified"] != is_verified or is_rollback):
        watch = client_watch.new_watch(params, result, baseline.get("usage") or {}, reader)
        _write(params, dict(baseline, verified=is_verified, watch=watch))
    if params.get("clients"):
        _compare_clients(result, reader, _latest_usage(baseline, params), begun)
    return dict(result, changed=False)


def check_clients(options, observer_of):
    # type: (dict[str, t.Any], t.Any) -> dict[str, str]
    """Return the result of client_watch.check() for the baseline in options["backup_dir"]."""
    return client_watch.check(_read(options), options, observer_of)


def _compare_without_baseline(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the comparison record if there is no baseline. It objects if the server may have been changed."""
    is_unreadable = os.path.exists(os.path.join(params["backup_dir"], NAME))
    may_have_changed = params.get("restarted") or _swap_has_begun(params) or is_unreadable
    result = rule.without_baseline(may_have_changed, params["accept"])
    # The next run must find the open decision, and must not ask again once it is made.
    if may_have_changed and not check_mode:
        _write(params, {"format": FORMAT, "verified": not result["objection"]})
    return dict(result, changed=False)


def _compare_clients(result, reader, usage, since):
    # type: (dict[str, t.Any], t.Any, dict[str, t.Any], float) -> None
    """Add to a comparison record what became of the clients in an earlier usage."""
    if not reader or not usage:
        gap = "Could not check whether clients are served after the change: their requests were not read"
        result["not_checked"].append(gap)
        return
    # A node that is about to be rolled back does not wait for writers.
    waits_for_writers = reader.has_traffic and not result["objection"]
    clients = look_again(usage, reader.since_start, since, waits_for_writers, expects=reader.expects)
    result["clients"] = {"problems": clients["problems"], "notes": clients["notes"]}
    result["not_checked"] += [finding["message"] for finding in clients["findings"]]


def _latest_usage(baseline, params):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return the latest record of the clients from before the change, or {}."""
    from_preflight = params["clients"].get("earlier")
    usages = [usage for usage in (baseline.get("usage"), from_preflight) if usage]
    if not usages:
        return {}
    return max(usages, key=lambda usage: usage["time"])


def _judge(observer, container, baseline, after, reads):
    # type: (Observer, t.Any, dict[str, t.Any], dict[str, t.Any], answers.Comparison) -> dict[str, t.Any]
    """Repeat the reads, and compare them and an observation with the baseline."""

    def is_edit(difference):
        # type: (rule.Difference) -> bool
        if difference.kind == answers.KIND:
            return reads.is_edit(difference.name)
        if difference.kind in rule.CONTAINER_KINDS:
            return False
        return observer.is_edit(difference, after)

    before, announced = observer.expected(after, baseline["announced"])
    # A rollback cannot record a server that is down, and its owner may have changed the container since the upgrade.
    is_outdated = baseline["verified"] and runtime().selection.get("was_down")
    if is_outdated or not container:
        before = {key: value for key, value in before.items() if key not in rule.CONTAINER_KINDS}
    if container:
        before, after, announced = container.comparable(before, after, announced)
    before = dict(before)
    after = dict(after)
    announced = announced + _add_answers(observer, _recorded_answers(baseline), reads, before, after)
    return rule.judge(
        before, after, announced, is_edit, observer.params["accept"], observer.same, observer.client_kinds
    )


def _add_answers(observer, recorded, reads, before, after):
    # type: (Observer, dict[str, t.Any], answers.Comparison, Observation, Observation) -> list[Announcement]
    """Repeat the recorded reads, and add the kind answers to the observations. Return the announced losses."""
    source = None
    if not after.get("deferred"):
        source = observer.answer_source(after)
    # The rule reports a kind that only one side has, so that side gets an empty one.
    if not recorded:
        if source:
            after[answers.KIND] = {}
        return []
    _add_failed_reads(before, recorded)
    if not source:
        before[answers.KIND] = {}
        return []
    reads.ask(source)
    before[answers.KIND], after[answers.KIND] = reads.sides()
    after["unchecked"] = after.get("unchecked", []) + reads.unchecked(recorded.get("was_empty", False))
    return reads.announced(source, accepted_ids(observer.params["accept"]))


def _recorded_answers(baseline):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the result of answers.record(), or {} if the baseline has none."""
    recorded = baseline.get("answers") or {}
    if "reads" not in recorded or "errors" not in recorded:
        return {}
    return dict(recorded)


def _add_failed_reads(before, recorded):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> None
    """Add the reads that failed before the change to its observation."""
    sentences = ["Could not check a read that failed before the change: " + error for error in recorded["errors"]]
    # Clients got no answer to them either, but without any answer nothing is known.
    if recorded["reads"]:
        before["unchecked"] = before.get("unchecked", []) + sentences
    else:
        before["errors"] = before.get("errors", []) + sentences


def _read(params):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the baseline, or {} if there is none with an observation."""
    path = os.path.join(params["backup_dir"], NAME)
    baseline = read_json(path)
    if baseline.get("format", FORMAT) != FORMAT:
        raise FleetError("{0} has an unknown format".format(path), remedy="update the collection")
    if "time" not in (baseline.get("observation") or {}):
        return {}
    return baseline


def _write(params, content):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> None
    make_dir(params["backup_dir"])
    write_json(os.path.join(params["backup_dir"], NAME), content, durable=True)


STATES = {"surveyed": survey, "predicted": predict, "recorded": record, "reopened": reopen, "compared": compare}
"""The function for each state of node_service."""
