# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rule that decides, for every product, whether a service is the same after a change.

An observation holds, for each kind that could be observed, a dictionary from names to text:

    settings         the effective values; "defaults" holds those of the version
    listeners        "TCP port 8086": its addresses, separated by commas
    tls              "TCP port 8086": ON, OFF, or FAILS with an optional ": REASON"
    anonymous        a request without credentials: ALLOWED or REFUSED
    administrators   a user: ADMINISTRATOR
    logins           a user whose stored password hash the version cannot read: why
    jobs             background work: RUNS, or "STATE: REASON"
    features         an optional part of the server, or an index that needs one: as for jobs

A predicted observation may also have findings, and effects: by setting, which requests its new default refuses.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import operator

from .._errors import name_list
from .._host.procfs import MASK, mask_logins
from .._verdict import ACCEPT_PARTIAL, accepted_ids

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

KINDS = ("settings", "listeners", "tls", "anonymous", "administrators", "logins", "jobs", "features")
ALLOWED, REFUSED, ADMINISTRATOR, RUNS = "allowed", "refused", "an administrator", "runs"
ON, OFF, FAILS = "on", "off", "handshake fails"
ALERT = FAILS + ": the server sends a TLS alert"
"""The port uses TLS, and may require a client certificate. A port that only closes the connection may not use it at all."""
SECRET = "secret "
"""Precedes the digest that stands for a secret value."""
UNEXPECTED, ANNOUNCED, ACCEPTED, EDITED = "unexpected", "announced", "accepted", "edited"
"""The status of a difference. EDITED: an operator or a client made it."""

Difference = collections.namedtuple("Difference", ["kind", "name", "before", "after"])
"""before and after are None if the item is absent."""

_WORDING = {
    "settings": ("{0}", "not in effect"),
    "listeners": ("{0}", "closed"),
    "tls": ("TLS on {0}", ""),
    "anonymous": ("{0} without credentials", ""),
    "administrators": ('user "{0}"', "not an administrator"),
    "logins": ('the password of "{0}"', "readable"),
    "jobs": ("{0}", "absent"),
    "features": ("{0}", "absent"),
}
"""For each kind, how messages name an item, and its absence."""
_EMPTY = ("", "0", "0s", "false", "[]")
_RESTRICT = "restrict it in the configuration"
_FINDINGS = collections.OrderedDict(
    [
        ("access-anonymous", ("Requests without credentials gain access", _RESTRICT)),
        ("access-network", ("The service listens on more addresses", _RESTRICT)),
        ("access-unencrypted", ("A port no longer uses TLS", "enable TLS in the configuration")),
        ("access-administrators", ("More users are administrators", "revoke the privilege")),
        ("logins-lost", ("Users are locked out", "set these passwords again, in a format that the version can read")),
        ("jobs-stopped", ("Background work stops", "recreate or remove it")),
        ("features-lost", ("Features stop working", "run the service that they need, in a version that the server supports")),
        ("service-changed", ("The service changes", "correct the configuration")),
    ]
)
"""The problem and the remedy, by the id that accepts it."""


def differences(before, after, same=operator.eq):
    # type: (Dict[str, Any], Dict[str, Any], Callable[[str, str], bool]) -> List[Difference]
    """Return the differences in the kinds that both observations have. same compares two values of a setting."""
    found = []
    for kind in [one for one in KINDS if one in before and one in after]:
        parts = (kind, "defaults") if kind == "settings" else (kind,)
        for name in sorted({name for side in (before, after) for part in parts for name in side.get(part, ())}):
            difference = Difference(kind, name, _value(before, kind, name), _value(after, kind, name))
            if difference.before != difference.after and _matters(difference, before, after, same):
                found.append(difference)
    return found


def _value(observation, kind, name):
    # type: (Dict[str, Any], str, str) -> Optional[str]
    return observation[kind].get(name, observation.get("defaults", {}).get(name) if kind == "settings" else None)


