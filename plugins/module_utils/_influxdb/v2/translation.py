# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Translates the settings of InfluxDB 1.x, named as the service comparison names them, to those of 2.x.

A setting that is not at its default is carried, dropped or unused. One that this file does not know is dropped.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..server.settings import same

try:
    from typing import Dict, List, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

COUNTERPARTS = {
    "reporting-disabled": "reporting-disabled",
    "[coordinator] max-select-buckets": "influxql-max-select-buckets",
    "[coordinator] max-select-point": "influxql-max-select-point",
    "[coordinator] max-select-series": "influxql-max-select-series",
    "[coordinator] write-timeout": "storage-write-timeout",
    "[data] skip-field-size-validation": "storage-no-validate-field-size",
    "[flux-controller] query-concurrency": "query-concurrency",
    "[flux-controller] query-initial-memory-bytes": "query-initial-memory-bytes",
    "[flux-controller] query-max-memory-bytes": "query-memory-bytes",
    "[flux-controller] query-queue-size": "query-queue-size",
    "[flux-controller] total-max-memory-bytes": "query-max-memory-bytes",
    "[http] bind-address": "http-bind-address",
    "[http] flux-log-enabled": "flux-log-enabled",
    "[logging] level": "log-level",
    "[retention] check-interval": "storage-retention-check-interval",
    "[shard-precreation] advance-period": "storage-shard-precreator-advance-period",
    "[shard-precreation] check-interval": "storage-shard-precreator-check-interval",
}
STORAGE = (
    "cache-max-memory-size",
    "cache-snapshot-memory-size",
    "cache-snapshot-write-cold-duration",
    "compact-full-write-cold-duration",
    "compact-throughput-burst",
    "max-concurrent-compactions",
    "max-index-log-file-size",
    "series-file-max-concurrent-snapshot-compactions",
    "series-id-set-cache-size",
    "tsm-use-madv-willneed",
    "validate-keys",
    "wal-fsync-delay",
)
COUNTERPARTS.update(("[data] " + key, "storage-" + key) for key in STORAGE)
NEVER = "876000h0m0s"
SINCE_0_3 = (
    "flux-log-enabled",
    "metrics-disabled",
    "query-",
    "reporting-disabled",
    "storage-no-validate-field-size",
    "tls-min-version",
)
"""Prefixes of the settings of 2.x that a conversion by release 0.2.0 may lack."""
DIRECTORIES = ("[data] dir", "[data] wal-dir", "[meta] dir")
CARRIED = DIRECTORIES + ("[http] auth-enabled", "[http] pprof-enabled", "[retention] enabled", "[tls] min-version")
HTTPS = ("[http] https-enabled", "[http] https-certificate", "[http] https-private-key")
"""These keep their effect, although no setting of 2.x takes their value as it is."""
UNUSED = (
    "[[",
    "[continuous_queries] ",
    "[data] index-version",
    "[http] bind-socket",
    "[http] flux-",
    "[http] https-",
    "[http] ping-auth-enabled",
    "[http] pprof-auth-enabled",
    "[http] shared-secret",
    "[http] unix-socket-",
    "[ifql] ",
    "[logging] suppress-logo",
    "[monitor] ",
    "[subscriber] ",
    "bind-address",
)
"""Prefixes of the settings of parts that 2.x replaces, or whose use is a finding of its own."""
OFF = ("0", "0s", "false")


def _customized(settings, defaults):
    # type: (Dict[str, str], Dict[str, str]) -> Dict[str, str]
    return {name: value for name, value in settings.items() if name not in defaults or not same(value, defaults[name])}


def translate(settings, defaults):
    # type: (Dict[str, str], Dict[str, str]) -> Dict[str, str]
    """Return the settings that make 2.x serve like 1.x, apart from its paths."""
    found = {
        COUNTERPARTS[name]: value for name, value in _customized(settings, defaults).items() if name in COUNTERPARTS
    }
    found["http-bind-address"] = settings["[http] bind-address"]
    if settings.get("[http] https-enabled") == "true":
        found["tls-cert"] = settings["[http] https-certificate"]
        found["tls-key"] = settings.get("[http] https-private-key") or found["tls-cert"]
    if settings.get("[tls] min-version"):
        found["tls-min-version"] = settings["[tls] min-version"].lower().replace("tls", "").replace("ssl3.0", "1.0")
    if settings.get("reporting-disabled") == "true":  # the default in Debian's builds
        found["reporting-disabled"] = "true"
    if settings.get("[http] ping-auth-enabled") == "true" and settings.get("[http] auth-enabled") != "false":
        found["metrics-disabled"] = "true"  # 2.x cannot require a login for it
    if settings.get("[http] pprof-enabled") == "false" or settings.get("[http] pprof-auth-enabled") == "true":
        found["pprof-disabled"] = "true"  # 2.x cannot require a login for it
    if settings.get("[retention] enabled") == "false":
        found["storage-retention-check-interval"] = NEVER
    return found


def _not_carried(settings, defaults):
    # type: (Dict[str, str], Dict[str, str]) -> Set[str]
    return set(_customized(settings, defaults)).difference(
        COUNTERPARTS, CARRIED, HTTPS if settings.get(HTTPS[0]) == "true" else ()
    )


def unused(settings, defaults):
    # type: (Dict[str, str], Dict[str, str]) -> List[str]
    """Return the customized settings that 2.x lacks and that need no decision: also limits and logs that are turned off."""
    names = sorted(_not_carried(settings, defaults))
    return [
        name
        for name in names
        if name.startswith(UNUSED) or (settings[name] in OFF and ("max-" in name or "log" in name))
    ]


def dropped(settings, defaults):
    # type: (Dict[str, str], Dict[str, str]) -> List[str]
    """Return the other customized settings that 2.x lacks."""
    return sorted(_not_carried(settings, defaults).difference(unused(settings, defaults)))
