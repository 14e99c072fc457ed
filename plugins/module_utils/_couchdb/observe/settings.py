# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings that a server reports, without those that only operators notice, by "section/key".

The API leaves out every key that no ini file sets. COMPARED of config/known_defaults.py completes it, above all with
defaults that changed between versions, so that two versions can be compared. A key in a section from before 3.2 appears
under its current section.

Only read_config() returns secrets. Elsewhere, a value outside COMPARED is shown only if its name does not sound secret,
and it is a number, a switch or in a public section; any other is "set". A changed default that COMPARED lacks is not
seen, and only one node of a cluster is read.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import hmac
import re

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t
from ..._errors import FleetError
from ..._version_rules.couchdb import CHOICE_OF_ENGINE, CLUSTERING, LOCAL_ALIAS, NODE_VERSIONS, UNCLUSTERED_PREFIXES
from ..api.api import url_path
from ..api.client import release
from ..config.known_defaults import (
    CLAIMS,
    COMPARED,
    ERLANG_VIEWS,
    FORMER_SECTIONS,
    HANDLERS,
    Default,  # noqa: F401
)

Config = t.Dict[str, t.Dict[str, str]]
Version = t.Tuple[int, ...]

ENGINE = "query_servers/javascript"

CURRENT_SECTIONS = {"httpd": "chttpd", "couch_httpd_auth": "chttpd_auth"}
"""The section under which the other keys of a former section are reported."""
PER_PORT = ("authentication_handlers", "require_valid_user", "authentication_db")
"""In a cluster, these apply only to the node-local port if they are in a former section."""
EQUIVALENT = {"default_security": {"admin_local": "everyone"}}
"""Values that mean the same to a client. admin_local closes only the databases of the node-local port."""

OPERATIONAL = re.compile(
    # whole sections
    r"(log|vendor|features|stats|prometheus|smoosh|ioq|ken|mem3|rexi|reshard|cluster|compaction|daemons|indexers"
    r"|couchdb_engines|ssl|ssl_dist|dreyfus|couch_scanner|view_compaction|database_compaction|httpd_\w*handlers"
    r"|native_query_servers)([._].*)?/"
    # single settings
    r"|query_servers/(javascript|coffeescript|query)$"
    r"|couchdb/(uuid|js_engine|maintenance_mode|file_compression|max_dbs_open|single_node)$"
    # keys in any section
    r"|.*/(port|bind_address|url|backlog|\w+_options|\w+_dir|\w+_file)$"
)
"""Matches "section/key" of what belongs to a host or to its tuning, or is reported in another form."""
PUBLIC = re.compile(r"(chttpd|couchdb|cors|csp|jwt_auth|vhosts|x_frame_options|attachments|uuids|couch_peruser)[^/]*/")
"""Other values than numbers and switches are shown only from these sections."""
SECRET = re.compile(r"(admins|jwt_keys|query_servers)/|.*/(?!password_(scheme|regexp)).*(secret|pass|token|key)")
"""No value of these is shown."""
NUMBER_OR_SWITCH = re.compile(r"([\d.]+|true|false|infinity)$")


def is_clustered(welcome):
    # type: (dict[str, t.Any]) -> bool
    """Return whether a server has cluster members. CouchDB 1 has none, but Cloudant has them in every version."""
    if release(welcome)["product"] == "cloudant":
        return True
    version = welcome.get("version") or ""
    return not version.startswith(UNCLUSTERED_PREFIXES)


def read_config(client):
    # type: (t.Any) -> t.Optional[Config]
    """Return the response of _config, with its secrets, or None if the server does not expose it."""
    try:
        config = client.request("GET", _config_path(client))
    except FleetError as error:
        if "http_status" not in error.facts:
            raise
        return None
    # Every server has settings, so an empty response does not show them.
    return config or None


def _config_path(client):
    # type: (t.Any) -> str
    if LOCAL_ALIAS.applies_to(client.api()):
        return "/_node/_local/_config"
    if not is_clustered(client.welcome()):
        return "/_config"
    first_member = client.membership()["all_nodes"][0]
    return url_path("_node", first_member, "_config")


