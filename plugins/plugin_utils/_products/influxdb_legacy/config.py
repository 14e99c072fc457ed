# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses and checks the configuration of InfluxDB 0.7 and 0.8, and derives one that keeps clients out.

The file is read as the server reads it (configuration/configuration.go in v0.7.3 and v0.8.3): keys ignore their case,
and omitted settings are empty, 0 or false. No port has a default. A setting of the wrong type raises FleetError, but
only the settings that are used here are checked.

The derived configuration is parsed again, and is refused unless the API and the inputs are its only changed settings.
"""

from __future__ import annotations

import posixpath
from collections.abc import Iterator, Mapping, MutableMapping
from typing import Any, NamedTuple

from ....module_utils._errors import FleetError
from ..._node.checks import finding
from ..._records import Finding
from ..._toml import TomlEditor, parse, source_text, unwrap

_TYPE_NAMES = {bool: "true or false", int: "a whole number", str: "text in quotes", list: "a list", dict: "a section"}
_PLUGINS = ("graphite", "udp", "udp_servers")
"""The input plugins of the versions that a migration runs. collectd came later; see inputs.py."""
_DIRECTORY_LABELS = {"storage_dir": "[storage] dir", "raft_dir": "[raft] dir", "wal_dir": "[wal] dir"}
_HIGHEST_PORT = 65535
_UNNAMED = "The configuration"
"""Stands for the path in errors about a text."""


class _Port(NamedTuple):
    setting: str
    number: int


class _Table:
    """A section with case-insensitive keys, as in the server."""

    def __init__(self, name: str, values: Mapping[str, Any]) -> None:
        self.name = name
        self._values = {key.lower(): value for key, value in values.items()}

    def __contains__(self, key: str) -> bool:
        return key in self._values

    def text(self, key: str) -> str:
        return str(self._get(key, str))

    def number(self, key: str) -> int:
        return int(self._get(key, int))

    def port(self, key: str) -> int | None:
        """Return the port, or None if it is disabled."""
        number = self.number(key)
        return number if number > 0 else None

    def flag(self, key: str) -> bool:
        return bool(self._get(key, bool))

    def texts(self, key: str) -> list[str]:
        values: list[Any] = self._get(key, list)
        if not all(isinstance(value, str) for value in values):
            raise self._wrong_type(key, "a list of strings")
        return values

    def table(self, key: str) -> _Table:
        name = f"{self.name}.{key}" if self.name else key
        return _Table(name, self._get(key, dict))

    def tables(self, key: str) -> list[_Table]:
        """Return the sections of a name that may be there once, as [NAME], or many times, as [[NAME]]."""
        if not isinstance(self._values.get(key), list):
            return [self.table(key)]
        # Each entry is read as if it were the only [NAME], which also checks its type.
        return [_Table(self.name, {key: entry}).table(key) for entry in self._values[key]]

    def _get(self, key: str, kind: type) -> Any:
        """Return a value of this type. An omitted one is the type's empty value."""
        value = self._values.get(key, kind())
        is_flag_for_number = kind is int and isinstance(value, bool)  # in Python, a bool is an int
        if not isinstance(value, kind) or is_flag_for_number:
            raise self._wrong_type(key, _TYPE_NAMES[kind])
        return value

    def _wrong_type(self, key: str, expected: str) -> FleetError:
        label = f"[{self.name}] {key}" if self.name else key
        remedy = "correct it; InfluxDB does not start with it"
        return FleetError(f"{label} is not {expected}", remedy=remedy, reason="configuration")


def _read(text: str, path: str) -> _Table:
    return _Table("", unwrap(parse(text, path)))


def settings(text: str, path: str) -> dict[str, Any]:
    """Return the effective settings of a configuration file. path names it in errors.

    api              port, ssl_port, ssl_cert and bind_address. HTTPS needs a certificate, so ssl_port and ssl_cert are
                     None without one; ssl_port is also None where the system chooses the port. A bind_address of ""
                     means every address, as 0.0.0.0 does.
    ports            raft, protobuf and admin. Any port is None where none is set.
    storage_dir, raft_dir, wal_dir, log_file
                     as written, "" where not set. Relative paths start at the server's working directory.
    data_dir         the common parent of db and raft, None for any other layout.
    max_open_shards  0 for no limit.
    log_level        debug, info, warn or error; any other word is debug for the server.
    seed_servers     HOST:PORT of raft.
    hostname         "" for the machine's host name.
    listeners        the input plugins that are enabled, of graphite, udp and udp_servers.
    sharding         see _sharding(); None where the file has no such section, as in 0.8.

    Raises FleetError if the server would not start with it.
    """
    file = _read(text, path)
    level = file.table("logging").text("level")
    storage_dir = file.table("storage").text("dir")
    raft_dir = file.table("raft").text("dir")
    return {
        "path": path,
        "api": _api(file),
        "storage_dir": storage_dir,
        "raft_dir": raft_dir,
        "data_dir": _data_dir(storage_dir, raft_dir),
        "max_open_shards": _max_open_shards(file),
        "wal_dir": file.table("wal").text("dir"),
        "log_file": file.table("logging").text("file"),
        "log_level": level if level in ("info", "warn", "error") else "debug",
        "seed_servers": file.table("cluster").texts("seed-servers"),
        "hostname": file.text("hostname"),
        "ports": {
            "raft": file.table("raft").port("port"),
            "protobuf": file.table("cluster").port("protobuf_port"),
            "admin": file.table("admin").port("port"),
        },
        "listeners": _listeners(file),
        "sharding": _sharding(file.table("sharding")) if "sharding" in file else None,
    }