def _matters(difference, before, after, same):
    # type: (Difference, Dict[str, Any], Dict[str, Any], Callable[[str, str], bool]) -> bool
    kind, name, old, new = difference
    if kind == "settings" and None in (old, new):  # only one version has it
        value, side = (old, before) if new is None else (new, after)
        return not (_is_default(side, name) or (value in _EMPTY and side.get("defaults", {}).get(name) != "true"))
    if kind == "settings":
        return not same(old, new)
    if kind == "anonymous":  # see _one_sided()
        return None not in (old, new)
    if kind == "tls":  # a port that opens or closes is among the listeners; without TLS, a handshake can fail in several ways
        return None not in (old, new) and (ON in (old, new) or (old, new) == (ALERT, OFF))
    if kind == "features":
        return bool(old == RUNS)
    if kind == "logins":
        return old is None
    if kind == "jobs" and old is not None:
        return old == RUNS or (new not in (None, RUNS) and old.partition(":")[0] != new.partition(":")[0])
    return True


def _one_sided(before, after):
    # type: (Dict[str, Any], Dict[str, Any]) -> List[str]
    """Return the requests that only one observation has, as after an update of the collection. They are neither the same nor different."""
    if "anonymous" not in before or "anonymous" not in after:
        return []
    old, new = before["anonymous"], after["anonymous"]
    return [
        "{0} without credentials ({1} -> {2})".format(name, old.get(name, "not requested"), new.get(name, "not requested"))
        for name in sorted(set(old).symmetric_difference(new))
    ]


def _is_default(observation, name):
    # type: (Dict[str, Any], str) -> bool
    defaults = observation.get("defaults", {})
    return name in defaults and defaults[name] == _value(observation, "settings", name)


def finding_id(difference):
    # type: (Difference) -> str
    """Return the id that accepts a difference. Those that widen access begin with "access-"."""
    kind, _name, old, new = difference
    wider = {
        "anonymous": new == ALLOWED and "access-anonymous",
        "listeners": kind == "listeners" and _listens_wider(old or "", new or "") and "access-network",
        "tls": new == OFF and "access-unencrypted",
        "administrators": old is None and "access-administrators",
        "logins": "logins-lost",
        "features": "features-lost",
        "jobs": old is not None and "jobs-stopped",
    }  # type: Dict[str, Any]
    return wider.get(kind) or "service-changed"


def is_loopback(address):
    # type: (str) -> bool
    return address in ("::1", "localhost") or address.startswith("127.")


def _listens_wider(old, new):
    # type: (str, str) -> bool
    before = old.split(", ")
    added = [one for one in new.split(", ") if one and one not in before and not is_loopback(one)]
    return bool(added) and not {"0.0.0.0", "::"}.intersection(before)


def describe(difference):
    # type: (Difference) -> str
    """Return a difference as text, without secrets."""
    kind, name, old, new = difference
    subject, absent = _WORDING[kind]
    values = [absent if value is None else MASK if value.startswith(SECRET) else value or '""' for value in (old, new)]
    return mask_logins("{0}: {1} -> {2}".format(subject.format(name), *values))


def blockers(found):
    # type: (Iterable[Difference]) -> List[Dict[str, str]]
    """Return one finding for each id among the differences."""
    texts = collections.defaultdict(list)
    for difference in found:
        texts[finding_id(difference)].append(describe(difference))
    return [
        _finding(id_, "blocker", problem, texts[id_], "{0}, or add {1} to fleet_accept".format(remedy, id_))
        for id_, (problem, remedy) in _FINDINGS.items()
        if texts[id_]
    ]


def _finding(id_, severity, problem, texts, remedy):
    # type: (str, str, str, List[str], str) -> Dict[str, str]
    more = "; and {0} more".format(len(texts) - 20) if len(texts) > 20 else ""
    return {"id": id_, "severity": severity, "message": "{0}: {1}{2}".format(problem, "; ".join(texts[:20]), more), "remedy": remedy}


