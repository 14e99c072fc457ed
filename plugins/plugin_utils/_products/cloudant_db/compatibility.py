# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Findings about behavior that changes between CouchDB versions."""

from __future__ import annotations

import re
from collections.abc import Sequence

from ....module_utils._couchdb.config import config
from ..._node.checks import finding, some
from ..._records import Facts, Finding
from ..._versions import release
from .configuration import (
    effective_settings,
    setting,
)

NEEDS_ADMINISTRATOR, NEEDS_COOKIE = (3, 0), (3, 2)
"""The first versions that refuse to start without an administrator, and with the former default cookie."""

CHANGED_DEFAULTS = (
    ((3, 0), "couchdb", "max_document_size", "4294967296", "documents over 8 MB are rejected"),
    ((3, 0), "couchdb", "default_security", "admin_local", "new databases are accessible to administrators only"),
    ((3, 0), "couchdb", "users_db_security_editable", "true", "_users/_security is read-only"),
    ((3, 0), "chttpd", "admin_only_all_dbs", "false", "/_all_dbs requires an administrator"),
    ((3, 0), "cluster", "q", "8", "new databases get 2 shards instead of 8"),
    ((3, 2), "couchdb", "max_attachment_size", "infinity", "attachments over 1 GiB are rejected"),
)
"""First version, section, key, the value that keeps the old behavior, and the effect of the new default."""

MOZJS = re.compile(r"mozjs-?(\d+)|couch-js")
"""Matches SpiderMonkey's packages and libraries. couch-js is the rpm of 1.8.5."""
LEGACY_ENGINE = "spidermonkey 1.8.5"


def start_findings(configured: Facts, target: str) -> list[Finding]:
    """Return findings for settings that keep the target from starting, given a result of cloudant_config_info."""
    found = []
    if release(target) >= NEEDS_ADMINISTRATOR and not any(
        section == "admins" for section, _key in effective_settings(configured["files"])
    ):
        found.append(
            finding(
                "administrator-none",
                "error",
                f"No administrator is configured, and CouchDB {target} does not start without one",
                "add one: PUT /_node/_local/_config/admins/NAME with the password as a JSON string, on each node",
            )
        )
    if release(target) >= NEEDS_COOKIE and config.argument(configured["vm_args"], "-setcookie") == "monster":
        found.append(
            finding(
                "cookie-monster",
                "error",
                f"The Erlang cookie is the well-known default, and CouchDB {target} does not start with it",
                "set another one with -setcookie in vm.args, the same on all nodes of the cluster, and restart them together",
            )
        )
    return found


def behavior_findings(files: Sequence[Facts], source: str, target: str) -> list[Finding]:
    """Return findings for removed APIs, repeated keys, and changed defaults that the node's own settings do not override."""
    old, new = release(source), release(target)
    own = effective_settings(_local_files(files))
    changed = [
        (effect, f"[{section}] {key} = {value}")
        for since, section, key, value, effect in CHANGED_DEFAULTS
        if old < since <= new and (section, key) not in own
    ]
    found = []
    if changed:
        effects, overrides = zip(*changed, strict=True)
        message = f"CouchDB {target} changes defaults: {'; '.join(effects)}"
        found.append(
            finding(
                "defaults-differ",
                "warning",
                message,
                f"to keep the old behavior, set {', '.join(overrides)} in local.ini",
            )
        )
    if old < (3, 0) <= new:
        message = (
            "CouchDB 3 removes port 5986, replication endpoints without a URL, and the fields disk_size and data_size"
        )
        found.append(
            finding("api-removed", "warning", message, "use /_node/_local, full URLs and the field sizes instead")
        )
    return found + (_repeated_keys(files, source, target) if old < config.LAST_KEY_WINS <= new else [])


def _repeated_keys(files: Sequence[Facts], source: str, target: str) -> list[Finding]:
    """Name the settings whose value would change. The values are left out, because they can be secrets."""
    local = _local_files(files)
    old, new = (config.chain((one["content"] for one in local), first_wins) for first_wins in (True, False))
    keys = [f"[{name[0]}] {name[1]}" for name in old if old[name] != new[name]]
    if not keys:
        return []
    message = f"An ini file repeats {some(keys)}. CouchDB {source} uses the first value, and {target} the last"
    return [finding("configuration-repeated", "blocker", message, "keep one line for each of these keys")]


def engine_findings(server: Facts, files: Sequence[Facts], package: Facts, target: str) -> list[Finding]:
    """Return a finding if the JavaScript engine changes or is unknown. server is a result of cloudant_node_info."""
    old, new = server.get("javascript_engine"), _target_engine(files, package, target)
    if old and old == new:
        return []
    certain = bool(old and new)
    return [
        finding(
            "javascript-engine",
            "warning" if certain or old == LEGACY_ENGINE else "info",
            f"The JavaScript engine {'changes' if certain else 'may change'} from {old or 'an unknown one'} to {new or 'an unknown one'}",
            "test your design documents on the new version; the run checks views, but not validation, filter or update functions",
        )
    ]


def _target_engine(files: Sequence[Facts], package: Facts, target: str) -> str | None:
    if release(target) < (3, 0):
        return LEGACY_ENGINE
    if release(target) >= (3, 4) and setting(_local_files(files), "couchdb", "js_engine") == "quickjs":
        return "quickjs"
    match = MOZJS.search(" ".join([*(package.get("relations") or {}).values(), *(package.get("files") or ())]))
    if not match:
        return None
    return LEGACY_ENGINE if match[1] in (None, "185") else f"spidermonkey {match[1]}"


def _local_files(files: Sequence[Facts]) -> list[Facts]:
    return [one for one in files if not one["path"].endswith("/default.ini")]
