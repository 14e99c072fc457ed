# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the settings with which a joining node and a member of the cluster talk to the other nodes.

The new node must use TLS exactly where the member does, and must authenticate to the meta nodes with the same secret if
the member does. Where the member skips the verification of certificates, the new node must state whether it does too.
Only settings are compared: no connection is made, and a secret that is masked in the member's environment passes.
"""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._host.procfs import MASK
from ..influxdb.keys import Place
from ..influxdb.settings import Lookup

SECTIONS = ("coordinator", "cluster")
"""The section for the traffic between data nodes, in InfluxDB Cluster and in InfluxDB Enterprise."""

CONFIG_VARIABLE = "influxdb_to_enterprise_config"
SECRET_VARIABLE = "influxdb_enterprise_internal_shared_secret"

META_AUTH = ("meta", "meta-auth-enabled")
SECRET = ("meta", "meta-internal-shared-secret")
SWITCHES = {
    ("meta", "meta-tls-enabled"): "influxdb_to_enterprise_ssl",
    META_AUTH: SECRET_VARIABLE,
    ("coordinator", "https-enabled"): CONFIG_VARIABLE,
    ("cluster", "https-enabled"): CONFIG_VARIABLE,
}
"""The switches that must be as on the member, and the variable that sets each."""

INSECURE_TLS = (("meta", "meta-insecure-tls"), ("coordinator", "https-insecure-tls"), ("cluster", "https-insecure-tls"))


def differences(new: Lookup, member: Lookup) -> Iterator[str]:
    """Describe each setting that the new node needs to reach the cluster, with its variable. No secret is shown."""
    for place, variable in SWITCHES.items():
        wanted = member.flag(place, False)
        if new.flag(place, False) == wanted:
            continue
        if place == META_AUTH and not wanted:  # a token does no harm where none is required
            continue
        yield f"{_label(place)} = {str(wanted).lower()} ({variable})"

    secret = member.text(SECRET, "")
    if member.flag(META_AUTH, False) and new.text(SECRET, "") != secret and secret != MASK:
        yield f"the same {_label(SECRET)} ({SECRET_VARIABLE})"

    for place in INSECURE_TLS:
        if member.flag(place, False) and not _is_set(new, place):
            yield f"{_label(place)} = true, or false if this host trusts the cluster's certificates ({CONFIG_VARIABLE})"

    for section in SECTIONS:
        if member.flag((section, "https-enabled"), False) and not new.text((section, "https-certificate"), ""):
            yield f"its own [{section}] https-certificate and https-private-key ({CONFIG_VARIABLE})"


def _is_set(lookup: Lookup, place: Place) -> bool:
    """Return whether a switch is stated. Only then does its value not depend on the default."""
    return lookup.flag(place, default=True) == lookup.flag(place, default=False)


def files(new: Lookup) -> list[str]:
    """Return the certificate and the key for the traffic between data nodes, if it uses TLS. An unset one is ""."""
    paths = []
    for section in SECTIONS:
        if new.flag((section, "https-enabled"), False):
            paths.append(new.text((section, "https-certificate"), ""))
            paths.append(new.text((section, "https-private-key"), ""))
    return paths


def _label(place: Place) -> str:
    section, key = place
    return f"[{section}] {key}"
