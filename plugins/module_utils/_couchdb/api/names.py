# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names of system databases and replication documents, and the selection of databases by pattern."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fnmatch
import re

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401

USERS = "_users"
REPLICATOR = "_replicator"
AUTH_DESIGN = "_design/_auth"
BUILT_IN = {USERS: AUTH_DESIGN, REPLICATOR: "_design/_replicator"}
"""Design documents that every server writes itself, with content that depends on its version."""
FINISH_MARKER = "_local/dbfleet-migration-finished"
"""See migrate/finish_marker.py."""
SCRATCH = "dbfleet_function_check_"
"""How the names of a comparison's temporary databases begin."""


def is_replicator(name):
    # type: (str) -> bool
    """Return whether the server runs a database's documents as replication jobs."""
    return name.rpartition("/")[2] == REPLICATOR


def is_cluster_local(name):
    # type: (str) -> bool
    """Return whether a database must stay in its cluster."""
    # A copy of a replicator database would run every job twice.
    return is_replicator(name) or name in ("_global_changes", "_dbs", "_nodes") or name.startswith(SCRATCH)


def document_name(url, source, target):
    # type: (str, str, str) -> str
    """Return the id of the replication document for two databases. url is the source server's."""
    return "dbfleet {0} {1} {2}".format(url, to_native(source), to_native(target))


def matching(names, patterns):
    # type: (t.Iterable[str], t.Iterable[str]) -> list[str]
    """Return the names that equal or match one of the shell patterns, in their order."""
    # Only patterns with wildcards are tried one by one, because a batch can list thousands of plain names.
    literal = set(patterns)
    globs = [re.compile(fnmatch.translate(pattern)) for pattern in literal if re.search(r"[*?[]", pattern)]
    selected = []
    for name in names:
        if name in literal or any(glob.match(name) for glob in globs):
            selected.append(name)
    return selected
