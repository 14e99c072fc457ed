# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record what a node cannot check against its peers (unreplicated shards and view results), and compare it after the upgrade.

A shard must keep its file, and at least its update sequence and document count. It may be absent only if the shard map has a later entry
for its database. Views must give the same results for the same sample documents. A baseline that is missing or damaged leaves the node
"not compared". The content of documents is not seen here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools
import json
import os
import time

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ..._host.files import remove_entry, replacing
from ..._host.store import make_dir, native, read_json, write_json
from ..compare.view_samples import ViewSampler
from .sole_shards import SoleShards

try:
    from typing import Any, Dict, Iterable, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PROBED_SHARDS = 10
"""The most recently written shards, which a probe queries although their files are unchanged."""
PROBE_SECONDS = 2.0
"""After this time, a probe leaves the remaining views to the comparison."""


class NoSamples(Exception):
    """The file with the views' samples is missing or damaged."""


class Baseline(object):
    """The baseline of one node, stored in its state directory.

    The file has copies (a result of SoleShards), complete (clients were turned away), pending (it stays until the role
    has verified the node, even if that serves again), and samples (the number of lines in the file of the views; not in version 0.3.0).
    """

    def __init__(self, client, params):
        # type: (Any, Dict[str, Any]) -> None
        self._client = client
        self._params = params
        self._shards_file = os.path.join(params["state_dir"], "maintenance_copies.json")
        self._views_file = os.path.join(params["state_dir"], "maintenance_views.jsonl")

    def record(self):
        # type: () -> Dict[str, Any]
        """Start a new baseline on a node that serves, or complete it on a node in maintenance mode."""
        saved, serving = read_json(self._shards_file), self._client.up()["status"] != "maintenance_mode"
        if saved.get("copies") and (saved.get("pending") or not serving):
            is_due = not serving and not saved.get("complete", True)
            if is_due:
                self.save(self.advanced(saved["copies"]))
            return {"changed": is_due, "complete": True}
        now = self._read({})
        make_dir(self._params["state_dir"])
        complete = not (serving and now["shards"])  # clients can still write to them
        content = {"copies": now, "complete": complete, "pending": False}
        if serving and self._params["views"]:
            content["samples"] = self._save_samples(self._sampler(now).record())
        else:
            remove_entry(self._views_file)  # it may be that of an earlier change
        write_json(self._shards_file, content, durable=True)
        return {"changed": True, "complete": complete}

    def recorded(self):
        # type: () -> Dict[str, Any]
        return read_json(self._shards_file).get("copies") or {}

    def save(self, copies, complete=True, pending=False):
        # type: (Dict[str, Any], bool, bool) -> None
        content = dict(read_json(self._shards_file), copies=copies, complete=complete, pending=pending)
        write_json(self._shards_file, content, durable=True)

    def keep(self):
        # type: () -> None
        saved = read_json(self._shards_file)
        if not saved.get("pending"):
            self.save(saved["copies"], pending=True)

    def advanced(self, before):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        """Return a recording with the clients' later writes. One that shows a loss stays as it is."""
        now = self._read(before)
        return before if self._differences(before, now) else now

    def probe(self, with_views):
        # type: (bool) -> List[str]
        """Return the differences in the shards whose files changed, in the latest shards, and in the first views."""
        before = self.recorded()
        by_age = sorted(before.get("shards", {}).items(), key=lambda item: item[1].get("file") or [])
        now = self._read(dict(before, shards=dict(by_age[:-PROBED_SHARDS])))
        problems = [difference["message"] for difference in self._differences(before, now)]
        if problems or not (with_views and self._params["views"]):
            return problems
        deadline = time.time() + PROBE_SECONDS
        samples = itertools.takewhile(lambda _sample: time.time() < deadline, self._samples())
        try:
            return self._sampler(now).compare(samples)[1]
        except NoSamples:  # the full comparison reports it
            return []

    def compare(self):
        # type: () -> Dict[str, Any]
        """Return the differences from the baseline, with counts."""
        before = self.recorded()
        now = self._read({})
        differences = self._differences(before, now)
        if differences:  # a later probe must not trust these files
            shards = {shard: dict(copy, file=None) for shard, copy in before["shards"].items()}
            self.save(dict(before, shards=shards), pending=True)
        not_compared = []
        # Only peers can confirm that a node has no unreplicated shards. Otherwise it may have lost them with its shard map.
        if not before and (now["shards"] or not has_replicas(now)):
            not_compared.append("the unreplicated shards, because their baseline is missing or damaged")
        views, notes = 0, []  # type: int, List[str]
        if self._params["views"]:
            sampler = self._sampler(now)
            sampler.remove_leftovers()
            try:
                views, changed, notes = sampler.compare(self._samples())
                differences += [{"id": "views-changed", "message": text} for text in changed]
            except NoSamples:
                not_compared.append("the views, because their baseline is missing or damaged")
        return {
            "changed": False,
            "differences": differences,
            "before": dict(counts(before), views=views),
            "after": dict(counts(now), views=views),
            "not_compared": not_compared,
            "notes": notes,
            # A node that has lost its shard map must still catch up with its peers.
            "replicated": has_replicas(now) or bool(before and has_replicas(before)),
        }

    def _differences(self, before, now):
        # type: (Dict[str, Any], Dict[str, Any]) -> List[Dict[str, str]]
        remapped = set()  # type: Set[str]
        if _is_same_map(before, now) and set(before["shards"]) - set(now["shards"]):
            remapped = SoleShards(self._client, self._params).remapped_since(before)
        return shard_differences(before, now, remapped)

    def _read(self, known):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        return native(SoleShards(self._client, self._params).read(known))  # like the recording, also on Python 2

    def _samples(self):
        # type: () -> Iterable[Dict[str, Any]]
        """Yield the recorded samples. Raise NoSamples unless the file has them all."""
        count = 0
        try:
            with open(self._views_file, "rb") as lines:
                for line in lines:
                    count += 1
                    yield json.loads(to_text(line))
        except (EnvironmentError, ValueError):
            raise NoSamples()
        saved = read_json(self._shards_file)
        if not saved or saved.get("samples", count) != count:
            raise NoSamples()

    def _sampler(self, now):
        # type: (Dict[str, Any]) -> ViewSampler
        """Return a sampler for the databases of which the node has a shard."""
        shards = {}
        for database, ranges in now["maps"].items():
            own = sorted(shard for shard, nodes in ranges.values() if now["name"] in nodes)
            if own:
                shards[database] = own
        return ViewSampler(self._client, now["name"], shards)

    def _save_samples(self, samples):
        # type: (Iterable[Dict[str, Any]]) -> int
        """Write the samples, and return their number."""
        count = 0
        with replacing(self._views_file, ".new") as target:
            for sample in samples:
                target.write(to_bytes(json.dumps(sample)) + b"\n")
                count += 1
        return count


