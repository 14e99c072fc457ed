# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find configurations on which the scripts of Apache's Debian packages fail, whatever the debconf mode."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import os
import re

from ..._release import canonical
from . import live_file

try:
    from typing import Any, Callable, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SCRIPTS = ("config", "postinst")
Fault = collections.namedtuple("Fault", ["script", "files", "trigger", "problem", "remedy"])
"""script: text in the scripts that have the fault; files: patterns below etc; trigger: what in such a file sets it off."""

# The config script hands what it extracts to debconf, whose protocol breaks on a second line.
FAULTS = (
    Fault(
        "grep '^bind_address' /opt/couchdb/etc/local.ini",
        ("local.ini",),
        r"(?s)\A(?=.*^bind_address =).*^bind_address.*^bind_address",
        "more than one bind_address line",
        "move all but that of [chttpd], with their sections, to a file in local.d",
    ),
    Fault(
        "/bind_address =/ s/.*=//p",
        ("local.ini", "local.d/*.ini"),
        r"(?:^\[chttpd\].*\n(?:(?!\[).*\n)*?(?!;).*bind_address =.*\n)(?:(?:.*\n)*?^\[chttpd\].*\n)?(?:(?!\[).*\n)*?(?!;).*bind_address =",
        "more than one bind_address line in [chttpd]",
        "keep one of them",
    ),
    Fault(
        "grep '^-setcookie'",
        ("vm.args",),
        r"(?s)^-setcookie.*^-setcookie",
        "more than one -setcookie line",
        "keep one of them",
    ),
    Fault("grep '^-name'", ("vm.args",), r"(?s)^-name.*^-name", "more than one -name line", "keep one of them"),
    Fault(
        "-setcookie ${cookie}/",
        ("vm.args",),
        r"^-setcookie [^ \n]*/",
        "a slash in the Erlang cookie",
        "set a cookie without one on all nodes, and restart them together",
    ),
)


def of_node(package, state_dir, version, run):
    # type: (str, str, str, Callable[[List[str]], Any]) -> List[str]
    """Return the scripts of the installed package, which an automatic rollback runs, and of a staged package of the version."""
    texts = [live_file.read("/var/lib/dpkg/info/{0}.{1}".format(package, name)) for name in SCRIPTS]
    for path in glob.glob(os.path.join(state_dir, "stage", "*.deb")):
        if canonical(run(["dpkg-deb", "--field", path, "Version"]).out.strip()) == version:
            texts += [run(["dpkg-deb", "--info", path, name]).out for name in SCRIPTS]
    return texts


def failures(etc, scripts):
    # type: (str, List[str]) -> List[Tuple[str, Any]]
    """Return each file that makes one of the scripts fail, with the fault."""
    return [
        (path, fault)
        for fault in FAULTS
        if any(fault.script in text for text in scripts)
        for pattern in fault.files
        for path in sorted(glob.glob(os.path.join(etc, pattern)))
        if re.search(fault.trigger, live_file.read(path), re.MULTILINE)
    ]
