# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies the points of a running server into another server or cluster, shard by shard.

A process of its own does the work, so that it outlives a lost connection. A shard that is finished is noted together with the state of its
files. As long as these are the same, and the target still has the shards that took it, it is not sent again.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import traceback

from ansible.module_utils.common.text.converters import to_text

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError, some
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import local, plain
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.progress import speed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import (
    Lock,
    make_folder,
    native,
    read_json,
    write_json,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import connection
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb import metastore, shard_export
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.client import quote
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import (
    INTERNAL,
    read_metadata,
    read_shards,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore_proof import nanoseconds
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.shards import FOLDERS
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.timestamps import parse_time
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.writer import Nodes, Place, Writer

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

OPTIONS = dict(
    {name: option for name, option in dict(connection.arguments(8086), **FOLDERS).items() if name != "host"},
    data_nodes={"type": "list", "elements": "dict", "required": True, "options": connection.ADDRESS},
    databases={"type": "list", "elements": "str"},
    retention_policy={"type": "str"},
    start={"type": "str"},
    end={"type": "str"},
    program={"type": "path", "default": "/usr/bin/influx_inspect"},
    connections={"type": "int", "default": 4},
    patience={"type": "int", "default": 600},
    state_dir={"type": "path", "default": "/var/lib/dbfleet"},
    begin={"type": "bool", "default": True},
    limit={"type": "float", "default": 86400},
    reconnect_timeout={"type": "int", "default": 300},
)

ASKED = ("data_nodes", "databases", "retention_policy", "start", "end")
"""The options that say what is to be transferred, and where to. Others may differ between calls for the same work."""
NOTHING_DONE = dict.fromkeys(
    ["shards_total", "shards_done", "bytes_total", "bytes_done", "stored_values", "expired_values", "refused_values"], 0
)  # type: Found
NOTHING_DONE.update(shard=None, refused=[], deleted=[], unread=[], finished=False, error=None, reason=None)
SHOWN = 5
ATTEMPTS = 3
PAUSE = 0.2
TELL_PAUSE = 1.0
"""Seconds between two notes of how far it is."""


class Source(object):
    """The server's shards that are to be transferred, as its metastore and its folders have them."""

    def __init__(self, params):
        # type: (Found) -> None
        self.times = [text for name in ("start", "end") if params[name] for text in ("-" + name, params[name])]
        self._start, self._end = (parse_time(params[name]) if params[name] else None for name in ("start", "end"))
        self._folders = [local(params[name]) for name in ("data_dir", "wal_dir")]
        databases = metastore.load(os.path.join(local(params["meta_dir"]), "meta.db"))["databases"]
        self.policies = {
            Place(database["name"], policy["name"]): policy
            for database in databases
            if database["name"] != INTERNAL and (not params["databases"] or database["name"] in params["databases"])
            for policy in database["retention_policies"]
            if params["retention_policy"] in (None, policy["name"])
        }
        if not self.policies:
            raise FleetError(
                "The server has none of the databases and retention policies to transfer",
                "one of {0}".format(some([database["name"] for database in databases if database["name"] != INTERNAL])),
                "correct databases, retention_policy and meta_dir",
                reason="source",
            )
        self.shards = self._shards()

    def _shards(self):
        # type: () -> List[Found]
        """Those that have files, the oldest first, so that the one that is written to comes last."""
        known = [
            self._shard(place, group, number)
            for place, policy in self.policies.items()
            for group in policy["shard_groups"]
            if group["deleted_ns"] is None and self._is_within(group)
            for number in group["shards"]
        ]
        found = [_surveyed(shard) for shard in known if os.path.exists(shard["data"])]
        files = [plain(shard["data"]) for shard in found if not os.path.isdir(shard["data"])]
        if files or (known and not found):
            raise FleetError(
                "These shards are not in the format tsm1: {0}".format(some(files))
                if files
                else "None of the server's shards is in {0}".format(plain(self._folders[0])),
                "the folders of the shards",
                "convert them with influxdb_convert_shards" if files else "correct data_dir",
                reason="source",
            )
        return sorted(found, key=lambda shard: (shard["start_ns"], shard["id"]))

    def _is_within(self, group):
        # type: (Found) -> bool
        return (self._start is None or group["end_ns"] > self._start) and (self._end is None or group["start_ns"] <= self._end)

    def _shard(self, place, group, number):
        # type: (Place, Found, int) -> Found
        data, wal = [os.path.join(folder, local(place.database), local(place.policy), str(number)) for folder in self._folders]
        times = {name: group[name] for name in ("start_ns", "end_ns")}
        return dict(times, id=str(number), name="/".join(place + (str(number),)), place=place, data=data, wal=wal)


def _surveyed(shard):
    # type: (Found) -> Found
    state, size = shard_export.state_of(shard["data"], shard["wal"]) if os.path.isdir(shard["data"]) else ("", 0)
    return dict(shard, state=state, bytes=size)


def refuse_unfit(policies, nodes):
    # type: (Dict[Place, Found], Nodes) -> None
    """An export has neither databases nor how long their policies keep the points, and the target drops what is older."""
    there = {
        Place(database["name"], policy["name"]): nanoseconds(policy["duration"])
        for database in native(read_metadata(nodes)["databases"])
        for policy in database["retention_policies"]
    }
    unfit = sorted(place for place, policy in policies.items() if not _keeps(there.get(place), policy["duration_ns"]))
    if unfit:
        raise FleetError(
            "The target lacks these retention policies, or keeps their points for a shorter time: {0}".format(
                some([" on ".join(quote(to_text(name)) for name in (place.policy, place.database)) for place in unfit])
            ),
            "the databases and policies of the source",
            "make them with CREATE DATABASE and CREATE RETENTION POLICY, or alter them, with the replication that you want",
            reason="policies",
        )


def _keeps(there, here):
    # type: (Optional[int], int) -> bool
    """Durations in nanoseconds. 0 is for ever."""
    return there is not None and (there == 0 or 0 < here <= there)


class Notes(object):
    """What was finished in earlier runs, and how far the latest one is."""

    def __init__(self, folder, params):
        # type: (str, Found) -> None
        self.folder = os.path.join(folder, "transfer")
        self.lock = Lock(os.path.join(self.folder, "lock"))
        self.asked = {name: params[name] for name in ASKED}
        self._times = [params["start"], params["end"]]
        self._record = os.path.join(self.folder, "record.json")
        self._finished = os.path.join(self.folder, "finished.json")

    def read(self):
        # type: () -> Found
        return read_json(self._record)

    def write(self, record):
        # type: (Found) -> None
        write_json(self._record, record)

    def finished(self):
        # type: () -> Found
        """By the shard's number what was sent of it: its state then (None: not all), start and end, the files, and the numbers of the
        target's shards for that time.

        Of another target, nothing counts.
        """
        found = read_json(self._finished)
        return found["shards"] if found.get("target") == self.asked["data_nodes"] else {}

    def finish(self, shard, state, files, there):
        # type: (Found, Optional[str], List[Any], List[Found]) -> None
        note = {"state": state, "times": self._times, "files": files, "there": _counterparts(shard, there)}
        shards = dict(self.finished(), **{shard["id"]: note})
        write_json(self._finished, {"target": self.asked["data_nodes"], "shards": shards}, durable=True)

    def is_finished(self, shard, finished, there):
        # type: (Found, Found, List[Found]) -> bool
        return bool(self.sent(shard, finished, there)) and finished[shard["id"]]["state"] == shard["state"]

    def sent(self, shard, finished, there):
        # type: (Found, Found, List[Found]) -> List[Any]
        """The files of a shard that the target has. there: its shards; those of a database that was made again have other numbers."""
        note = finished.get(shard["id"], {"times": None})
        known = note["times"] in ([None, None], self._times)
        return note["files"] if known and note["there"] and set(note["there"]) <= set(_counterparts(shard, there)) else []


def _counterparts(shard, there):
    # type: (Found, List[Found]) -> List[int]
    """The numbers of the target's shards for the time of a shard."""
    return [
        one["id"]
        for one in there
        if (one["database"], one["policy"]) == shard["place"]
        and parse_time(one["start"]) < shard["end_ns"]
        and parse_time(one["end"]) > shard["start_ns"]
    ]


class Transfer(object):
    """What the process of a transfer does. due: the shards of the source that are to be sent."""

    def __init__(self, params, source, due, notes, clock, sleep):
        # type: (Found, Source, List[Found], Notes, Callable[[], float], Callable[[float], Any]) -> None
        self._params = params
        self._times = source.times
        self._due = due
        self._notes = notes
        self._clock = clock
        self._sleep = sleep
        self._told = clock()
        self._servers = connection.targets(params, "data_nodes")
        self._target = Nodes(self._servers, params["patience"], clock, sleep)
        total, left = (sum(shard["bytes"] for shard in shards) for shards in (source.shards, due))
        self.record = dict(
            NOTHING_DONE,
            shards_total=len(source.shards),
            shards_done=len(source.shards) - len(due),
            bytes_total=total,
            bytes_done=total - left,
            deleted=[],
            unread=[],
        )  # type: Found

    def run(self):
        # type: () -> None
        """To the end, and whatever that is, it is noted."""
        try:
            writer = Writer(self._servers, self._params["connections"], self._params["patience"], self._clock, self._sleep)
            for shard in self._due:
                self._send(shard, writer)
            self.record.update(_verdict(self.record))
        except FleetError as error:
            self.record.update(error=str(error), reason=error.facts.get("reason"))
        except EnvironmentError as error:  # what the source or the target has to do with is a FleetError by now
            self.record.update(error=str(_unwritable(self._notes.folder, error)), reason="state")
        except Exception as error:
            traceback.print_exc()
            self.record.update(error="The transfer ended with {0!r}".format(error), reason="error")
        self.record["finished"] = True
        self._notes.write(self.record)

    def _send(self, shard, writer):
        # type: (Found, Writer) -> None
        """Of a shard that was sent before, only the files since the first one that is new: later points replace earlier ones."""
        done, problems = self.record["bytes_done"], self._problems()
        self.record["shard"] = shard["name"]
        state = shard_export.state_of(shard["data"], shard["wal"])[0]
        held = shard_export.hold(shard["data"], shard["wal"], self._notes.folder)
        try:
            self.record["deleted"] += [shard["name"]] if held.deletes else []
            parts = held.parts()
            files = [shard_export.identity(part) for part in parts]
            sent = self._notes.sent(shard, self._notes.finished(), native(read_shards(self._target)))
            for number, part in enumerate(parts, 1):
                if files[:number] != sent[:number]:
                    self._send_part(shard["place"], part, writer)
                    if number < len(parts) and self._problems() == problems:
                        self._notes.finish(shard, None, files[:number], native(read_shards(self._target)))
                self.record["bytes_done"] = min(self.record["bytes_done"] + part.bytes, done + shard["bytes"])
        finally:
            held.release()
        self.record.update(bytes_done=done + shard["bytes"], shards_done=self.record["shards_done"] + 1, shard=None)
        self._tell(writer)
        if self._problems() == problems:
            self._notes.finish(shard, state, files, native(read_shards(self._target)))

    def _send_part(self, place, part, writer):
        # type: (Place, shard_export.Part, Writer) -> None
        """A file that cannot be read to its end keeps no other from being sent."""
        try:
            for lines, count in shard_export.export(self._params["program"], self._times, part, self._notes.folder):
                writer.write(place, lines, count)
                if part.kind == "wal":
                    writer.settle()
                if self._clock() - self._told >= TELL_PAUSE:
                    self._tell(writer)
        except FleetError as error:
            if error.facts.get("reason") != "unread":
                raise
            self.record["unread"].append(str(error))
        writer.settle()

    def _problems(self):
        # type: () -> Tuple[int, int]
        return self.record["refused_values"], len(self.record["unread"])

    def _tell(self, writer):
        # type: (Writer) -> None
        self._told = self._clock()
        self.record.update(writer.counts())
        self._notes.write(self.record)


def _unwritable(folder, error):
    # type: (str, EnvironmentError) -> FleetError
    return FleetError(
        "{0} cannot be written to: {1}".format(plain(folder), error.strerror),
        "a folder with room for the write-ahead log of one shard",
        "make room there, and run again: what is finished is not sent again",
    )


def _verdict(record):
    # type: (Found) -> Found
    """What is wrong with a transfer that came to its end."""
    if record["unread"]:
        return {"error": " ".join(record["unread"][:SHOWN]), "reason": "unread"}
    if record["refused_values"]:
        kinds = ["{reason} ({count} values, such as {example})".format(**kind) for kind in record["refused"]]
        error = FleetError(
            "The target refused {0} values: {1}".format(record["refused_values"], some(kinds, SHOWN)),
            "a target that takes every value",
            "mend that there, and run again: only the shards with these values are sent again. A field keeps its type as long as its "
            "measurement has points",
        )
        return {"error": str(error), "reason": "refused"}
    return {}


def too_late(limit, progress):
    # type: (float, Found) -> FleetError
    """The failure of a transfer that is not over after limit seconds."""
    return FleetError(
        "After {0:.0f} seconds {1[shards_done]} of {1[shards_total]} shards are transferred".format(limit, progress),
        "all of them by then",
        "run again, which joins the transfer that runs; or raise limit",
        reason="limit",
    )


class Call(object):
    """One call of the module: begin a transfer, or join the one that runs, and wait for its end.

    spawn(action, log) runs action in a process that outlives this one and inherits its lock.
    """

    def __init__(self, params, spawn, clock, sleep):
        # type: (Found, Callable[[Callable[[], None], str], None], Callable[[], float], Callable[[float], Any]) -> None
        self._params = params
        self._spawn = spawn
        self._clock = clock
        self._sleep = sleep
        self._began = clock()
        self._notes = Notes(local(params["state_dir"]), params)
        self._started = None  # type: Optional[bool]
        self._changed = False
        self._before = 0

    def perform(self, check_mode):
        # type: (bool) -> Found
        if check_mode:
            return self._result(self._prepared().record)
        make_folder(self._notes.folder)
        if not self._take_lock():
            self._refuse_other()
            self._started, self._changed = False, True
        else:
            try:
                if self._params["begin"]:
                    self._begin()
            finally:
                self._notes.lock.release()
        return self._follow()

    def _take_lock(self):
        # type: () -> bool
        """Whoever looks whether the lock is free holds it for that moment."""
        for _attempt in range(ATTEMPTS):
            if self._notes.lock.take(self._notes.asked):
                return True
            self._sleep(PAUSE)
        return False

    def _refuse_other(self):
        # type: () -> None
        running = self._notes.lock.holder()
        if running != self._notes.asked:
            raise FleetError(
                "Another transfer runs on this node, with {0}".format(running),
                "none, or one with the same options",
                "wait for its end, and run again",
                reason="running",
            )

    def _prepared(self):
        # type: () -> Transfer
        """Refuses what cannot go well before anything is sent."""
        source = Source(self._params)
        shard_export.refuse_unfit(self._params["program"], source.times)
        nodes = Nodes(connection.targets(self._params, "data_nodes"), 0, self._clock, self._sleep)
        refuse_unfit(source.policies, nodes)
        there, finished = native(read_shards(nodes)), self._notes.finished()
        nodes.close()
        due = [shard for shard in source.shards if not self._notes.is_finished(shard, finished, there)]
        self._changed = bool(due)
        return Transfer(self._params, source, due, self._notes, self._clock, self._sleep)

    def _begin(self):
        # type: () -> None
        transfer = self._prepared()
        self._notes.write(dict(transfer.record, finished=not self._changed))
        if self._changed:
            self._started = True
            self._spawn(transfer.run, os.path.join(self._notes.folder, "log"))

    def _follow(self):
        # type: () -> Found
        """Until the transfer is finished, its process is gone, or the time is over."""
        self._before = self._notes.read().get("bytes_done", 0)
        deadline = self._began + self._params["limit"]
        while True:
            is_over = self._notes.lock.is_free()
            record = dict(NOTHING_DONE, **self._notes.read())  # after the lock: a process that is gone has written its last
            if is_over or self._clock() >= deadline:
                break
            self._sleep(PAUSE)
        result = self._result(record)
        if not is_over:
            error = too_late(self._params["limit"], record)
            error.facts.update(result)
            raise error
        if not record.get("finished"):
            raise FleetError(
                "The process of the transfer is gone",
                "one that comes to its end",
                "see {0}/log, whose disk may be full, and run again: what is finished is not sent again".format(plain(self._notes.folder)),
                **dict(result, reason="interrupted")
            )
        if record["error"]:
            raise FleetError(record["error"], **dict(result, reason=record["reason"]))
        return result

    def _result(self, record):
        # type: (Found) -> Found
        seconds = self._clock() - self._began
        progress = {name: record[name] for name in ("shards_total", "shards_done", "bytes_total", "bytes_done", "shard")}
        progress.update(speed(self._before, record["bytes_done"], record["bytes_total"], seconds), bytes_before=self._before)
        found = {name: record[name] for name in ("stored_values", "expired_values", "refused_values", "refused", "deleted", "unread")}
        return dict(found, changed=self._changed, progress=progress, started=self._started, seconds=round(seconds, 3))
