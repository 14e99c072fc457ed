# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Damaged variants of valid files, and the bounds within which a parser must handle them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import resource
import shutil
import signal
import sys
import tarfile
import tempfile

from hypothesis import settings
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import FIXTURES

MEMORY = 128 << 20
CPU_SECONDS = 10
"""Only an endless loop reaches this: the inputs take milliseconds."""
PATCHES = [b"\0", b"\1", b"\x7f", b"\xff", b"-", b"\0" * 8, b"\xff" * 4, b"\x7f\xff\xff\x7f", b"\xff" * 8 + b"\x7f"]

examples = settings(max_examples=int(os.environ.get("DBFLEET_EXAMPLES", "80" if sys.version_info[0] >= 3 else "30")))
"""Hypothesis is several times slower on Python 2.7."""


@st.composite
def damaged(draw, content, positions=None):
    """The content truncated, with a bit flipped, or with bytes overwritten, inserted or removed."""
    at = draw(st.sampled_from(positions or range(len(content))))
    flipped = st.integers(0, 7).map(lambda bit: bytes(bytearray([ord(content[at : at + 1]) ^ 1 << bit])))
    patch = draw(st.one_of(flipped, st.sampled_from(PATCHES), st.binary(min_size=1, max_size=8)))
    inserted, removed = draw(
        st.sampled_from([(patch, len(patch))] * 5 + [(b"", len(content)), (patch, 0), (b"", len(patch))])
    )
    return content[:at] + inserted + content[at + removed :]


def _endless(*_signal):
    raise AssertionError("the parser does not terminate")


@contextlib.contextmanager
def bounded():
    """Turn an oversized allocation into a MemoryError, and an endless loop into an AssertionError."""
    with open("/proc/self/statm") as sizes:
        used = int(sizes.read().split()[0]) * resource.getpagesize()
    limits, handler = resource.getrlimit(resource.RLIMIT_AS), signal.signal(signal.SIGVTALRM, _endless)
    resource.setrlimit(resource.RLIMIT_AS, (used + MEMORY, limits[1]))
    signal.setitimer(signal.ITIMER_VIRTUAL, CPU_SECONDS)
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_AS, limits)
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        signal.signal(signal.SIGVTALRM, handler)


@contextlib.contextmanager
def directory_of(files):
    directory = tempfile.mkdtemp()
    try:
        for name, content in files.items():
            with open(os.path.join(directory, name), "wb") as target:
                target.write(content)
        yield directory
    finally:
        shutil.rmtree(directory)


def parsed(parser, content, errors=(), name="input"):
    """Return parser(path) for a file with this content, or None after one of the errors, which must name the file."""
    with directory_of({name: content}) as directory, bounded():
        try:
            return parser(os.path.join(directory, name))
        except errors as error:
            message = str(error)
    assert os.path.join(directory, name) in message
    return None


def fixture(name):
    with open(os.path.join(FIXTURES, name), "rb") as source:
        return source.read()


def archived(name):
    """Return the files of a fixture archive by name."""
    with tarfile.open(os.path.join(FIXTURES, name)) as archive:
        return {member.name: archive.extractfile(member).read() for member in archive if member.isfile()}
