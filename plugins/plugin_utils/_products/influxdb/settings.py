# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Computes the effective settings of influxd from its defaults, configuration file and environment."""

from __future__ import annotations

import ipaddress
import re
import socket
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ....module_utils._errors import FleetError
from ..._toml import MARK, parse, unwrap
from ..._versions import Release, release
from . import keys
from .keys import Place

PACKAGED_PATH = "/etc/influxdb/influxdb.conf"

_OPTION = re.compile(r"""(?:^|[\s"'])--?config(?:=|\s+)["']?(?P<path>[^\s"';]+)""")
_VARIABLE = re.compile(r"\$(?:\{(\w+)\}|(\w+))")
_ADDRESS = re.compile(
    r"(?:\[(?P<bare>[^\[\]]*)\]|(?P<host>[^:\[\]]*)):(?P<port>\+?\d{1,6}|[a-z][a-z0-9-]*)", re.IGNORECASE
)


@dataclass(frozen=True)
class Address:
    """A bind address as Go's net.Listen reads it. IPv6 hosts have no brackets."""

    host: str
    port: int

    @classmethod
    def of(cls, bind: str, what: str) -> Address:
        """Parse a bind address. ``what`` labels it in errors."""
        match = _ADDRESS.fullmatch(bind)
        port = _port(match["port"]) if match else 0
        if match is None or not 0 < port < 65536:
            raise FleetError(
                f"{what} is {bind!r}, which is not a host and port",
                "an address such as 127.0.0.1:8086, :8086 or [::1]:8086",
                "correct it in the configuration",
            )
        return cls(match["bare"] or match["host"] or "", port)

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    @property
    def everywhere(self) -> bool:
        """Return whether this is a wildcard address. In Go, 0.0.0.0 and [::] both cover IPv4 and IPv6."""
        return not self.host or _is(self.host, "is_unspecified")

    @property
    def near(self) -> Address:
        """The address that a local client connects to."""
        return Address("127.0.0.1", self.port) if self.everywhere else self

    def within(self, other: Address) -> bool:
        """Return whether this address is no more exposed to the network than the other."""
        if self.host == "localhost" or _is(self.host, "is_loopback"):
            return True
        return self.port == other.port and (other.everywhere or self.host == other.host)


def _is(host: str, what: str) -> bool:
    try:
        return bool(getattr(ipaddress.ip_address(host), what))
    except ValueError:
        return False


def _port(text: str) -> int:
    """Resolve a port number or service name. Return 0 if it is unknown."""
    try:
        return int(text) if text.lstrip("+").isdigit() else socket.getservbyname(text.lower(), "tcp")
    except OSError:
        return 0


def config_path(
    args: Sequence[str], unit_exec: str, environment: Mapping[str, str], packaged: str = PACKAGED_PATH
) -> str:
    """Return the path of the configuration file that influxd reads.

    The sources are the process's args (without a process, unit_exec with its variables expanded), then INFLUXDB_CONFIG_PATH, then
    the default. As in Go, the last -config wins.
    """
    explicit = _from_args(args) if args else _from_command(unit_exec, environment)
    return explicit or environment.get("INFLUXDB_CONFIG_PATH") or packaged


def _from_args(args: Sequence[str]) -> str:
    found = ""
    for number, arg in enumerate(args):
        option, equals, value = arg.partition("=")
        if option in ("-config", "--config"):
            found = value if equals else "".join(args[number + 1 : number + 2])
    return found


def _from_command(command: str, environment: Mapping[str, str]) -> str:
    known = _VARIABLE.sub(lambda match: environment.get(match[1] or match[2], ""), command)
    return ([match["path"] for match in _OPTION.finditer(known)] or [""])[-1]


