# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rule that decides, for every product, whether a service is the same after a change.

Two observations are compared item by item. A difference that a client can notice is a blocker, unless preflight has
announced it, the operator has accepted its finding, or there is evidence that an operator or a client made it. Neither
an announcement nor an edit excuses wider access: what a package's script or an image's entry point writes looks like an
operator's edit. The rule does no I/O, and cannot see what an observer does not report.

An edit of a configuration file during the run can also excuse unrelated differences in that node's settings and ports.
The report still lists them.

An observation holds, for each kind that could be observed, a dictionary from names to text:

    settings         the effective values; "defaults" holds those of the version
    listeners        "TCP port 8086": its addresses, separated by commas
    tls              "TCP port 8086": ON, OFF, or FAILS with an optional ": REASON"
    anonymous        a request without credentials: ALLOWED or REFUSED
    administrators   a user: ADMINISTRATOR
    logins           a user whose stored password hash the version cannot read: why
    jobs             background work: RUNS, or "STATE: REASON"
    features         an optional part of the server, or an index that needs one: as for jobs
    answers          a read of answers.py: how much it returns, or what is missing

A server in a container has four more, from container.py:

    container        a setting of the container, such as "the mount at /data": its text
    published        "the published port 8086/tcp": the host's addresses with their ports, separated by commas
    reachable        an address or a name at which clients look for the API: ANSWERS, or why it does not
    health           HEALTH_CHECK, if the container has one: PASSES, CHECK_FAILS with a reason, UNKNOWN or POSTPONED

It may also have errors, for the kinds that could not be observed; unchecked, with a sentence for each single item whose
state is unknown; and deferred, if the node is out of service and a later comparison observes the rest. A kind that is
unknown on either side is never the same: it is listed as not compared, and after an error the operator must decide.

A predicted observation may also have findings, and effects: by setting, which requests its new default refuses.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import operator

from .. import _annotations as t
from .._errors import name_list
from .._evidence import finding, release_note, unknown
from .._host.procfs import MASK, mask_logins
from .._verdict import ACCEPT_PARTIAL, accepted_ids
from . import access

Observation = t.Dict[str, t.Any]
Announcement = t.Dict[str, t.Any]
"""The kind and name of a difference that a finding has named. With "after", it covers only that value."""
Same = t.Callable[[str, str], bool]
"""Returns whether two values of a setting have the same effect."""

CONTAINER_KINDS = ("container", "published", "reachable", "health")
KINDS = (
    "settings",
    "listeners",
    "tls",
    "anonymous",
    "administrators",
    "logins",
    "jobs",
    "features",
    "answers",
) + CONTAINER_KINDS

# The texts of items. They are stored in baselines.
ALLOWED = "allowed"
REFUSED = "refused"
ADMINISTRATOR = "an administrator"
RUNS = "runs"
ON = "on"
OFF = "off"
FAILS = "handshake fails"
ALERT = FAILS + ": the server sends a TLS alert"
"""The port uses TLS, and may require a client certificate. A port that only closes the connection may not use TLS."""
ANSWERS = "answers"
HOST_NETWORK = "open on the host's network"
PASSES = "passes"
CHECK_FAILS = "fails: "
UNKNOWN = "unknown"
POSTPONED = "postponed"
"""The node is out of service, which a health check may rightly report."""
SECRET = "secret "
"""Precedes the digest that stands for a secret value."""

HEALTH_CHECK = "the container's health check"
"""The name of the only item of the kind health."""

# The ids of two findings.
HEALTH_FAILED = "health-failed"
UNOBSERVED = "service-unchecked"

# The status of a difference.
UNEXPECTED = "unexpected"
ANNOUNCED = "announced"
ACCEPTED = "accepted"
EDITED = "edited"
"""An operator or a client made it."""

Difference = collections.namedtuple("Difference", ["kind", "name", "before", "after"])
"""before and after are None if the item is absent."""

