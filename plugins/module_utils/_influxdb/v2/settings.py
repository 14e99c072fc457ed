# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The effective settings of InfluxDB 2, as its own binary prints them.

The server takes settings from flags, variables and a file. Here an *environment* holds all three: the variables, each
flag as the variable of its setting, the path of the configuration in CONFIG_PATH, and the working directory in PWD.
It configures any influxd like the server. It may hold secrets.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import codecs
import json
import os
import re

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import procfs
from ..._runtime.current import runtime
from ..server import config_file
from ..server.settings import text_of

PREFIX = "INFLUXD_"
CONFIG_PATH = PREFIX + "CONFIG_PATH"
CONFIG_NAMES = ("config.json", "config.toml", "config.yaml", "config.yml")
"""The server takes the first of these that a configuration directory has."""
START_SCRIPT = "influxd-systemd-start.sh"
PATHS = ("bolt-path", "sqlite-path", "engine-path", "tls-cert", "tls-key")
SETTING_VARIABLE = re.compile(
    PREFIX
    + "(ASSETS|BOLT|CONFIG|E2E|ENGINE|FEATURE|FLUX|HARDENING|HTTP|INFLUXQL|INSTANCE|LOG|METRICS|NATS|NO|OVERWRITE|PID"
    "|PPROF|QUERY|REPORTING|SECRET|SESSION|SQLITE|STORAGE|STORE|STRONG|TEMPLATE|TESTING|TLS|TRACING|UI|USE|VAULT)(_|$)"
)
"""Matches the variables of settings by their first word, while no binary is at hand.

Others, such as INFLUXD_OPTS, have no effect.
"""
_LINE = re.compile(r"""["']?([\w.-]+)["']?[ \t]*:(?:[ \t]+(?:"(.*?)"|'(.*?)'|([^#].*?))??)?(?:[ \t]+#.*|[ \t]*)$""")
"""A key of YAML, its value in double quotes, in single quotes or in none, and a comment."""
_NO_SETTING = re.compile(r"\s*(#|$)|---|\.\.\.|%|- ")
"""A comment, a mark of the document, or an item of a list."""
_TRUE = ("1", "t", "true")
_ESCAPES = re.compile(r"(?:\\[ -~][0-9A-F]*)+")


def variable(key):
    # type: (str) -> str
    """Return the variable of a setting: INFLUXD_BOLT_PATH for bolt-path."""
    return PREFIX + key.upper().replace("-", "_")


def running_environment(pid):
    # type: (t.Any) -> dict[str, str]
    """Return the environment of a running influxd."""
    try:
        variables = procfs.inspect(pid, "environ", procfs.variables)
        directory = procfs.inspect(pid, "cwd", os.readlink)
    except EnvironmentError as error:
        raise FleetError("The environment of influxd cannot be read: {0}".format(error))
    return complete(variables, procfs.command_line(pid), directory)


def next_environment(service):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the environment of the service's next start."""
    command = (service["exec"] or "").split()
    unit_variables = runtime().next_variables(service["name"], service["environment_files"])
    if not service["pid"]:
        return complete(unit_variables, command, os.sep)

    running = running_environment(service["pid"])
    is_standard_start = bool(command) and os.path.basename(command[0]) in ("influxd", START_SCRIPT)
    if not is_standard_start:
        # A custom script may set variables that the unit lacks. Otherwise they are gone after a restart.
        return running
    return complete(unit_variables, procfs.command_line(service["pid"]), running["PWD"])


def sandbox_environment(service, sandbox):
    # type: (dict[str, t.Any], t.Any) -> dict[str, str]
    """Return the environment with which the version in a rehearsal.Sandbox would start as the service."""
    successor = sandbox.successor
    if not successor:
        return next_environment(service)
    # An image has its own variables, flags and configuration file.
    environment = complete(successor.environ, successor.args, successor.directory)
    if successor.config_file:
        copy = sandbox.copy(successor.config_file, os.path.basename(successor.config_file))
        environment[CONFIG_PATH] = runtime().layout.server_path(copy)
    return environment


def complete(variables, arguments, directory):
    # type: (dict[str, str], list[str], str) -> dict[str, str]
    """Return the environment for the variables, the command line and the working directory of a process."""
    environment = {
        name: value
        for name, value in variables.items()
        if name.startswith((PREFIX, "VAULT_")) or name in ("HOME", "USER")
    }
    environment.update(_flag_variables(arguments))
    environment["PWD"] = directory
    environment[CONFIG_PATH] = os.path.join(directory, environment.get(CONFIG_PATH, ""))
    return environment


def _flag_variables(arguments):
    # type: (list[str]) -> dict[str, str]
    """Return each --flag of a command line as the variable of its setting. A flag without a value is "true"."""
    variables = {}
    # The end of the line counts like another flag.
    for argument, following in zip(arguments, arguments[1:] + ["-"]):
        if not argument.startswith("--"):
            continue
        key, equals, value = argument[2:].partition("=")
        if equals:
            variables[variable(key)] = value
        elif following.startswith("-") or following == "run":  # the subcommand
            variables[variable(key)] = "true"
        else:
            variables[variable(key)] = following
    return variables


