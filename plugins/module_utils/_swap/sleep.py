# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Skips the five seconds that CouchDB's postinst script waits for a service which the swap keeps from starting."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import shutil

from .. import _annotations as t  # noqa: F401
from .._host.command import PATH
from .._host.store import make_dir

SLEEP = """#!/bin/sh
[ "$DPKG_MAINTSCRIPT_PACKAGE $DPKG_MAINTSCRIPT_NAME $*" = "couchdb postinst 5" ] || PATH={0} exec sleep "$@"
""".format(PATH)
"""The script that takes the place of sleep. Any other call may belong to a loop that polls, and must still wait."""


@contextlib.contextmanager
def without_sleep(parent):
    # type: (str) -> t.Iterator[list[str]]
    """Yield the prefix for dpkg's command line. It is empty if parent is full, or mounted noexec."""
    directory = os.path.join(parent, "bin")
    prefix = []
    if _write_sleep(directory):
        prefix = ["env", "PATH={0}:{1}".format(directory, PATH)]
    try:
        yield prefix
    finally:
        shutil.rmtree(directory, ignore_errors=True)


def _write_sleep(directory):
    # type: (str) -> bool
    """Write the script, and return whether it can be executed."""
    path = os.path.join(directory, "sleep")
    try:
        make_dir(directory)
        with open(path, "w") as script:
            script.write(SLEEP)
        os.chmod(path, 0o700)
    except EnvironmentError:
        return False
    return os.access(path, os.X_OK)
