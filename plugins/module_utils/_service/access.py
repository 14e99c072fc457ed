# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognizes the settings that admit more clients in ways that a request without credentials does not show."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .. import _annotations as t  # noqa: F401

_RESTRICTS_IF_TRUE = re.compile(
    r"(auth|https|tls|hardening)-enabled$"
    r"|(pprof|metrics|ui)-disabled$"
    r"| (require_valid_user\w*|admin_only_all_dbs|proxy_use_secret|verify_ssl_certificates|fail_if_no_peer_cert)$"
)
_ADMITS_IF_TRUE = re.compile(r"pprof-enabled$| (enable_cors|users_db_public|users_db_security_editable)$")
_DECIDES_WHO_ENTERS = re.compile(
    r"shared-secret$"
    r"|unix-socket-(permissions|group)$"
    r"|^\[(cors|jwt_keys|jwt_auth)\] "
    r"| (authentication_handlers|authentication_db|default_security|public_fields)$"
)


def may_widen(name, value):
    # type: (str, t.Optional[str]) -> bool
    """Return whether changing a setting of InfluxDB or CouchDB to a value can widen access."""
    if _RESTRICTS_IF_TRUE.search(name):
        return value != "true"
    if _ADMITS_IF_TRUE.search(name):
        return value != "false"
    return bool(_DECIDES_WHO_ENTERS.search(name))
