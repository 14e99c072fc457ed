# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out from a server's process where it keeps its data, which configuration it reads, and where it listens.

The running server and a test server of another image are queried in the same way, so no image's conventions are
modelled here. InfluxDB prints its effective settings. CouchDB has its system databases open, and its node name among
its arguments. Paths are the container's, with links resolved. A server that does not show its data is an error.

Only the directories of PATH_SETTINGS and that of CouchDB's system databases are compared.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import procfs
from .._runtime import view
from .._runtime.container import DEFAULT_CONFIG
from .._runtime.layout import Layout  # noqa: F401
from .._runtime.successor import Start

PathSetting = collections.namedtuple("PathSetting", ["label", "section", "key", "variable"])
"""A setting of InfluxDB that names a path."""
PATH_SETTINGS = {
    "influxdb": [
        PathSetting("metadata", "meta", "dir", "INFLUXDB_META_DIR"),
        PathSetting("shards", "data", "dir", "INFLUXDB_DATA_DIR"),
        PathSetting("WAL", "data", "wal-dir", "INFLUXDB_DATA_WAL_DIR"),
    ],
    "influxdb2": [
        PathSetting("metadata", "", "bolt-path", "INFLUXD_BOLT_PATH"),
        PathSetting("shards", "", "engine-path", "INFLUXD_ENGINE_PATH"),
        PathSetting("SQLite database", "", "sqlite-path", "INFLUXD_SQLITE_PATH"),
    ],
}
CONFIG_VARIABLES = {"influxdb": "INFLUXDB_CONFIG_PATH", "influxdb2": "INFLUXD_CONFIG_PATH"}
V2_CONFIG_NAMES = ("config.json", "config.toml", "config.yaml", "config.yml")
COUCHDB_LOCAL_D = "/opt/couchdb/etc/local.d"
COUCHDB_SYSTEM_DATABASES = ("_dbs.couch", "_nodes.couch")
FIRST_RANDOM_PORT = 32768
LOOPBACK = re.compile(r"([0-9A-F]{6}7F|0{16}FFFF0000[0-9A-F]{6}7F|0{24}01000000)\Z")
"""127.0.0.0/8 and ::1, as /proc/net shows them."""

Locations = collections.namedtuple(
    "Locations", ["pid", "start", "account", "data", "configuration", "node_name", "ports"]
)
"""data: a path by label. configuration: the files and directories that it reads. ports: those that clients need."""

Difference = collections.namedtuple("Difference", ["what", "running", "new", "variable"])
"""variable: the one that gives the new image the running value, or ""."""


def listeners(pid):
    # type: (int) -> dict[int, bool]
    """Return the TCP ports on which a process listens, and for each whether other hosts can connect."""
    descriptors = procfs.try_inspect(pid, "fd", procfs.descriptors) or {}
    own_sockets = set(descriptors.values())
    is_open = {}  # type: dict[int, bool]
    for table in ("tcp", "tcp6"):
        sockets = procfs.sockets(procfs.read_text("/proc/{0}/net/{1}".format(pid, table)))
        for name, (address, port) in sockets.items():
            if name in own_sockets:
                is_open[port] = is_open.get(port, False) or not LOOPBACK.match(address)
    return is_open


def query(package, pid, run):
    # type: (str, int, t.Callable[[list[str], dict[str, str]], t.Any]) -> Locations
    """Describe a server, or raise FleetError. run(argv, environ) runs a command beside it, as its user."""
    try:
        environ = procfs.inspect(pid, "environ", procfs.variables)
        args = procfs.command_line(pid)
        directory = procfs.inspect(pid, "cwd", os.readlink)
        start = Start(environ, args, directory, config="")
        if package == "couchdb":
            return _query_couchdb(pid, start)
    except EnvironmentError as error:
        raise FleetError("its process cannot be inspected: {0}".format(error.strerror))
    return _query_influxdb(package, pid, start, run)


def read_config(pid, start):
    # type: (int, Start) -> bytes
    """Return the content of a server's configuration file."""
    if not start.config:
        return b""
    with open(view.inside(view.root_of(pid), start.config), "rb") as source:
        return source.read(view.MAX_BYTES)


def _resolved(pid, start, path):
    # type: (int, Start, str) -> str
    """Return a server's path as an absolute one without links."""
    root = view.root_of(pid)
    host_path = view.inside(root, os.path.join(start.directory, path))
    return str(host_path[len(root) :])


def _config_candidates(package, start):
    # type: (str, Start) -> list[str]
    """Return the files of which InfluxDB reads the first that exists."""
    from_variable = start.environ.get(CONFIG_VARIABLES[package], "")
    if package == "influxdb2":  # it names a file or a directory, by default the working directory
        return [from_variable] + [os.path.join(from_variable, name) for name in V2_CONFIG_NAMES]
    named = procfs.flag_value(start.args, "config") or from_variable
    if named:
        return [named]
    return [os.path.join(start.environ.get("HOME", "/"), ".influxdb/influxdb.conf"), DEFAULT_CONFIG]