_WORDING = {
    "settings": ("{0}", "not in effect"),
    "listeners": ("{0}", "closed"),
    "tls": ("TLS on {0}", "no response to a handshake"),
    "anonymous": ("{0} without credentials", ""),
    "administrators": ('user "{0}"', "not an administrator"),
    "logins": ('the password of "{0}"', "readable"),
    "jobs": ("{0}", "absent"),
    "features": ("{0}", "absent"),
    "answers": ("{0}", ""),
    "container": ("{0}", "absent"),
    "published": ("{0}", "not published"),
    "reachable": ("{0}", "absent"),
    "health": ("{0}", "absent"),
}
"""For each kind, how messages name an item, and its absence."""
_TURNED_OFF = ("", "0", "0s", "false", "[]")
"""The values with which a setting turns something off."""
_LISTED = 20
"""The most differences that a finding names."""
_LISTED_ANSWERS = 3
"""The same for answers. The reads are a sample, and usually share one cause."""
_RESTRICT = "restrict it in the configuration or the service's environment"
_RESTRICT_PUBLISHED = "restrict it in the container's definition"
_FINDINGS = collections.OrderedDict(
    [
        ("access-anonymous", ("Requests without credentials gain access", _RESTRICT)),
        ("access-network", ("The service listens on more addresses", _RESTRICT)),
        ("access-unencrypted", ("A port no longer uses TLS", "enable TLS in the configuration")),
        ("access-administrators", ("More users are administrators", "revoke the privilege")),
        (
            "answers-differ",
            ("Clients get other answers", "check the server's log and its cluster, unless a client deleted this data"),
        ),
        ("logins-lost", ("Users are locked out", "set these passwords again, in a format that the version can read")),
        ("jobs-stopped", ("Background work stops", "recreate or remove it")),
        (
            "features-lost",
            ("Features stop working", "run the service that they need, in a version that the server supports"),
        ),
        ("container-changed", ("The container differs from its predecessor", "correct its definition")),
        (
            "clients-cut-off",
            ("Clients no longer reach the server", "check its bind address, the engine's DNS and the firewall"),
        ),
        (HEALTH_FAILED, ("The container becomes unhealthy", "make the health check work with both images")),
        ("service-changed", ("The service changes", "correct the configuration")),
    ]
)
"""The problem and the remedy, by the id that accepts it."""


def differences(before, after, same=operator.eq):
    # type: (Observation, Observation, Same) -> list[Difference]
    """Return the differences that a client can notice, in the kinds that both observations have."""
    relevant = []
    for kind in _common_kinds(before, after):
        for name in sorted(_names(before, kind) | _names(after, kind)):
            difference = Difference(kind, name, _value(before, kind, name), _value(after, kind, name))
            if difference.before != difference.after and _matters(difference, before, after, same):
                relevant.append(difference)
    return relevant


def _common_kinds(before, after):
    # type: (Observation, Observation) -> list[str]
    return [kind for kind in KINDS if kind in before and kind in after]


def _names(observation, kind):
    # type: (Observation, str) -> set[str]
    names = set(observation[kind])
    if kind == "settings":
        names.update(observation.get("defaults", ()))
    return names


def _value(observation, kind, name):
    # type: (Observation, str, str) -> t.Optional[str]
    """Return an item's text. A setting that is not stated has its default."""
    if kind == "settings" and name not in observation[kind]:
        return observation.get("defaults", {}).get(name)
    return observation[kind].get(name)


def _matters(difference, before, after, same):
    # type: (Difference, Observation, Observation, Same) -> bool
    """Return whether a client can notice a difference."""
    kind, name, old, new = difference
    if kind == "settings":
        if old is None:
            return _has_effect(after, name)
        if new is None:
            return _has_effect(before, name)
        return not same(old, new)
    if kind == "anonymous":  # see _one_sided_requests()
        return None not in (old, new)
    if kind == "tls":
        return _tls_differs(old, new, is_open=name in after.get("listeners", ()))
    if kind == "features":
        return bool(old == RUNS)
    if kind == "logins":
        return old is None
    if kind == "jobs":
        return _job_differs(old, new)
    if kind == "reachable":
        return bool(old == ANSWERS)
    if kind == "health":  # an image can also bring a check that the container did not have
        return old in (PASSES, None) and (new or "").startswith(CHECK_FAILS)
    return True


