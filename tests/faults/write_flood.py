# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clients that write as fast as they can, and the check that every acknowledged write has survived."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from typing import Any

from conftest import Fleet
from runs import Run
from triggers import Moment, is_in

from dbfleet_lab.clients.influxdb_load import Writer


@contextmanager
def flood(one: Fleet, node: str, *tasks: Moment, **options: Any) -> Iterator[list[Writer]]:
    """Run four writers, which do not pause during these tasks. Without any, they never do."""
    with ExitStack() as stack:
        options.update(interval=0.2, hurries=lambda: not tasks or is_in(one.latest, *tasks))
        yield [stack.enter_context(Writer(one.address(node), **options)) for _client in range(4)]


def survived(run: Run, writers: list[Writer], *hosts: str) -> None:
    assert run.code == 0, run.text[-6000:]
    assert sum(len(writer.acknowledged) for writer in writers) > 500
    assert [len(replace(writer, host=host).lost()) for writer in writers for host in hosts] == [0] * len(writers) * len(
        hosts
    )
