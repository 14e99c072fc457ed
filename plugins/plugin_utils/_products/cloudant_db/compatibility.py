# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Findings about behavior that changes between CouchDB versions.

The versions are in _version_rules/couchdb.py. Settings with which the target would not start are errors. A repeated key
whose value would change is a blocker. So is syntax that the new JavaScript engine rejects. Changed defaults and removed
APIs never stop a run.

The rules read the node's ini files and vm.args, and the new package's dependencies and file names. They do not see
whether a client depends on the old behavior (clients.py looks at that), nor any change that has no rule.
"""

from __future__ import annotations

import re
from collections.abc import Container, Sequence

from ....module_utils._couchdb.config import config
from ....module_utils._couchdb.config.known_defaults import DEFAULTS, NOT_COMPARED, Change, Default
from ....module_utils._evidence import release_note
from ....module_utils._version_rules.couchdb import (
    CHOICE_OF_ENGINE,
    LAST_KEY_WINS,
    NEEDS_ADMINISTRATOR,
    NEEDS_COOKIE,
    OLD_APIS,
    QUICKJS,
)
from ..._node.checks import finding, some
from ..._records import Facts, Finding, Severity
from ..._records.packages import PackageInfo
from ..._versions import Release, release
from .configuration import effective_settings, operator_files, setting, setting_label

FORMER_DEFAULT_COOKIE = "monster"
LEGACY_ENGINE = "spidermonkey 1.8.5"
REMOVED_APIS = {
    "port 5986": "/_node/_local",
    "replication endpoints without a URL": "full URLs",
    "the fields disk_size and data_size": "the field sizes",
}
"""Each with its successor. clients.py names the clients of the port."""
MOZJS = re.compile(r"mozjs-?(?P<version>\d+)|couch-js")
"""Matches SpiderMonkey's packages and libraries. couch-js is the rpm of 1.8.5."""


def start_findings(configured: Facts, target: str) -> list[Finding]:
    """Return errors for settings that keep the target from starting, given a result of cloudant_config_info."""
    findings = []
    if NEEDS_ADMINISTRATOR.applies_to(release(target)) and not _has_administrator(configured["files"]):
        findings.append(
            finding(
                "administrator-none",
                "error",
                f"No administrator is configured, and CouchDB {target} does not start without one",
                "add one: PUT /_node/_local/_config/admins/NAME with the password as a JSON string, on each node",
            )
        )
    if NEEDS_COOKIE.applies_to(release(target)) and _has_default_cookie(configured["vm_args"]):
        findings.append(
            finding(
                "cookie-monster",
                "error",
                f"The Erlang cookie is the well-known default, and CouchDB {target} does not start with it",
                "set another one with -setcookie in vm.args, the same on all nodes of the cluster, and restart them together",
            )
        )
    return findings


def _has_administrator(files: Sequence[Facts]) -> bool:
    return any(section == "admins" for section, _key in effective_settings(files))


def _has_default_cookie(vm_args: str) -> bool:
    return config.argument(vm_args, "-setcookie") == FORMER_DEFAULT_COOKIE


def behavior_findings(
    files: Sequence[Facts], source: str, target: str, announced: Container[str] = ()
) -> list[Finding]:
    """Return findings for the changed defaults, removed APIs and repeated keys that an upgrade brings into effect.

    announced has the settings that the service's prediction has already named.
    """
    old = release(source)
    new = release(target)
    findings = _changed_default_findings(files, source, target, announced)
    if OLD_APIS.is_crossed(old, new):
        for api, successor in REMOVED_APIS.items():
            findings.append(release_note("api-removed", f"CouchDB 3 removes {api}", f"use {successor}"))
    if LAST_KEY_WINS.is_crossed(old, new):
        findings += _repeated_key_findings(files, source, target)
    return findings


def _changed_default_findings(
    files: Sequence[Facts], source: str, target: str, announced: Container[str]
) -> list[Finding]:
    """Return findings for the defaults that change, except those that the operator has overridden."""
    overridden = effective_settings(operator_files(files))
    effects = []
    overrides = []
    notes = []
    for default, change in _changes_with_warning():
        label = setting_label(default.section, default.key)
        if not change.rule.is_crossed(release(source), release(target)):
            continue
        if (default.section, default.key) in overridden or label in announced:
            continue
        override = f"{label} = {default.value_in(release(source))}"
        if default in NOT_COMPARED:  # no client notices it
            notes.append(release_note("defaults-differ", f"In CouchDB {target}, {change.warning}", f"set {override}"))
        else:
            effects.append(change.warning)
            overrides.append(override)
    if not effects:
        return notes
    message = f"CouchDB {target} changes defaults: {'; '.join(effects)}"
    remedy = f"to keep the old behavior, set {', '.join(overrides)} in local.ini"
    return [finding("defaults-differ", "warning", message, remedy), *notes]