def _has_effect(observation, name):
    # type: (Observation, str) -> bool
    """Return whether a setting that only one version has was customized, other than to turn off what is off anyway."""
    if _is_default(observation, name):
        return False
    is_on_by_default = observation.get("defaults", {}).get(name) == "true"
    return is_on_by_default or _value(observation, "settings", name) not in _TURNED_OFF


def _tls_differs(old, new, is_open):
    # type: (t.Optional[str], t.Optional[str], bool) -> bool
    """Return whether two unequal results of a handshake show a change. is_open: the port listens after the change."""
    # Some plain ports meet a handshake with silence.
    if new is None and is_open:
        return old == ON
    # A port that opens or closes is among the listeners.
    if old is None or new is None:
        return False
    # Without TLS, a handshake can fail in several ways.
    return ON in (old, new) or (old, new) == (ALERT, OFF)


def _job_differs(old, new):
    # type: (t.Optional[str], t.Optional[str]) -> bool
    """Return whether two unequal texts of a job show a change."""
    if old is None or old == RUNS:
        return True
    # A job that did not run before may recover, disappear, or give another reason for the same state.
    if new is None or new == RUNS:
        return False
    old_state = old.partition(":")[0]
    new_state = new.partition(":")[0]
    return old_state != new_state


def _one_sided_requests(before, after):
    # type: (Observation, Observation) -> list[str]
    """Describe the requests without credentials that only one observation has, as after an update of the collection.

    They are neither the same nor different.
    """
    if "anonymous" not in before or "anonymous" not in after:
        return []
    texts = []
    for name in sorted(set(before["anonymous"]).symmetric_difference(after["anonymous"])):
        old = before["anonymous"].get(name, "not requested")
        new = after["anonymous"].get(name, "not requested")
        texts.append("{0} without credentials ({1} -> {2})".format(name, old, new))
    return texts


def _unanswered_handshakes(before, after):
    # type: (Observation, Observation) -> list[str]
    """Return a sentence for each port that is open on both sides, and answered a handshake on only one."""
    if "tls" not in before or "tls" not in after:
        return []
    sentence = "Could not check whether TLS on {0} has changed: one of two handshakes got no response"
    sentences = []
    open_ports = set(before.get("listeners", ())).intersection(after.get("listeners", ()))
    for port in sorted(open_ports):
        old = before["tls"].get(port)
        new = after["tls"].get(port)
        # A connection that is only closed says as little as silence.
        is_unknown = old in (None, FAILS) or new in (None, FAILS)
        if old != new and is_unknown and not _tls_differs(old, new, is_open=True):
            sentences.append(sentence.format(port))
    return sentences


def _is_default(observation, name):
    # type: (Observation, str) -> bool
    """Return whether a setting has a known default, and that is its value."""
    defaults = observation.get("defaults", {})
    return name in defaults and defaults[name] == _value(observation, "settings", name)


def finding_id(difference):
    # type: (Difference) -> str
    """Return the id that accepts a difference. Those that widen access begin with "access-"."""
    kind, _name, old, new = difference
    if kind == "anonymous" and new == ALLOWED:
        return "access-anonymous"
    if kind == "listeners" and _listens_wider(old or "", new or ""):
        return "access-network"
    if kind == "published" and _is_published_wider(old or "", new or ""):
        return "access-network"
    if kind in ("container", "published"):
        return "container-changed"
    if kind == "reachable":
        return "clients-cut-off"
    if kind == "health":
        return HEALTH_FAILED
    if kind == "tls" and new == OFF:
        return "access-unencrypted"
    if kind == "administrators" and old is None:
        return "access-administrators"
    if kind == "answers":
        return "answers-differ"
    if kind == "logins":
        return "logins-lost"
    if kind == "features":
        return "features-lost"
    if kind == "jobs" and old is not None:
        return "jobs-stopped"
    return "service-changed"


