# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares two databases: revisions, sampled content, metadata, and the results of indexes and functions.

Writes may continue. After both changes feeds are read, their new rows are added and compared again, until the result
is settled or the wait is over. While rows keep arriving, a new row that differs counts as in transit ("moving").

"equal" guarantees that no document differs in its leaf revisions or is in transit, that the sampled content and the
properties match, and that no index or function differs or was skipped. Differences in the security object, the _local
documents and the numbers of shards and replicas are reported, but do not affect "equal".

It cannot see the content of documents outside the sample, except through the rows of views.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import shutil
import tempfile

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.threads import thread_pool
from ..api import pair
from ..api.client import Client  # noqa: F401
from ..api.names import BUILT_IN
from .compare_content import different_content
from .compare_functions import FunctionComparison
from .compare_revisions import PART, RECENT, SHOWN, SIDES, Side, Tally
from .compare_views import compare_views
from .metadata import Metadata, differing_properties, effective_security, layout
from .view_digest import hashed

SPEC = pair.spec(
    parallel=4,
    sample={"type": "int", "default": 100},
    wait={"type": "int", "default": 10},
    work_dir={"type": "path"},
    views={"type": "bool", "default": True},
    functions={"type": "bool", "default": True},
    target_since={"type": "dict", "default": {}},
    source_since={"type": "dict"},
)
PAUSE = 1.0
"""Seconds between two passes over the rows."""


def compare(params, connect, clock, sleep, report):
    # type: (dict[str, t.Any], pair.Connect, pair.Clock, pair.Sleep, pair.Report) -> dict[str, t.Any]
    """Return the result of couchdb_compare."""
    function_comparison = None
    if params.get("functions"):
        function_comparison = FunctionComparison()

    def compare_database(options, report):
        # type: (dict[str, t.Any], pair.Report) -> dict[str, t.Any]
        begun = clock()
        with _work_directory(options["work_dir"] or tempfile.gettempdir()) as directory:
            sides = []
            for side_name, database in zip(SIDES, pair.databases(options)):
                server = options[side_name]
                sides.append(Side(connect(server), database, server["retries"], os.path.join(directory, side_name)))
            result = Comparison(sides, options, clock, sleep, report).run(directory, function_comparison)
        result["changed"] = False
        result["seconds"] = round(clock() - begun, 1)
        result["requests"] = sum(side.client.requests for side in sides)
        return result

    return pair.for_each(params, compare_database, report)


