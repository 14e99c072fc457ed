# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record what a node cannot check against its peers (unreplicated shards and view results), and compare it later.

A shard must keep its file, at least its update sequence, and at least its document count less one for each purge. Its
_security may change only together with the update sequence. It may be absent only if the same shard map has a later
entry for its database, which no longer names the shard. Views must give the same results for the same sample documents.

A reading that shows a loss never advances the baseline. A baseline that is missing or damaged leaves the node "not
compared", unless it has shards and all of them have replicas; then only the views need one. The content of documents is
not seen here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ... import _annotations as t
from ..._host.files import remove_entry, replacing
from ..._host.store import make_dir, native, read_json, write_json
from ..compare.view_samples import ViewSampler
from .sole_shards import SoleShards

Json = t.Dict[str, t.Any]


class NoSamples(Exception):
    """The file with the views' samples is missing or damaged."""


class Baseline(object):
    """The baseline of one node, stored in its state directory.

    A recording is a result of SoleShards.read(). The file of the shards has:

    copies: the recording.
    complete: whether clients can no longer write to the recorded shards.
    pending: whether the baseline stays until the role has verified the node, even if that serves again.
    samples: the number of lines in the file of the views. Version 0.3.0 did not write it.
    """

    def __init__(self, client, params, shard_client=None):
        # type: (t.Any, Json, t.Any) -> None
        """shard_client replaces the client for the state of the shards, which is cheap to read, unlike a view."""
        self._client = client
        self._shard_client = shard_client or client
        self._params = params
        self._shards_file = os.path.join(params["state_dir"], "maintenance_copies.json")
        self._views_file = os.path.join(params["state_dir"], "maintenance_views.jsonl")

    def record(self):
        # type: () -> Json
        """Start a new baseline on a node that serves, or complete it on a node in maintenance mode.

        A pending baseline is never restarted. Return changed and complete.
        """
        saved = read_json(self._shards_file)
        is_serving = self._client.up()["status"] != "maintenance_mode"
        if not saved.get("copies"):
            return self._start(is_serving)
        if is_serving and not saved.get("pending"):
            return self._start(is_serving)
        if is_serving or saved.get("complete", True):
            return {"changed": False, "complete": True}
        self.save(self.advanced(saved["copies"]))
        return {"changed": True, "complete": True}

    def _start(self, is_serving):
        # type: (bool) -> Json
        """Write a new baseline. Views can be sampled only while the node serves."""
        now = self._read_shards(known={})
        make_dir(self._params["state_dir"])
        clients_can_write = is_serving and bool(now["shards"])
        is_complete = not clients_can_write
        content = {"copies": now, "complete": is_complete, "pending": False}
        if is_serving and self._params["views"]:
            content["samples"] = self._save_samples(self._sampler(now).record())
        else:
            remove_entry(self._views_file)  # it may be that of an earlier change
        write_json(self._shards_file, content, durable=True)
        return {"changed": True, "complete": is_complete}

    def recorded(self):
        # type: () -> Json
        """Return the saved recording, or {} if it is missing or damaged."""
        return read_json(self._shards_file).get("copies") or {}

    def save(self, recording, pending=False):
        # type: (Json, bool) -> None
        """Replace the saved recording, and mark it as complete."""
        content = dict(read_json(self._shards_file), copies=recording, complete=True, pending=pending)
        write_json(self._shards_file, content, durable=True)

    def keep(self):
        # type: () -> None
        """Mark the baseline as pending, so that record() does not replace it once the node serves."""
        saved = read_json(self._shards_file)
        if not saved.get("pending"):
            self.save(saved["copies"], pending=True)

    def advanced(self, before):
        # type: (Json) -> Json
        """Return a recording with the clients' later writes, or the given one if the node shows a loss since then."""
        now = self._read_shards(known=before)
        if self._differences(before, now):
            return before
        return now

    def compare(self):
        # type: () -> Json
        """Query every unreplicated shard and every view, and return the differences from the baseline, with counts."""
        before = self.recorded()
        now = self._read_shards(known={})
        differences = self._differences(before, now)
        if differences:  # a later reading must not trust these files
            self.save(_without_file_signatures(before), pending=True)

        not_compared = []
        if not before and _needs_baseline(now):
            not_compared.append("the unreplicated shards, because their baseline is missing or damaged")

        view_count = 0
        notes = []  # type: list[str]
        if self._params["views"]:
            sampler = self._sampler(now)
            sampler.remove_leftovers()
            try:
                view_count, messages, notes = sampler.compare(self._samples())
                differences += [{"id": "views-changed", "message": message} for message in messages]
            except NoSamples:
                not_compared.append("the views, because their baseline is missing or damaged")

        return {
            "changed": False,
            "differences": differences,
            "before": dict(counts(before), views=view_count),
            "after": dict(counts(now), views=view_count),
            "not_compared": not_compared,
            "notes": notes,
            # A node that has lost its shard map must still catch up with its peers.
            "replicated": has_replicas(now) or (bool(before) and has_replicas(before)),
        }

    def _differences(self, before, now):
        # type: (Json, Json) -> list[dict[str, str]]
        """Compare two recordings. If a shard is missing, query the shard map for what clients have deleted or moved."""
        remapped = set()  # type: set[str]
        if _is_same_map(before, now):
            missing_shards = set(before["shards"]) - set(now["shards"])
            if missing_shards:
                remapped = SoleShards(self._shard_client, self._params).remapped_since(before)
        return shard_differences(before, now, remapped)

    def _read_shards(self, known):
        # type: (Json) -> Json
        """Return a new recording. Shards whose files are unchanged since the known one are not queried."""
        recording = SoleShards(self._shard_client, self._params).read(known)
        return native(recording)  # the same string type as in a saved recording, also on Python 2

    def _samples(self):
        # type: () -> t.Iterator[Json]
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
        if not saved:
            raise NoSamples()
        if "samples" in saved and saved["samples"] != count:
            raise NoSamples()

    def _sampler(self, recording):
        # type: (Json) -> ViewSampler
        """Return a sampler for the databases of which the node has a shard."""
        node = recording["name"]
        shards_by_database = {}
        for database, ranges in recording["maps"].items():
            own_shards = sorted(shard for shard, nodes in ranges.values() if node in nodes)
            if own_shards:
                shards_by_database[database] = own_shards
        return ViewSampler(self._client, node, shards_by_database)

    def _save_samples(self, samples):
        # type: (t.Iterable[Json]) -> int
        """Write the samples, and return their number."""
        count = 0
        with replacing(self._views_file, ".new") as target:
            for sample in samples:
                target.write(to_bytes(json.dumps(sample)) + b"\n")
                count += 1
        return count