def is_loopback(address):
    # type: (str) -> bool
    return address in ("::1", "localhost") or address.startswith("127.")


def _listens_wider(old, new):
    # type: (str, str) -> bool
    """Return whether a port has gained an address that other hosts can reach."""
    old_addresses = old.split(", ")
    if "0.0.0.0" in old_addresses or "::" in old_addresses:
        return False
    added = [address for address in new.split(", ") if address and address not in old_addresses]
    return any(not is_loopback(address) for address in added)


def _is_published_wider(old, new):
    # type: (str, str) -> bool
    """Return whether a published port has gained an address that other hosts can reach."""
    if new == HOST_NETWORK:
        return True
    old_addresses = _published_addresses(old)
    for address in _published_addresses(new) - old_addresses:
        # Unlike a server's socket, an engine's binding to all addresses covers only one of IPv4 and IPv6.
        every_address = "::" if ":" in address else "0.0.0.0"
        if not is_loopback(address) and every_address not in old_addresses:
            return True
    return False


def _published_addresses(text):
    # type: (str) -> set[str]
    """Return the addresses in a text such as "0.0.0.0:8086, [::]:8086"."""
    return {binding.rpartition(":")[0].strip("[]") for binding in text.split(", ") if binding}


def describe(difference):
    # type: (Difference) -> str
    """Return a difference as text, without secrets."""
    subject, absent = _WORDING[difference.kind]
    old = _shown(difference.before, absent)
    new = _shown(difference.after, absent)
    return mask_logins("{0}: {1} -> {2}".format(subject.format(difference.name), old, new))


def _shown(value, absent):
    # type: (t.Optional[str], str) -> str
    """Return an item's text for a message. absent is the wording for an item that is not there."""
    if value is None:
        return absent
    if value.startswith(SECRET):
        return MASK
    return value or '""'


def blockers(blocking):
    # type: (t.Iterable[Difference]) -> list[dict[str, str]]
    """Return one finding for each id among the differences."""
    by_id = collections.defaultdict(list)
    for difference in blocking:
        by_id[finding_id(difference)].append(difference)
    findings = []
    for id_, (problem, remedy) in _FINDINGS.items():
        if not by_id[id_]:
            continue
        if id_ == "access-network" and all(difference.kind == "published" for difference in by_id[id_]):
            remedy = _RESTRICT_PUBLISHED
        texts = [describe(difference) for difference in by_id[id_]]
        subjects = [_subject(difference) for difference in by_id[id_]]
        remedy = "{0}, or add {1} to fleet_accept".format(remedy, id_)
        findings.append(_finding(id_, "blocker", problem, texts, remedy, subjects=subjects))
    return findings


def _subject(difference):
    # type: (Difference) -> str
    """Identify a difference, without secrets."""
    parts = [difference.kind, difference.name, _shown(difference.before, ""), _shown(difference.after, "")]
    return mask_logins("{0} | {1} | {2} | {3}".format(*parts))


def _finding(id_, severity, problem, texts, remedy, subjects=None):
    # type: (str, str, str, list[str], str, t.Optional[list[str]]) -> t.Any
    """Return a finding whose message is the problem, followed by the first texts."""
    most = _LISTED_ANSWERS if id_ == "answers-differ" else _LISTED
    message = "{0}: {1}".format(problem, "; ".join(texts[:most]))
    if len(texts) > most:
        message += "; and {0} more".format(len(texts) - most)
    return finding(id_, severity, message, remedy, subjects=subjects)


