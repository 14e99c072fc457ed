# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the cookies and tokens of the old cluster that the new one would reject.

They depend on settings, which a migration does not copy: the secret and the algorithms that sign cookies and proxy
tokens, and the keys of JSON web tokens. Each kind of login that the old cluster has a handler for is checked.
A client with a cookie logs in again, so that is a warning. One with a token cannot help itself, so that is a blocker.
Secrets are compared by the keyed digests of couchdb_info, so no value leaves the module.

Only the first node of each cluster is seen, and not which of these logins the clients use.
"""

from __future__ import annotations

from ....module_utils._couchdb.config.known_defaults import HANDLERS
from ....module_utils._version_rules.couchdb import COOKIE_ALGORITHMS
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..._versions import release

SECRET = "chttpd_auth/secret"
ALGORITHMS = "chttpd_auth/hash_algorithms"
JWT_KEYS = "jwt_keys/"
DEFAULT_ALGORITHMS = "sha256, sha"
TOKENS = {"proxy": "proxy authentication tokens", "jwt": "JSON web tokens"}
"""By their authentication handler."""


def differing_secrets(old: Facts, new: Facts) -> list[str]:
    """Return the hidden settings of the old cluster that the new one lacks, or has with another value."""
    if old.get("digests") is None or new.get("digests") is None:  # the finding settings-unchecked covers that
        return []
    return sorted(name for name, digest in old["digests"].items() if new["digests"].get(name) != digest)


def is_about_sessions(name: str) -> bool:
    """Return whether a hidden setting is one that session_findings checks."""
    return name == SECRET or name.startswith(JWT_KEYS)


def session_findings(old: Facts, new: Facts) -> list[Finding]:
    """Return the findings that name each kind of login that ends with the switch, and the settings that differ."""
    if not old["settings"] or not new["settings"]:
        return []
    return _cookie_findings(old, new) + _token_findings(old, new)


def _cookie_findings(old: Facts, new: Facts) -> list[Finding]:
    if "cookie" not in old["settings"][HANDLERS]:
        return []
    # A server signs its cookies with the first algorithm.
    accepts_algorithm = _algorithms(old)[0] in _algorithms(new)
    causes = _signature_causes(differing_secrets(old, new), accepts_algorithm)
    if not causes:
        return []
    remedy = (
        "copy these settings to every new node before the switch, or expect these clients to need a new login or token"
    )
    return [finding("sessions-end", "warning", _rejection({"session cookies": causes}), remedy)]


def _token_findings(old: Facts, new: Facts) -> list[Finding]:
    secrets = differing_secrets(old, new)
    causes_by_handler: dict[str, list[str]] = {"proxy": [], "jwt": []}
    if new["settings"]["chttpd_auth/proxy_use_secret"] == "true":
        # A proxy may use any of them.
        accepts_algorithm = set(_algorithms(old)) <= set(_algorithms(new))
        causes_by_handler["proxy"] += _signature_causes(secrets, accepts_algorithm)
    causes_by_handler["jwt"] += [_label(name) for name in secrets if name.startswith(JWT_KEYS)]

    rejected = {}
    for handler, causes in causes_by_handler.items():
        if handler not in new["settings"][HANDLERS]:
            causes.append(_label(HANDLERS))
        if causes and handler in old["settings"][HANDLERS]:
            rejected[TOKENS[handler]] = causes
    if not rejected:
        return []
    remedy = (
        "copy these settings to every new node, or add tokens-rejected to fleet_accept if the clients get new tokens"
    )
    return [finding("tokens-rejected", "blocker", _rejection(rejected), remedy, subjects=rejected)]


def _rejection(causes_by_kind: dict[str, list[str]]) -> str:
    rejected = [f"{kind} ({', '.join(causes)})" for kind, causes in causes_by_kind.items()]
    return f"Because settings differ, the new cluster rejects the old one's {' and '.join(rejected)}"


def _signature_causes(secrets: list[str], accepts_algorithm: bool) -> list[str]:
    """Name the settings because of which the new cluster rejects a signature. secrets are those that differ."""
    causes = []
    if SECRET in secrets:
        causes.append(_label(SECRET))
    if not accepts_algorithm:
        causes.append(_label(ALGORITHMS))
    return causes


def _algorithms(info: Facts) -> list[str]:
    """Return the hash algorithms whose signatures a cluster accepts."""
    if not COOKIE_ALGORITHMS.applies_to(release(info["api_version"])):
        return ["sha"]
    configured = info["settings"].get(ALGORITHMS) or DEFAULT_ALGORITHMS
    return [name.strip() for name in configured.split(",")]


def _label(name: str) -> str:
    section, _slash, key = name.partition("/")
    return f"[{section}] {key}"
