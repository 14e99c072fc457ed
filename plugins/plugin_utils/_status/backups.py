# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides from the nodes' listings which backup of each server is the newest whole one. Nothing here calls a module.

A cluster's backup is whole only if it is whole on every member that it names. A member's own listing counts first,
because a restore would read that. For a member without one, the node's view of a shared directory counts.

A backup that fails removes itself, so only the age of the newest whole one shows that.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TypedDict

from ...module_utils._backup.overview import DAMAGED, UNCHECKED, UNFINISHED, WHOLE
from ...module_utils._errors import name_list
from ...module_utils._product_names import LABELS
from .._records import Facts

# The further states of a cluster's backup.
INCOMPLETE = "incomplete"
UNCONFIRMED = "unconfirmed"

# The verdicts, besides the state of a newest backup that is not whole.
OK = "ok"
OLD = "old"
FOREIGN = "foreign"
NONE = "none"
UNKNOWN = "unknown"

FAIL_STRICT = (DAMAGED, INCOMPLETE, UNKNOWN)
"""The verdicts that fail a strict status. The others are normal if fleet_backup_dir is set only for upgrades, while a
backup is being written, after a move, or with --limit."""

CLOCK_TOLERANCE = 3600
"""A backup from further in the future would pass as fresh for too long."""


class Listing(TypedDict):
    """What a host has found in its fleet_backup_dir."""

    directory: str
    source: str  # the inventory name whose backups these are
    error: str
    listed: list[Facts]  # newest first; see node_backup
    hosts: list[str]
    now: float


class Backup(TypedDict):
    """One backup in status.json."""

    name: str
    path: str
    state: str
    detail: str
    version: str
    began: float
    ended: float | None
    age_seconds: int
    bytes: int | None
    members: list[str]
    hostname: str
    is_own: bool | None


class ServerBackups(TypedDict):
    """The backups of one server in status.json. The argument spec of the entry point status describes the keys."""

    name: str
    product: str
    directory: str
    backup_host: str
    verdict: str
    detail: str
    newest_whole: Backup | None
    others: list[Backup]