def _changes_with_warning() -> list[tuple[Default, Change]]:
    """Return the changes of defaults that the preflight warns about, oldest first, each with its setting."""
    changes = []
    for default in DEFAULTS:
        changes += [(default, change) for change in default.changes if change.warning]
    return sorted(changes, key=_first_version)


def _first_version(setting_and_change: tuple[Default, Change]) -> Release:
    _default, change = setting_and_change
    return change.rule.at


def _repeated_key_findings(files: Sequence[Facts], source: str, target: str) -> list[Finding]:
    """Return a blocker if a setting has another value once the last of a file's repeated keys counts."""
    contents = [file["content"] for file in operator_files(files)]
    old_values = config.chain(contents, first_wins=True)
    new_values = config.chain(contents, first_wins=False)
    # The values are left out of the message, because they can be secrets.
    changed = [setting_label(*name) for name in old_values if old_values[name] != new_values[name]]
    if not changed:
        return []
    message = f"An ini file repeats {some(changed)}. CouchDB {source} uses the first value, and {target} the last"
    return [
        finding("configuration-repeated", "blocker", message, "keep one line for each of these keys", subjects=changed)
    ]


def engine_findings(
    server: Facts,
    files: Sequence[Facts],
    package: PackageInfo,
    target: str,
    designs: Facts | None = None,
    checks_views: bool = True,
) -> list[Finding]:
    """Return a finding if the JavaScript engine changes or is unknown. It is a release note if the run tests all code.

    server is a result of cloudant_node_info. designs is the result javascript of node_service, or None if unknown.
    """
    old_engine = server.get("javascript_engine")
    new_engine = _target_engine(files, package, target)
    if old_engine and old_engine == new_engine:
        return []
    is_certain = bool(old_engine and new_engine)
    severity: Severity = "warning" if is_certain or old_engine == LEGACY_ENGINE else "info"
    verb = "changes" if is_certain else "may change"
    change = f"The JavaScript engine {verb} from {old_engine or 'an unknown one'} to {new_engine or 'an unknown one'}"
    remedy = "test your design documents on the new version"
    if designs is None:
        return [finding("javascript-engine", severity, change, remedy)]

    if old_engine == LEGACY_ENGINE and is_certain and designs.get("legacy"):
        message = f"{change}, which rejects the loop 'for each' in {some(designs['legacy'])}"
        remedy = "rewrite those loops, or add javascript-unsupported to fleet_accept if nothing uses these functions"
        return [finding("javascript-unsupported", "blocker", message, remedy, subjects=designs["legacy"])]

    at_risk = []
    if designs["functions"]:
        at_risk.append(f"the validation, filter or other functions of {designs['functions']}")
    # Only the legacy engine accepts some syntax, and the comparison of views after the start may be too late to roll back.
    if designs["views"] and (old_engine == LEGACY_ENGINE or not checks_views):
        at_risk.append(f"the views of {designs['views']}")
    if not at_risk:
        return [release_note("javascript-engine", change, remedy)]
    message = f"{change}, which runs {', and '.join(at_risk)}"
    return [finding("javascript-engine", severity, message, "test them on the new version first")]


def _target_engine(files: Sequence[Facts], package: PackageInfo, target: str) -> str | None:
    """Return the JavaScript engine that the target will use, or None if its package does not show that."""
    if not CHOICE_OF_ENGINE.applies_to(release(target)):
        return LEGACY_ENGINE
    if QUICKJS.applies_to(release(target)) and setting(operator_files(files), "couchdb", "js_engine") == "quickjs":
        return "quickjs"
    relations = package.get("relations") or {}
    paths = package.get("files") or ()
    match = MOZJS.search(" ".join([*relations.values(), *paths]))
    if not match:
        return None
    if match["version"] in (None, "185"):  # couch-js, or mozjs185
        return LEGACY_ENGINE
    return f"spidermonkey {match['version']}"
