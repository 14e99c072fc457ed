# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses and checks the configuration of InfluxDB 0.7 and 0.8, and derives one that keeps clients out.

Omitted settings are empty, 0 or false (configuration/configuration.go in v0.7.3 and v0.8.3). No port has a default.
"""

from __future__ import annotations

import posixpath
from collections.abc import Iterator, Mapping, MutableMapping
from typing import Any

from ....module_utils._errors import FleetError
from ..._node.checks import finding
from ..._records import Finding
from ..._toml import TomlEditor, parse, source_text, unwrap

_KINDS = {bool: "true or false", int: "a whole number", str: "text in quotes", list: "a list", dict: "a section"}
_PLUGINS = ("graphite", "udp", "udp_servers")
_PATHS = {"storage_dir": "[storage] dir", "raft_dir": "[raft] dir", "wal_dir": "[wal] dir"}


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
            raise _wrong_type(self._where(key), "a list of strings")
        return values

    def table(self, key: str) -> _Table:
        return _Table(f"{self.name}.{key}".lstrip("."), self._get(key, dict))

    def tables(self, key: str) -> list[_Table]:
        """Return the sections of a name that may be there once, as [NAME], or many times, as [[NAME]]."""
        if not isinstance(self._values.get(key), list):
            return [self.table(key)]
        return [_Table(self.name, {key: entry}).table(key) for entry in self._values[key]]

    def _get(self, key: str, kind: type) -> Any:
        value = self._values.get(key, kind())
        if not isinstance(value, kind) or (kind is int and isinstance(value, bool)):
            raise _wrong_type(self._where(key), _KINDS[kind])
        return value

    def _where(self, key: str) -> str:
        return f"[{self.name}] {key}" if self.name else key


def _wrong_type(where: str, expected: str) -> FleetError:
    return FleetError(
        f"{where} is not {expected}", None, "correct it; InfluxDB does not start with it", reason="configuration"
    )


def _read(text: str, path: str) -> _Table:
    return _Table("", unwrap(parse(text, path)))


def settings(text: str, path: str) -> dict[str, Any]:
    """Return the effective settings. text is its configuration file, path names it in errors.

    api: port; ssl_port and ssl_cert, both None unless there is a certificate, which HTTPS needs, and
    ssl_port None where the system chooses the port; bind_address, where "" means every address, as 0.0.0.0 does.
    ports: raft, protobuf and admin. A port is None where none is set.
    storage_dir, raft_dir, wal_dir, log_file: as written, "" where not set; relative paths start at the server's working directory.
    data_dir: the common parent of db and raft, None for any other layout.
    max_open_shards: 0 for no limit.
    log_level: debug, info, warn or error; any other word is debug for the server.
    seed_servers: HOST:PORT of raft; hostname: "" for the machine's host name.
    listeners: the input plugins that are enabled, of graphite, udp and udp_servers.
    sharding: replication_factor (replicas), short_term and long_term, each with duration (such as 7d) and split (shards for each
    duration), and split_random, the expressions of both; None where the file has no such section, as in 0.8.

    Raises FleetError if the server would not start with it.
    """
    file = _read(text, path)
    level = file.table("logging").text("level")
    storage_dir, raft_dir = file.table("storage").text("dir"), file.table("raft").text("dir")
    return {
        "path": path,
        "api": _api(file),
        "storage_dir": storage_dir,
        "raft_dir": raft_dir,
        "data_dir": _data_dir(storage_dir, raft_dir),
        "max_open_shards": max(
            0, file.table("storage").number("max-open-shards") or file.table("leveldb").number("max-open-shards")
        ),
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


def _listeners(file: _Table) -> list[str]:
    plugins = file.table("input_plugins")
    return [name for name in _PLUGINS if any(table.flag("enabled") for table in plugins.tables(name))]


def inputs(text: str, path: str) -> list[dict[str, Any]]:
    """Return the input plugins that have a port and a database, enabled or not. default_address is the server's bind-address."""
    file = _read(text, path)
    plugins = file.table("input_plugins")
    return [
        {
            "plugin": name,
            "enabled": table.flag("enabled"),
            "port": table.number("port"),
            "udp": name != "graphite" or table.flag("udp_enabled"),
            "address": table.text("address"),
            "default_address": file.text("bind-address"),
        }
        for name in (*_PLUGINS, "collectd")
        for table in plugins.tables(name)
        if table.port("port") and table.text("database")
    ]


def _sharding(table: _Table) -> dict[str, Any]:
    short, long = table.table("short-term"), table.table("long-term")
    return {
        "replication_factor": table.number("replication-factor") or 1,
        "short_term": {"duration": short.text("duration") or "7d", "split": short.number("split") or 1},
        "long_term": {"duration": long.text("duration") or "30d", "split": long.number("split") or 1},
        "split_random": [regex for regex in (short.text("split-random"), long.text("split-random")) if regex],
    }