def shard_differences(before, now, remapped=()):
    # type: (Dict[str, Any], Dict[str, Any], Iterable[str]) -> List[Dict[str, str]]
    """Compare unreplicated shards. Clients may have written and purged, and deleted or moved the databases in remapped."""
    removed = set()  # type: Set[str]
    for database in remapped:
        removed.update(_shard_names(before, database) - _shard_names(now, database))
    found = []
    for shard, old in sorted(before.get("shards", {}).items()):
        if shard in removed:
            continue
        loss = _loss(old, now["shards"].get(shard))
        if loss:
            found.append({"id": "data-missing", "message": "{0} {1}".format(shard, loss)})
        elif _lost_security(old, now["shards"][shard]):
            found.append(
                {"id": "security-changed", "message": "_security of {0} changed without a client's write".format(shard)}
            )
    return found


def _is_same_map(before, now):
    # type: (Dict[str, Any], Dict[str, Any]) -> bool
    """With a wrong database_dir, the shard map is another file, whose entries say nothing about clients."""
    return bool(before.get("maps_uuid")) and before["maps_uuid"] == now.get("maps_uuid")


def _shard_names(recording, database):
    # type: (Dict[str, Any], str) -> Set[str]
    return {shard for shard, _nodes in recording["maps"].get(database, {}).values()}


def _lost_security(old, new):
    # type: (Dict[str, Any], Dict[str, Any]) -> bool
    """Clients can set _security in maintenance mode, which advances the update sequence."""
    objects = old.get("security"), new.get("security")
    return None not in objects and objects[0] != objects[1] and old["update_seq"] == new["update_seq"]


def _loss(old, new):
    # type: (Dict[str, Any], Optional[Dict[str, Any]]) -> str
    """A server start may add changes, but never removes any. Each purge removes at most one document."""
    if new is None:
        return "is missing"
    if new["uuid"] != old["uuid"]:
        return "is a different file"
    purged = max(0, new["purge_seq"] - old["purge_seq"]) if "purge_seq" in old else 0
    for key, noun, removed in (("update_seq", "update sequence", 0), ("documents", "document count", purged)):
        if new[key] + removed < old[key]:
            return "has the {0} {1} instead of {2}".format(noun, new[key], old[key])
    return ""


def counts(recording):
    # type: (Dict[str, Any]) -> Dict[str, int]
    """Count the shards and documents of a recording."""
    shards = recording.get("shards", {})
    return {"sole_copies": len(shards), "documents": sum(copy["documents"] for copy in shards.values())}


def has_replicas(recording):
    # type: (Dict[str, Any]) -> bool
    """Return whether any shard of the node has a replica on another node."""
    return any(
        recording["name"] in nodes and len(nodes) > 1
        for ranges in recording["maps"].values()
        for _shard, nodes in ranges.values()
    )