def _without_file_signatures(recording):
    # type: (Json) -> Json
    shards = {shard: dict(state, file=None) for shard, state in recording["shards"].items()}
    return dict(recording, shards=shards)


def _needs_baseline(recording):
    # type: (Json) -> bool
    """Return whether a node has unreplicated shards, or may have had some."""
    if recording["shards"]:
        return True
    # Only peers can confirm that a node has none. Otherwise it may have lost them with its shard map.
    return not has_replicas(recording)


def shard_differences(before, now, remapped=()):
    # type: (Json, Json, t.Iterable[str]) -> list[dict[str, str]]
    """Return the losses in unreplicated shards between two recordings.

    Clients may have written and purged, and deleted or moved the databases in remapped.
    """
    removed_by_clients = set()  # type: set[str]
    for database in remapped:
        removed_by_clients.update(_shard_names(before, database) - _shard_names(now, database))
    differences = []
    for shard, old in sorted(before.get("shards", {}).items()):
        if shard in removed_by_clients:
            continue
        new = now["shards"].get(shard)
        loss = _describe_loss(old, new)
        if loss:
            differences.append({"id": "data-missing", "message": "{0} {1}".format(shard, loss)})
        elif _has_lost_security(old, new):
            message = "_security of {0} changed without a client's write".format(shard)
            differences.append({"id": "security-changed", "message": message})
    return differences


def _is_same_map(before, now):
    # type: (Json, Json) -> bool
    """Return whether both recordings are known to come from the same file of the shard map."""
    # With a wrong database_dir, the shard map is another file, whose entries say nothing about clients.
    return bool(before.get("maps_uuid")) and before["maps_uuid"] == now.get("maps_uuid")


def _shard_names(recording, database):
    # type: (Json, str) -> set[str]
    return {shard for shard, _nodes in recording["maps"].get(database, {}).values()}


def _has_lost_security(old, new):
    # type: (Json, Json) -> bool
    """Return whether a shard's _security is known in both readings, and has changed without a write."""
    if old.get("security") is None or new.get("security") is None:
        return False
    # Clients can set _security in maintenance mode, which advances the update sequence.
    return old["security"] != new["security"] and old["update_seq"] == new["update_seq"]


def _describe_loss(old, new):
    # type: (Json, t.Optional[Json]) -> t.Optional[str]
    """Return what a shard has lost between two readings, or None if it has lost nothing."""
    if new is None:
        return "is missing"
    if new["uuid"] != old["uuid"]:
        return "is a different file"
    # Each purge removes at most one document.
    purges = 0
    if "purge_seq" in old:
        purges = max(0, new["purge_seq"] - old["purge_seq"])
    # A server start may add changes, but never removes any.
    if new["update_seq"] < old["update_seq"]:
        return "has the update sequence {0} instead of {1}".format(new["update_seq"], old["update_seq"])
    if new["documents"] + purges < old["documents"]:
        return "has the document count {0} instead of {1}".format(new["documents"], old["documents"])
    return None


def counts(recording):
    # type: (Json) -> dict[str, int]
    """Count the shards and documents of a recording."""
    shards = recording.get("shards", {})
    return {"sole_copies": len(shards), "documents": sum(state["documents"] for state in shards.values())}


def has_replicas(recording):
    # type: (Json) -> bool
    """Return whether any shard of the node has a replica on another node."""
    for ranges in recording["maps"].values():
        for _shard, nodes in ranges.values():
            if recording["name"] in nodes and len(nodes) > 1:
                return True
    return False
