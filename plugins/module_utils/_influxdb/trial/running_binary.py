# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The live server's binary, for a trial server of the same version."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os

from ... import _annotations as t  # noqa: F401
from ..._host import execution, files, procfs
from ..._runtime.current import runtime
from . import resources

PROCESS_NAME = "trial-running"
"""Monitoring and init scripts must not take that server for the service."""


@contextlib.contextmanager
def copied(params, directory):
    # type: (dict[str, t.Any], str) -> t.Iterator[str]
    """Yield the program for a launcher: a copy under PROCESS_NAME, unless an image has it."""
    program = runtime().program_of(params["program"], lambda: _copy(params, directory))
    with execution.runnable(program) as binary:
        yield binary


def _copy(params, directory):
    # type: (dict[str, t.Any], str) -> str
    source = _path(params)
    if not os.path.isfile(source):  # only the queries need it, and their server's start reports that
        return source
    copy = os.path.join(directory, "running", PROCESS_NAME)
    if os.path.isfile(copy):  # from an earlier part of this trial
        return copy
    resources.require_space({directory: os.path.getsize(source)})
    os.mkdir(os.path.dirname(copy))
    os.chmod(os.path.dirname(copy), 0o755)
    with open(source, "rb") as stream:
        files.write_file(stream, copy, (os.geteuid(), os.getegid(), 0o755))
    return copy


def _path(params):
    # type: (dict[str, t.Any]) -> str
    """Return the file that the live process runs. If that is gone or is a wrapper, return the installed binary."""
    executable = procfs.try_inspect(params["process"], "exe", os.readlink) or ""
    if os.path.basename(executable) == os.path.basename(params["program"]):
        return str(executable)
    return str(params["program"])
