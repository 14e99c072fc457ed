# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the settings with which a joining node and a member of the cluster talk to the other nodes."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._host.procfs import MASK
from ..influxdb.settings import Lookup

SECTIONS = ("coordinator", "cluster")
"""The section for the traffic between data nodes, in InfluxDB Cluster and in InfluxDB Enterprise."""
CONFIG = "influxdb_to_enterprise_config"
SECRET_VARIABLE = "influxdb_enterprise_internal_shared_secret"
SECRET = ("meta", "meta-internal-shared-secret")
SWITCHES = {
    ("meta", "meta-tls-enabled"): "influxdb_to_enterprise_ssl",
    ("meta", "meta-auth-enabled"): SECRET_VARIABLE,
    **{(section, "https-enabled"): CONFIG for section in SECTIONS},
}
"""The variable that sets each."""
TRUST = (("meta", "meta-insecure-tls"), *((section, "https-insecure-tls") for section in SECTIONS))


def differences(new: Lookup, member: Lookup) -> Iterator[str]:
    """Describe each setting without which the new node cannot reach the cluster, and name its variable. Secrets are not shown."""
    for place, variable in SWITCHES.items():
        wanted = member.flag(place, False)
        # A token does no harm where none is required.
        if new.flag(place, False) != wanted and (wanted or variable != SECRET_VARIABLE):
            yield f"{_label(place)} = {str(wanted).lower()} ({variable})"
    secret = member.text(SECRET, "")
    if member.flag(("meta", "meta-auth-enabled"), False) and secret not in (MASK, new.text(SECRET, "")):
        yield f"the same {_label(SECRET)} ({SECRET_VARIABLE})"
    for place in TRUST:
        if member.flag(place, False) and new.flag(place, True) != new.flag(place, False):
            yield f"{_label(place)} = true, or false if this host trusts the cluster's certificates ({CONFIG})"
    for section in SECTIONS:
        if member.flag((section, "https-enabled"), False) and not new.text((section, "https-certificate"), ""):
            yield f"its own [{section}] https-certificate and https-private-key ({CONFIG})"


def files(new: Lookup) -> list[str]:
    """Return the certificate and the key for the traffic between data nodes, if it uses TLS."""
    secured = [section for section in SECTIONS if new.flag((section, "https-enabled"), False)]
    return [new.text((section, key), "") for section in secured for key in ("https-certificate", "https-private-key")]


def _label(place: tuple[str, str]) -> str:
    return f"[{place[0]}] {place[1]}"
