# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends the same few reads through a server's API before the stop and after the start, and compares the answers.

This is the one check that consults no model of the server. A product's Source chooses the reads: the list of
databases, and closed ranges or known documents in them. An answer is a dictionary from items, such as timestamps or
document ids, to text.

It guarantees that every item of an earlier answer is served again with the same text, unless the Source has evidence
that a client removed or changed it, or gives one of the UNKNOWN causes, which makes the read unchecked. Further items
do not matter, because clients keep writing. Without evidence, a difference stands.

It cannot see data outside its sample, nor what other logins than the collection's are served.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from .. import _annotations as t
from .._errors import FleetError, name_list, problem_of
from .._host.store import native
from .._text import plural

Answer = t.Dict[str, str]
Request = t.Dict[str, t.Any]

KIND = "answers"
DATABASES = "database list"
"""The name of the read that every Source begins with. Messages sort the names, and this one comes first."""
SECONDS = 3.0
"""No further read of a sample is chosen after this time, once one has returned stored data."""

# The causes for which an answer differs.
BY_CLIENT = "by a client"
UNEXPLAINED = "unexplained"
NO_TRACE = "a client may have changed that data, and the server has since rewritten it"
MIXED_VERSIONS = "it needs other nodes, which run another version"
UNKNOWN = (NO_TRACE, MIXED_VERSIONS)
"""With these causes, the read's result is unknown."""

Read = collections.namedtuple("Read", ["name", "noun", "request"])
"""name and noun describe the read and one of its items in messages. request is the Source's own, stored as JSON."""

Sample = collections.namedtuple("Sample", ["reads", "seconds"])
"""An iterator of reads with its own limit of time. seconds is None if the iterator keeps a limit itself."""

Loss = collections.namedtuple("Loss", ["missing", "changed", "answer", "error"])
"""The items of an earlier answer that a later one lacks, and those with another text. After an error, it lacks all."""


class Source(object):
    """A product's reads. Each method may raise FleetError."""

    def choose(self):
        # type: () -> t.Iterator[Read]
        """Yield a few bounded reads, the most important first."""
        raise NotImplementedError

    def samples(self):
        # type: () -> list[Sample]
        """Return the samples to record. One that is slow or fails does not displace the others."""
        return [Sample(self.choose(), SECONDS)]

    def is_empty(self):
        # type: () -> bool
        """Return whether the server is known to store no data of its users."""
        return False

    def ask(self, request):
        # type: (Request) -> Answer
        """Send a read's request, and return the answer."""
        raise NotImplementedError

    def mark(self, request):
        # type: (Request) -> t.Any
        """Return the state from which explain() can later tell what clients did. It is taken before the answer."""

    def explain(self, recorded, loss):
        # type: (dict[str, t.Any], Loss) -> str
        """Return why an answer differs. recorded has the read's request, mark and earlier answer."""
        return UNEXPLAINED

    def accepted_by(self, request):
        # type: (Request) -> t.Sequence[str]
        """Return the ids of the findings that announce a loss in a read."""
        return ()


