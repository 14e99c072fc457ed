# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the backfill in a detached process, so that no timeout and no lost controller hangs up on its statement.

An interrupted run can write aggregates of part of its points (NewInterruptIterator in query/iterator.go). If the module
is killed or stops waiting, the process lets the server finish, and ends at its next checkpoint. It keeps the caller's lock.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, error_in, problem_of
from ..._host.descriptors import readable
from ..._host.job import detach
from ..._host.store import native

READ_SIZE = 1 << 16


def run_detached(work, patience):
    # type: (t.Callable[[t.Callable[[], None]], dict[str, t.Any]], float) -> dict[str, t.Any]
    """Return work(checkpoint). Raises FleetError if it fails, or reaches no checkpoint for patience seconds."""
    reader, writer = os.pipe()

    def checkpoint():
        # type: () -> None
        try:
            os.write(writer, b" ")
        except OSError:
            raise FleetError("The backfill was interrupted")

    def report():
        # type: () -> None
        os.close(reader)
        try:
            outcome = {"result": work(checkpoint)}  # type: dict[str, t.Any]
        except FleetError as error:
            outcome = error.fields("error")
        except Exception as error:
            outcome = {"error": problem_of(error)}
        with os.fdopen(writer, "w") as pipe:
            json.dump(outcome, pipe)

    detach(report, os.devnull)
    os.close(writer)
    try:
        outcome = native(json.loads(_read_all(reader, patience).decode("ascii")))
    except ValueError:
        raise FleetError("The process of the backfill was killed")
    finally:
        os.close(reader)
    if "error" in outcome:
        raise error_in(outcome, key="error")
    return dict(outcome["result"])


def _read_all(reader, patience):
    # type: (int, float) -> bytes
    received = b""
    while readable([reader], patience):
        piece = os.read(reader, READ_SIZE)
        if not piece:
            return received
        received += piece
    raise FleetError("The server has not finished a run of the backfill in {0} seconds".format(patience))
