# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tries what a server needs only when it starts: a running one keeps the files and ports that it has opened.

It checks that the server's user can read and write its files, that no file system for writing is full, that its
addresses can be bound, and that its TLS key belongs to its certificate. No file is changed and no server started.

Addresses are bound with a free port, so a conflict over the server's own port goes unnoticed. So does a certificate
that has expired or is not trusted.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import re
import socket
import ssl

from ansible.module_utils.common.text.converters import to_native

from .. import _annotations as t  # noqa: F401
from .._errors import name_list
from .._evidence import Remark
from . import procfs
from .account import account_for
from .command import run_command
from .paths import free_space

OVERRIDES_MODES = 0b110
"""CAP_DAC_OVERRIDE and CAP_DAC_READ_SEARCH."""
PRINT_FAILING_PATHS = 'for path; do [ "$0" "$path" ] || echo "$path"; done'
"""A shell script. Its arguments are an operator of test(1), and the paths."""
PATHS_PER_COMMAND = 200
PATHS_PER_MESSAGE = 3


def unmet(needs):
    # type: (dict[str, t.Any]) -> list[Remark]
    """Return a remark for each problem, given the options of node_start_info."""
    problems = list(_file_problems(needs))
    on_full_disk = [path for path in needs["write"] if _is_full(path)]
    if on_full_disk:
        sentence = "the file system of {0} is full".format(on_full_disk[0])
        problems.append(Remark(sentence, ["full|" + path for path in on_full_disk]))
    for host in needs["hosts"]:
        error = bind_error(host)
        if error:
            problems.append(Remark("it cannot listen on {0}: {1}".format(host, error), ["listen|" + host]))
    key = needs["key"] or needs["certificate"]  # one file may hold both
    problems.extend(key_pair_problems(needs["certificate"], key))
    return problems


def _file_problems(needs):
    # type: (dict[str, t.Any]) -> t.Iterator[Remark]
    """Yield a message for each missing file, one for all unreadable files, and one for all unwritable ones."""
    named = needs["read"] + [needs["certificate"], needs["key"]]
    to_read = []
    for path in sorted({path for path in named if path}):
        if os.path.exists(path):
            to_read.append(path)
        elif os.path.islink(path):
            yield Remark(path + " is a link to nothing (remove it, or restore its target)", ["missing|" + path])
        else:
            yield Remark(path + " does not exist", ["missing|" + path])

    user = "root" if _overrides_modes(needs["process"]) else needs["user"]
    account = account_for(os.sep, {"user": user, "unit": needs["service"]})
    to_write = {_nearest_existing(path) for path in needs["write"]}
    to_write.update(_data_files(needs["write"], tuple(needs["suffixes"])))

    for verb, operator, paths in (("read", "-r", to_read), ("write to", "-w", sorted(to_write))):
        denied = _denied_paths(account, operator, paths)
        if denied:
            sentence = "its user {0} cannot {1} {2}".format(needs["user"], verb, name_list(denied, PATHS_PER_MESSAGE))
            yield Remark(sentence, ["denied{0}|{1}".format(operator, path) for path in denied])


def _denied_paths(account, operator, paths):
    # type: (t.Any, str, list[str]) -> list[str]
    """Return the paths for which an operator of test(1), such as -r, fails under an account."""
    output = ""
    for start in range(0, len(paths), PATHS_PER_COMMAND):
        batch = paths[start : start + PATHS_PER_COMMAND]
        output += to_native(run_command(["sh", "-c", PRINT_FAILING_PATHS, operator] + batch, account=account).out)
    # The test also fails for a file that the server has removed meanwhile.
    return [path for path in output.splitlines() if os.path.lexists(path)]


def _overrides_modes(pid):
    # type: (t.Optional[int]) -> bool
    """Return whether a process has a capability that lets it ignore the modes of files."""
    match = re.search(r"(?m)^CapEff:\s+(\w+)", procfs.read_text("/proc/{0}/status".format(pid)))
    if not match:
        return False
    return bool(int(match.group(1), 16) & OVERRIDES_MODES)


def _nearest_existing(path):
    # type: (str) -> str
    """Return path, or the directory in which the server would begin to create it."""
    # A link to nothing counts as existing, because it prevents the creation.
    while not os.path.lexists(path):
        path = os.path.dirname(path) or os.sep
    return path


def _data_files(directories, suffixes):
    # type: (list[str], tuple[str, ...]) -> t.Iterator[str]
    """Yield each file below the directories that has one of the suffixes, and the directory that it is in."""
    if not suffixes:
        return
    for directory in set(directories):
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
    """Return why no port can be opened on an address or a host name, or "". The wildcard "::" always passes."""
    if host == "::":
        return ""
    try:
        # The servers prefer IPv4, whose family has the lowest number.
        family, _kind, _protocol, _name, address = min(socket.getaddrinfo(host, 0))
        with contextlib.closing(socket.socket(family)) as test_socket:
            test_socket.bind(address)
    except (EnvironmentError, UnicodeError) as error:
        return str(error)
    return ""


def key_pair_problems(certificate, key):
    # type: (str, str) -> t.Iterator[Remark]
    """Yield a message for a PEM file that lacks its certificate or key, and for a key that does not match."""
    if not (certificate and os.path.isfile(certificate) and os.path.isfile(key)):
        return
    for path, label in ((certificate, "CERTIFICATE"), (key, "PRIVATE KEY")):
        if not re.search("-----END [A-Z ]*" + label, procfs.read_text(path)):
            yield Remark("{0} has no {1}".format(path, label.lower()), ["{0}|{1}".format(label, path)])
    try:
        ssl.create_default_context(ssl.Purpose.CLIENT_AUTH).load_cert_chain(certificate, key, password="")
    except (EnvironmentError, AttributeError) as error:  # Python has this function from 2.7.9
        # OpenSSL refuses more than the servers do, such as short keys, so only its verdict on the pair counts.
        if re.search("MISMATCH|NO_CERTIFICATE_ASSIGNED", str(error)):
            yield Remark("{0} is not the key of {1}".format(key, certificate), ["mismatch|" + key])
