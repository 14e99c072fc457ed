# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who can reach a server's data, as an observation for the rule of _service."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._service import rule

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
ACCESS_BY_STATUS = {200: rule.ALLOWED, 401: rule.REFUSED, 403: rule.REFUSED}


def observe(client, settings):
    # type: (t.Any, t.Optional[dict[str, str]]) -> dict[str, dict[str, str]]
    """Return the kinds anonymous, tls and administrators. settings is by "section/key", or None if they are unknown.

    A path that the version lacks is left out. So are the administrators of a server without any, where everyone is one.
    """
    anonymous = {}
    for path in PATHS:
        status = client.anonymous_status(path + "?limit=1")
        if status in ACCESS_BY_STATUS:
            anonymous["GET " + path] = ACCESS_BY_STATUS[status]
    tls = rule.ON if client.url.startswith("https:") else rule.OFF
    observation = {"anonymous": anonymous, "tls": {"the client port": tls}}
    if not settings:
        return observation

    admits_strangers = anonymous.get("GET /") == rule.ALLOWED
    is_public = admits_strangers and settings["couchdb/default_security"] == "everyone"
    anonymous["using a database that is created later"] = rule.ALLOWED if is_public else rule.REFUSED
    administrators = [name.partition("/")[2] for name in settings if name.startswith("admins/")]
    if administrators:
        observation["administrators"] = dict.fromkeys(administrators, rule.ADMINISTRATOR)
    return observation
