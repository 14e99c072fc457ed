# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The reads of InfluxDB 2: those of reads.py, and Flux queries over several shards, in buckets of any organization.

Flux has its own way through the shards, and can miss a point that InfluxQL returns. Each read is about one known point
of one series. The server must reach it from the start of a range, and must find a last point from the end of that
range. Neither result depends on later writes, nor on the expiry of earlier points.

The fields that a restart endangers (field_choice.py) are read over their whole bucket, and it is an error if time runs
out for those with two types. Other fields are a sample from the oldest and the newest shards of some buckets.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import os
import time

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t
from ..._errors import FleetError, name_list, problem_of
from ..._runtime.current import runtime
from ..._service import answers
from ..api.query import quote
from ..api.timestamps import format_time, parse_time
from ..storage import field_index
from ..v2 import store
from ..v2.api2 import Api2
from ..v2.flux import literal
from . import field_choice
from .reads import OWN_DATABASES, InfluxdbReads, has_expired, series_name, value_digest

Request = t.Dict[str, t.Any]

MAX_BUCKETS = 6
"""Of those that InfluxQL reaches, and as many of the others."""
SHARDS_PER_RANGE = 3
FIELDS_PER_RANGE = 2
MAX_ADDED_FIELDS = 12
"""So many of the fields that were added after a deletion are read."""
SEARCH_SECONDS = 20.0
"""No further field of a sample is tried after this time."""
LISTED_SERIES = 10
"""A read's series is chosen from so many."""
MAX_ROWS = 10000
"""So many series with further tags may precede that of a read."""
EARLIEST = -(2**63) + 2
LATEST = 2**63 - 1
NOT_TAGS = ("_start", "_stop", "_time", "_value", "_field", "_measurement")
FORWARDS = u"tail(n: 1)"
BACKWARDS = u"last()"
"""Both return the last point of a range, but only this one is left to the storage engine, which begins at the end."""

Shard = collections.namedtuple("Shard", ["id", "directory", "start", "end", "expiry"])
Bucket = collections.namedtuple("Bucket", ["id", "name", "organization", "shards"])
"""shards: those that are on disk, oldest first."""
Candidate = collections.namedtuple("Candidate", ["bucket", "shards", "field"])
"""A field to read in the time range of some shards. It may have no points there."""


def of_server(params, observed, is_converted):
    # type: (dict[str, t.Any], dict[str, str], bool) -> t.Optional[Influxdb2Reads]
    """Return the reads of InfluxDB 2, or None without a token or the server's settings.

    params: the options of node_service. observed: the settings. is_converted: whether the baseline is that of 1.x.
    """
    if not params.get("token") or "bolt-path" not in observed:
        return None
    host_path = runtime().layout.host_path
    api = Api2(dict(params, bolt_path=host_path(observed["bolt-path"])))
    directories = [host_path(os.path.join(observed["engine-path"], name)) for name in ("data", "wal")]

    def has_advanced():
        # type: () -> bool
        # Within 2.x, the verification of the data compares the metadata at the stop with that at the start.
        return not is_converted and not api.is_empty()

    return Influxdb2Reads(api, directories, has_advanced)


