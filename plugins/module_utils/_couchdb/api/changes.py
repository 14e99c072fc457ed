# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streams a changes feed of any size, and resumes it after an interruption."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import time

from ..._errors import FleetError
from ..._http import session

try:
    from typing import Any, Callable, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)

    Rows = List[Dict[str, Any]]
except ImportError:  # Python 2.7 on the node has no typing
    pass

PIECE = 1 << 20
"""Bytes parsed at once."""
PAUSE = 1.0

# Every version writes one row per line between these. Clusters end rows with CRLF, CouchDB 1 with LF.
# Line breaks inside strings are escaped.
HEAD = b'{"results":['
END = b"\n],\n"


def follow(client, database, since, retries, pause=time.sleep):
    # type: (Any, str, Any, int, Callable[[float], Any]) -> Iterator[Tuple[Rows, Any]]
    """Yield batches of rows, each with the sequence to resume from.

    Rows can repeat after an interruption, or after a node left the cluster.
    """
    left = retries
    while True:
        try:
            with session.request_errors(client.url, "the complete changes feed of {0}".format(database)):
                for rows, sequence, is_end in read(client.changes(database, since), PIECE):
                    if sequence is not None:
                        left, since = retries, sequence
                    yield rows, since
                    if is_end:
                        return
        except FleetError as error:
            if error.facts["reason"] != "unreachable" or not left:
                raise
        except ValueError as error:
            if not left:
                raise _broken(client, database, error)
        left -= 1
        pause(PAUSE)


def read(stream, size):
    # type: (Any, int) -> Iterator[Tuple[Rows, Any, bool]]
    """Yield batches of rows with their last sequence and an end flag. Raise ValueError if the response is truncated."""
    rest = stream.read(size)
    if not rest.startswith(HEAD):
        raise ValueError("it does not begin with {0}".format(HEAD.decode("ascii")))
    rest = rest[len(HEAD) :]
    while True:
        rows, end, tail = rest.partition(END)
        if end:
            yield _rows(rows), json.loads(b"{" + tail + stream.read())["last_seq"], True
            return
        piece = stream.read(size)
        if not piece:
            raise ValueError("it ends with {0!r}".format(rest[-200:]))
        # Keep the last line break: it can be the start of END.
        rows, _line_break, last = rest.rpartition(b"\n")
        found = _rows(rows)
        yield found, next((row["seq"] for row in reversed(found) if row["seq"] is not None), None), False
        rest = b"\n" + last + piece


def _rows(text):
    # type: (bytes) -> Rows
    return json.loads(b"[" + text.strip(b",\r\n") + b"]")


def _broken(client, database, error):
    # type: (Any, str, ValueError) -> FleetError
    return FleetError(
        "The changes feed of {0} at {1} was interrupted repeatedly: {2}".format(database, client.url, error),
        "a row for each document, and last_seq at the end",
        "check the server's log",
        reason="server",
    )
