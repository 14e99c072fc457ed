# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who can reach a server's data, as an observation for the rule of _service."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._service import rule

try:
    from typing import Any, Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PATHS = (
    "/",
    "/_up",
    "/_all_dbs",
    "/_membership",
    "/_active_tasks",
    "/_node/_local/_config",
    "/_users/_all_docs",
    "/_replicator/_all_docs",
)


def observe(client, settings):
    # type: (Any, Optional[Dict[str, str]]) -> Dict[str, Dict[str, str]]
    """A path that the version lacks is left out. So are the administrators of a server without any, where everyone is one."""
    statuses = {"GET " + path: client.anonymous_status(path + "?limit=1") for path in PATHS}
    outcomes = {200: rule.ALLOWED, 401: rule.REFUSED, 403: rule.REFUSED}
    found = {
        "anonymous": {name: outcomes[status] for name, status in statuses.items() if status in outcomes},
        "tls": {"the client port": rule.ON if client.url.startswith("https:") else rule.OFF},
    }
    if settings:
        is_public = statuses["GET /"] == 200 and settings["couchdb/default_security"] == "everyone"
        found["anonymous"]["using a database that is created later"] = rule.ALLOWED if is_public else rule.REFUSED
    names = [name.partition("/")[2] for name in settings or () if name.startswith("admins/")]
    return dict(found, administrators=dict.fromkeys(names, rule.ADMINISTRATOR)) if names else found