def public(client, config):
    # type: (t.Any, Config) -> dict[str, str]
    """Return the effective settings and the JavaScript engine, without secrets."""
    settings = effective(config, client.api())
    settings[ENGINE] = _engine(client)
    return settings


def hidden_digests(config, key):
    # type: (Config, str) -> dict[str, str]
    """Return a keyed digest of each value that is reported only as "set". Without the key, it allows no guessing."""
    names_with_default = {default.name for default in COMPARED}
    digests = {}
    for name, value in _configured(config, keys_with_default=()).items():
        if name in names_with_default or _is_shown(name, value):
            continue
        # Administrators' hashes differ by their salts, and query servers by their paths.
        if name.startswith(("admins/", "query_servers/")):
            continue
        digests[name] = hmac.new(to_bytes(key), to_bytes(value), hashlib.sha256).hexdigest()
    return digests


def effective(config, version):
    # type: (Config, Version) -> dict[str, str]
    """Return the settings in a _config response, completed with the defaults of an API version."""
    with_default = {default.name: _effective_value(default, config, version) for default in COMPARED}
    if "erlang" in config.get("native_query_servers", {}):
        with_default[ERLANG_VIEWS] = "true"
    if "jwt" not in with_default[HANDLERS]:  # without that handler, no claim is checked
        with_default[CLAIMS] = ""

    keys_with_default = {name.partition("/")[2] for name in with_default}
    settings = {}
    for name, value in _configured(config, keys_with_default).items():
        settings[name] = value if _is_shown(name, value) else "set"
    settings.update(with_default)
    return settings


def _effective_value(default, config, version):
    # type: (Default, Config, Version) -> str
    """Return the configured value of a setting in COMPARED, or else the version's default, in a comparable form."""
    section = default.section
    key = default.key
    sections = [section]
    if key not in PER_PORT or not CLUSTERING.applies_to(version):
        sections += FORMER_SECTIONS.get(section, ())
    for candidate in sections:
        value = config.get(candidate, {}).get(key)
        if value is None:
            continue
        # An empty value counts only for a setting whose original default is empty.
        if value or value == default.original:
            return _comparable(key, value)
    return _comparable(key, default.value_in(version))


def _comparable(key, value):
    # type: (str, str) -> str
    """Return a list of authentication handlers as their short names, and any other value as its equivalent."""
    handlers = re.findall(r"(\w+)_authentication_handler", value)
    if handlers:
        return ", ".join(handlers)
    return EQUIVALENT.get(key, {}).get(value, value)


def _configured(config, keys_with_default):
    # type: (Config, t.Collection[str]) -> dict[str, str]
    """Return the values that are neither empty nor operational, under their current section names.

    In a former section, keys_with_default are left out, because _effective_value() decides whether they count.
    """
    # [chttpd] and [chttpd_auth] come last, so that their values replace those of their former sections.
    sections = sorted(config, key=lambda section: section in FORMER_SECTIONS)
    configured = {}
    for section in sections:
        is_former = section in CURRENT_SECTIONS
        for key, value in config[section].items():
            name = CURRENT_SECTIONS.get(section, section) + "/" + key
            if not value or OPERATIONAL.match(name):
                continue
            if is_former and key in keys_with_default:
                continue
            configured[name] = value
    return configured


def _is_shown(name, value):
    # type: (str, str) -> bool
    if SECRET.match(name):
        return False
    return bool(PUBLIC.match(name) or NUMBER_OR_SWITCH.match(value))


def _engine(client):
    # type: (t.Any) -> str
    """Return the JavaScript engine with its version, or "unknown"."""
    if not CHOICE_OF_ENGINE.applies_to(client.api()):
        return "spidermonkey 1.8.5"
    if not NODE_VERSIONS.applies_to(client.api()):
        return "unknown"
    engine = client.node_versions().get("javascript_engine")
    if not engine:
        return "unknown"
    return " ".join(engine[key] for key in ("name", "version") if key in engine)