def forecast(now, predicted, announced=(), same=operator.eq):
    # type: (Dict[str, Any], Dict[str, Any], Iterable[Dict[str, Any]], Callable[[str, str], bool]) -> Dict[str, Any]
    """Return the findings for a predicted observation, and all that is then announced.

    announced: {kind, name} of the differences that other findings already name. A changed default is a warning, and so is a port or a
    request that closes, because the setting that closes it is reported too.
    """
    announced = list(announced)
    found = [one for one in differences(now, predicted, same) if not _is_announced(one, announced)]
    follows = [one for one in found if one.kind in ("listeners", "tls", "anonymous") and finding_id(one) == "service-changed"]
    follows = [one for one in follows if not (one.after or "").startswith(FAILS)]
    defaults = [one for one in found if one.kind == "settings" and _is_default(now, one.name) and _is_default(predicted, one.name)]
    findings = blockers(one for one in found if one not in follows + defaults)
    if follows or defaults:
        findings.append(_changed_defaults(defaults + follows, predicted.get("effects", {})))
    findings += predicted.get("findings", [])
    return {"findings": findings, "announced": announced + [_announcement(one) for one in found]}


def _changed_defaults(found, effects):
    # type: (List[Difference], Dict[str, str]) -> Dict[str, str]
    """Those that refuse requests come first, with their effect."""
    refusing = ["{0} ({1})".format(describe(one), effects[one.name]) for one in found if one.name in effects]
    problem, texts = "Defaults change", [describe(one) for one in found if one.name not in effects]
    if refusing:
        lead = "New defaults can refuse requests that work today"
        problem, texts = ("{0}: {1}. Other changes".format(lead, "; ".join(refusing)), texts) if texts else (lead, refusing)
    return _finding("defaults-differ", "warning", problem, texts, "to keep the old values, set them in the configuration")


def _announcement(difference):
    # type: (Difference) -> Dict[str, Any]
    """Only a setting's value can be predicted exactly."""
    kind, name, _old, new = difference
    is_exact = kind == "settings" and not (new or "").startswith(SECRET)
    return {"kind": kind, "name": name, "after": new} if is_exact else {"kind": kind, "name": name}


def _is_announced(difference, announced):
    # type: (Difference, List[Dict[str, Any]]) -> bool
    """An announcement does not accept wider access."""
    kind, name, _old, new = difference
    is_listed = any((one["kind"], one["name"], one.get("after", new)) == (kind, name, new) for one in announced)
    return is_listed and not finding_id(difference).startswith("access-")


def judge(before, after, announced, is_edit, accept, same=operator.eq):
    # type: (Dict[str, Any], Dict[str, Any], List[Dict[str, Any]], Callable[[Difference], bool], Any, Callable[[str, str], bool]) -> Dict[str, Any]
    """Return the comparison record: compared, not_compared, changes, findings and objection.

    is_edit returns whether there is evidence that an operator or a client made a difference. accept is fleet_accept.
    """
    accepted = accepted_ids(accept)

    def status(difference):
        # type: (Difference) -> str
        if _is_announced(difference, announced):
            return ANNOUNCED
        return ACCEPTED if finding_id(difference) in accepted else EDITED if is_edit(difference) else UNEXPECTED

    rated = [(one, status(one)) for one in differences(before, after, same)]
    findings = blockers(one for one, rating in rated if rating == UNEXPECTED)
    missing = [kind for kind in KINDS if kind in before and kind not in after]
    if missing and ACCEPT_PARTIAL not in accepted:
        remedy = "fix the cause and run again, or add {0} to fleet_accept".format(ACCEPT_PARTIAL)
        texts = [name_list(missing)] + after.get("errors", [])
        findings.append(_finding(ACCEPT_PARTIAL, "blocker", "Part of the service could not be observed", texts, remedy))
    return {
        "compared": [kind for kind in KINDS if kind in before and kind in after],
        "not_compared": missing + _one_sided(before, after) + before.get("errors", []),
        "changes": [{"kind": one.kind, "text": describe(one), "status": rating} for one, rating in rated],
        "findings": findings,
        "objection": _objection(findings),
    }


def _objection(findings):
    # type: (List[Dict[str, str]]) -> str
    messages, remedies = ([one[part] for one in findings] for part in ("message", "remedy"))
    return "{0}. What to do: {1}.".format(". ".join(messages), "; ".join(remedies)) if findings else ""
