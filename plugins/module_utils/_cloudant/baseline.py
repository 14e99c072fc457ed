# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record what a node cannot check against its peers (unreplicated shards and view results), and compare it after the upgrade."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb import copies
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.view_samples import ViewSampler
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.files import remove_entry, replacing
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import make_dir, read_json, write_json

try:
    from typing import Any, Dict, Iterable, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class Baseline(object):
    """The baseline of one node, stored in its state directory."""

    def __init__(self, client, params):
        # type: (Any, Dict[str, Any]) -> None
        self._client = client
        self._params = params
        self._shards_file = os.path.join(params["state_dir"], "maintenance_copies.json")
        self._views_file = os.path.join(params["state_dir"], "maintenance_views.jsonl")

    def record(self):
        # type: () -> Dict[str, Any]
        """Start a new baseline on a node that serves, or complete it on a node in maintenance mode."""
        now = self._read()
        serving = now["up"]["status"] != "maintenance_mode"
        if not serving and os.path.exists(self._shards_file):
            return {"changed": False, "complete": True}
        make_dir(self._params["state_dir"])
        if serving:
            remove_entry(self._shards_file)
            if self._params["views"]:
                self._save_samples(self._sampler(now).record())
        complete = not (serving and now["shards"])  # clients can still write to them
        if complete:
            write_json(self._shards_file, {"copies": now}, durable=True)
        return {"changed": True, "complete": complete}

    def compare(self):
        # type: () -> Dict[str, Any]
        """Return the differences from the baseline, with counts."""
        before, now = read_json(self._shards_file).get("copies") or {}, self._read()
        differences = shard_differences(before, now)
        views, notes = 0, []  # type: int, List[str]
        if self._params["views"] and os.path.exists(self._views_file):
            with open(self._views_file, "rb") as lines:
                views, changed, notes = self._sampler(now).compare(json.loads(to_text(line)) for line in lines)
            differences += [{"id": "views-changed", "message": text} for text in changed]
        elif self._params["views"]:
            notes = ["Views were not compared: the node was already out of service when their baseline was due"]
        return {
            "changed": False,
            "differences": differences,
            "before": dict(counts(before), views=views),
            "after": dict(counts(now), views=views),
            "not_compared": [] if before else [shard + ": the server was down when its baseline was due" for shard in now["shards"]],
            "notes": notes,
            "replicated": has_replicas(now),
        }

    def _read(self):
        # type: () -> Dict[str, Any]
        found = copies.record(self._client, dict(self._params, sole=True))
        for shard, copy in found["shards"].items():
            security = self._optional(found["name"], shard, "_security")
            copy["security"] = None if security is None else json.dumps(security, sort_keys=True)
            if (self._optional(found["name"], shard) or {}).get("update_seq") != copy["update_seq"]:
                copy["security"] = None  # a client is changing it
        if found["shards"]:  # a client may have deleted a database while the shards were read
            found["maps"] = self._client.shard_maps()
        found["maps_uuid"] = (self._optional(found["name"], "_dbs") or {}).get("uuid")
        return found

    def _optional(self, node, *path):
        # type: (str, str) -> Any
        try:
            return self._client.node_local("GET", node, path)
        except FleetError as error:
            if error.facts.get("reason") != "not-found":
                raise
            return None

    def _sampler(self, now):
        # type: (Dict[str, Any]) -> ViewSampler
        shards = {name: sorted(shard for shard, nodes in ranges.values() if now["name"] in nodes) for name, ranges in now["maps"].items()}
        return ViewSampler(self._client, now["name"], {name: own for name, own in shards.items() if own})

    def _save_samples(self, samples):
        # type: (Iterable[Dict[str, Any]]) -> None
        with replacing(self._views_file, ".new") as target:
            for sample in samples:
                target.write(to_bytes(json.dumps(sample)) + b"\n")


def shard_differences(before, now):
    # type: (Dict[str, Any], Dict[str, Any]) -> List[Dict[str, str]]
    """Compare unreplicated shards. Maintenance mode blocks document writes, but not the deletion of a database.

    A shard that left the shard map was deleted by a client, unless the map is a different file, as with a wrong database_dir.
    """
    mapped = {shard for ranges in now["maps"].values() for shard, _nodes in ranges.values()}
    same_map = before.get("maps_uuid") and before["maps_uuid"] == now.get("maps_uuid")
    found = []
    for shard, old in sorted(before.get("shards", {}).items()):
        if same_map and shard not in mapped:
            continue
        loss = _loss(old, now["shards"].get(shard))
        if loss:
            found.append({"id": "data-missing", "message": "{0} {1}".format(shard, loss)})
        elif _lost_security(old, now["shards"][shard]):
            found.append({"id": "security-changed", "message": "_security of {0} changed without a client's write".format(shard)})
    return found


def _lost_security(old, new):
    # type: (Dict[str, Any], Dict[str, Any]) -> bool
    """Clients can set _security in maintenance mode, which advances the update sequence."""
    objects = old.get("security"), new.get("security")
    return None not in objects and objects[0] != objects[1] and old["update_seq"] == new["update_seq"]


def _loss(old, new):
    # type: (Dict[str, Any], Optional[Dict[str, Any]]) -> str
    """A server start may add changes, but never removes any."""
    if new is None:
        return "is missing"
    if new["uuid"] != old["uuid"]:
        return "is a different file"
    for key, noun in (("update_seq", "update sequence"), ("documents", "document count")):
        if new[key] < old[key]:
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
    return any(recording["name"] in nodes and len(nodes) > 1 for ranges in recording["maps"].values() for _shard, nodes in ranges.values())
