# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The error that every storage parser raises for damaged input."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import struct
import zlib

from ..._errors import FleetError
from ..._host.paths import path_text

try:
    from typing import Any, Iterator  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MALFORMED = (ValueError, LookupError, OverflowError, struct.error, zlib.error)
"""What decoding raises for bytes that are not in the expected format."""


class Damaged(FleetError):
    """A file that cannot be parsed."""

    def __init__(self, path, cause):
        # type: (str, Any) -> None
        why = "a record is truncated or malformed" if isinstance(cause, MALFORMED[1:]) else cause
        self.sentence = "{0} is damaged: {1}".format(path_text(path), why)
        super(Damaged, self).__init__(self.sentence, reason="damaged")


@contextlib.contextmanager
def parsing(path):
    # type: (str) -> Iterator[None]
    """Report decoding errors as damage to the file."""
    try:
        yield
    except MALFORMED as error:
        raise Damaged(path, error)
