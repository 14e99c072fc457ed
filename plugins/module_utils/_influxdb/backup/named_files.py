# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the settings of InfluxDB's next start, so that its backup gets the files that they name."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._backup.named_files import Setting
from ..._errors import FleetError
from ..._host import procfs
from ..._runtime.current import runtime
from ..server import settings
from ..server.config_file import read_text
from ..v2 import settings as settings2

LIBRARY_VARIABLES = ("SSL_CERT_", "VAULT_")
"""Prefixes of the variables with which Go and Vault's client find certificates."""
SWITCHES = {
    "https-certificate": ("https-enabled", "false"),
    "https-private-key": ("https-enabled", "false"),
    "certificate": ("tls-enabled", "false"),
    "private-key": ("tls-enabled", "false"),
    "auth-file": ("security-level", "none"),
    "bind-socket": ("unix-socket-enabled", "false"),
}
"""1.x ignores these paths if another key of their section has that value. Their defaults may be other services' files."""


def of_version_1(options):
    # type: (dict[str, t.Any]) -> list[Setting]
    """Return the settings for the options of node_backup."""
    installation = options["installation"]
    service = runtime().service(installation["service"])
    variables = _variables(installation, service)
    environ = {name: value for name, value in variables.items() if name.startswith("INFLUXDB_")}
    program = installation["program"]
    config = runtime().config_file(installation["config"])
    try:
        values = settings.read(program, config, environ, runtime().account(program, service))["settings"]
    except FleetError:  # as when a file that it names is missing
        values = settings.parse(read_text(config), "")["settings"]
        values.update(environ)
    in_use = {name: value for name, value in values.items() if _is_in_use(name, values)}
    directory = procfs.try_inspect(service["pid"] or "none", "cwd", os.readlink) or os.sep
    return _with_libraries(in_use, variables, directory)


def of_version_2(options):
    # type: (dict[str, t.Any]) -> list[Setting]
    """Return the settings for the options of node_backup."""
    installation = options["installation"]
    service = runtime().service(installation["service"])
    environment = settings2.next_environment(service)
    program = installation["program"]
    values = settings2.read(program, environment, runtime().account(program, service))
    return _with_libraries(values, _variables(installation, service), environment["PWD"])


def _variables(installation, service):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, str]
    """Return the service's variables. Only the process shows those that a script of the operator's sets."""
    variables = dict(procfs.try_inspect(service["pid"] or "none", "environ", procfs.variables) or {})
    variables.update(runtime().next_variables(installation["service"], installation["environment_files"]))
    return variables


def _is_in_use(name, values):
    # type: (str, dict[str, str]) -> bool
    section, blank, key = name.rpartition(" ")
    if key not in SWITCHES:
        return True
    switch, off = SWITCHES[key]
    return values.get(section + blank + switch, off) != off


def _with_libraries(values, variables, directory):
    # type: (dict[str, str], dict[str, str], str) -> list[Setting]
    named = sorted(values.items())
    named += sorted(item for item in variables.items() if item[0].startswith(LIBRARY_VARIABLES))
    return [Setting(name, value, directory) for name, value in named]
