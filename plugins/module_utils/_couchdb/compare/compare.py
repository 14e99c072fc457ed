# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares two databases: revisions, sampled content, metadata, and the results of indexes and functions.

Writes may continue. After both feeds are read, their new rows are added and compared again until nothing changes or differs, or
the wait is over. A new row that still differs counts as in transit.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import shutil
import tempfile
from multiprocessing.pool import ThreadPool

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..api import pair
from ..api.names import BUILT_IN
from .compare_content import different_content
from .compare_functions import FunctionComparison
from .compare_revisions import PART, RECENT, SHOWN, Side, Tally
from .compare_views import compare_views
from .metadata import Metadata, differing_properties, effective_security, layout
from .view_digest import hashed

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SPEC = pair.spec(
    4,
    sample={"type": "int", "default": 100},
    wait={"type": "int", "default": 10},
    work_dir={"type": "path"},
    views={"type": "bool", "default": True},
    functions={"type": "bool", "default": True},
    target_since={"type": "dict", "default": {}},
)
SIDES = ("source", "target")
PAUSE = 1.0


class Comparison(object):
    """The comparison of one database. report receives the progress every few seconds."""

    def __init__(self, sides, params, clock, sleep, report):
        # type: (List[Side], Dict[str, Any], Callable[[], float], Callable[[float], Any], pair.Report) -> None
        self._sides = sides
        self._params = params
        self._since = params["target_since"].get(params["database"])
        self._clock = clock
        self._sleep = sleep
        self._report = report

    def run(self, directory, probe):
        # type: (str, Optional[FunctionComparison]) -> Dict[str, Any]
        # The marks come first, so that a write during the comparison invalidates them.
        source, target = [Metadata(side.client, side.database) for side in self._sides]
        result = _compare_metadata(source, target)
        result["layout"] = _compare_layout(source, target, self._sides[1].client)
        self._read([result["marks"][side]["documents"] for side in SIDES])
        tally = self._settle()
        different = different_content(self._sides, self._with_designs(tally.sample))
        views = (
            compare_views(self._sides, tally.differing, directory, self._since is not None)
            if self._params["views"]
            else None
        )
        # Applications that use the target may have replaced design documents there.
        replaced = set()  # type: Set[int]
        if self._since is not None and tally.differing:
            replaced = tally.differing
        functions = probe and probe.compare(self._sides, tally.sample, lambda name: hashed(name) in replaced)
        behaves = not any(one["different"] or one["skipped"] for one in (views, functions) if one)
        return dict(
            result,
            equal=tally.equal and behaves and not (different or result["properties"]),
            moving=tally.is_moving,
            documents=dict(zip(SIDES, tally.documents)),
            differences=tally.counts,
            recent=tally.recent,
            first=tally.first,
            examples=tally.examples,
            sample={"documents": len(tally.sample), "different": different},
            views=views,
            functions=functions,
            rehashed=tally.rehashed,
        )

    def _with_designs(self, sample):
        # type: (List[str]) -> List[str]
        """Add the design documents to a sample, because each one affects the whole database."""
        source = self._sides[0]
        designs = set(source.client.designs(source.database)) - {BUILT_IN.get(source.database)}
        return sample + sorted(designs - set(sample))

    def _read(self, documents):
        # type: (List[int]) -> None
        """Read both feeds concurrently."""
        begun = self._clock()
        for side in self._sides:
            side.parts = 1 + max(documents) // PART
        pool = ThreadPool(len(self._sides))
        try:
            reading = [pool.apply_async(side.read) for side in self._sides]
            while reading:
                reading[0].wait(pair.PROGRESS_INTERVAL)
                for done in [one for one in reading if one.ready()]:
                    done.get()
                    reading.remove(done)
                if reading:
                    self._report(
                        progress(sum(side.rows for side in self._sides), sum(documents), self._clock() - begun)
                    )
        finally:
            pool.terminate()
        if self._since is not None:
            self._sides[1].store(self._since, RECENT)

    def _settle(self):
        # type: () -> Tally
        tally = Tally(self._sides, self._params["sample"])
        deadline = self._clock() + self._params["wait"]
        while not self._is_settled(tally) and self._clock() < deadline:
            self._sleep(PAUSE)
            tally = Tally(self._sides, self._params["sample"])
        if not tally.is_moving and not tally.is_complete:
            side, listed, counted = next(
                one for one in zip(self._sides, tally.documents, tally.counted) if one[1] != one[2]
            )
            raise FleetError(
                "The changes feed of {0} at {1} lists {2} documents, but the database counts {3}".format(
                    to_native(side.database), side.client.url, listed, counted
                ),
                remedy="compare again if the database was purged or recreated meanwhile; otherwise check that its replicas are in sync",
                reason="feed",
            )
        return tally

    def _is_settled(self, tally):
        # type: (Tally) -> bool
        """Waiting helps with documents in transit, but not with writes to the target."""
        if tally.counts["missing"] or tally.counts["revisions"]:
            return False
        return self._since is not None if tally.is_moving else tally.is_complete


