# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a server's API shows of its service, as an observation for the rule of _service."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._service import rule
from ..api import writers
from ..api.rounding import rounding
from ..server import settings


def observe(client, databases):
    # type: (t.Any, list[dict[str, t.Any]]) -> dict[str, dict[str, str]]
    """Return the kinds anonymous, tls, administrators and jobs.

    databases: metadata of any server. Its continuous queries are among the jobs, with the state that they would have
    on this one.
    """
    anonymous = _anonymous(client)
    jobs = _inputs(client)
    jobs.update(_continuous_queries(client, databases))
    tls = rule.ON if client.url.startswith("https:") else rule.OFF
    users = client.query(u"SHOW USERS")
    administrators = {to_native(user["user"]): rule.ADMINISTRATOR for user in users if user["admin"]}
    return {"anonymous": anonymous, "tls": {"the HTTP API": tls}, "administrators": administrators, "jobs": jobs}


def _anonymous(client):
    # type: (t.Any) -> dict[str, str]
    """Return what requests without credentials may do."""
    requires_login = client.requires_authentication()
    is_refused = {
        settings.QUERY: requires_login,
        settings.WRITE: requires_login,
        settings.PING: client.anonymous_status("ping") in (401, 403),
        settings.PROFILE: client.anonymous_status("debug/pprof/") != 200,
    }
    return {name: rule.REFUSED if is_refused[name] else rule.ALLOWED for name in is_refused}


def _inputs(client):
    # type: (t.Any) -> dict[str, str]
    """Return a job for each kind of input that has statistics."""
    jobs = {}
    for row in client.query(writers.QUERY):
        if row["_name"] in writers.INPUTS:
            jobs["the [[{0}]] input".format(row["_name"])] = rule.RUNS
    return jobs


def _continuous_queries(client, databases):
    # type: (t.Any, list[dict[str, t.Any]]) -> dict[str, str]
    """Return the state that each continuous query of some databases would have on a server."""
    if not any(database["continuous_queries"] for database in databases):
        return {}
    diagnostics = client.query(u"SHOW DIAGNOSTICS")
    is_disabled = any(row["_name"] == "config-cqs" and row.get("enabled") is False for row in diagnostics)
    states = {}
    for database in databases:
        for query in database["continuous_queries"]:
            error = client.parse_error(to_text(query["query"]))
            name = settings.query_name(query["name"], database["name"])
            if error:
                states[name] = "does not parse: " + error
            elif is_disabled:
                states[name] = "disabled: [continuous_queries] enabled is false"
            else:
                states[name] = rounding(client, to_text(query["query"])) or rule.RUNS
    return states