class Influxdb2Reads(InfluxdbReads):
    """The request of a Flux read has a "bucket"."""

    def __init__(self, api, directories, has_advanced):
        # type: (t.Any, t.Sequence[str], t.Callable[[], bool]) -> None
        super(Influxdb2Reads, self).__init__(api, directories, has_advanced)
        self._data_dir = directories[0]

    def samples(self):
        # type: () -> list[answers.Sample]
        retyped = answers.Sample(self._reads(self._retyped()), seconds=None)
        others = answers.Sample(self._other_reads(), answers.SECONDS)
        return super(Influxdb2Reads, self).samples() + [retyped, others]

    def _retyped(self):
        # type: () -> t.Iterator[Candidate]
        """Yield each field with two types in a bucket that has logged a deletion."""
        for bucket in self._buckets():
            directories = [shard.directory for shard in bucket.shards]
            if not any(field_index.has_deletion(directory) for directory in directories):
                continue
            for field, types in sorted(field_choice.types_by_field(directories).items()):
                if len(types) > 1:
                    yield Candidate(bucket, bucket.shards, field)

    def _other_reads(self):
        # type: () -> t.Iterator[answers.Read]
        """Yield reads for some fields that were added after a deletion, and for a sample of all."""
        buckets = self._buckets()
        mapped = []
        unmapped = []
        for bucket in buckets:
            if self._api.names(bucket.id, store.POLICY):
                mapped.append(bucket)
            else:
                unmapped.append(bucket)
        # No other check queries the buckets without a mapping.
        sampled = answers.spread(unmapped, MAX_BUCKETS) + answers.spread(mapped, MAX_BUCKETS)
        has_read = False
        for read in self._reads(itertools.chain(_added(buckets), _sampled(sampled))):
            has_read = True
            yield read
        if buckets and not has_read:
            raise FleetError("Flux returned no point for the sampled fields")

    def _buckets(self):
        # type: () -> list[Bucket]
        """Return the users' buckets that have shards on disk."""
        shards_by_bucket = collections.defaultdict(list)
        for listed in self._api.shards():
            shard_id = str(listed["id"])
            directory = os.path.join(self._data_dir, listed["database"], store.POLICY, shard_id)
            if os.path.isdir(directory):
                expiry = parse_time(listed["expiry"]) if listed["expiry"] else None
                shard = Shard(shard_id, directory, parse_time(listed["start"]), parse_time(listed["end"]), expiry)
                shards_by_bucket[listed["database"]].append(shard)
        buckets = []
        for bucket_id, record in sorted(self._api.stored_buckets().items()):
            shards = sorted(shards_by_bucket[bucket_id], key=lambda shard: shard.start)
            if shards and record["name"] not in OWN_DATABASES:
                buckets.append(Bucket(bucket_id, record["name"], record["orgID"], shards))
        return buckets

    def _reads(self, candidates):
        # type: (t.Iterator[Candidate]) -> t.Iterator[answers.Read]
        """Yield a read for each candidate that has points. If any could not be tried, raise that at the end."""
        deadline = time.time() + SEARCH_SECONDS
        problems = []
        for candidate in candidates:
            measurement, field = candidate.field
            place = u"field {0} of {1} in bucket {2}".format(quote(field), measurement, quote(candidate.bucket.name))
            if time.time() > deadline:
                problems.append(u"no time was left for Flux queries, from {0} on".format(place))
                break
            try:
                request = self._request(candidate)
            except FleetError as error:
                problems.append(u"{0}: {1}".format(place, to_text(problem_of(error))))
                continue
            if request:
                yield answers.Read(_name(request, candidate.bucket), "result", request)
        if problems:
            raise FleetError(name_list(problems, 2))

    def _request(self, candidate):
        # type: (Candidate) -> t.Optional[Request]
        """Return the request for the last point of one of a candidate's series, or None if it has none."""
        request = {
            "bucket": candidate.bucket.id,
            "organization": candidate.bucket.organization,
            "measurement": candidate.field.measurement,
            "field": candidate.field.name,
            "tags": {},
            "start": max(candidate.shards[0].start, EARLIEST),
            "stop": min(max(shard.end for shard in candidate.shards), LATEST),
        }  # type: Request
        rows = list(itertools.islice(self._rows(request, request["start"], request["stop"], BACKWARDS), LISTED_SERIES))
        if not rows:
            return None
        # The series with the most tags shares its filter with the fewest others. The latest spans the most shards.
        row = max(rows, key=lambda row: (len(_tags(row)), _time(row)))
        last = _time(row)
        holders = [shard for shard in candidate.bucket.shards if shard.start <= last < shard.end]
        if not holders:  # a client has just begun another shard
            return None
        return dict(
            request, tags=_tags(row), last=last, shards=[shard.id for shard in holders], expiry=holders[0].expiry
        )

    def ask(self, request):
        # type: (Request) -> dict[str, str]
        if "bucket" not in request:
            return super(Influxdb2Reads, self).ask(request)
        answer = {}
        last = int(request["last"])
        row = self._row(request, request.get("start", last), last + 1, FORWARDS)
        if row and _time(row) == last:
            answer[format_time(last)] = value_digest(row["_value"])
        if self._row(request, last, request.get("stop", last + 1), BACKWARDS):
            answer["last()"] = "returned"
        return answer

    def _row(self, request, start, stop, selector):
        # type: (Request, int, int, str) -> t.Optional[dict[str, str]]
        """Return the row of a request's series. One with a further tag matches the filter too."""
        tags = {to_text(key): to_text(value) for key, value in request["tags"].items()}
        for row in itertools.islice(self._rows(request, start, stop, selector), MAX_ROWS):
            if _tags(row) == tags:
                return row
        return None

    def _rows(self, request, start, stop, selector):
        # type: (Request, int, int, str) -> t.Iterator[dict[str, str]]
        """Stream one row for each series that has a request's field and tags."""
        columns = [("_measurement", request["measurement"]), ("_field", request["field"])]
        columns += sorted(request["tags"].items())
        conditions = [u"r[{0}] == {1}".format(literal(key), literal(value)) for key, value in columns]
        stages = [
            u"from(bucketID: {0})".format(literal(request["bucket"])),
            u"range(start: {0}, stop: {1})".format(format_time(start), format_time(stop)),
            u"filter(fn: (r) => {0})".format(u" and ".join(conditions)),
            selector,
        ]
        return iter(self._api.flux_rows(request["organization"], u" |> ".join(stages)))

    def _was_dropped(self, request):
        # type: (Request) -> bool
        listed = {str(shard["id"]) for shard in self._api.shards()}
        # Shards keep their ids in a conversion. The verification of the data finds one that was lost after the stop.
        if not listed.issuperset(request["shards"]):
            return not self._api.is_empty()
        if "bucket" in request:
            return has_expired(request)
        return super(Influxdb2Reads, self)._was_dropped(request)


