# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Size limits of the inputs that the collection parses. An error names the limit that was exceeded."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ._errors import FleetError

_UNITS = {"MiB": 1 << 20, "GiB": 1 << 30, "files": 1}
_CHUNK_SIZE = _UNITS["MiB"]


class Limit(object):
    """The maximum size of one kind of input."""

    def __init__(self, subject, number, unit):
        # type: (str, int, str) -> None
        self.subject = subject
        self.maximum = number * _UNITS[unit]
        self.text = "{0:,} {1}".format(number, unit)

    def check(self, name, size):
        # type: (str, int) -> None
        """Raise FleetError if size exceeds the limit."""
        if size > self.maximum:
            message = "%s exceeds the limit of %s for %s" % (name, self.text, self.subject)
            raise FleetError(message, remedy="check that this is the intended file and that it is not damaged")

    def read(self, path):
        # type: (str) -> bytes
        """Return the content of a file. A pipe or device, which has no size, is read only up to the limit."""
        content = bytearray()
        with open(path, "rb") as stream:
            self.check(path, os.fstat(stream.fileno()).st_size)
            while True:
                chunk = stream.read(_CHUNK_SIZE)
                if not chunk:
                    break
                content += chunk
                self.check(path, len(content))
        return bytes(content)


PACKAGE = Limit("a package", 4, "GiB")
UNPACKED = Limit("an unpacked package", 8, "GiB")
FILES = Limit("a package", 100000, "files")
METADATA = Limit("package metadata", 32, "MiB")
CONFIGURATION = Limit("a configuration file", 4, "MiB")
MANIFEST = Limit("the manifest of a backup", 4, "MiB")
DOCUMENT = Limit("a plan or report", 256, "MiB")