DEFAULT_SHARDING = _sharding(_Table("sharding", {}))
"""0.7's default sharding."""


def _data_dir(storage_dir: str, raft_dir: str) -> str | None:
    directory = posixpath.dirname(posixpath.normpath(storage_dir))
    wanted = [posixpath.join(directory, name) for name in ("db", "raft")]
    return directory if [posixpath.normpath(path) for path in (storage_dir, raft_dir)] == wanted else None


def check_settings(settings: Mapping[str, Any]) -> list[Finding]:
    """Return the findings about settings that prevent the migration or behave differently in 0.8."""
    return [*_check_paths(settings), *_check_log(settings), *_check_api(settings), *_check_sharding(settings)]


def _check_paths(settings: Mapping[str, Any]) -> Iterator[Finding]:
    remedy = "stop InfluxDB, move its data to DATA/db and DATA/raft, configure their absolute paths, and start it again"
    relative = [f"{where} is {settings[key]!r}" for key, where in _PATHS.items() if not settings[key].startswith("/")]
    if relative:
        yield finding("layout", "error", f"In {settings['path']}, {', '.join(relative)}: not an absolute path", remedy)
    elif settings["data_dir"] is None:
        found = f"[storage] dir is {settings['storage_dir']}, [raft] dir is {settings['raft_dir']}"
        yield finding("layout", "error", f"In {settings['path']}, {found}: not db and raft in one directory", remedy)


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
    elif api["port"] is None:
        message = (
            "InfluxDB uses HTTPS only, but listens on an unencrypted temporary port while the shard spaces are created"
        )
        yield finding("ssl-only", "warning", message, "block influxdb_legacy_quiet_port in the firewall")


def _check_sharding(settings: Mapping[str, Any]) -> Iterator[Finding]:
    spread = (settings["sharding"] or DEFAULT_SHARDING)["split_random"]
    if spread:
        message = (
            f"Series that match {' or '.join(spread)} are spread over several shards at random, which 0.8 cannot do"
        )
        remedy = "check that a single server can handle the writes to each of these series"
        yield finding("split-random", "warning", message, remedy)


def quiet(text: str, port: int) -> str:
    """Return the configuration with the API on another port, and without HTTPS and input plugins. Comments are preserved.

    A write before the shard spaces exist creates a space "default", whose points become invisible once newer spaces shadow it. The
    raft and protobuf ports stay, because cluster members need them. Raises FleetError for an invalid or used port.
    """
    what = "The configuration"
    before, file, sheet = settings(text, what), _read(text, what), TomlEditor(text)
    _refuse_port(file, port)
    sheet.put("api", "port", str(port))
    for key, off in (("ssl-port", "0"), ("ssl-cert", '""')):
        if key in file.table("api"):
            sheet.put("api", key, off)
    result = _without_listeners(str(sheet))
    api = {**before["api"], "port": port, "ssl_port": None, "ssl_cert": None}
    if settings(result, what) != {**before, "api": api, "listeners": []}:
        raise FleetError(
            "The configuration cannot be changed to keep clients out",
            "a file that sets each key once",
            "check whether [api] has one key in two spellings, such as port and Port",
            reason="configuration",
        )
    return result


def _refuse_port(file: _Table, port: int) -> None:
    names = [where for where, other in _other_ports(file) if other == port]
    if names or not 0 < port < 65536:
        raise FleetError(
            f"{port} is the port of {', '.join(names)}" if names else f"{port} is not a valid port",
            "a port from 1 to 65535 that nothing else uses",
            "choose another one",
            reason="port",
        )


def _other_ports(file: _Table) -> Iterator[tuple[str, int]]:
    """Yield every configured port except the API's. Clients may also send to a disabled one."""
    plugins = file.table("input_plugins")
    tables = [file.table("admin"), file.table("raft"), *(one for name in _PLUGINS for one in plugins.tables(name))]
    yield from ((f"[{table.name}] port", table.number("port")) for table in tables)
    yield "[cluster] protobuf_port", file.table("cluster").number("protobuf_port")
    yield "[api] ssl-port", file.table("api").number("ssl-port")


def _without_listeners(text: str) -> str:
    document = parse(text, "The configuration")
    for section, plugins in document.items():
        if section.lower() == "input_plugins":
            _disable(plugins)
    return source_text(document)


def _disable(item: Any) -> None:
    """Set enabled to false in a section, and in all below it."""
    if isinstance(item, list):
        for entry in item:
            _disable(entry)
    elif isinstance(item, MutableMapping):
        for key in list(item):
            if key.lower() == "enabled":
                item[key] = False
            else:
                _disable(item[key])