class Comparison(object):
    """The comparison of one database. sides are its source and target. report gets the progress every few seconds."""

    def __init__(self, sides, params, clock, sleep, report):
        # type: (list[Side], dict[str, t.Any], pair.Clock, pair.Sleep, pair.Report) -> None
        self._sides = sides
        self._source, self._target = sides
        self._params = params
        # The target's sequence from which applications have used it, if they do.
        self._in_use_since = params["target_since"].get(params["database"])
        self._is_target_in_use = self._in_use_since is not None
        self._clock = clock
        self._sleep = sleep
        self._report = report

    def run(self, directory, function_comparison):
        # type: (str, t.Optional[FunctionComparison]) -> dict[str, t.Any]
        """Return the result for the database. Without function_comparison, its functions are not run."""
        # The marks come first, so that a write during the comparison invalidates them.
        source_metadata = Metadata(self._source.client, self._source.database)
        target_metadata = Metadata(self._target.client, self._target.database)
        result = _compare_metadata(source_metadata, target_metadata)
        result["layout"] = _compare_layout(source_metadata, target_metadata, self._target.client)

        self._read_feeds([result["marks"][side_name]["documents"] for side_name in SIDES])
        tally = self._settled_tally()
        different_documents = different_content(self._sides, self._with_designs(tally.sample))
        views = None
        if self._params["views"]:
            views = compare_views(
                self._sides, tally.differing, directory, self._is_target_in_use, self._clock, self._sleep
            )
        functions = None
        if function_comparison:
            functions = self._compare_functions(function_comparison, tally)

        has_same_data = tally.equal and not different_documents and not result["properties"]
        has_same_behavior = not _differs_or_skipped(views) and not _differs_or_skipped(functions)
        return dict(
            result,
            equal=has_same_data and has_same_behavior,
            moving=tally.is_moving,
            documents=tally.listed,
            differences=tally.counts,
            recent=tally.recent,
            first=tally.first,
            examples=tally.examples,
            sample={"documents": len(tally.sample), "different": different_documents},
            views=views,
            functions=functions,
            rehashed=tally.rehashed,
        )

    def _read_feeds(self, document_counts):
        # type: (list[int]) -> None
        """Store the rows of both changes feeds, which are read concurrently."""
        begun = self._clock()
        for side in self._sides:
            side.parts = 1 + max(document_counts) // PART
        pool = thread_pool(len(self._sides))
        try:
            running = [pool.apply_async(side.read) for side in self._sides]
            while running:
                running[0].wait(pair.PROGRESS_INTERVAL)
                finished = [task for task in running if task.ready()]
                for task in finished:
                    task.get()  # raises the side's error, without waiting for the other side
                    running.remove(task)
                if running:
                    rows_read = sum(side.rows for side in self._sides)
                    self._report(progress(rows_read, sum(document_counts), self._clock() - begun))
        finally:
            pool.terminate()
        if self._is_target_in_use:
            # These rows are stored a second time, and the last row of a document counts.
            self._target.store(self._in_use_since, RECENT)

    def _settled_tally(self):
        # type: () -> Tally
        """Return the first tally that is settled, or the last one when the wait is over."""
        tally = Tally(self._sides, self._params["sample"])
        deadline = self._clock() + self._params["wait"]
        while not self._is_settled(tally) and self._clock() < deadline:
            self._sleep(PAUSE)
            tally = Tally(self._sides, self._params["sample"])
        if not tally.is_moving:
            self._require_complete_feeds(tally)
        return tally

    def _is_settled(self, tally):
        # type: (Tally) -> bool
        """Return whether there is nothing left to wait for."""
        # What the target lacks may be in transit.
        if tally.counts["missing"] or tally.counts["revisions"]:
            return False
        # Waiting does not help with the writes of applications to the target.
        if tally.is_moving:
            return self._is_target_in_use
        return tally.is_complete

    def _require_complete_feeds(self, tally):
        # type: (Tally) -> None
        """Fail if a feed listed another number of documents than its database counts."""
        for side_name, side in zip(SIDES, self._sides):
            listed = tally.listed[side_name]
            counted = tally.counted[side_name]
            if listed == counted:
                continue
            problem = "The changes feed of {0} at {1} lists {2} documents, but the database counts {3}".format(
                to_native(side.database), side.client.url, listed, counted
            )
            remedy = (
                "compare again if the database was purged or recreated meanwhile;"
                " otherwise check that its replicas are in sync"
            )
            raise FleetError(problem, remedy=remedy, reason="feed")

    def _with_designs(self, sample):
        # type: (list[str]) -> list[str]
        """Return a sample plus the source's design documents, because each one affects the whole database."""
        designs = set(self._source.client.designs(self._source.database))
        built_in = BUILT_IN.get(self._source.database)
        return sample + sorted(designs - {built_in} - set(sample))

    def _compare_functions(self, function_comparison, tally):
        # type: (FunctionComparison, Tally) -> dict[str, t.Any]
        # Applications that use the target may have replaced design documents there.
        replaced = set()  # type: set[int]
        if self._is_target_in_use and tally.differing:
            replaced = tally.differing
        return function_comparison.compare(self._sides, tally.sample, lambda name: hashed(name) in replaced)


def _differs_or_skipped(result):
    # type: (t.Optional[dict[str, t.Any]]) -> bool
    """Return whether a comparison of indexes or functions found a difference or skipped one. None: it is turned off."""
    if not result:
        return False
    return bool(result["different"] or result["skipped"])


def _compare_metadata(source, target):
    # type: (Metadata, Metadata) -> dict[str, t.Any]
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


def _compare_layout(source, target, target_client):
    # type: (Metadata, Metadata, Client) -> dict[str, dict[str, int]]
    """Return the numbers of shards (q) and replicas (n) where they differ. n also counts the target's members."""
    source_layout = layout(source.info)
    target_layout = layout(target.info)
    differing = {}
    for name in source_layout:
        if name in target_layout and source_layout[name] != target_layout[name]:
            differing[name] = {"source": source_layout[name], "target": target_layout[name]}
    if "n" in differing:
        differing["n"]["members"] = len(target_client.membership()["cluster_nodes"])
    return differing


def _compare_local(source, target):
    # type: (dict[str, int], dict[str, int]) -> dict[str, t.Any]
    """Return how the _local documents differ, given their hashes by id."""
    missing = sorted(set(source) - set(target))
    different = sorted(name for name in source if name in target and source[name] != target[name])
    extra = sorted(set(target) - set(source))
    return {"missing": len(missing), "first": missing[:SHOWN], "different": different[:SHOWN], "extra": extra[:SHOWN]}


def progress(rows_read, rows_expected, seconds):
    # type: (int, int, float) -> dict[str, t.Any]
    """Return the progress of both feeds together."""
    rows_per_second = rows_read / max(seconds, 0.001)
    seconds_left = None
    if rows_read:
        rows_left = max(0, rows_expected - rows_read)
        seconds_left = int(rows_left / rows_per_second)
    return {
        "rows_done": rows_read,
        "rows_total": max(rows_read, rows_expected),
        "rows_per_second": int(rows_per_second),
        "seconds_left": seconds_left,
    }


@contextlib.contextmanager
def _work_directory(parent):
    # type: (str) -> t.Iterator[str]
    """Yield a temporary directory. An operating system error within the block is reported as a problem of the disk."""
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