class Backups:
    """The backups that the hosts of a run have listed."""

    def __init__(self, listings: Mapping[str, Listing], fresh_seconds: float) -> None:
        self._listings = listings
        self._fresh_seconds = fresh_seconds
        self._parts: dict[str, dict[str, Facts]] = {}  # by source and name
        self._naming: dict[str, dict[str, Facts]] = {}  # the parts that name a member, by member and name
        for host, listing in listings.items():
            if listing["error"]:
                continue
            parts = {part["name"]: part for part in listing["listed"]}
            if host == listing["source"] or listing["source"] not in self._parts:
                self._parts[listing["source"]] = parts
            for name, part in parts.items():
                for member in part["members"]:
                    self._naming.setdefault(member, {})[name] = part

    def products_of(self, host: str) -> set[str]:
        """Return the products of which a host has listed any backup."""
        return {part["product"] for part in self._listings[host]["listed"]} - {""}

    def of_server(self, host: str, product: str) -> ServerBackups:
        """Return the entry for status.json. The product is "" if it is not known."""
        listing = self._listings[host]
        backups = [] if listing["error"] else self._backups(listing, product)
        whole = [backup for backup in backups if backup["state"] == WHOLE]
        newest_whole = whole[0] if whole else None
        verdict, detail = self._verdict(listing, product, backups)
        return ServerBackups(
            name=host,
            product=product,
            directory=listing["directory"],
            backup_host=listing["source"],
            verdict=verdict,
            detail=detail,
            newest_whole=newest_whole,
            others=[backup for backup in backups if backup is not newest_whole],
        )

    def _backups(self, listing: Listing, product: str) -> list[Backup]:
        """Return a server's backups, newest first, with those that only the other members of its cluster have."""
        own = {part["name"]: part for part in listing["listed"]}
        of_cluster = self._naming.get(listing["source"], {})
        backups = []
        parts = sorted({**of_cluster, **own}.values(), key=lambda part: (part["rank"], part["name"]), reverse=True)
        for part in parts:
            name = part["name"]
            its_product = part["product"] or of_cluster.get(name, part)["product"]
            if product and its_product not in ("", product):
                continue
            backup = _backup(part, listing["now"])
            if name not in own:
                backup["state"] = INCOMPLETE
                backup["detail"] = f"It is missing on {listing['source']}"
                backup["path"] = ""
                backup["bytes"] = None
                backup["hostname"] = ""
                backup["is_own"] = None
            elif part["state"] == WHOLE:
                backup["state"], backup["detail"] = self._state_in_cluster(part, listing["source"])
            backups.append(backup)
        return backups

    def _state_in_cluster(self, part: Facts, source: str) -> tuple[str, str]:
        """Return the state of a backup whose own part is whole, and the reason."""
        members_by_state: dict[str, list[str]] = {}
        for member in part["members"]:
            if member != source:
                members_by_state.setdefault(self._state_on(member, part), []).append(member)
        if members := members_by_state.get(DAMAGED):
            return DAMAGED, f"It is damaged on {name_list(members)}"
        if members := members_by_state.get(INCOMPLETE):
            return INCOMPLETE, f"It is missing on {name_list(members)}"
        if members := members_by_state.get(UNFINISHED):
            return INCOMPLETE, f"It is unfinished on {name_list(members)}"
        if members := members_by_state.get(UNCHECKED):
            return UNCONFIRMED, f"A restore needs it on every member, which was not checked on {name_list(members)}"
        return WHOLE, ""

    def _state_on(self, member: str, part: Facts) -> str:
        seen_from_here = str(part["state_of_members"].get(member, UNCHECKED))
        if member not in self._parts:
            return seen_from_here
        theirs = self._parts[member].get(part["name"])
        if not theirs:
            return INCOMPLETE
        if theirs["state"] == UNCHECKED:
            return seen_from_here
        return str(theirs["state"])

    def _verdict(self, listing: Listing, product: str, backups: Sequence[Backup]) -> tuple[str, str]:
        """Return whether the newest backup has worked, and why not."""
        if listing["error"]:
            return UNKNOWN, f"The backups could not be listed. {listing['error']}"
        if not backups:
            return NONE, _why_none(listing, product)
        newest = backups[0]
        finished = [backup for backup in backups if backup["state"] != UNFINISHED]
        if finished and finished[0]["state"] in FAIL_STRICT:  # an unfinished one must not hide that
            newest = finished[0]
        if newest["state"] != WHOLE:
            return newest["state"], f"The newest backup, {newest['name']}, is {newest['state']}. {newest['detail']}"
        if newest["began"] > listing["now"] + CLOCK_TOLERANCE:
            return UNKNOWN, f"The backup {newest['name']} is dated in the future. Check the node's clock"
        if not newest["is_own"]:
            return FOREIGN, f"Another machine wrote the newest backup of {listing['source']}"
        if listing["now"] - (newest["ended"] or newest["began"]) > self._fresh_seconds:
            return OLD, "The newest backup is over a day old. One that has failed since has left nothing behind"
        return OK, ""


def _backup(part: Facts, now: float) -> Backup:
    detail = ". ".join(part["causes"])
    if part["state"] == UNFINISHED:
        detail = "It was interrupted, or is still being written"
    return Backup(
        name=part["name"],
        path=part["path"],
        state=part["state"],
        detail=detail,
        version=part["version"],
        began=part["began"],
        ended=part["ended"],
        age_seconds=max(0, round(now - part["began"])),
        bytes=part["bytes"],
        members=part["members"],
        hostname=part["hostname"],
        is_own=part["is_own"],
    )


def _why_none(listing: Listing, product: str) -> str:
    if listing["listed"]:
        return f"{listing['directory']} has no backup of this host's {LABELS[product]}"
    if not listing["hosts"]:
        return f"{listing['directory']} has no backups at all. If it should, check that it is mounted"
    others = name_list(listing["hosts"])
    return f"{listing['directory']} has backups only of {others}. To list those, pass -e fleet_backup_host=HOST"
