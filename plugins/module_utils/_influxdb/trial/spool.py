# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the results of queries on disk, so that the trial's memory does not grow with their number."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pickle
import tempfile

from ... import _annotations as t  # noqa: F401

PICKLE_PROTOCOL = 2
"""The highest of Python 2.7."""


class Spool(object):
    """A sequence of records in an anonymous file. Only one iteration can be under way at a time."""

    def __init__(self, directory, records=()):
        # type: (str, t.Iterable[t.Any]) -> None
        self._file = tempfile.TemporaryFile(dir=directory)  # noqa: SIM115 (open for the object's lifetime)
        self.length = 0
        for record in records:
            pickle.dump(record, self._file, PICKLE_PROTOCOL)
            self.length += 1

    def __iter__(self):
        # type: () -> t.Iterator[t.Any]
        self._file.seek(0)
        return (pickle.load(self._file) for _number in range(self.length))
