# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streams a changes feed of any size, and resumes it after an interruption."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import time

from ... import _annotations as t
from ..._errors import FleetError
from ..._http import session
from .database_api import DatabaseApi  # noqa: F401

Rows = t.List[t.Dict[str, t.Any]]

PIECE = 1 << 20
"""Bytes parsed at once."""
PAUSE = 1.0
"""Seconds before an interrupted feed is resumed."""

# Every version writes one row per line between these. Clusters end rows with CRLF, CouchDB 1 with LF.
# Line breaks inside strings are escaped.
HEAD = b'{"results":['
END = b"\n],\n"

Batch = collections.namedtuple("Batch", ["rows", "sequence", "is_last"])
"""sequence is the latest that the batch states. It is None if none of the rows has one."""


def follow(client, database, since, retries, pause=time.sleep):
    # type: (DatabaseApi, str, t.Any, int, t.Callable[[float], t.Any]) -> t.Iterator[tuple[Rows, t.Any]]
    """Yield batches of rows, each with the sequence to resume from. retries counts interruptions without progress.

    Rows can repeat after an interruption, or after a node left the cluster.
    """
    retries_left = retries
    while True:
        try:
            with session.request_errors(client.url, "the complete changes feed of {0}".format(database)):
                for batch in read(client.changes(database, since), PIECE):
                    if batch.sequence is not None:
                        since = batch.sequence
                        retries_left = retries
                    yield batch.rows, since
                    if batch.is_last:
                        return
        except FleetError as error:
            if error.facts["reason"] != "unreachable" or not retries_left:
                raise
        except ValueError as error:
            if not retries_left:
                raise _interrupted(client, database, error)
        retries_left -= 1
        pause(PAUSE)


def read(stream, size):
    # type: (t.Any, int) -> t.Iterator[Batch]
    """Yield the rows of a response, read in pieces of size bytes. Raise ValueError if it is truncated."""
    unparsed = stream.read(size)
    if not unparsed.startswith(HEAD):
        raise ValueError("it does not begin with {0}".format(HEAD.decode("ascii")))
    unparsed = unparsed[len(HEAD) :]
    while True:
        lines, end, after_rows = unparsed.partition(END)
        if end:
            rows = _parse_rows(lines)
            other_members = json.loads(b"{" + after_rows + stream.read())
            yield Batch(rows, other_members["last_seq"], is_last=True)
            return
        piece = stream.read(size)
        if not piece:
            raise ValueError("it ends with {0!r}".format(unparsed[-200:]))
        lines, _line_break, incomplete_line = unparsed.rpartition(b"\n")
        rows = _parse_rows(lines)
        yield Batch(rows, _last_sequence(rows), is_last=False)
        # Keep the last line break: it can be the start of END.
        unparsed = b"\n" + incomplete_line + piece


def _parse_rows(lines):
    # type: (bytes) -> Rows
    return json.loads(b"[" + lines.strip(b",\r\n") + b"]")


def _last_sequence(rows):
    # type: (Rows) -> t.Any
    """Return the sequence of the last row that has one, or None. With seq_interval, most rows have none."""
    for row in reversed(rows):
        if row["seq"] is not None:
            return row["seq"]
    return None


def _interrupted(client, database, error):
    # type: (DatabaseApi, str, ValueError) -> FleetError
    return FleetError(
        "The changes feed of {0} at {1} was interrupted repeatedly: {2}".format(database, client.url, error),
        "a row for each document, and last_seq at the end",
        "check the server's log",
        reason="server",
    )
