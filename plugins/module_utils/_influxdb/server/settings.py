# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The effective settings of influxd, as its own binary prints them, and the ports and access that follow from them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._errors import FleetError
from ..._service import listeners, rule

try:
    from typing import Any, Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DIRECTORIES = {
    "INFLUXDB_META_DIR": "/var/lib/influxdb/meta",
    "INFLUXDB_DATA_DIR": "/var/lib/influxdb/data",
    "INFLUXDB_DATA_WAL_DIR": "/var/lib/influxdb/wal",
}
"""Without directories, versions up to 0.13 print no defaults."""
INPUTS = ("graphite", "collectd", "opentsdb", "udp")
DIAGNOSTICS = {"": "", "httpd": "http", "cqs": "continuous_queries", "precreator": "shard-precreation"}
"""The sections that SHOW DIAGNOSTICS calls by another name."""
QUERY, WRITE, PING, PROFILE = "querying", "writing", "GET /ping", "GET /debug/pprof/"
METRICS = "GET /metrics"

_HEADER = re.compile(r"\s*\[\[?([\w.-]+)\]\]?\s*$")
_VALUE = re.compile(r'\s*"?([^\s=#"]+)"? *= *(.*?)\s*$')
_DURATION_PART = re.compile(u"(\\d+(?:\\.\\d+)?)(ns|us|\u00b5s|ms|s|m|h)")
_NANOSECONDS = {"ns": 1, "us": 10**3, u"\u00b5s": 10**3, "ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9}
_SIZE = re.compile(r"(\d+)([kmg]?)$", re.IGNORECASE)
_BYTES = {"": 1, "k": 2**10, "m": 2**20, "g": 2**30}


def same(one, other):
    # type: (Any, Any) -> bool
    """Return whether two values are equivalent: "1m" is "1m0s", "25m" is 26214400, "30s" is 30000000000."""
    if isinstance(one, bool) or isinstance(other, bool):
        return str(one).lower() == str(other).lower()
    texts = [to_text(value, nonstring="simplerepr") for value in (one, other)]
    return bool(one == other) or any(
        read(texts[0]) is not None and read(texts[0]) == read(texts[1]) for read in (_nanoseconds, _bytes)
    )


def _nanoseconds(text):
    # type: (str) -> Optional[float]
    parts = _DURATION_PART.findall(text)
    if not parts or "".join(number + unit for number, unit in parts) != text:
        return int(text) if re.match(r"[0-9]+$", text) else None
    return float(sum(float(number) * _NANOSECONDS[unit] for number, unit in parts))


def _bytes(text):
    # type: (str) -> Optional[int]
    match = _SIZE.match(text)
    return int(match.group(1)) * _BYTES[match.group(2).lower()] if match else None


def read(program, config, environ, account):
    # type: (str, str, Dict[str, str], Any) -> Dict[str, Dict[str, str]]
    """Return the settings that a binary takes from a file and an environment, and its defaults."""
    inputs = ((config, environ), ("/dev/null", DIRECTORIES))
    printed = [account.run([program, "config", "-config", path], variables) for path, variables in inputs]
    if any(one.rc for one in printed):
        # Its message can quote a secret.
        name = os.path.basename(program)
        remedy = (
            "run {0} config -config FILE on the node, with this version's binary and the node's configuration".format(
                name
            )
        )
        raise FleetError("{0} cannot print its settings".format(name), remedy=remedy)
    return parse(*[to_native(one.out) for one in printed])


def parse(configured, default):
    # type: (str, str) -> Dict[str, Dict[str, str]]
    """Return settings and defaults by name, given the output of influxd config for each. Disabled inputs are left out."""
    found = {"settings": {}, "defaults": {}}  # type: Dict[str, Dict[str, str]]
    defaults, counts = dict(tables(default)), dict.fromkeys(INPUTS, 0)
    for section, values in tables(configured):
        prefix = "[{0}] ".format(section) if section else ""
        standard = defaults.get(section, {})
        if section in INPUTS:
            if values.get("enabled") != "true":
                continue
            counts[section] += 1
            prefix = "[[{0}]] {1}: ".format(section, counts[section])
        found["settings"].update((prefix + key, value) for key, value in values.items())
        found["defaults"].update((prefix + key, value) for key, value in standard.items())
    return found


def tables(text):
    # type: (str) -> Any
    """Parse the regular TOML that influxd prints: one line for each value."""
    found = [("", {})]  # type: Any
    for line in text.splitlines():
        header, value = _HEADER.match(line), _VALUE.match(line)
        if header:
            found.append((header.group(1).lower(), {}))
        elif value:
            found[-1][1][value.group(1).lower()] = re.sub(r'^"(.*)"$', r"\1", value.group(2))
    if "reporting-enabled" in found[0][1]:  # Debian's builds
        found[0][1]["reporting-disabled"] = "false" if found[0][1].pop("reporting-enabled") == "true" else "true"
    return found


def apply_diagnostics(settings, rows):
    # type: (Dict[str, str], Any) -> None
    """Prefer what the running server reports: the file may have changed since its start. It reports only some settings."""
    for name, value in reported(rows).items():
        if name in settings and not name.startswith("[[") and not same(value, settings[name]):
            settings[name] = value


def reported(rows):
    # type: (Any) -> Dict[str, str]
    """Return the settings in the rows of SHOW DIAGNOSTICS."""
    found, counts = {}, dict.fromkeys(INPUTS, 0)  # type: Dict[str, str], Dict[str, int]
    for row in [one for one in rows if re.match(r"config(-|$)", one["_name"] or "")]:
        section = DIAGNOSTICS.get(row["_name"][7:], row["_name"][7:])
        prefix = "[{0}] ".format(section) if section else ""
        if section in INPUTS and row.get("enabled"):
            counts[section] += 1
            prefix = "[[{0}]] {1}: ".format(section, counts[section])
        found.update((to_native(prefix + key), text_of(value)) for key, value in row.items() if value is not None)
    return found


def text_of(value):
    # type: (Any) -> str
    """Return a JSON value as influxd prints it."""
    return str(value).lower() if isinstance(value, bool) else str(to_native(value, nonstring="simplerepr"))


def ports(settings):
    # type: (Dict[str, str]) -> Dict[str, str]
    """Return the listeners that the settings ask for."""
    found = {}
    for name, value in settings.items():
        prefix = name.rpartition(" ")[0] + " " if " " in name else ""
        host, _colon, port = value.rpartition(":")
        if name.endswith("bind-address") and port.isdigit() and settings.get(prefix + "enabled") != "false":
            is_udp = (
                prefix.startswith(("[[udp]]", "[[collectd]]")) or settings.get(prefix + "protocol", "").lower() == "udp"
            )
            found[listeners.name_of("UDP" if is_udp else "TCP", port)] = (
                "::" if host in ("", "0.0.0.0") else host.strip("[]")
            )
    return found


def access(settings):
    # type: (Dict[str, str]) -> Dict[str, str]
    """Return what the settings allow without credentials. A version that lacks a setting behaves like its default."""

    def is_on(*keys):
        # type: (*str) -> bool
        return all(settings.get("[http] " + key) == "true" for key in keys)

    refused = {
        QUERY: is_on("auth-enabled"),
        WRITE: is_on("auth-enabled"),
        PING: is_on("auth-enabled", "ping-auth-enabled"),
        METRICS: is_on("auth-enabled", "ping-auth-enabled"),
        PROFILE: is_on("auth-enabled", "pprof-auth-enabled") or settings.get("[http] pprof-enabled") == "false",
    }
    return {name: rule.REFUSED if value else rule.ALLOWED for name, value in refused.items()}


def query_name(name, database):
    # type: (str, str) -> str
    """Return the name of a continuous query in an observation."""
    return 'continuous query "{0}" on "{1}"'.format(to_native(name), to_native(database))