def _added(buckets):
    # type: (list[Bucket]) -> list[Candidate]
    """Return some of the fields that were added after a deletion."""
    candidates = []
    for bucket in buckets:
        for shard in bucket.shards:
            for field in field_choice.added_after_deletion(shard.directory):
                candidates.append(Candidate(bucket, bucket.shards, field))
    return answers.spread(candidates, MAX_ADDED_FIELDS)


def _sampled(buckets):
    # type: (list[Bucket]) -> t.Iterator[Candidate]
    """Yield some fields of each bucket's newest shards, and then of the oldest."""
    newest = [(bucket, bucket.shards[-SHARDS_PER_RANGE:]) for bucket in buckets]
    oldest = [(bucket, bucket.shards[:SHARDS_PER_RANGE]) for bucket in buckets if len(bucket.shards) > SHARDS_PER_RANGE]
    for bucket, shards in newest + oldest:
        fields = field_choice.types_by_field([shard.directory for shard in shards])
        for field in answers.spread(sorted(fields), FIELDS_PER_RANGE):
            yield Candidate(bucket, shards, field)


def _tags(row):
    # type: (dict[str, str]) -> dict[str, str]
    return {column: value for column, value in row.items() if value and column not in NOT_TAGS}


def _time(row):
    # type: (dict[str, str]) -> int
    return parse_time(row.get("_time", ""))


def _name(request, bucket):
    # type: (Request, Bucket) -> str
    """Return the name of a read in messages. Buckets of two organizations can have the same name."""
    name = u"Flux for field {0} of {1} in bucket {2} ({3}) from {4} to {5}".format(
        quote(request["field"]),
        series_name(request),
        quote(bucket.name),
        bucket.id,
        format_time(request["start"]),
        format_time(request["stop"]),
    )
    return to_native(name)
