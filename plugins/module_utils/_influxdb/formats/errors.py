# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The error that every storage parser raises for damaged input."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import struct
import zlib

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import path_text

_UNEXPLAINED = (LookupError, OverflowError, struct.error, zlib.error)
"""Errors whose text describes Python's problem, not the file's. The parsers give their own reasons as ValueError."""
MALFORMED = (ValueError,) + _UNEXPLAINED
"""What decoding raises for bytes that are not in the expected format."""


class Damaged(FleetError):
    """A file that cannot be parsed. cause is the reason as text, or one of the MALFORMED errors.

    A saved plan knows the damage by its subject: the path and the kind.
    """

    def __init__(self, path, cause, kind="malformed"):
        # type: (str, t.Any, str) -> None
        if isinstance(cause, _UNEXPLAINED):
            cause = "a record is truncated or malformed"
        self.sentence = "{0} is damaged: {1}".format(path_text(path), cause)
        self.subject = "{0}|{1}".format(kind, path_text(path))
        super(Damaged, self).__init__(self.sentence, reason="damaged")


@contextlib.contextmanager
def parsing(path):
    # type: (str) -> t.Iterator[None]
    """Report decoding errors as damage to the file."""
    try:
        yield
    except MALFORMED as error:
        raise Damaged(path, error)
