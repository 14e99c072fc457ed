# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The effective settings of influxd 1.x, as its own binary prints them, and the ports and access that follow from them.

Settings are a flat dictionary of texts. A name is "KEY" at the top level, "[SECTION] KEY" in a section, and
"[[SECTION]] N: KEY" for the Nth enabled input of a kind. Only enabled inputs are counted, so the same setting has the
same name in the output of influxd config and in SHOW DIAGNOSTICS.

Ports and access are derived from the settings alone; no server is asked.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._service import listeners, rule
from .config_file import read_text, tables
from .units import nanoseconds, size_in_bytes

DIRECTORIES = {
    "INFLUXDB_META_DIR": "/var/lib/influxdb/meta",
    "INFLUXDB_DATA_DIR": "/var/lib/influxdb/data",
    "INFLUXDB_DATA_WAL_DIR": "/var/lib/influxdb/wal",
}
"""The standard directories, as variables. Without directories, versions up to 0.13 print no defaults."""
INPUTS = ("graphite", "collectd", "opentsdb", "udp")
"""The sections that a configuration can have several times."""
DIAGNOSTICS = {"": "", "httpd": "http", "cqs": "continuous_queries", "precreator": "shard-precreation"}
"""The sections that SHOW DIAGNOSTICS calls by another name."""

# The kinds of request that access() judges
QUERY = "querying"
WRITE = "writing"
PING = "GET /ping"
PROFILE = "GET /debug/pprof/"
METRICS = "GET /metrics"


def variable(section, key):
    # type: (str, str) -> str
    """Return the variable that overrides a setting. The section of the top level is ""."""
    words = [word for word in ("INFLUXDB", section, key) if word]
    return "_".join(words).upper().replace("-", "_")


class Configured(object):
    """What the operator has set in a file and in variables, where no binary can print it. Raises FleetError."""

    def __init__(self, path, variables):
        # type: (str, dict[str, str]) -> None
        self._sections = dict(tables(read_text(path), path))
        self._variables = variables

    def get(self, section, key, default=""):
        # type: (str, str, str) -> str
        return self._variables.get(variable(section, key)) or self._sections.get(section, {}).get(key) or default


def same(left, right):
    # type: (t.Any, t.Any) -> bool
    """Return whether two values are equivalent: "1m" is "1m0s", "25m" is 26214400, "30s" is 30000000000."""
    if isinstance(left, bool) or isinstance(right, bool):
        return str(left).lower() == str(right).lower()
    left_text = to_text(left, nonstring="simplerepr")
    right_text = to_text(right, nonstring="simplerepr")
    if left == right:
        return True

    # The text does not say whether it is a duration or a size, so either reading counts.
    duration = nanoseconds(left_text)
    if duration is not None and duration == nanoseconds(right_text):
        return True
    size = size_in_bytes(left_text)
    return size is not None and size == size_in_bytes(right_text)


def read(program, config, environ, account):
    # type: (str, str, dict[str, str], t.Any) -> dict[str, dict[str, str]]
    """Return the settings that a binary takes from a file and an environment, and its defaults."""
    configured = account.run([program, "config", "-config", config], environ)
    default = account.run([program, "config", "-config", "/dev/null"], DIRECTORIES)
    if configured.rc or default.rc:
        # The binary's own message is left out, because it can quote a secret.
        name = os.path.basename(program)
        remedy = "run {0} config -config FILE on the node, with this version's binary and the node's configuration"
        raise FleetError("{0} cannot print its settings".format(name), remedy=remedy.format(name))
    return parse(to_native(configured.out), to_native(default.out))


def parse(configured, default):
    # type: (str, str) -> dict[str, dict[str, str]]
    """Return "settings" and "defaults" by name, given the output of influxd config for each.

    Both have only the configured sections, without the disabled inputs.
    """
    default_values = {table.section: table.values for table in tables(default)}
    input_counts = dict.fromkeys(INPUTS, 0)
    settings = {}
    defaults = {}
    for section, values in tables(configured):
        if section not in INPUTS:
            prefix = _section_prefix(section)
        elif values.get("enabled") == "true":
            input_counts[section] += 1
            prefix = _input_prefix(section, input_counts[section])
        else:
            continue
        for key, value in values.items():
            settings[prefix + key] = value
        for key, value in default_values.get(section, {}).items():
            defaults[prefix + key] = value
    return {"settings": settings, "defaults": defaults}


