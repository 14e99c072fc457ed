# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A meta node: knows the members of a cluster as long as most meta nodes are there.

What it answers was learnt from meta nodes of InfluxDB Cluster, their traps among it: without a quorum it shows a cluster without
members, with status 200; a follower is behind the leader for a moment; after a start it does not know who has which release.
"""

from __future__ import annotations

import json
import sys
import time
from collections import Counter
from pathlib import Path
from typing import Any

from enterprise_sim import documented
from enterprise_sim.node import Settings, config_path, port, repeat, wait_for_the_end
from enterprise_sim.web import SILENT, Answer, Request, ask, serve, told

EXPIRES = 30.0
"""Seconds after which a member that is silent has no release any more."""
BEAT = 0.2
"""Seconds between two looks at the other meta nodes."""
STALE = Path("/run/lab-stale-gossip")
"""A fault: while this file exists, gossip shows the version in it for every member."""
NEVER = "0001-01-01T00:00:00Z"

Found = dict[str, Any]


class Meta:
    """One of them. state is what the leader decides and the others copy: who is a member, the numbers of shards, and who is without which.

    A data node that is without a shard has its points all the same, and nobody asks it for them.
    """

    def __init__(self, settings: Settings, version: str) -> None:
        self.version = version
        self.http = f"{settings.hostname}:{port(settings.text('meta', 'http-bind-address', ':8091'))}"
        self.raft = f"{settings.hostname}:{port(settings.text('meta', 'bind-address', ':8089'))}"
        self.leader = ""
        self.heard: dict[str, tuple[str, float]] = {}
        self.file = Path(settings.text("meta", "dir", "/var/lib/influxdb/meta"), "state.json")
        self.state: Found = {"index": 0, "last": 0, "meta": [], "data": [], "shards": {}, "without": {}}
        if self.file.exists():
            self.open()

    def open(self) -> None:
        """Go on with what the folder holds. InfluxDB Enterprise 1.1 does not read what a later release has written."""
        found = json.loads(self.file.read_text(encoding="utf-8"))
        if self.version.startswith("1.1.") and not found["by"].startswith("1.1."):
            sys.exit("run: open server: the metadata was written by a later release")
        self.keep(found)

    def look(self) -> None:
        """See which meta nodes are there, who leads them, and what it has decided."""
        there = {self.raft: self.beat()}
        for member in self.state["meta"]:
            if member["tcpAddr"] != self.raft:
                try:
                    there[member["tcpAddr"]] = told(member["addr"], "/raft")
                except SILENT:
                    continue
        if 2 * len(there) <= len(self.state["meta"]) or not self.state["meta"]:
            self.leader = ""
            return
        votes = Counter(sorted(one["leader"] for one in there.values() if one["leader"] in there))
        self.leader = votes.most_common(1)[0][0] if votes else min(there)
        decided = there[self.leader]["state"]
        if decided["index"] > self.state["index"]:
            self.keep(decided)
        for one in there.values():
            self.hear(one["heard"])

    def beat(self) -> Found:
        """Return what the other meta nodes have to know of this one again and again."""
        heard = {**self.heard, self.raft: (self.version, time.time())}
        return {"leader": self.leader, "state": self.state, "heard": heard}

    def hear(self, heard: Found) -> None:
        """Take over what others heard of releases, where it is newer."""
        for address, (version, when) in heard.items():
            if when > self.heard.get(address, ("", 0.0))[1]:
                self.heard[address] = version, when

    def keep(self, state: Found) -> None:
        """Write down what was decided."""
        self.state = {**state, "by": self.version}
        self.file.parent.mkdir(parents=True, exist_ok=True)
        self.file.write_text(json.dumps(self.state), encoding="utf-8")

    def handle(self, request: Request) -> Answer:
        """Answer a client, or another node."""
        pages = {
            "/ping": lambda: Answer(200, self.leader.encode()),
            "/status": lambda: Answer.of(self.status()),
            "/raft": lambda: Answer.of(self.beat()),
            "/announce": lambda: self.announced(json.loads(request.body)),
            "/show-cluster": lambda: Answer.of(self.members()),
            "/show-shards": lambda: Answer.of(self.shards()),
            "/join": lambda: self.decide(request, self.join),
            "/add-data": lambda: self.decide(request, self.add_data),
            "/remove-data": lambda: self.decide(request, self.remove_data),
            "/copy-shard": lambda: self.decide(request, self.copy_shard),
            "/remove-shard": lambda: self.decide(request, self.remove_shard),
        }
        return pages[request.page]() if request.page in pages else Answer(404)

    def status(self) -> Found:
        """Return what the node says of itself."""
        peers = sorted(member["tcpAddr"] for member in self.state["meta"]) if self.leader else None
        return {"nodeType": "meta", "leader": self.leader, "httpAddr": self.http, "raftAddr": self.raft, "peers": peers}

    def announced(self, heard: Found) -> Answer:
        """Hear which release a member has."""
        self.heard[heard["tcpAddr"]] = heard["version"], time.time()
        return Answer(204)

    def release(self, member: Found) -> str:
        """Return that of a member, as far as it is known."""
        version, when = self.heard.get(member["tcpAddr"], ("", 0.0))
        if STALE.exists():
            version = STALE.read_text(encoding="utf-8").strip()
        return version if time.time() - when < EXPIRES else ""

    def members(self) -> Found:
        """Return all members; without a quorum there are none."""
        if not self.leader:
            return {"data": None, "meta": None}
        return {
            kind: [{**member, "httpScheme": "http", "version": self.release(member)} for member in self.state[kind]]
            for kind in ("data", "meta")
        }

    def shards(self) -> list[Found] | None:
        """Return all shards, each with its copies, which all data nodes have. The engines make them, and the meta nodes remember them."""
        copies: dict[str, dict[int, Found]] = {}
        for member in self.state["data"] if self.leader else ():
            try:
                for shard in told(member["tcpAddr"], "/shards"):
                    copies.setdefault("/".join(shard["key"]), {})[member["id"]] = shard
            except SILENT:
                continue
        known = self.state["shards"]
        new = {key: next(iter(found.values())) for key, found in copies.items() if key not in known}
        if new:
            known = {**known, **new}
            self.keep({**self.state, "index": self.state["index"] + 1, "shards": known})
        return [self.shard(known[key], copies.get(key, {})) for key in sorted(known)] if self.leader and known else None

    def shard(self, known: Found, copies: dict[int, Found]) -> Found:
        """Return a shard as a meta node shows it."""
        database, policy, start = known["key"]
        owners = [
            {
                "id": member["id"],
                "tcpAddr": member["tcpAddr"],
                "state": "cold" if member["id"] in copies else "",
                "last-modified": NEVER,
                "size": copies.get(member["id"], {}).get("size", 0),
                "err": "" if member["id"] in copies else "not found",
            }
            for member in self.state["data"]
            if member["tcpAddr"] not in self.state["without"].get(str(known["id"]), ())
        ]
        return {
            "id": known["id"],
            "database": database,
            "retention-policy": policy,
            "replica-n": len(self.state["data"]),
            "shard-group-id": known["id"],
            "start-time": start,
            "end-time": known["end"],
            "expire-time": NEVER,
            "truncated-at": NEVER,
            "owners": owners,
        }

    def decide(self, request: Request, change: Any) -> Answer:
        """Change who is a member: the leader does it, and a node that has no cluster yet is its own."""
        if self.state["meta"] and self.leader != self.raft:
            leading = [member["addr"] for member in self.state["meta"] if member["tcpAddr"] == self.leader]
            if not leading:
                return Answer.of({"error": "no leader"}, 503)
            return ask(leading[0], request, timeout=30)
        try:
            found = change(**request.values)
            return Answer(204) if found is None else Answer.of(found)
        except SILENT as error:
            return Answer.of({"error": str(error)}, 500)

    def copy_shard(self, shard: str, src: str, dest: str) -> None:
        """Have one more data node own a shard."""
        if src in self.state["without"].get(shard, ()):
            raise OSError(f'"{src}" is not an owner of shard {shard}')
        self.leave(shard, [one for one in self.state["without"].get(shard, ()) if one != dest])

    def remove_shard(self, shard: str, src: str) -> None:
        """Have a data node own a shard no longer."""
        self.leave(shard, [*self.state["without"].get(shard, ()), src])

    def leave(self, shard: str, without: list[str]) -> None:
        """Remember which data nodes are without a shard."""
        self.keep(
            {**self.state, "index": self.state["index"] + 1, "without": {**self.state["without"], shard: without}}
        )

    def join(self, addr: str) -> Found:
        """Add a meta node, and this one before it where it is the first."""
        if not self.state["meta"]:
            self.add("meta", {"addr": self.http, "tcpAddr": self.raft})
            self.leader = self.raft
        found = told(addr, "/status")
        added = self.add("meta", {"addr": found["httpAddr"], "tcpAddr": found["raftAddr"]})
        if found["raftAddr"] != self.raft:
            ask(addr, Request("POST", "/welcome", {}, json.dumps(self.state).encode()))
        return added

    def add_data(self, addr: str) -> Found:
        """Add a data node, and tell it of the meta nodes."""
        found = told(addr, "/join", [member["addr"] for member in self.state["meta"]])
        return self.add("data", {"tcpAddr": found["tcpAddr"], "httpAddr": found["httpAddr"], "status": "joined"})

    def remove_data(self, addr: str, force: str) -> None:
        """Remove a data node that is down."""
        if force != "true":
            raise OSError("the simulator only removes a data node by force")
        members = [member for member in self.state["data"] if member["tcpAddr"] != addr]
        self.keep({**self.state, "index": self.state["index"] + 1, "data": members})

    def add(self, kind: str, member: Found) -> Found:
        """Add a member, once; all of them are numbered together."""
        known = [one for one in self.state[kind] if one["tcpAddr"] == member["tcpAddr"]]
        if known:
            return dict(known[0])
        added = {"id": self.state["last"] + 1, **member}
        members = [*self.state[kind], added]
        self.keep({**self.state, "index": self.state["index"] + 1, "last": added["id"], kind: members})
        return added

    def welcome(self, request: Request) -> Answer:
        """Begin with what the others decided."""
        self.keep(json.loads(request.body))
        return Answer(204)


def main(version: str) -> None:
    """Serve until the process is to end."""
    settings = Settings(config_path(sys.argv[1:], version))
    meta = Meta(settings, version)

    def handle(request: Request) -> Answer:
        return meta.welcome(request) if request.page == "/welcome" else meta.handle(request)

    if documented.applies(version):
        serve(("", port(meta.http)), lambda request: documented.restrict(handle, request), "")
    else:
        serve(("", port(meta.http)), handle, version)
    repeat(meta.look, BEAT)
    wait_for_the_end()
