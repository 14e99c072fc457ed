# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a server's API shows of its service, as an observation for the rule of _service."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._service import rule
from ..api import writers
from ..server import settings

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def observe(client, databases):
    # type: (Any, List[Dict[str, Any]]) -> Dict[str, Dict[str, str]]
    """databases: metadata of any server. Its continuous queries are among the jobs, with the state that they would have here."""
    refused = dict.fromkeys((settings.QUERY, settings.WRITE), client.requires_authentication())
    refused[settings.PING] = client.anonymous_status("ping") in (401, 403)
    refused[settings.PROFILE] = client.anonymous_status("debug/pprof/") != 200
    jobs = {
        "the [[{0}]] input".format(row["_name"]): rule.RUNS
        for row in client.query(writers.QUERY)
        if row["_name"] in writers.INPUTS
    }
    queries = [(database["name"], query) for database in databases for query in database["continuous_queries"]]
    is_off = queries and any(
        row["_name"] == "config-cqs" and row.get("enabled") is False for row in client.query(u"SHOW DIAGNOSTICS")
    )
    for database, query in queries:
        error = client.parse_error(to_text(query["query"]))
        name = settings.query_name(query["name"], database)
        jobs[name] = (
            "does not parse: " + error
            if error
            else "disabled: [continuous_queries] enabled is false" if is_off else rule.RUNS
        )
    return {
        "anonymous": {name: rule.REFUSED if value else rule.ALLOWED for name, value in refused.items()},
        "tls": {"the HTTP API": rule.ON if client.url.startswith("https:") else rule.OFF},
        "administrators": {
            to_native(row["user"]): rule.ADMINISTRATOR for row in client.query(u"SHOW USERS") if row["admin"]
        },
        "jobs": jobs,
    }
