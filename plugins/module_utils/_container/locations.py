# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks a server's process where it keeps its data, which configuration it reads, and where it listens.

The running server and a test server of another image are asked in the same way, so no image's conventions are modelled here.
InfluxDB prints its effective settings. CouchDB has its system databases open, and its node name among its arguments.
Paths are the container's, with links resolved.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re

from .._errors import FleetError
from .._host import procfs
from .._runtime import view
from .._runtime.container import DEFAULT_CONFIG
from .._runtime.successor import Start

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Place = collections.namedtuple("Place", ["label", "section", "key", "variable"])
"""A setting of InfluxDB that names a path."""
PLACES = {
    "influxdb": [
        Place("metadata", "meta", "dir", "INFLUXDB_META_DIR"),
        Place("shards", "data", "dir", "INFLUXDB_DATA_DIR"),
        Place("WAL", "data", "wal-dir", "INFLUXDB_DATA_WAL_DIR"),
    ],
    "influxdb2": [
        Place("metadata", "", "bolt-path", "INFLUXD_BOLT_PATH"),
        Place("shards", "", "engine-path", "INFLUXD_ENGINE_PATH"),
        Place("SQLite database", "", "sqlite-path", "INFLUXD_SQLITE_PATH"),
    ],
}
CONFIG_VARIABLES = {"influxdb": "INFLUXDB_CONFIG_PATH", "influxdb2": "INFLUXD_CONFIG_PATH"}
V2_CONFIG_NAMES = ("config.json", "config.toml", "config.yaml", "config.yml")
COUCHDB_LOCAL_D = "/opt/couchdb/etc/local.d"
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
    # type: (int) -> Dict[int, bool]
    """Return the TCP ports on which a process listens, and for each whether other hosts can connect."""
    own = set((procfs.try_inspect(pid, "fd", procfs.descriptors) or {}).values())
    ports = {}  # type: Dict[int, bool]
    for table in ("tcp", "tcp6"):
        for name, (address, port) in procfs.sockets(procfs.read_text("/proc/{0}/net/{1}".format(pid, table))).items():
            if name in own:
                ports[port] = ports.get(port, False) or not LOOPBACK.match(address)
    return ports


def ask(package, pid, run):
    # type: (str, int, Callable[[List[str], Dict[str, str]], Any]) -> Locations
    """Describe a server. run(argv, environ) runs a command beside it, as its user. Raises FleetError if the answer is incomplete."""
    try:
        environ = procfs.inspect(pid, "environ", procfs.variables)
        start = Start(environ, procfs.command_line(pid), procfs.inspect(pid, "cwd", os.readlink), "")
        if package == "couchdb":
            return _ask_couchdb(pid, start)
    except EnvironmentError as error:
        raise FleetError("its process cannot be inspected: {0}".format(error.strerror))
    return _ask_influxdb(package, pid, start, run)


def read_config(pid, start):
    # type: (int, Start) -> bytes
    """Return the content of a server's configuration file."""
    if not start.config:
        return b""
    with open(view.inside(_root(pid), start.config), "rb") as source:
        return source.read(view.MAX_BYTES)


def _root(pid):
    # type: (int) -> str
    return "/proc/{0}/root".format(pid)


def _resolved(pid, start, path):
    # type: (int, Start, str) -> str
    return str(view.inside(_root(pid), os.path.join(start.directory, path))[len(_root(pid)) :])


def _config_candidates(package, start):
    # type: (str, Start) -> List[str]
    """Return the files of which InfluxDB reads the first that exists."""
    named = start.environ.get(CONFIG_VARIABLES[package], "")
    if package == "influxdb2":
        return [named] + [os.path.join(named, name) for name in V2_CONFIG_NAMES]
    named = procfs.flag_value(start.args, "config") or named
    if named:
        return [named]
    return [os.path.join(start.environ.get("HOME", "/"), ".influxdb/influxdb.conf"), DEFAULT_CONFIG]