def forecast(now, predicted, announced=(), same=operator.eq):
    # type: (Observation, Observation, t.Iterable[Announcement], Same) -> dict[str, t.Any]
    """Return the findings for a predicted observation, and all that is then announced.

    announced has the differences that other findings already name. A changed default is at most a warning. So is a
    port or a request that closes, because the setting that closes it is reported too. Any other difference is a blocker.
    """
    announced = list(announced)
    new_announcements = []
    defaults = []
    consequences = []
    blocking = []
    for difference in differences(now, predicted, same):
        if _is_announced(difference, announced):
            continue
        new_announcements.append(_announcement(difference))
        if _is_changed_default(difference, now, predicted):
            defaults.append(difference)
        elif _follows_from_a_setting(difference):
            consequences.append(difference)
        else:
            blocking.append(difference)
    findings = blockers(blocking)
    findings += _changed_defaults(defaults, consequences, predicted)
    findings += predicted.get("findings", [])
    if now.get("errors"):
        subject = "the whole service, so a change of it could go unnoticed"
        remedy = "fix the cause and run again, or add {0} to fleet_accept".format(UNOBSERVED)
        findings.append(
            unknown(UNOBSERVED, subject, "; ".join(now["errors"]), remedy, subjects=now.get("failed_parts"))
        )
    return {"findings": findings, "announced": announced + new_announcements}


def _is_changed_default(difference, now, predicted):
    # type: (Difference, Observation, Observation) -> bool
    if difference.kind != "settings":
        return False
    return _is_default(now, difference.name) and _is_default(predicted, difference.name)


def _follows_from_a_setting(difference):
    # type: (Difference) -> bool
    """Return whether a port or a request changes in a way that neither widens access nor breaks the handshake."""
    if difference.kind not in ("listeners", "tls", "anonymous"):
        return False
    if (difference.after or "").startswith(FAILS):
        return False
    return finding_id(difference) == "service-changed"


def _changed_defaults(defaults, consequences, predicted):
    # type: (list[Difference], list[Difference], Observation) -> list[dict[str, str]]
    """Return one warning for the changes that can refuse this server's clients, and a release note for each other."""
    effects = predicted.get("effects", {})
    warned = []
    notes = []
    for change in defaults:
        text = describe(change)
        if change.name in effects:
            text += " ({0})".format(effects[change.name])
        # An observer that reports no effects has not ruled any out.
        if change.name in effects or "effects" not in predicted:
            warned.append(text)
        else:
            remedy = "set the old value in the configuration"
            notes.append(release_note("defaults-differ", "New default for " + text, remedy))
    warned += [describe(change) for change in consequences]
    if not warned:
        return notes
    problem = "Defaults change"
    if any(change.name in effects for change in defaults):
        problem = "New defaults can refuse requests that work today"
    remedy = "to keep the old values, set them in the configuration"
    return [_finding("defaults-differ", "warning", problem, warned, remedy)] + notes


def _announcement(difference):
    # type: (Difference) -> Announcement
    announcement = {"kind": difference.kind, "name": difference.name}
    # Only a setting's value can be predicted exactly.
    if difference.kind == "settings" and not (difference.after or "").startswith(SECRET):
        announcement["after"] = difference.after
    return announcement


def _is_announced(difference, announced):
    # type: (Difference, list[Announcement]) -> bool
    """Return whether an announcement covers a difference. None covers wider access."""
    if finding_id(difference).startswith("access-"):
        return False
    for announcement in announced:
        if (announcement["kind"], announcement["name"]) != (difference.kind, difference.name):
            continue
        if "after" not in announcement or announcement["after"] == difference.after:
            return True
    return False


def _may_widen_access(difference):
    # type: (Difference) -> bool
    if difference.kind == "settings":
        return access.may_widen(difference.name, difference.after)
    return finding_id(difference).startswith("access-")


