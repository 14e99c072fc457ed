# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the rules of a node's apt and dpkg that concern an installation."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import re
import tempfile

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..order import is_newer

STATUS = "Package: {name}\nStatus: install ok installed\nVersion: {version}\nArchitecture: {arch}\nDescription: x\n"
WITHOUT_CACHES = ["-o", "Dir::Cache::pkgcache=", "-o", "Dir::Cache::srcpkgcache="]
CANDIDATE = re.compile(r"(?m)^ +Candidate: (\d\S*)")
INSTALLED_WITH_NEGATIVE_PRIORITY = re.compile(r"(?m)^ \*\*\* \S+ -\d+")


def pins(package, run):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any]) -> list[str]
    """Return how apt's preferences oppose a version: at most one message."""
    if not glob.glob("/etc/apt/preferences") and not glob.glob("/etc/apt/preferences.d/*"):
        return []
    policy = _policy_if_installed(package, run)
    candidate = CANDIDATE.search(policy)
    if candidate and is_newer(package["version"], candidate.group(1), "dpkg"):
        return ["an apt pin selects {0}, so the next apt-get upgrade would downgrade it".format(candidate.group(1))]
    if INSTALLED_WITH_NEGATIVE_PRIORITY.search(policy):
        return ["an apt pin gives it a negative priority"]
    return []


def _policy_if_installed(package, run):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any]) -> str
    """Return the output of apt-cache policy for a status file in which this version is installed."""
    with tempfile.NamedTemporaryFile(prefix="dbfleet-") as status:
        status.write(to_bytes(STATUS.format(**package)))
        status.flush()
        argv = ["apt-cache", "-o", "Dir::State::status=" + status.name] + WITHOUT_CACHES + ["policy", package["name"]]
        return run(argv).out