def _ask_influxdb(package, pid, start, run):
    # type: (str, int, Start, Callable[[List[str], Dict[str, str]], Any]) -> Locations
    for candidate in _config_candidates(package, start):
        if os.path.isfile(_root(pid) + _resolved(pid, start, candidate)):
            start = start._replace(config=os.path.normpath(os.path.join(start.directory, candidate)))
            break

    command = "print-config" if package == "influxdb2" else "config"
    environ = dict(start.environ)
    environ[CONFIG_VARIABLES[package]] = start.config or (start.directory if package == "influxdb2" else os.devnull)
    printed = run(["influxd", command], environ)

    def setting(section, key):
        # type: (str, str) -> str
        return procfs.flag_value(start.args, key) or printed_value(printed.out, section, key)

    paths = {place.label: setting(place.section, place.key) for place in PLACES[package]}
    if package == "influxdb2":
        paths["SQLite database"] = paths["SQLite database"] or os.path.join(
            os.path.dirname(paths["metadata"]), "influxd.sqlite"
        )
        address = setting("", "http-bind-address")
    else:
        address = setting("http", "bind-address")
    port = address.rpartition(":")[2]
    if printed.rc or not all(paths.values()) or not port.isdigit():  # its message can quote a secret
        raise FleetError(
            "influxd {0} does not print its paths and its port (exit code {1})".format(command, printed.rc)
        )

    data = {label: _resolved(pid, start, path) for label, path in paths.items()}
    configuration = []
    if start.config:
        configuration.append(_resolved(pid, start, start.config))
    return Locations(pid, start, procfs.account_of(pid), data, configuration, "", [int(port)])


def printed_value(text, section, key):
    # type: (str, str, str) -> str
    """Return a value from the TOML that 1.x prints or, without a section, from the YAML of 2.x; "" if it is missing."""
    if section:
        text = text.partition("[{0}]\n".format(section))[2].partition("\n[")[0]
    match = re.search(r"(?m)^ *{0}(?: =|:) +(.*)$".format(re.escape(key)), text)
    return match.group(1).strip("\"'") if match else ""


def _ask_couchdb(pid, start):
    # type: (int, Start) -> Locations
    system_databases = [
        path for path in procfs.open_files(pid) if os.path.basename(path) in ("_dbs.couch", "_nodes.couch")
    ]
    if not system_databases:
        raise FleetError("it has not opened _dbs.couch or _nodes.couch")
    data = {"databases": os.path.dirname(system_databases[0])}

    named = []  # type: List[str]
    if "-couch_ini" in start.args:
        for word in start.args[start.args.index("-couch_ini") + 1 :]:
            if word.startswith("-"):
                break
            named.append(word)
    configuration = [_resolved(pid, start, path) for path in named or [COUCHDB_LOCAL_D]]

    node_name = procfs.flag_value(start.args, "name") or procfs.flag_value(start.args, "sname")
    ports = sorted(listeners(pid))
    fixed_ports = [port for port in ports if port < FIRST_RANDOM_PORT]
    return Locations(pid, start, procfs.account_of(pid), data, configuration, node_name, fixed_ports)


def differences(package, layout, running, new):
    # type: (str, Any, Locations, Locations) -> List[Difference]
    """Return what a new server would look for elsewhere. One directory of the host can be mounted at two paths."""
    variables = {place.label: place.variable for place in PLACES.get(package, ())}
    result = []
    for label, path in sorted(running.data.items()):
        if layout.host_path(path) != layout.host_path(new.data[label]):
            result.append(Difference(label, path, new.data[label], variables.get(label, "")))

    # A configuration that is not mounted belongs to the image. The service comparison names the settings that change with it.
    new_files = [layout.host_path(path) for path in new.configuration]
    for path in running.configuration:
        if layout.mount_of(path, "target") and layout.host_path(path) not in new_files:
            result.append(
                Difference(
                    "configuration", path, " ".join(new.configuration) or "none", CONFIG_VARIABLES.get(package, "")
                )
            )

    if running.node_name != new.node_name:
        result.append(Difference("node name", running.node_name or "none", new.node_name or "none", ""))
    return result