def judge(before, after, announced, is_edit, accept, same=operator.eq, client_kinds=()):
    # type: (Observation, Observation, list[Announcement], t.Callable[[Difference], bool], t.Any, Same, t.Any) -> dict[str, t.Any]
    """Return the comparison record: compared, not_compared, not_checked, changes, findings and objection.

    is_edit returns whether there is evidence that an operator or a client made a difference. accept is fleet_accept.
    client_kinds: those that only a client can edit, so that the edit excuses even wider access.
    """
    accepted = accepted_ids(accept)
    changes = []
    change_subjects = []
    unexpected = []
    for difference in differences(before, after, same):
        may_be_edit = difference.kind in client_kinds or not _may_widen_access(difference)
        if _is_announced(difference, announced):
            status = ANNOUNCED
        elif finding_id(difference) in accepted:
            status = ACCEPTED
        elif may_be_edit and is_edit(difference):
            status = EDITED
        else:
            status = UNEXPECTED
            unexpected.append(difference)
        changes.append({"kind": difference.kind, "text": describe(difference), "status": status})
        change_subjects.append(_subject(difference))
    findings = blockers(unexpected) + _unobserved(before, after, accepted)
    one_sided_kinds = [kind for kind in KINDS if (kind in before) != (kind in after)]
    unchecked = before.get("unchecked", []) + after.get("unchecked", []) + _unanswered_handshakes(before, after)
    return {
        "compared": _common_kinds(before, after),
        "not_compared": one_sided_kinds + _one_sided_requests(before, after) + before.get("errors", []),
        "not_checked": sorted(set(unchecked)),
        "awaiting_run": after.get("awaiting_run", []),
        "changes": changes,
        "change_subjects": change_subjects,
        "findings": findings,
        "objection": _objection(findings),
    }


def without_baseline(is_needed, accept):
    # type: (bool, t.Any) -> dict[str, t.Any]
    """Return the comparison record if there is nothing to compare with. is_needed: the server may have been changed."""
    findings = []
    if is_needed and ACCEPT_PARTIAL not in accepted_ids(accept):
        remedy = "check the service yourself, and add {0} to fleet_accept".format(ACCEPT_PARTIAL)
        cause = "its record from before the change is missing or unreadable"
        findings.append(_finding(ACCEPT_PARTIAL, "blocker", "The service could not be compared", [cause], remedy))
    return {
        "compared": [],
        "not_compared": ["the service, because it was not recorded before the change"],
        "not_checked": [],
        "changes": [],
        "change_subjects": [],
        "findings": findings,
        "objection": _objection(findings),
    }


def _unobserved(before, after, accepted):
    # type: (Observation, Observation, list[str]) -> list[dict[str, str]]
    """Return the finding for what could not be observed on either side, unless the operator has accepted that."""
    if ACCEPT_PARTIAL in accepted:
        return []
    problem = "Part of the service could not be observed"
    lost_kinds = [kind for kind in KINDS if kind in before and kind not in after]
    is_only_deferred = after.get("deferred") and not after.get("errors")
    if lost_kinds and not is_only_deferred:
        remedy = "fix the cause and run again, or add {0} to fleet_accept".format(ACCEPT_PARTIAL)
        return [_finding(ACCEPT_PARTIAL, "blocker", problem, [name_list(lost_kinds)] + after.get("errors", []), remedy)]
    if before.get("errors") and UNOBSERVED not in accepted:
        remedy = "check that part yourself, and add {0} to fleet_accept".format(ACCEPT_PARTIAL)
        return [_finding(ACCEPT_PARTIAL, "blocker", problem + " before the change", before["errors"], remedy)]
    return []


def _objection(findings):
    # type: (list[dict[str, str]]) -> str
    """Return the findings as one message, or "" if there are none."""
    if not findings:
        return ""
    messages = [entry["message"] for entry in findings]
    remedies = [entry["remedy"] for entry in findings]
    return "{0}. What to do: {1}.".format(". ".join(messages), "; ".join(remedies))