def config_files(environment):
    # type: (dict[str, str]) -> list[str]
    """Return the files that the server looks for, in order, as paths on the host. None need exist."""
    config_path = environment[CONFIG_PATH]
    extensions = tuple(os.path.splitext(name)[1] for name in CONFIG_NAMES)
    if config_path.lower().endswith(extensions):
        candidates = [config_path]
    else:
        candidates = [os.path.join(config_path, name) for name in CONFIG_NAMES]
    return [runtime().layout.host_path(path) for path in candidates]


def configured_flag(key, environment, path):
    # type: (str, dict[str, str], str) -> t.Optional[bool]
    """Return a boolean setting as the operator has given it, or None if the default applies.

    The installed binary cannot tell: it omits the settings of later versions, and prints a default like any value.
    """
    value = environment.get(variable(key))
    try:
        value = value or configured(path).get(key)
    except FleetError:  # the binary has read the file, so it is beyond this reader
        return None
    if not value:
        return None
    return value.lower() in _TRUE


def configured(path, name=""):
    # type: (str, str) -> dict[str, str]
    """Return the settings in a file, where no binary can print them. Raises FleetError for a line that cannot be read.

    name: the path by which the server knows the file, whose ending decides the format.
    """
    text = config_file.read_text(path)
    ending = os.path.splitext(name or path)[1].lower()
    if ending == ".toml":
        return dict(config_file.tables(text, path)[0].values)
    if ending != ".json" and not text.lstrip().startswith("{"):
        return parse(text, path)
    try:
        return {to_native(key).lower(): text_of(value) for key, value in json.loads(text or "{}").items()}
    except (AttributeError, ValueError) as error:
        raise config_file.unreadable(path, getattr(error, "lineno", 1), "a JSON object")


def read(program, environment, account):
    # type: (str, dict[str, str], t.Any) -> dict[str, str]
    """Return the settings that a binary takes from an environment and the file that it names, with absolute paths.

    account: an object whose run() runs a command as the server's user.
    """
    printed = account.run([program, "print-config"], environment)
    settings = parse(to_native(printed.out))
    if printed.rc or "bolt-path" not in settings:
        # The binary's own message is left out, because it can quote a secret.
        raise FleetError(
            "influxd cannot print its settings",
            remedy="run influxd print-config on the node, with this version's binary, as the service's user and with"
            " its environment",
        )
    if not settings.get("sqlite-path"):
        settings["sqlite-path"] = os.path.join(os.path.dirname(settings["bolt-path"]), "influxd.sqlite")
    for key in PATHS:
        if settings.get(key):
            settings[key] = os.path.normpath(os.path.join(environment["PWD"], settings[key]))
    return settings


def defaults(program, account):
    # type: (str, t.Any) -> dict[str, str]
    """Return the settings that a binary has without any configuration."""
    return read(program, {CONFIG_PATH: os.path.join(os.sep, "nonexistent"), "PWD": os.sep}, account)


def _statements(text):
    # type: (str) -> list[tuple[int, str]]
    """Return the numbered lines of YAML that begin a setting, each joined with the further lines of its value."""
    statements = []  # type: list[tuple[int, str]]
    margin = 0
    for number, line in enumerate(text.splitlines(), 1):
        if _NO_SETTING.match(line):
            continue
        indentation = len(line) - len(line.lstrip())
        if statements and indentation > margin:
            first_number, beginning = statements.pop()
            statements.append((first_number, beginning + " " + line.strip()))
        else:
            margin = indentation
            statements.append((number, line.strip()))
    return statements


def parse(text, path=""):
    # type: (str, str) -> dict[str, str]
    """Parse the flat YAML of influxd. The indented lines of feature-flags join its value.

    A line that is no setting raises FleetError if the text is that of the file path. Otherwise it is skipped.
    """
    settings = {}
    for number, line in _statements(text):
        match = _LINE.match(line)
        if not match and path:
            raise config_file.unreadable(path, number, "a setting in YAML")
        if not match:
            continue
        key, double_quoted, single_quoted, plain = match.groups("")
        key = key.lower()
        if key == "key-name":  # an option of print-config itself
            continue
        if double_quoted:
            settings[key] = _unescape(double_quoted)
        elif single_quoted:
            settings[key] = single_quoted.replace("''", "'")
        else:
            settings[key] = plain
    return settings


def _unescape(text):
    # type: (str) -> str
    """Resolve the escapes of YAML. Those for backslashes, quotation marks and code points are the same in Python."""
    return _ESCAPES.sub(lambda escapes: to_native(codecs.decode(escapes.group(), "unicode_escape")), text)


def summary(settings):
    # type: (dict[str, str]) -> dict[str, t.Any]
    """Return the paths, and the HTTP API as a local client reaches it."""
    host, _colon, port = settings["http-bind-address"].rpartition(":")
    if not port.isdigit():
        raise FleetError("http-bind-address is {0!r}".format(settings["http-bind-address"]), "a host and a port number")
    if host in ("", "0.0.0.0", "[::]"):
        host = "127.0.0.1"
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
