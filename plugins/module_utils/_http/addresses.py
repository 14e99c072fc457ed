# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses the addresses that users write, and the options that list servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import re
import socket

from ansible.module_utils.common.validation import check_type_dict, check_type_int, check_type_str

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError

HOST_AND_PORT = re.compile(r"(?:\[(.+)\]|([^:]+))(?::(\d+))?$")
PLAIN_ADDRESS = re.compile(r"[\w.:%\[\]-]+$", re.UNICODE)


def split_address(text):
    # type: (str) -> tuple[str, t.Optional[int]]
    """Return the host, and the port or None, of "db1", "10.0.0.1:5984", "[::1]:5984" or "::1"."""
    match = HOST_AND_PORT.match(text)
    if not match:  # an IPv6 address without brackets
        return text, None
    bracketed_host, plain_host, port = match.groups()
    return bracketed_host or plain_host, int(port) if port else None


def parse_server(entry, option, further_keys=()):
    # type: (t.Any, str, t.Sequence[str]) -> dict[str, t.Any]
    """Return host, port and the further keys of an entry of a list option: HOST, HOST:PORT or a dictionary.

    Ansible validates suboptions only where every entry must be a dictionary.
    """
    server = dict.fromkeys(further_keys)  # type: dict[str, t.Any]
    if isinstance(entry, (str, type(u""))) and PLAIN_ADDRESS.match(entry):
        host, port = split_address(entry)
        return dict(server, host=host, port=port)
    try:
        fields = dict(check_type_dict(entry))
        host = check_type_str(fields.pop("host", None) or "")
        port = fields.pop("port", None)
        for key in further_keys:
            value = fields.pop(key, None)
            if value is not None:
                server[key] = check_type_str(value)
        if host and not fields:
            return dict(server, host=host, port=None if port is None else check_type_int(port))
    except (TypeError, ValueError):
        pass
    keys = ["host", "port"] + list(further_keys)
    # The entry is not quoted, because a URL may hold a password.
    raise FleetError(
        "An entry of {0} is not an address".format(option),
        "HOST, HOST:PORT, or a dictionary with only {0} and {1}".format(", ".join(keys[:-1]), keys[-1]),
        "correct " + option,
        reason="address",
    )


def resolve(host):
    # type: (str) -> list[str]
    """Return the addresses of a name, or none if it does not resolve."""
    try:
        endpoints = socket.getaddrinfo(host, None, 0, socket.SOCK_STREAM)
    except socket.error:
        return []
    return [str(socket_address[0]) for _family, _type, _protocol, _name, socket_address in endpoints]


def is_local(address):
    # type: (str) -> bool
    """Return whether an address belongs to this host. Only then can it be bound. Nothing is sent."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    try:
        with contextlib.closing(socket.socket(family, socket.SOCK_DGRAM)) as probe:
            probe.bind((address, 0))
    except socket.error:
        return False
    return True
