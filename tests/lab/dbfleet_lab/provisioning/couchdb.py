# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apache CouchDB on the nodes of a fleet."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial

from dbfleet_lab.clients.couchdb_api import PORT
from dbfleet_lab.containers.node import Node
from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.loopback.couchdb import NO_SPINNING, password_hash
from dbfleet_lab.packaging import couch_packages, packages, vendor_packages
from dbfleet_lab.provisioning.clustered import Clustered, client
from dbfleet_lab.provisioning.haproxy import Balancing, HAProxy
from dbfleet_lab.provisioning.interface import Fleet, in_parallel
from dbfleet_lab.shell import run, wait_until

ETC = "/opt/couchdb/etc"
# The names are from the sample configuration in CouchDB's sources.
BALANCING = Balancing(
    port=PORT,
    stats_uri="/_haproxy_stats",
    backend="couchdbs",
    section="""
frontend http-in{suffix}
    bind *:{port}
    default_backend couchdbs{suffix}

backend couchdbs{suffix}
    option httpchk GET /_up
    http-check disable-on-404
{servers}
""",
)
LOCAL_INI = """\
[couchdb]
uuid = {uuid}

[chttpd]
bind_address = 0.0.0.0

[{auth_section}]
secret = {secret}

[cluster]
q = 2
n = {replicas}

[log]
level = warning

[global_changes]
max_write_delay = 5000

[replicator]
cluster_start_period = 0
cluster_quiet_period = 1
startup_jitter = 300

[admins]
{admin} = {password}
"""
# debconf answers for Apache's own package. The lab's package has no questions.
ANSWERS = """\
couchdb couchdb/mode select {kind}
couchdb couchdb/nodename string {name}
couchdb couchdb/bindaddress string 0.0.0.0
"""


class CouchDB(Clustered):
    """Clusters of real CouchDB."""

    name = erlang_user = "couchdb"
    images = ("debian12", "debian13", "rhel8", "engines")
    versions = couch_packages.RELEASES
    default = versions[0]
    needs_hostname = False

    @property
    def balancers(self) -> HAProxy:
        return HAProxy(self, BALANCING)

    def make(self, fleet: Fleet, nodes: Sequence[Node]) -> None:
        install = self._install_rpm if nodes[0].kind.packages == "rpm" else self._install
        in_parallel(partial(install, fleet, _Identity(min(len(nodes), 3))), nodes)
        for node in nodes[1:]:
            self._join(fleet, nodes[0], self.erlang_name(node))

    def _join(self, fleet: Fleet, first: Node, name: str) -> None:
        if first.version.startswith("2."):  # _nodes is only on the node-local port
            url = f"http://127.0.0.1:5986/_nodes/{name}"
            first.run(fleet.podman, "curl", "-fsS", "-u", ":".join(couch_fixture.ADMIN), "-XPUT", "-d{}", url)
        else:
            client(first).put("_node", "_local", "_nodes", name)

    def _install(self, fleet: Fleet, identity: _Identity, node: Node) -> None:
        """Configure before installing: the package starts the server, which must never run under another name."""
        podman, package = fleet.podman, packages.find(fleet.cache, self.name, node.version)
        node.run(podman, "mkdir", "-p", ETC)
        unpack = 'dpkg-deb --fsys-tarfile "$0" | tar -xO ".$1"'
        packaged = run(["sh", "-c", unpack, str(package), f"{ETC}/vm.args"]).stdout
        podman.write(node.container, f"{ETC}/vm.args", self._vm_args(packaged, node, identity))
        podman.write(node.container, f"{ETC}/local.ini", identity.local_ini(node.version))
        kind = "standalone" if len(fleet.clusters(self)[node.cluster]) == 1 else "clustered"
        answers = ANSWERS.format(kind=kind, name=self.erlang_name(node))
        podman.run("exec", "-i", node.container, "debconf-set-selections", stdin=answers)
        node.install(podman, package, "--force-confold")
        wait_until(f"couchdb on {node.name} responds", lambda: bool(client(node).version()))

    def _install_rpm(self, fleet: Fleet, identity: _Identity, node: Node) -> None:
        """Install, then configure: this package does not start the server."""
        podman = fleet.podman
        node.install(podman, packages.find(fleet.cache, self.name, node.version, "rpm"))
        packaged = node.run(podman, "cat", f"{ETC}/vm.args")
        podman.write(node.container, f"{ETC}/vm.args", self._vm_args(packaged, node, identity))
        podman.write(node.container, f"{ETC}/local.ini", identity.local_ini(node.version))
        node.run(podman, "systemctl", "enable", "--now", "couchdb")
        wait_until(f"couchdb on {node.name} responds", lambda: bool(client(node).version()))

    def _vm_args(self, packaged: str, node: Node, identity: _Identity) -> str:
        """Return the packaged vm.args with the node's name and cookie, listening on the lab's network."""
        named = re.sub("^-name .*$", f"-name {self.erlang_name(node)}", packaged, flags=re.MULTILINE)
        named = named.replace("inet_dist_use_interface {127,0,0,1}", "inet_dist_use_interface {0,0,0,0}")
        if node.version.startswith("2."):  # its Erlang has no dirty schedulers
            named += "\n+sbwt none\n"
        elif vendor_packages.versions(self.name):  # the lab's own launcher has these flags
            named += f"\n{NO_SPINNING}\n"
        return re.sub("^(# )?-setcookie.*$", f"-setcookie {identity.cookie}", named, flags=re.MULTILINE)


@dataclass(frozen=True)
class _Identity:
    """The settings that all nodes of a cluster must share."""

    replicas: int
    cookie: str = field(default_factory=partial(secrets.token_hex, 16))
    uuid: str = field(default_factory=partial(secrets.token_hex, 16))
    secret: str = field(default_factory=partial(secrets.token_hex, 16))
    salt: str = field(default_factory=partial(secrets.token_hex, 16))

    def local_ini(self, version: str) -> str:
        user, password = couch_fixture.ADMIN
        return LOCAL_INI.format(
            auth_section="couch_httpd_auth" if version.startswith("2.") else "chttpd_auth",
            uuid=self.uuid,
            secret=self.secret,
            admin=user,
            password=password_hash(password, self.salt),
            replicas=self.replicas,
        )
