# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Waits for input. Unlike select(), this also works in a process that has over 1,024 open files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import select

from .. import _annotations as t  # noqa: F401


def readable(sources, seconds=None):
    # type: (t.Iterable[t.Any], t.Optional[float]) -> list[t.Any]
    """Return the descriptors, or the objects with fileno(), that have input or have ended. None waits for the first."""
    by_descriptor = {}
    poller = select.poll()
    for source in sources:
        descriptor = source if isinstance(source, int) else source.fileno()
        by_descriptor[descriptor] = source
        poller.register(descriptor, select.POLLIN)
    milliseconds = None if seconds is None else max(0.0, seconds) * 1000
    return [by_descriptor[descriptor] for descriptor, _events in poller.poll(milliseconds)]
