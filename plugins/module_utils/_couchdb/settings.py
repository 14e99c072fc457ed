# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The server settings that applications notice, with each version's defaults. Secrets are never returned."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import url_path
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.client import LOCAL_ALIAS, release
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

try:
    from typing import Any, Dict, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

UNLIMITED = "infinity"
# Name, default, and the later defaults by version (default.ini and the config:get calls of each).
DEFAULTS = (
    ("couchdb/max_document_size", "4294967296", {(3, 0): "8000000"}),
    ("couchdb/max_attachment_size", UNLIMITED, {(3, 2): "1073741824"}),
    ("couchdb/max_document_id_length", UNLIMITED, {}),
    ("couchdb/max_partition_size", "10737418240", {}),
    ("couchdb/default_security", "everyone", {(3, 0): "admin_only"}),
    ("couchdb/users_db_security_editable", "true", {(3, 0): "false"}),
    ("couchdb/database_dir", "", {}),
    ("cluster/n", "3", {}),
    ("chttpd/max_http_request_size", "4294967296", {}),
    ("chttpd/max_uri_length", UNLIMITED, {}),
    ("chttpd/enable_cors", "false", {}),
    ("chttpd/allow_jsonp", "false", {}),
    ("chttpd/secure_rewrites", "true", {}),
    ("chttpd/admin_only_all_dbs", "false", {(3, 0): "true"}),
    ("chttpd/require_valid_user", "false", {}),
    ("chttpd/require_valid_user_except_for_up", "false", {}),
    ("chttpd/authentication_handlers", "cookie, default", {}),
    ("chttpd_auth/authentication_db", "_users", {}),
    ("chttpd_auth/timeout", "600", {}),
    ("chttpd_auth/allow_persistent_cookies", "true", {}),
    ("chttpd_auth/cookie_domain", "", {}),
    ("chttpd_auth/same_site", "", {}),
    ("chttpd_auth/proxy_use_secret", "false", {}),
    ("chttpd_auth/public_fields", "", {}),
    ("chttpd_auth/users_db_public", "false", {}),
    ("chttpd_auth/min_iterations", "1", {}),
    ("chttpd_auth/max_iterations", "1000000000", {}),
    ("couch_peruser/enable", "false", {}),
    ("mango/default_limit", "25", {}),
    ("native_query_servers/enable_erlang_query_server", "false", {}),
    ("query_server_config/reduce_limit", "true", {}),
    ("query_server_config/query_limit", UNLIMITED, {}),
    ("query_server_config/partition_query_limit", UNLIMITED, {}),
)  # type: Tuple[Tuple[str, str, Dict[Tuple[int, int], str]], ...]
FORMER_SECTIONS = {"chttpd": ("httpd", "couch_httpd_auth"), "chttpd_auth": ("couch_httpd_auth",)}
"""Where most of these settings were before 3.2, and where later versions still look for them."""
PER_PORT = ("authentication_handlers", "require_valid_user", "authentication_db")
"""In a cluster, these apply only to the node-local port if they are in a former section."""
EQUIVALENT = {"default_security": {"admin_local": "everyone"}}
WHOLE_SECTIONS = ("cors", "jwt_auth", "vhosts")
SECRET_SECTIONS = ("admins", "jwt_keys")
"""Only the keys of these sections are returned."""
ENGINE = "query_servers/javascript"


def is_clustered(welcome):
    # type: (Dict[str, Any]) -> bool
    """Return whether a server has cluster members. CouchDB 1 has none."""
    return release(welcome)["product"] == "cloudant" or not (welcome.get("version") or "").startswith(("0.", "1."))


def read(client):
    # type: (Any) -> Optional[Dict[str, str]]
    """Return the effective settings by "section/key", or None if the server does not expose its configuration."""
    try:
        config = client.request("GET", _config_path(client))
    except FleetError as error:
        if "http_status" not in error.facts:
            raise
        return None
    return dict(effective(config, client.api()), **{ENGINE: _engine(client)})


def effective(config, version):
    # type: (Dict[str, Dict[str, str]], Tuple[int, ...]) -> Dict[str, str]
    """Return the settings in a _config response, completed with the defaults of an API version."""
    found = {}
    for name, default, later in DEFAULTS:
        section, key = name.split("/")
        sections = (section,) + (() if key in PER_PORT and version >= (2,) else FORMER_SECTIONS.get(section, ()))
        values = [config.get(one, {}).get(key) for one in sections] + [text for since, text in later.items() if version >= since]
        value = next((text for text in values if text), default)
        found[name] = ", ".join(re.findall(r"(\w+)_authentication_handler", value)) or EQUIVALENT.get(key, {}).get(value, value)
    if "erlang" in config.get("native_query_servers", {}):
        found["native_query_servers/enable_erlang_query_server"] = "true"
    for section, entries in config.items():
        for key, value in entries.items():
            if section in SECRET_SECTIONS or (section == "query_servers" and key not in ("javascript", "coffeescript")):
                found[section + "/" + key] = "set"
            elif section.partition(":")[0] in WHOLE_SECTIONS and value not in ("", "false"):
                found[section + "/" + key] = value
    return found


def _config_path(client):
    # type: (Any) -> str
    if client.api() >= LOCAL_ALIAS:
        return "/_node/_local/_config"
    return url_path("_node", client.membership()["all_nodes"][0], "_config") if is_clustered(client.welcome()) else "/_config"


def _engine(client):
    # type: (Any) -> str
    """Every version before 3.0 uses SpiderMonkey 1.8.5. From then on it depends on the build, which _versions reports."""
    if client.api() < (3, 0):
        return "spidermonkey 1.8.5"
    if client.api() < (3, 2):
        return "unknown"
    engine = (client.find("/_node/_local/_versions") or {}).get("javascript_engine") or {"name": "unknown"}
    return " ".join(engine[key] for key in ("name", "version") if key in engine)