def _api(file: _Table) -> dict[str, Any]:
    api = file.table("api")
    certificate = api.text("ssl-cert") or None
    return {
        "port": api.port("port"),
        "ssl_port": api.port("ssl-port") if certificate else None,
        "ssl_cert": certificate,
        "bind_address": file.text("bind-address"),
    }


def is_https_only(api: Mapping[str, Any]) -> bool:
    return api["port"] is None and api["ssl_port"] is not None


def _max_open_shards(file: _Table) -> int:
    limit = file.table("storage").number("max-open-shards")
    if not limit:
        limit = file.table("leveldb").number("max-open-shards")
    return max(0, limit)


def _listeners(file: _Table) -> list[str]:
    plugins = file.table("input_plugins")
    enabled = []
    for name in _PLUGINS:
        if any(table.flag("enabled") for table in plugins.tables(name)):
            enabled.append(name)
    return enabled


def inputs(text: str, path: str) -> list[dict[str, Any]]:
    """Return the input plugins that have a port and a database, enabled or not.

    address is the plugin's own, and default_address the server's bind-address.
    """
    file = _read(text, path)
    plugins = file.table("input_plugins")
    usable_inputs = []
    for name in (*_PLUGINS, "collectd"):
        for table in plugins.tables(name):
            if not table.port("port") or not table.text("database"):
                continue
            usable_inputs.append(
                {
                    "plugin": name,
                    "enabled": table.flag("enabled"),
                    "port": table.number("port"),
                    "udp": name != "graphite" or table.flag("udp_enabled"),
                    "address": table.text("address"),
                    "default_address": file.text("bind-address"),
                }
            )
    return usable_inputs


def _sharding(table: _Table) -> dict[str, Any]:
    """Return 0.7's [sharding], with its defaults.

    replication_factor     the number of replicas.
    short_term, long_term  each with duration (such as 7d) and split (the number of shards for each duration).
    split_random           the expressions of both.
    """
    short = table.table("short-term")
    long = table.table("long-term")
    return {
        "replication_factor": table.number("replication-factor") or 1,
        "short_term": {"duration": short.text("duration") or "7d", "split": short.number("split") or 1},
        "long_term": {"duration": long.text("duration") or "30d", "split": long.number("split") or 1},
        "split_random": [regex for regex in (short.text("split-random"), long.text("split-random")) if regex],
    }


DEFAULT_SHARDING = _sharding(_Table("sharding", {}))
"""0.7's default sharding."""


def _data_dir(storage_dir: str, raft_dir: str) -> str | None:
    """Return DIRECTORY if these are DIRECTORY/db and DIRECTORY/raft, or else None."""
    directory, name = posixpath.split(posixpath.normpath(storage_dir))
    if name == "db" and posixpath.normpath(raft_dir) == posixpath.join(directory, "raft"):
        return directory
    return None


def check_settings(settings: Mapping[str, Any]) -> list[Finding]:
    """Return the findings about settings that prevent the migration or behave differently in 0.8."""
    return [*_check_paths(settings), *_check_log(settings), *_check_api(settings), *_check_sharding(settings)]


def _check_paths(settings: Mapping[str, Any]) -> Iterator[Finding]:
    remedy = "stop InfluxDB, move its data to DATA/db and DATA/raft, configure their absolute paths, and start it again"
    relative = []
    for key, label in _DIRECTORY_LABELS.items():
        if not settings[key].startswith("/"):
            relative.append(f"{label} is {settings[key]!r}")
    if relative:
        yield finding("layout", "error", f"In {settings['path']}, {', '.join(relative)}: not an absolute path", remedy)
    elif settings["data_dir"] is None:
        layout = f"[storage] dir is {settings['storage_dir']}, [raft] dir is {settings['raft_dir']}"
        yield finding("layout", "error", f"In {settings['path']}, {layout}: not db and raft in one directory", remedy)


