# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The effective settings of InfluxDB 2, as its own binary prints them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import codecs
import os
import re

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._host import procfs
from ..._runtime.current import runtime

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PREFIX = "INFLUXD_"
CONFIG_PATH = PREFIX + "CONFIG_PATH"
CONFIG_NAMES = ("config.json", "config.toml", "config.yaml", "config.yml")
"""The server takes the first of these that a configuration directory has."""
START_SCRIPT = "influxd-systemd-start.sh"
PATHS = ("bolt-path", "sqlite-path", "engine-path", "tls-cert", "tls-key")
SETTING_VARIABLE = re.compile(
    PREFIX
    + "(ASSETS|BOLT|CONFIG|E2E|ENGINE|FEATURE|FLUX|HARDENING|HTTP|INFLUXQL|INSTANCE|LOG|METRICS|NATS|NO|OVERWRITE|PID|PPROF|QUERY"
    "|REPORTING|SECRET|SESSION|SQLITE|STORAGE|STORE|STRONG|TEMPLATE|TESTING|TLS|TRACING|UI|USE|VAULT)(_|$)"
)
"""Matches the variables of settings by their first word, while no binary is at hand. Others, such as INFLUXD_OPTS, have no effect."""
_LINE = re.compile(r"""([\w-]+): *(?:"(.*)"|'(.*)'|(.*))$""")


def variable(key):
    # type: (str) -> str
    return PREFIX + key.upper().replace("-", "_")


def running_environment(pid):
    # type: (Any) -> Dict[str, str]
    """Return variables that configure any influxd like a running one. They include its flags, which may hold secrets, and PWD."""
    try:
        found = procfs.inspect(pid, "environ", procfs.variables)
        directory = procfs.inspect(pid, "cwd", os.readlink)
    except EnvironmentError as error:
        raise FleetError("The environment of influxd cannot be read: {0}".format(error))
    return _complete(found, procfs.command_line(pid), directory)


def next_environment(service):
    # type: (Dict[str, Any]) -> Dict[str, str]
    """Return the same for the service's next start. A variable that the unit lacks is gone, unless a custom script may set it."""
    command = (service["exec"] or "").split()
    stated = runtime().next_variables(service["name"], service["environment_files"])
    if not service["pid"]:
        return _complete(stated, command, os.sep)
    now = running_environment(service["pid"])
    is_direct = command and os.path.basename(command[0]) in ("influxd", START_SCRIPT)
    return _complete(stated, procfs.command_line(service["pid"]), now["PWD"]) if is_direct else now


def sandbox_environment(service, sandbox):
    # type: (Dict[str, Any], Any) -> Dict[str, str]
    """Return the same for the version in a rehearsal.Sandbox. An image has its own variables, flags and configuration file."""
    successor = sandbox.successor
    if not successor:
        return next_environment(service)
    environment = _complete(successor.environ, successor.args, successor.directory)
    if successor.config_file:
        copy = sandbox.copy(successor.config_file, os.path.basename(successor.config_file))
        environment[CONFIG_PATH] = runtime().layout.server_path(copy)
    return environment


def _complete(environment, arguments, directory):
    # type: (Dict[str, str], List[str], str) -> Dict[str, str]
    found = {
        name: value
        for name, value in environment.items()
        if name.startswith((PREFIX, "VAULT_")) or name in ("HOME", "USER")
    }
    for argument, following in zip(arguments, arguments[1:] + ["-"]):
        key, equals, value = argument.partition("=")
        if key.startswith("--"):
            found[variable(key[2:])] = (
                value if equals else "true" if following.startswith("-") or following == "run" else following
            )
    return dict(found, PWD=directory, **{CONFIG_PATH: os.path.join(directory, found.get(CONFIG_PATH, ""))})


def config_files(environment):
    # type: (Dict[str, str]) -> List[str]
    """Return the files that the server looks for, in order. None need exist."""
    path = environment[CONFIG_PATH]
    is_file = path.lower().endswith(tuple(os.path.splitext(name)[1] for name in CONFIG_NAMES))
    return [
        runtime().layout.host_path(one)
        for one in ([path] if is_file else [os.path.join(path, name) for name in CONFIG_NAMES])
    ]


def read(program, environment, account):
    # type: (str, Dict[str, str], Any) -> Dict[str, str]
    """Return the settings that a binary takes from an environment and the file that it names, with absolute paths."""
    printed = account.run([program, "print-config"], environment)
    found = parse(to_native(printed.out))
    if printed.rc or "bolt-path" not in found:
        # Its message can quote a secret.
        remedy = "run influxd print-config on the node, with this version's binary, as the service's user and with its environment"
        raise FleetError("influxd cannot print its settings", remedy=remedy)
    found["sqlite-path"] = found.get("sqlite-path") or os.path.join(
        os.path.dirname(found["bolt-path"]), "influxd.sqlite"
    )
    return dict(
        found,
        **{key: os.path.normpath(os.path.join(environment["PWD"], found[key])) for key in PATHS if found.get(key)}
    )


def defaults(program, account):
    # type: (str, Any) -> Dict[str, str]
    return read(program, {CONFIG_PATH: os.path.join(os.sep, "nonexistent"), "PWD": os.sep}, account)


def parse(text):
    # type: (str) -> Dict[str, str]
    """Parse the flat YAML that influxd prints. The indented lines of feature-flags join its value."""
    lines = [_LINE.match(line) for line in re.sub(r"\n +", " ", text).splitlines()]
    return {one.group(1): _unquoted(*one.groups("")[1:]) for one in lines if one and one.group(1) != "key-name"}


def _unquoted(double, single, plain):
    # type: (str, str, str) -> str
    """The escapes of YAML for backslashes, quotation marks and code points are those of Python."""
    unescaped = re.sub(
        r"(?:\\[ -~][0-9A-F]*)+", lambda found: to_native(codecs.decode(found.group(), "unicode_escape")), double
    )
    return unescaped or single.replace("''", "'") or plain


def summary(settings):
    # type: (Dict[str, str]) -> Dict[str, Any]
    """Return the paths, and the HTTP API as a local client reaches it."""
    host, _colon, port = settings["http-bind-address"].rpartition(":")
    if not port.isdigit():
        raise FleetError("http-bind-address is {0!r}".format(settings["http-bind-address"]), "a host and a port number")
    host = "127.0.0.1" if host in ("", "0.0.0.0", "[::]") else host
    on_host = runtime().layout.host_path
    return {
        "http": {
            "host": host.strip("[]"),
            "port": int(port),
            "address": "{0}:{1}".format(host, port),
            "https": bool(settings.get("tls-cert") and settings.get("tls-key")),
            "certificate": on_host(settings.get("tls-cert", "")),
            "key": on_host(settings.get("tls-key", "")),
        },
        "bolt_path": on_host(settings["bolt-path"]),
        "sqlite_path": on_host(settings["sqlite-path"]),
        "data_dir": on_host(os.path.join(settings["engine-path"], "data")),
        "wal_dir": on_host(os.path.join(settings["engine-path"], "wal")),
    }
