# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the responses of a real CouchDB cluster."""

from __future__ import annotations

import contextlib
import json
import re
import time
from pathlib import Path

from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb import session
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import (
    Recording,
    Relay,
    Serving,
    path_of,
)
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.loopback.processes import HOST, change, ports, running
from dbfleet_lab.shell import wait_until

SETTINGS = """\
[couchdb]
uuid = 0000000000000000000000000000000a
database_dir = {folder}/{host}
view_index_dir = {folder}/{host}
[chttpd]
bind_address = {host}
port = {port}
[chttpd_auth]
secret = recorder
[admins]
admin = secret
"""


def record(package: Path, folder: Path, release: str) -> None:
    """Record a three-node cluster on loopback with a private epmd."""
    hosts = [name.partition("@")[2] for name in session.NODES]
    port, epmd = ports(2)
    environment = {"ERL_EPMD_PORT": str(epmd), "ERL_EPMD_ADDRESS": ",".join(hosts), "HOME": str(folder)}
    [program] = package.rglob("erts-*/bin/epmd")
    with contextlib.ExitStack() as stack:
        stack.enter_context(running([str(program)], HOST, epmd, folder / "epmd.log", environment))
        for name, host in zip(session.NODES, hosts, strict=True):
            own = _configuration(package / "opt/couchdb", folder, name, port)
            command = [str(package / "opt/couchdb/bin/couchdb")]
            stack.enter_context(running(command, host, port, folder / f"{host}.log", {**environment, **own}))
        nodes = [Couch(host, session.ADMIN, port) for host in hosts]
        for name in session.NODES[1:]:
            nodes[0].put("_node", "_local", "_nodes", name)
        wait_until("all nodes are connected", lambda: all(len(node.members()[0]) == len(hosts) for node in nodes))
        session.fill(lambda path, body: change(port, "PUT", path, session.ADMIN, json.dumps(body or {}), hosts[0]))
        recording, normal = Recording(), session.Normal()
        places = [
            stack.enter_context(Serving(Relay(host, port, normal, recording), name)).params()
            for name, host in zip(session.NODES, hosts, strict=True)
        ]
        session.ask(places, lambda: time.sleep(10))
    recording.write(path_of("couchdb", release))


def _configuration(package: Path, folder: Path, name: str, port: int) -> dict[str, str]:
    """Write the settings of one node; returns the variables that name them."""
    host = name.partition("@")[2]
    address = "{" + host.replace(".", ",") + "}"
    packaged = (package / "etc/vm.args").read_text(encoding="utf-8")
    arguments = re.sub("(?m)^-name .*", f"-name {name}", packaged)
    arguments = re.sub(
        "(?m)^-kernel inet_dist_use_interface .*", f"-kernel inet_dist_use_interface {address}", arguments
    )
    (folder / f"{host}.args").write_text(f"{arguments}\n-setcookie recorder\n", encoding="utf-8")
    (folder / f"{host}.ini").write_text(SETTINGS.format(host=host, port=port, folder=folder), encoding="ascii")
    return {
        "COUCHDB_ARGS_FILE": str(folder / f"{host}.args"),
        "COUCHDB_INI_FILES": f"{package / 'etc/default.ini'} {folder / f'{host}.ini'}",
    }