def settings(
    text: str,
    environment: Mapping[str, str],
    version: str,
    what: str = "The configuration",
    on_host: Callable[[str], str] = str,
) -> dict[str, Any]:
    """Return the effective settings, with addresses as a local client uses them.

    text is the configuration file, and ``what`` labels it in errors. on_host translates a path.
    """
    lookup = Lookup(parse(text.removeprefix(MARK), what), environment, release(version))
    certificate = lookup.text(("http", "https-certificate"), "/etc/ssl/influxdb.pem")
    return {
        "http": {
            "enabled": lookup.flag(("http", "enabled"), True),
            **reached(lookup.text(("http", "bind-address"), ":8086"), "[http] bind-address"),
            "https": lookup.flag(("http", "https-enabled"), False),
            "certificate": on_host(certificate),
            "key": on_host(lookup.text(("http", "https-private-key"), certificate)),
            "ignores_modes": lookup.flag(("http", "https-insecure-certificate"), False),
        },
        "requires_login": lookup.flag(("http", "auth-enabled"), False),
        "rpc": reached(_rpc_bind(lookup), "bind-address"),
        "meta_dir": on_host(lookup.text(("meta", "dir"), keys.PATHS["meta", "dir"])),
        "data_dir": on_host(lookup.text(("data", "dir"), keys.PATHS["data", "dir"])),
        "wal_dir": on_host(lookup.text(("data", "wal-dir"), keys.PATHS["data", "wal-dir"])),
        "index_version": lookup.text(("data", "index-version"), "inmem"),
    }


class Lookup:
    """Looks up a setting in the environment, then the file, then the defaults."""

    def __init__(self, document: Mapping[str, Any], environment: Mapping[str, str], release: Release) -> None:
        self._document = document
        self._environment = environment
        self.release = release

    def text(self, place: Place, default: str) -> str:
        """Return a string setting."""
        return str(self._value(place, default, str, str))

    def flag(self, place: Place, default: bool) -> bool:
        """Return a boolean setting."""
        return bool(self._value(place, default, bool, _flag))

    def _value(self, place: Place, default: Any, kind: type, read: Callable[[str], Any]) -> Any:
        section, key = place
        variable = keys.variable(place)
        if self._environment.get(variable):  # an empty variable overrides nothing
            try:
                return read(self._environment[variable])
            except ValueError as error:
                raise _wrong_type(f"the environment variable {variable}", kind) from error
        value = _fold(_fold(self._document).get(section, {}) if section else self._document).get(key, default)
        if not isinstance(value, kind):
            raise _wrong_type(f"[{section}] {key}" if section else key, kind)
        return value


def _fold(table: Any) -> dict[str, Any]:
    """Lower-case the keys of a table, because influxd ignores their case."""
    return {str(key).lower(): unwrap(value) for key, value in table.items()} if isinstance(table, Mapping) else {}


def _flag(value: str) -> bool:
    """Read a boolean as Go's strconv.ParseBool does."""
    words = {"1": True, "t": True, "T": True, "TRUE": True, "true": True, "True": True}
    words.update({"0": False, "f": False, "F": False, "FALSE": False, "false": False, "False": False})
    if value not in words:
        raise ValueError(value)
    return words[value]


def _rpc_bind(lookup: Lookup) -> str:
    """Return the bind address of the backup service. 0.10 and 0.11 prefer that of [meta] (v0.10.3 cmd/influxd/run/server.go)."""
    old = lookup.text(("meta", "bind-address"), ":8088") if lookup.release < (0, 12) else ""
    return old or lookup.text(("", "bind-address"), keys.backup_address(lookup.release))


def reached(bind: str, what: str) -> dict[str, Any]:
    """Return host, port and host:port for a local client of a bind address."""
    near = Address.of(bind, what).near
    return {"host": near.host, "port": near.port, "address": str(near)}


def _wrong_type(what: str, kind: type) -> FleetError:
    name = {bool: "true or false", str: "text in quotes"}[kind]
    return FleetError(f"{what} is not {name}", None, "correct it; influxd refuses to start with it")
