# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Translates the settings of InfluxDB 1.x, named as the service comparison names them, to those of 2.x.

A setting of 1.x that is not at its default is exactly one of these:

    carried   2.x has a counterpart, or the conversion keeps its effect in another way
    unused    2.x lacks it, and that needs no decision
    dropped   2.x lacks it, so the operator must decide

A setting that this file does not know is dropped, unless it is a limit or a log that is turned off.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..server.settings import same
from ..server.units import size_in_bytes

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
"""The setting of 2.x that takes the value of a setting of 1.x."""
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
"""The settings in [data] whose counterpart has the same name, after "storage-"."""
COUNTERPARTS.update(("[data] " + key, "storage-" + key) for key in STORAGE)
SIZE_ENDINGS = ("-memory-size", "-memory-bytes", "-file-size", "-throughput-burst")
"""How the names of the counterparts end that are sizes. "10m" alone could be a duration."""
NEVER = "876000h0m0s"
"""An interval of 100 years."""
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
"""These keep their effect, although no setting of 2.x takes their value as it is."""
HTTPS = ("[http] https-enabled", "[http] https-certificate", "[http] https-private-key")
"""So do these, if HTTPS is enabled."""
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
    # type: (dict[str, str], dict[str, str]) -> dict[str, str]
    """Return the settings that differ from their default, or have none."""
    return {name: value for name, value in settings.items() if name not in defaults or not same(value, defaults[name])}


def translate(settings, defaults):
    # type: (dict[str, str], dict[str, str]) -> dict[str, str]
    """Return the settings that make 2.x serve like 1.x, apart from its paths."""
    customized = _customized(settings, defaults)
    translated = {}
    for name, value in customized.items():
        if name in COUNTERPARTS:
            translated[COUNTERPARTS[name]] = _value_for_2x(name, value)
    translated["http-bind-address"] = settings["[http] bind-address"]

    if settings.get("[http] https-enabled") == "true":
        translated["tls-cert"] = settings["[http] https-certificate"]
        translated["tls-key"] = settings.get("[http] https-private-key") or translated["tls-cert"]
    if settings.get("[tls] min-version"):
        min_version = settings["[tls] min-version"].lower()
        translated["tls-min-version"] = min_version.replace("tls", "").replace("ssl3.0", "1.0")
    if settings.get("reporting-disabled") == "true":  # the default in Debian's builds
        translated["reporting-disabled"] = "true"

    # 2.x cannot require a login for metrics and profiles, so they are turned off instead.
    if settings.get("[http] ping-auth-enabled") == "true" and settings.get("[http] auth-enabled") != "false":
        translated["metrics-disabled"] = "true"
    if settings.get("[http] pprof-enabled") == "false" or settings.get("[http] pprof-auth-enabled") == "true":
        translated["pprof-disabled"] = "true"

    if settings.get("[retention] enabled") == "false":
        translated["storage-retention-check-interval"] = NEVER
    return translated


def _value_for_2x(name, value):
    # type: (str, str) -> str
    """Return a size in bytes, because 2.x reads its units differently, and any other value as it is."""
    size = size_in_bytes(value) if name.endswith(SIZE_ENDINGS) else None
    return value if size is None else str(size)


def unused(settings, defaults):
    # type: (dict[str, str], dict[str, str]) -> list[str]
    """Return the customized settings that 2.x lacks and that need no decision."""
    return sorted(name for name in _not_carried(settings, defaults) if _needs_no_decision(name, settings[name]))


def dropped(settings, defaults):
    # type: (dict[str, str], dict[str, str]) -> list[str]
    """Return the other customized settings that 2.x lacks."""
    return sorted(name for name in _not_carried(settings, defaults) if not _needs_no_decision(name, settings[name]))


def _not_carried(settings, defaults):
    # type: (dict[str, str], dict[str, str]) -> set[str]
    names = set(_customized(settings, defaults)).difference(COUNTERPARTS, CARRIED)
    if settings.get("[http] https-enabled") == "true":
        names.difference_update(HTTPS)
    return names


def _needs_no_decision(name, value):
    # type: (str, str) -> bool
    if name.startswith(UNUSED):
        return True
    is_limit_or_log = "max-" in name or "log" in name
    return is_limit_or_log and value in OFF
