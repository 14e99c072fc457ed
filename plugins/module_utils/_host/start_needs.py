# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tries what a server needs only when it starts: a running one keeps the files and ports that it has opened. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import re
import socket
import ssl

from ansible.module_utils.common.text.converters import to_native

from .._errors import name_list
from . import procfs
from .account import account_for
from .command import run_command
from .paths import free_space

try:
    from typing import Any, Dict, Iterator, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

OVERRIDES_MODES = 0b110
"""CAP_DAC_OVERRIDE and CAP_DAC_READ_SEARCH."""


def unmet(needs):
    # type: (Dict[str, Any]) -> List[str]
    """Return a message for each problem, given the options of node_start_info."""
    found = list(_files(needs))
    found += ["the file system of {0} is full".format(path) for path in needs["write"] if _is_full(path)][:1]
    errors = [(host, bind_error(host)) for host in needs["hosts"]]
    found += ["it cannot listen on {0}: {1}".format(host, error) for host, error in errors if error]
    return found + list(_key_pair(needs["certificate"], needs["key"] or needs["certificate"]))


def _files(needs):
    # type: (Dict[str, Any]) -> Iterator[str]
    read = sorted(set(filter(None, needs["read"] + [needs["certificate"], needs["key"]])))
    for path in [one for one in read if not os.path.exists(one)]:
        yield path + " does not exist"
    user = "root" if _overrides_modes(needs["process"]) else needs["user"]
    account = account_for(os.sep, {"user": user, "unit": needs["service"]})
    written = sorted(
        {_existing(path) for path in needs["write"]}.union(_data_files(needs["write"], tuple(needs["suffixes"])))
    )
    for verb, test, paths in (("read", "-r", list(filter(os.path.exists, read))), ("write to", "-w", written)):
        script = 'for path; do [ "$0" "$path" ] || echo "$path"; done'
        batches = [paths[start : start + 200] for start in range(0, len(paths), 200)]
        denied = "".join(
            to_native(run_command(["sh", "-c", script, test] + batch, account=account).out) for batch in batches
        )
        remaining = list(filter(os.path.lexists, denied.splitlines()))  # the server removes files at any time
        if remaining:
            yield "its user {0} cannot {1} {2}".format(needs["user"], verb, name_list(remaining, 3))


def _overrides_modes(pid):
    # type: (Any) -> bool
    found = re.search(r"(?m)^CapEff:\s+(\w+)", procfs.read_text("/proc/{0}/status".format(pid)))
    return bool(found and int(found.group(1), 16) & OVERRIDES_MODES)


def _existing(path):
    # type: (str) -> str
    """The server creates what is missing. A link to nothing prevents that."""
    return path if os.path.lexists(path) else _existing(os.path.dirname(path) or os.sep)


def _data_files(directories, suffixes):
    # type: (List[str], Any) -> Iterator[str]
    for directory in set(directories) if suffixes else ():
        for parent, _directories, names in os.walk(directory):
            for name in names:
                if name.endswith(suffixes):
                    yield parent
                    yield os.path.join(parent, name)


def _is_full(path):
    # type: (str) -> bool
    space = free_space(path)
    return bool(space["total"]) and not space["free"]


def bind_error(host):
    # type: (str) -> str
    """Return why no port can be opened on an address or a host name, or ""."""
    try:
        if host != "::":
            family, _kind, _protocol, _name, address = min(socket.getaddrinfo(host, 0))  # the servers prefer IPv4
            with contextlib.closing(socket.socket(family)) as test:
                test.bind(address)
    except (EnvironmentError, UnicodeError) as error:
        return str(error)
    return ""


def _key_pair(certificate, key):
    # type: (str, str) -> Iterator[str]
    """OpenSSL refuses more than the servers do, such as short keys, so only its verdict on the pair counts."""
    if not (certificate and os.path.isfile(certificate) and os.path.isfile(key)):
        return
    for path, label in ((certificate, "CERTIFICATE"), (key, "PRIVATE KEY")):
        if not re.search("-----END [A-Z ]*" + label, procfs.read_text(path)):
            yield "{0} has no {1}".format(path, label.lower())
    try:
        ssl.create_default_context(ssl.Purpose.CLIENT_AUTH).load_cert_chain(certificate, key, password="")
    except (EnvironmentError, AttributeError) as error:  # Python has this function from 2.7.9
        if re.search("MISMATCH|NO_CERTIFICATE_ASSIGNED", str(error)):
            yield "{0} is not the key of {1}".format(key, certificate)
