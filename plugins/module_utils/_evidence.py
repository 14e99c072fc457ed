# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The findings for a check that lacks its evidence.

Every check has three results: it holds, it differs, or it is unknown. A missing file, an empty answer and an unreadable
log are unknown. They never count as a pass, nor as proof of somebody else's edit.

What an unknown result means depends on the change. If the change can cause the harm that the check looks for, the
operator decides: unknown(). Otherwise the run continues, and the report lists the gap under "Not checked":
not_checked().

A difference between two versions for which no server has evidence is a release note. Reports list those apart.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from . import _annotations as t  # noqa: F401

INTERRUPTED = "server-interrupted"
RELAPSED = "node-relapsed"
RELAPSED_UNTIL = RELAPSED + ":%Y%m%dT%H%M%SZ"
"""In fleet_accept, this accepts the crashes until a time in UTC."""
REPEATED = "restore-repeated"
REPEATED_AFTER = REPEATED + ":%Y%m%dT%H%M%SZ"
"""In fleet_accept, this gives up the finished restore of exactly that time in UTC."""
REJECTED = "clients-rejected"
ROLLOUT_BLOCKERS = (RELAPSED, REJECTED)
"""The findings of an upgraded node that hold the other nodes."""
DATA_HIDDEN = "data-hidden"
NOT_CHECKED = "not-checked"
NOT_RECORDED = "not-recorded"
"""The reason of an error if the server does not record the evidence, so that no retry can get it."""
RELEASE_NOTE = "release-note"

Remark = collections.namedtuple("Remark", ["sentence", "subjects"])
"""A sentence for a finding, and keys for what it is about, which have no wording, count or time."""


def sentences_of(remarks):
    # type: (t.Iterable[Remark]) -> list[str]
    return [remark.sentence for remark in remarks]


def subjects_of(remarks):
    # type: (t.Iterable[Remark]) -> list[str]
    return sorted({subject for remark in remarks for subject in remark.subjects})


def finding(id_, severity, message, remedy, subjects=None, kind=""):
    # type: (str, str, str, str, t.Optional[t.Iterable[str]], str) -> t.Any
    """Return a finding. plugin_utils/_records describes the fields."""
    record = {"id": id_, "severity": severity, "message": message, "remedy": remedy}  # type: t.Any
    if subjects is not None:
        record["subjects"] = sorted(set(subjects))
    if kind:
        record["kind"] = kind
    return record


def unknown(id_, question, cause, remedy, subjects=None):
    # type: (str, str, str, str, t.Optional[t.Iterable[str]]) -> t.Any
    """Return the blocker for a harm that this change can cause, and that could not be ruled out.

    id_ ends in "-unchecked". question continues "Could not check", as in "whether the node is part of a cluster".
    """
    message = "Could not check {0}: {1}".format(question, cause)
    return finding(id_, "blocker", message, remedy, subjects=subjects)


def not_checked(question, cause):
    # type: (str, str) -> t.Any
    """Return the note for a check without evidence, where this change is not known to cause the harm."""
    message = "Could not check {0}: {1}".format(question, cause)
    return {"id": NOT_CHECKED, "severity": "info", "message": message, "remedy": ""}


def release_note(id_, difference, remedy):
    # type: (str, str, str) -> t.Any
    """Return the finding for a difference that holds for every server between two versions."""
    message = (
        "Could not check who is affected by a difference: " + difference + ", and no log shows who depends on that"
    )
    return finding(id_, "info", message, remedy, subjects=[difference], kind=RELEASE_NOTE)


def noted_difference(record):
    # type: (t.Mapping[str, t.Any]) -> str
    """Return the difference that a release note is about, or "" for any other finding."""
    if record.get("kind") != RELEASE_NOTE:
        return ""
    return "; ".join(record["subjects"] or ())


def relapsed_until(moment):
    # type: (float) -> str
    """Return what accepts a node's crashes until a time, and no later one."""
    return time.strftime(RELAPSED_UNTIL, time.gmtime(moment))


def is_gap(record):
    # type: (t.Mapping[str, t.Any]) -> bool
    """Return whether a finding says that a check lacked its evidence."""
    id_ = record["id"] or ""
    if id_ == "update-unchecked":  # this warns of an automatic update that would bypass our checks
        return False
    return id_ in (NOT_CHECKED, "clients-unknown") or id_.endswith("-unchecked")
