# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find configurations on which the scripts of Apache's Debian packages fail, whatever the debconf mode.

The scripts run while the server is stopped, so such a failure would prolong the downtime. A fault is recognized by a
piece of the script's text, not by the package's version, and counts only if a configuration file sets it off. The
scripts of the installed and of the staged package are searched. Faults that are not in FAULTS are not seen, and neither
are the scripts of an RPM or of a package that is not staged yet.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import os
import re

from ... import _annotations as t  # noqa: F401
from ..._release import canonical
from . import live_file

SCRIPTS = ("config", "postinst")
Fault = collections.namedtuple("Fault", ["script", "files", "trigger", "problem", "remedy"])
"""script: text in the scripts that have the fault. files: patterns below etc. trigger: what in a file sets it off."""

_CHTTPD_HEADER = r"^\[chttpd\].*\n"
_UP_TO_BIND_ADDRESS = r"(?:(?!\[).*\n)*?(?!;).*bind_address ="
"""Further lines of the same section, and then a bind_address whose line does not start with a semicolon."""
_TWO_ADDRESSES_IN_CHTTPD = (
    r"(?:{header}{address}.*\n)"
    r"(?:(?:.*\n)*?{header})?"  # the second one may be below a repeated header
    r"{address}"
).format(header=_CHTTPD_HEADER, address=_UP_TO_BIND_ADDRESS)

# The config script hands what it extracts to debconf, whose protocol breaks on a second line.
FAULTS = (
    Fault(
        script="grep '^bind_address' /opt/couchdb/etc/local.ini",
        files=("local.ini",),
        trigger=r"(?s)\A(?=.*^bind_address =).*^bind_address.*^bind_address",
        problem="more than one bind_address line",
        remedy="move all but that of [chttpd], with their sections, to a file in local.d",
    ),
    Fault(
        script="/bind_address =/ s/.*=//p",
        files=("local.ini", "local.d/*.ini"),
        trigger=_TWO_ADDRESSES_IN_CHTTPD,
        problem="more than one bind_address line in [chttpd]",
        remedy="keep one of them",
    ),
    Fault(
        script="grep '^-setcookie'",
        files=("vm.args",),
        trigger=r"(?s)^-setcookie.*^-setcookie",
        problem="more than one -setcookie line",
        remedy="keep one of them",
    ),
    Fault(
        script="grep '^-name'",
        files=("vm.args",),
        trigger=r"(?s)^-name.*^-name",
        problem="more than one -name line",
        remedy="keep one of them",
    ),
    Fault(
        script="-setcookie ${cookie}/",
        files=("vm.args",),
        trigger=r"^-setcookie [^ \n]*/",
        problem="a slash in the Erlang cookie",
        remedy="set a cookie without one on all nodes, and restart them together",
    ),
)


def of_node(package, state_dir, version, run):
    # type: (str, str, str, t.Callable[[list[str]], t.Any]) -> list[str]
    """Return the texts of the scripts of the installed package, and of a staged package of the version."""
    # An automatic rollback runs those of the installed package.
    texts = [live_file.read("/var/lib/dpkg/info/{0}.{1}".format(package, name)) for name in SCRIPTS]
    for path in glob.glob(os.path.join(state_dir, "stage", "*.deb")):
        staged_version = run(["dpkg-deb", "--field", path, "Version"]).out.strip()
        if canonical(staged_version) == version:
            texts += [run(["dpkg-deb", "--info", path, name]).out for name in SCRIPTS]
    return texts


def failures(etc, scripts):
    # type: (str, list[str]) -> list[tuple[str, Fault]]
    """Return each file that makes one of the scripts fail, with the fault."""
    failing = []
    for fault in FAULTS:
        if any(fault.script in text for text in scripts):
            failing += [(path, fault) for path in _triggering_files(etc, fault)]
    return failing


def _triggering_files(etc, fault):
    # type: (str, Fault) -> list[str]
    paths = []
    for pattern in fault.files:
        for path in sorted(glob.glob(os.path.join(etc, pattern))):
            if re.search(fault.trigger, live_file.read(path), re.MULTILINE):
                paths.append(path)
    return paths