def _check_log(settings: Mapping[str, Any]) -> Iterator[Finding]:
    why = "the migration is verified from the log"
    if not settings["log_file"].startswith("/"):
        message = f"[logging] file of {settings['path']} is {settings['log_file']!r}, not an absolute path, and {why}"
        yield finding("log-file", "error", message, "set file in [logging] to an absolute path and restart InfluxDB")
    if settings["log_level"] not in ("debug", "info"):
        message = f"[logging] level of {settings['path']} is {settings['log_level']}, and {why} at level info"
        yield finding("log-level", "error", message, 'set level = "info" in [logging] and restart InfluxDB')


def _check_api(settings: Mapping[str, Any]) -> Iterator[Finding]:
    api = settings["api"]
    if api["port"] is None and api["ssl_port"] is None:
        message = f"[api] of {settings['path']} sets neither port nor ssl-port with ssl-cert, so the API is disabled"
        yield finding("api-off", "error", message, "set port in [api] and restart InfluxDB")


def _check_sharding(settings: Mapping[str, Any]) -> Iterator[Finding]:
    sharding = settings["sharding"] or DEFAULT_SHARDING
    if sharding["split_random"]:
        expressions = " or ".join(sharding["split_random"])
        message = f"Series that match {expressions} are spread over several shards at random, which 0.8 cannot do"
        remedy = "check that a single server can handle the writes to each of these series"
        yield finding("split-random", "warning", message, remedy)


def quiet(text: str, port: int) -> str:
    """Return the configuration with the API on one other port, and without input plugins. Comments stay.

    That port has HTTPS if the server has no plain HTTP.
    A write before the shard spaces exist creates a space "default", whose points become invisible once newer spaces
    shadow it. The raft and protobuf ports stay, because cluster members need them.
    Raises FleetError for an invalid or used port.
    """
    before = settings(text, _UNNAMED)
    file = _read(text, _UNNAMED)
    editor = TomlEditor(text)
    _require_free_port(file, port)

    if is_https_only(before["api"]):
        editor.put("api", "ssl-port", str(port))
        expected_api = {**before["api"], "ssl_port": port}
    else:
        editor.put("api", "port", str(port))
        if "ssl-port" in file.table("api"):
            editor.put("api", "ssl-port", "0")
        if "ssl-cert" in file.table("api"):
            editor.put("api", "ssl-cert", '""')
        expected_api = {**before["api"], "port": port, "ssl_port": None, "ssl_cert": None}
    quiet_text = _without_listeners(str(editor))

    expected = {**before, "api": expected_api, "listeners": []}
    if settings(quiet_text, _UNNAMED) != expected:
        raise FleetError(
            "The configuration cannot be changed to keep clients out",
            "a file that sets each key once",
            "check whether [api] has one key in two spellings, such as port and Port",
            reason="configuration",
        )
    return quiet_text


def _require_free_port(file: _Table, port: int) -> None:
    used_by = [other.setting for other in _other_ports(file) if other.number == port]
    if used_by:
        problem = f"{port} is the port of {', '.join(used_by)}"
    elif not 0 < port <= _HIGHEST_PORT:
        problem = f"{port} is not a valid port"
    else:
        return
    raise FleetError(problem, "a port from 1 to 65535 that nothing else uses", "choose another one", reason="port")


def _other_ports(file: _Table) -> Iterator[_Port]:
    """Yield the configured ports except the one that quiet() moves. Clients may also send to a disabled one."""
    plugins = file.table("input_plugins")
    tables = [file.table("admin"), file.table("raft")]
    for name in _PLUGINS:
        tables += plugins.tables(name)
    for table in tables:
        yield _Port(f"[{table.name}] port", table.number("port"))
    yield _Port("[cluster] protobuf_port", file.table("cluster").number("protobuf_port"))
    if not is_https_only(_api(file)):
        yield _Port("[api] ssl-port", file.table("api").number("ssl-port"))


def _without_listeners(text: str) -> str:
    document = parse(text, _UNNAMED)
    for name, section in document.items():
        if name.lower() == "input_plugins":
            _disable(section)
    return source_text(document)


def _disable(value: Any) -> None:
    """Set enabled to false in a section, and in all below it. Any other TOML value is left alone."""
    if isinstance(value, list):
        for entry in value:
            _disable(entry)
    elif isinstance(value, MutableMapping):
        for key in list(value):
            if key.lower() == "enabled":
                value[key] = False
            else:
                _disable(value[key])