def _config_file(package, pid, start):
    # type: (str, int, Start) -> str
    """Return the absolute path of InfluxDB's configuration file, or "" if it has none."""
    for candidate in _config_candidates(package, start):
        if os.path.isfile(view.root_of(pid) + _resolved(pid, start, candidate)):
            return str(os.path.normpath(os.path.join(start.directory, candidate)))
    return ""


def _query_influxdb(package, pid, start, run):
    # type: (str, int, Start, t.Callable[[list[str], dict[str, str]], t.Any]) -> Locations
    """Let influxd print its settings with the server's configuration and variables. The server's flags come first."""
    start = start._replace(config=_config_file(package, pid, start))
    if package == "influxdb2":
        command = "print-config"
        config_path = start.config or start.directory
    else:
        command = "config"
        config_path = start.config or os.devnull
    environ = dict(start.environ)
    environ[CONFIG_VARIABLES[package]] = config_path
    printed = run(["influxd", command], environ)

    def effective(section, key):
        # type: (str, str) -> str
        return procfs.flag_value(start.args, key) or _printed_value(printed.out, section, key)

    paths = {setting.label: effective(setting.section, setting.key) for setting in PATH_SETTINGS[package]}
    if package == "influxdb2":
        if not paths["SQLite database"]:  # by default, it lies beside the bolt file
            paths["SQLite database"] = os.path.join(os.path.dirname(paths["metadata"]), "influxd.sqlite")
        address = effective("", "http-bind-address")
    else:
        address = effective("http", "bind-address")
    port = address.rpartition(":")[2]
    if printed.rc or not all(paths.values()) or not port.isdigit():
        # Its own message is left out, because it can quote a secret.
        problem = "influxd {0} does not print its paths and its port (exit code {1})"
        raise FleetError(problem.format(command, printed.rc))

    data = {label: _resolved(pid, start, path) for label, path in paths.items()}
    configuration = []
    if start.config:
        configuration.append(_resolved(pid, start, start.config))
    return Locations(pid, start, procfs.account_of(pid), data, configuration, node_name="", ports=[int(port)])


def _printed_value(text, section, key):
    # type: (str, str, str) -> str
    """Return a value from the TOML that 1.x prints or, without a section, from the YAML of 2.x; "" if it lacks it."""
    if section:
        after_header = text.partition("[{0}]\n".format(section))[2]
        text = after_header.partition("\n[")[0]
    match = re.search(r"(?m)^ *{0}(?: =|:) +(.*)$".format(re.escape(key)), text)
    return match.group(1).strip("\"'") if match else ""


def _query_couchdb(pid, start):
    # type: (int, Start) -> Locations
    system_databases = [path for path in procfs.open_files(pid) if os.path.basename(path) in COUCHDB_SYSTEM_DATABASES]
    if not system_databases:
        raise FleetError("it has not opened _dbs.couch or _nodes.couch")
    data = {"databases": os.path.dirname(system_databases[0])}
    ini_paths = _couch_ini_arguments(start.args) or [COUCHDB_LOCAL_D]
    configuration = [_resolved(pid, start, path) for path in ini_paths]
    node_name = procfs.flag_value(start.args, "name") or procfs.flag_value(start.args, "sname")
    fixed_ports = [port for port in sorted(listeners(pid)) if port < FIRST_RANDOM_PORT]
    return Locations(pid, start, procfs.account_of(pid), data, configuration, node_name, fixed_ports)


def _couch_ini_arguments(args):
    # type: (list[str]) -> list[str]
    """Return the words between -couch_ini and the next flag."""
    if "-couch_ini" not in args:
        return []
    paths = []
    for word in args[args.index("-couch_ini") + 1 :]:
        if word.startswith("-"):
            break
        paths.append(word)
    return paths


def differences(package, layout, running, new):
    # type: (str, Layout, Locations, Locations) -> list[Difference]
    """Return the data and mounted configuration that a new server would look for elsewhere, and another node name."""
    # Host paths are compared, because one directory of the host can be mounted at two paths.
    variables = {setting.label: setting.variable for setting in PATH_SETTINGS.get(package, ())}
    result = []
    for label, path in sorted(running.data.items()):
        if layout.host_path(path) != layout.host_path(new.data[label]):
            result.append(Difference(label, path, new.data[label], variables.get(label, "")))

    # A configuration that is not mounted belongs to the image. The service comparison names the settings that change
    # with it.
    new_files = [layout.host_path(path) for path in new.configuration]
    for path in running.configuration:
        if layout.mount_of(path, "target") and layout.host_path(path) not in new_files:
            instead = " ".join(new.configuration) or "none"
            result.append(Difference("configuration", path, instead, CONFIG_VARIABLES.get(package, "")))

    if running.node_name != new.node_name:
        result.append(Difference("node name", running.node_name or "none", new.node_name or "none", variable=""))
    return result