def spread(items, count):
    # type: (t.Sequence[t.Any], int) -> list[t.Any]
    """Return at most count items, evenly spaced from the first to the last."""
    if len(items) <= count:
        return list(items)
    last = len(items) - 1
    return [items[number * last // (count - 1)] for number in range(count)]


def record(source, clock=time.time):
    # type: (Source, t.Callable[[], float]) -> dict[str, t.Any]
    """Return the reads with their answers, the errors of those that got none, and whether the server was_empty.

    An empty answer is left out.
    """
    reads_by_name = collections.OrderedDict()  # type: dict[str, dict[str, t.Any]]
    errors = []  # type: list[str]
    for sample in source.samples():
        reads, sample_errors = _record_sample(source, sample, clock)
        reads_by_name.update((read["name"], read) for read in reads)
        errors += sample_errors
    reads = native(list(reads_by_name.values()))
    return {"reads": reads, "errors": errors, "was_empty": not has_data(reads) and _is_empty(source)}


def _is_empty(source):
    # type: (Source) -> bool
    try:
        return source.is_empty()
    except (FleetError, EnvironmentError):
        return False


def _record_sample(source, sample, clock):
    # type: (Source, Sample, t.Callable[[], float]) -> tuple[list[dict[str, t.Any]], list[str]]
    begun = clock()
    reads = []
    errors = []
    try:
        for read in sample.reads:
            try:
                mark = source.mark(read.request)
                answer = source.ask(read.request)
            except FleetError as error:
                errors.append("{0}: {1}".format(read.name, problem_of(error)))
            else:
                if answer:
                    reads.append(dict(read._asdict(), mark=mark, answer=answer))
            is_late = sample.seconds is not None and clock() > begun + sample.seconds
            if is_late and has_data(reads):
                break
    except FleetError as error:
        errors.append(problem_of(error))
    return reads, errors


def has_data(reads):
    # type: (list[dict[str, t.Any]]) -> bool
    """Return whether recorded reads cover more than the names of the databases."""
    return any(read["name"] != DATABASES for read in reads)


class Comparison(object):
    """Repeats the recorded reads.

    A read that has held once is not sent again, because a cluster can answer incompletely by chance.
    """

    def __init__(self, reads):
        # type: (list[dict[str, t.Any]]) -> None
        self._reads = reads
        # By name, the latest result of each read that was sent, and the cause of each that differs.
        self._results = {}  # type: dict[str, str]
        self._causes = {}  # type: dict[str, str]

    def ask(self, source):
        # type: (Source) -> None
        """Send the reads that have neither held nor been explained yet."""
        for read in self._reads:
            name = read["name"]
            if self._is_settled(name):
                continue
            loss = _loss(source, read)
            if loss.missing or loss.changed:
                self._results[name] = _describe_loss(loss)
                self._causes[name] = _cause(source, read, loss)
            else:
                self._results[name] = _amount(read)
                self._causes.pop(name, None)

    def _is_settled(self, name):
        # type: (str) -> bool
        was_sent = name in self._results
        return was_sent and self._causes.get(name) != UNEXPLAINED

    def sides(self):
        # type: () -> tuple[dict[str, str], dict[str, str]]
        """Return the kind for the observations before and after the change, without the reads of unknown result."""
        known = [read for read in self._reads if self._causes.get(read["name"]) not in UNKNOWN]
        before = {read["name"]: _amount(read) for read in known}
        after = {read["name"]: self._results[read["name"]] for read in known}
        return before, after

    def is_edit(self, name):
        # type: (str) -> bool
        """Return whether there is evidence that a client made a read's answer differ."""
        return self._causes.get(name) == BY_CLIENT

    def unchecked(self, was_empty):
        # type: (bool) -> list[str]
        """Return a sentence for each reason why the results of reads are unknown."""
        sentences = []
        if not was_empty and not has_data(self._reads):
            sentences.append("Could not check the answers for stored data: the sample before the change found none")
        for reason in UNKNOWN:
            names = sorted(name for name, cause in self._causes.items() if cause == reason)
            if names:
                sentences.append("Could not check the answer for {0}: {1}".format(name_list(names, 2), reason))
        return sentences

    def announced(self, source, accepted):
        # type: (Source, t.Sequence[str]) -> list[dict[str, str]]
        """Return the announcements of the reads whose loss the operator has accepted through another finding."""
        announcements = []
        for read in self._reads:
            finding_ids = source.accepted_by(read["request"])
            if set(finding_ids).intersection(accepted):
                announcements.append({"kind": KIND, "name": read["name"]})
        return announcements


def _loss(source, read):
    # type: (Source, dict[str, t.Any]) -> Loss
    """Send a recorded read again, and return what its answer has lost."""
    earlier = read["answer"]
    try:
        answer = native(source.ask(read["request"]))
    except FleetError as error:
        return Loss(missing=sorted(earlier), changed=[], answer={}, error=problem_of(error))
    missing = [item for item in sorted(earlier) if item not in answer]
    changed = [item for item in sorted(earlier) if item in answer and answer[item] != earlier[item]]
    return Loss(missing, changed, answer, error="")


def _cause(source, read, loss):
    # type: (Source, dict[str, t.Any], Loss) -> str
    try:
        return source.explain(read, loss)
    except (FleetError, EnvironmentError):  # evidence that cannot be read excuses nothing
        return UNEXPLAINED


def _amount(read):
    # type: (dict[str, t.Any]) -> str
    """Return the size of a recorded answer as text, such as "3 points"."""
    return plural(len(read["answer"]), read["noun"])


def _describe_loss(loss):
    # type: (Loss) -> str
    if loss.error:
        return "fails: " + loss.error
    parts = []
    if loss.missing:
        parts.append("{0} missing ({1})".format(len(loss.missing), name_list(loss.missing, 3)))
    if loss.changed:
        parts.append("{0} changed ({1})".format(len(loss.changed), name_list(loss.changed, 3)))
    return ", ".join(parts)
