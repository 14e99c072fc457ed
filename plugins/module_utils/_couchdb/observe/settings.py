# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings that a server reports, without those that only operators notice. Secrets are never returned.

The API leaves out every key that no ini file sets. DEFAULTS completes it, above all with defaults that changed between versions.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import hmac
import re

from ansible.module_utils.common.text.converters import to_bytes

from ..._errors import FleetError
from ..api.api import url_path
from ..api.client import LOCAL_ALIAS, release

try:
    from typing import Any, Dict, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

UNLIMITED = "infinity"
UPGRADE_HASH, CLAIMS = "chttpd_auth/upgrade_hash_on_auth", "jwt_auth/required_claims"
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
    ("chttpd_auth/iterations", "10", {(3, 4): "600000"}),
    ("chttpd_auth/pbkdf2_prf", "sha", {(3, 4): "sha256"}),
    (UPGRADE_HASH, "false", {(3, 4): "true", (3, 4, 1): "false", (3, 5): "true"}),
    ("chttpd_auth_lockout/mode", "off", {(3, 4): "enforce"}),
    (CLAIMS, "", {(3, 4): "exp"}),
    ("couch_peruser/enable", "false", {}),
    ("mango/default_limit", "25", {}),
    ("native_query_servers/enable_erlang_query_server", "false", {}),
    ("query_server_config/reduce_limit", "true", {}),
    ("query_server_config/query_limit", UNLIMITED, {}),
    ("query_server_config/partition_query_limit", UNLIMITED, {}),
)  # type: Tuple[Tuple[str, str, Dict[Tuple[int, ...], str]], ...]
FORMER_SECTIONS = {"chttpd": ("httpd", "couch_httpd_auth"), "chttpd_auth": ("couch_httpd_auth",)}
"""Where most of these settings were before 3.2, and where later versions still look for them."""
PER_PORT = ("authentication_handlers", "require_valid_user", "authentication_db")
"""In a cluster, these apply only to the node-local port if they are in a former section."""
EQUIVALENT = {"default_security": {"admin_local": "everyone"}}
OPERATIONAL = re.compile(
    r"(log|vendor|features|stats|prometheus|smoosh|ioq|ken|mem3|rexi|reshard|cluster|compaction|daemons|indexers|couchdb_engines|ssl|ssl_dist"
    r"|dreyfus|couch_scanner|view_compaction|database_compaction|httpd_\w*handlers|native_query_servers)([._].*)?/"
    r"|query_servers/(javascript|coffeescript|query)$|couchdb/(uuid|js_engine|maintenance_mode|file_compression|max_dbs_open|single_node)$"
    r"|.*/(port|bind_address|url|backlog|\w+_options|\w+_dir|\w+_file)$"
)
"""Matches "section/key" of what belongs to a host or to its tuning, or is reported in another form."""
PUBLIC = re.compile(r"(chttpd|couchdb|cors|csp|jwt_auth|vhosts|x_frame_options|attachments|uuids|couch_peruser)[^/]*/")
SECRET = re.compile(r"(admins|jwt_keys|query_servers)/|.*/(?!password_(scheme|regexp)).*(secret|pass|token|key)")
"""Other values than numbers and switches are returned only from public sections, and no value of a secret."""
ENGINE = "query_servers/javascript"


def is_clustered(welcome):
    # type: (Dict[str, Any]) -> bool
    """Return whether a server has cluster members. CouchDB 1 has none."""
    return release(welcome)["product"] == "cloudant" or not (welcome.get("version") or "").startswith(("0.", "1."))


def read_config(client):
    # type: (Any) -> Optional[Dict[str, Dict[str, str]]]
    """Return the response of _config, with its secrets, or None if the server does not expose it. Every server has settings."""
    try:
        config = client.request("GET", _config_path(client))
    except FleetError as error:
        if "http_status" not in error.facts:
            raise
        return None
    return config or None


def public(client, config):
    # type: (Any, Dict[str, Dict[str, str]]) -> Dict[str, str]
    """Return the effective settings by "section/key", without secrets."""
    return dict(effective(config, client.api()), **{ENGINE: _engine(client)})


def hidden_digests(config, key):
    # type: (Dict[str, Dict[str, str]], str) -> Dict[str, str]
    """Return a keyed digest of each value that is reported only as "set". Without the key, it does not allow guessing the value.

    Administrators' hashes differ by their salts, and query servers by their paths, so both are left out.
    """
    reported = {name for name, _default, _later in DEFAULTS}
    return {
        name: hmac.new(to_bytes(key), to_bytes(value), hashlib.sha256).hexdigest()
        for name, value in _configured(config, ()).items()
        if name not in reported and not _is_shown(name, value) and not name.startswith(("admins/", "query_servers/"))
    }


def effective(config, version):
    # type: (Dict[str, Dict[str, str]], Tuple[int, ...]) -> Dict[str, str]
    """Return the settings in a _config response, completed with the defaults of an API version."""
    found = {}
    for name, default, later in DEFAULTS:
        section, key = name.split("/")
        sections = [section]
        if key not in PER_PORT or version < (2,):
            sections += FORMER_SECTIONS.get(section, ())
        # In the order of precedence: what is configured, and then the defaults from the newest to the oldest.
        values = [config.get(candidate, {}).get(key) for candidate in sections]
        values += [later[since] for since in sorted(later, reverse=True) if version >= since]
        value = next((text for text in values if text or text == default), default)
        found[name] = ", ".join(re.findall(r"(\w+)_authentication_handler", value)) or EQUIVALENT.get(key, {}).get(
            value, value
        )
    if "erlang" in config.get("native_query_servers", {}):
        found["native_query_servers/enable_erlang_query_server"] = "true"
    if "jwt" not in found["chttpd/authentication_handlers"]:
        found[CLAIMS] = ""
    return dict(_reported(config, {name.partition("/")[2] for name in found}), **found)


def _reported(config, known):
    # type: (Dict[str, Dict[str, str]], Any) -> Dict[str, str]
    """Return the other settings, with "set" for a hidden value. known are the keys of DEFAULTS."""
    return {name: value if _is_shown(name, value) else "set" for name, value in _configured(config, known).items()}


def _configured(config, known):
    # type: (Dict[str, Dict[str, str]], Any) -> Dict[str, str]
    """Return the values under their current section names, without the known keys of former sections."""
    found = {}
    for section in sorted(config, key=lambda one: one in FORMER_SECTIONS):
        current = {"httpd": "chttpd", "couch_httpd_auth": "chttpd_auth"}.get(section, section)
        for key, value in config[section].items():
            name = current + "/" + key
            if value and not OPERATIONAL.match(name) and not (current != section and key in known):
                found[name] = value
    return found


def _is_shown(name, value):
    # type: (str, str) -> bool
    if SECRET.match(name):
        return False
    return bool(PUBLIC.match(name) or re.match(r"([\d.]+|true|false|infinity)$", value))


def _config_path(client):
    # type: (Any) -> str
    if client.api() >= LOCAL_ALIAS:
        return "/_node/_local/_config"
    return (
        url_path("_node", client.membership()["all_nodes"][0], "_config")
        if is_clustered(client.welcome())
        else "/_config"
    )


def _engine(client):
    # type: (Any) -> str
    """Every version before 3.0 uses SpiderMonkey 1.8.5. From then on it depends on the build, which _versions reports."""
    if client.api() < (3, 0):
        return "spidermonkey 1.8.5"
    if client.api() < (3, 2):
        return "unknown"
    engine = client.node_versions().get("javascript_engine") or {"name": "unknown"}
    return " ".join(engine[key] for key in ("name", "version") if key in engine)
