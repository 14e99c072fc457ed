# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the cookies and tokens of the old cluster that the new one would reject.

They depend on settings, which a migration does not copy: the secret and the algorithms that sign cookies and proxy
tokens, and the keys of JSON web tokens. Each kind of login that the old cluster has a handler for is checked, and the
result is only a warning. Secrets are compared by the keyed digests of couchdb_info, so no value leaves the module.

Only the first node of each cluster is seen, and not which of these logins the clients use.
"""

from __future__ import annotations

from ....module_utils._version_rules.couchdb import COOKIE_ALGORITHMS
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..._versions import release

SECRET = "chttpd_auth/secret"
ALGORITHMS = "chttpd_auth/hash_algorithms"
JWT_KEYS = "jwt_keys/"
DEFAULT_ALGORITHMS = "sha256, sha"


def differing_secrets(old: Facts, new: Facts) -> list[str]:
    """Return the hidden settings of the old cluster that the new one lacks, or has with another value."""
    if old.get("digests") is None or new.get("digests") is None:  # the finding settings-unchecked covers that
        return []
    return sorted(name for name, digest in old["digests"].items() if new["digests"].get(name) != digest)


def is_about_sessions(name: str) -> bool:
    """Return whether a hidden setting is one that session_findings checks."""
    return name == SECRET or name.startswith(JWT_KEYS)


def session_findings(old: Facts, new: Facts) -> list[Finding]:
    """Return a warning that names each kind of login that ends with the switch, and the settings that differ."""
    if not old["settings"] or not new["settings"]:
        return []
    handlers = old["settings"]["chttpd/authentication_handlers"]
    secrets = differing_secrets(old, new)
    old_algorithms = _algorithms(old)
    new_algorithms = _algorithms(new)
    causes: dict[str, list[str]] = {}
    if "cookie" in handlers:
        # A server signs its cookies with the first algorithm.
        accepts_algorithm = old_algorithms[0] in new_algorithms
        causes["session cookies"] = _signature_causes(secrets, accepts_algorithm)
    if "proxy" in handlers and new["settings"]["chttpd_auth/proxy_use_secret"] == "true":
        # A proxy may use any of them.
        accepts_algorithm = set(old_algorithms) <= set(new_algorithms)
        causes["proxy authentication tokens"] = _signature_causes(secrets, accepts_algorithm)
    if "jwt" in handlers:
        causes["JSON web tokens"] = [_label(name) for name in secrets if name.startswith(JWT_KEYS)]
    rejected = [f"{kind} ({', '.join(names)})" for kind, names in causes.items() if names]
    if not rejected:
        return []
    message = f"Because settings differ, the new cluster rejects the old one's {' and '.join(rejected)}"
    remedy = (
        "copy these settings to every new node before the switch, or expect these clients to need a new login or token"
    )
    return [finding("sessions-end", "warning", message, remedy)]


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