def _section_prefix(section):
    # type: (str) -> str
    return "[{0}] ".format(section) if section else ""


def _input_prefix(section, number):
    # type: (str, int) -> str
    return "[[{0}]] {1}: ".format(section, number)


def apply_diagnostics(settings, rows):
    # type: (dict[str, str], t.Iterable[dict[str, t.Any]]) -> None
    """Correct the settings of a file, except those of inputs, with the rows of SHOW DIAGNOSTICS.

    The file may have changed since the running server's start. The server reports only some settings.
    """
    for name, value in reported(rows).items():
        is_of_input = name.startswith("[[")
        if name in settings and not is_of_input and not same(value, settings[name]):
            settings[name] = value


def reported(rows):
    # type: (t.Iterable[dict[str, t.Any]]) -> dict[str, str]
    """Return the settings in the rows of SHOW DIAGNOSTICS."""
    input_counts = dict.fromkeys(INPUTS, 0)
    settings = {}
    for row in rows:
        # The top level is the series "config", and a section is "config-NAME".
        if not re.match(r"config(-|$)", row["_name"] or ""):
            continue
        reported_section = row["_name"][len("config-") :]
        section = DIAGNOSTICS.get(reported_section, reported_section)
        if section in INPUTS and row.get("enabled"):
            input_counts[section] += 1
            prefix = _input_prefix(section, input_counts[section])
        else:
            prefix = _section_prefix(section)
        for key, value in row.items():
            if value is not None:
                settings[to_native(prefix + key)] = text_of(value)
    return settings


def text_of(value):
    # type: (t.Any) -> str
    """Return a JSON value as influxd prints it."""
    if isinstance(value, bool):
        return str(value).lower()
    return str(to_native(value, nonstring="simplerepr"))


def ports(settings):
    # type: (dict[str, str]) -> dict[str, str]
    """Return the address of each listener that the settings ask for, by a name such as "TCP port 8086".

    "::" stands for all addresses.
    """
    addresses = {}
    for name, value in settings.items():
        section, blank, _key = name.rpartition(" ")
        prefix = section + blank
        host, _colon, port = value.rpartition(":")
        if not name.endswith("bind-address") or not port.isdigit():
            continue
        if settings.get(prefix + "enabled") == "false":
            continue
        listener = listeners.name_of(_protocol(settings, prefix), port)
        addresses[listener] = "::" if host in ("", "0.0.0.0") else host.strip("[]")
    return addresses


def _protocol(settings, prefix):
    # type: (dict[str, str], str) -> str
    """Return the protocol on which a section listens. prefix: how the names of its settings begin."""
    if prefix.startswith(("[[udp]]", "[[collectd]]")):
        return "UDP"
    if settings.get(prefix + "protocol", "").lower() == "udp":
        return "UDP"
    return "TCP"


def access(settings):
    # type: (dict[str, str]) -> dict[str, str]
    """Return whether each kind of request is allowed without credentials.

    A version that lacks a setting behaves like its default.
    """
    needs_login = settings.get("[http] auth-enabled") == "true"
    ping_needs_login = needs_login and settings.get("[http] ping-auth-enabled") == "true"
    profile_needs_login = needs_login and settings.get("[http] pprof-auth-enabled") == "true"
    is_profile_disabled = settings.get("[http] pprof-enabled") == "false"
    refusals = {
        QUERY: needs_login,
        WRITE: needs_login,
        PING: ping_needs_login,
        METRICS: ping_needs_login,
        PROFILE: profile_needs_login or is_profile_disabled,
    }
    return {request: rule.REFUSED if is_refused else rule.ALLOWED for request, is_refused in refusals.items()}


def query_name(name, database):
    # type: (str, str) -> str
    """Return the name of a continuous query in an observation."""
    return 'continuous query "{0}" on "{1}"'.format(to_native(name), to_native(database))