def _compare_metadata(source, target):
    # type: (Metadata, Metadata) -> Dict[str, Any]
    """Return the marks of both sides, and how their properties, security objects and _local documents differ."""
    properties = {}
    for name in differing_properties(source.properties, target.properties):
        properties[name] = {"source": source.properties[name], "target": target.properties[name]}
    security = {"source": effective_security(source.security), "target": effective_security(target.security)}
    if security["source"] == security["target"]:
        security = {}
    local = None
    if source.local is not None:
        local = _compare_local(source.local, target.local or {})
    return {
        "marks": {"source": source.mark(), "target": target.mark()},
        "properties": properties,
        "security": security,
        "local": local,
    }


def _compare_layout(source, target, client):
    # type: (Metadata, Metadata, Any) -> Dict[str, Dict[str, int]]
    """Return the numbers of shards (q) and replicas (n) where they differ. n also has the number of the target's members."""
    old, new = layout(source.info), layout(target.info)
    differing = {
        name: {"source": old[name], "target": new[name]} for name in old if name in new and old[name] != new[name]
    }
    if "n" in differing:
        differing["n"]["members"] = len(client.membership()["cluster_nodes"])
    return differing


def _compare_local(source, target):
    # type: (Dict[str, int], Dict[str, int]) -> Dict[str, Any]
    missing = sorted(set(source) - set(target))
    different = sorted(name for name in source if source[name] != target.get(name, source[name]))
    extra = sorted(set(target) - set(source))
    return {"missing": len(missing), "first": missing[:SHOWN], "different": different[:SHOWN], "extra": extra[:SHOWN]}


def progress(done, total, seconds):
    # type: (int, int, float) -> Dict[str, Any]
    """Return the progress of both feeds together."""
    per_second = done / max(seconds, 0.001)
    return {
        "rows_done": done,
        "rows_total": max(done, total),
        "rows_per_second": int(per_second),
        "seconds_left": int(max(0, total - done) / per_second) if done else None,
    }


@contextlib.contextmanager
def _work_directory(parent):
    # type: (str) -> Iterator[str]
    try:
        directory = tempfile.mkdtemp(prefix="couchdb_compare-", dir=parent)
        try:
            yield directory
        finally:
            shutil.rmtree(directory, ignore_errors=True)
    except EnvironmentError as error:
        raise FleetError(
            "The comparison cannot write to {0}: {1}".format(parent, error),
            "200 free bytes per document and 50 per row of the largest view",
            "set work_dir",
            reason="disk",
        )


def compare(params, connect, clock, sleep, report):
    # type: (Dict[str, Any], Callable[[Any], Any], Callable[[], float], Callable[[float], Any], pair.Report) -> Dict[str, Any]
    """Return the result of couchdb_compare."""
    probe = FunctionComparison() if params.get("functions") else None

    def compare_one(one, report):
        # type: (Dict[str, Any], pair.Report) -> Dict[str, Any]
        begun = clock()
        with _work_directory(one["work_dir"] or tempfile.gettempdir()) as directory:
            sides = [
                Side(connect(one[name]), database, one[name]["retries"], os.path.join(directory, name))
                for database, name in zip(pair.databases(one), SIDES)
            ]
            result = Comparison(sides, one, clock, sleep, report).run(directory, probe)
        return dict(
            result,
            changed=False,
            seconds=round(clock() - begun, 1),
            requests=sum(side.client.requests for side in sides),
        )

    return pair.for_each(params, compare_one, report)
