# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and check a node's ini files."""

from __future__ import annotations

import posixpath
from collections.abc import Callable, Sequence
from typing import Any

from ....module_utils._couchdb.config import config
from ....module_utils._couchdb.config.own_settings import PACKAGED
from ....module_utils._errors import name_list, split_remedy
from ....module_utils._http import connection
from ..._node.checks import finding, some
from ..._node.product import StartNeeds
from ..._records import Facts, Finding
from .detection import PORT, DbNode

NODE_LOCAL_PORT = 5986


def setting(files: Sequence[Facts], section: str, key: str) -> str | None:
    """Return the effective value of a setting. Later files override earlier ones."""
    return effective_settings(files).get((section, key))


def effective_settings(files: Sequence[Facts]) -> dict[tuple[str, str], str]:
    return config.chain((one["content"] for one in files), any(one.get("first_wins") for one in files))


def configuration_findings(node: DbNode, files: Sequence[Facts], shards: Facts, etc: str) -> list[Finding]:
    """Return findings for the ini files and for a result of cloudant_copies_info (shards)."""
    found = []
    uuid = setting(files, "couchdb", "uuid")  # default.ini has an empty one
    reported = (node["server"] or {}).get("uuid")  # the clustered port reports none before 2.3
    if uuid and reported and uuid != reported:
        found.append(
            finding(
                "configuration-elsewhere",
                "error",
                f"The server does not read the configuration in {etc}: it reports a different uuid",
                "set cloudant_db_etc_dir to the directory of its ini files, or restart it if they were changed since its start",
            )
        )
    if not files or not files[-1]["writable"]:
        last = files[-1]["path"] if files else f"{etc}/local.ini"
        found.append(
            finding(
                "configuration-locked",
                "error",
                f"{last} is not writable, so the node cannot be restarted in maintenance mode",
                "check for a read-only file system or an immutable file (lsattr)",
            )
        )
    if "copies" not in shards:
        found.append(
            finding(
                "copies-unread",
                "error",
                split_remedy(shards.get("msg") or "Cannot read the shards")[0],
                "check that the node responds locally on its configured address and port",
            )
        )
    return found


def edited_default_findings(result: Facts, etc: str, files: Sequence[Facts] = (), packaged: str = "") -> list[Finding]:
    """Return a finding for edited default files, given the output of dpkg --verify or rpm --verify and the new default.ini."""
    own = tuple(f"{etc.rstrip('/')}/{name}" for name in PACKAGED)
    changed = [line.split()[-1] for line in str(result.get("stdout") or "").splitlines() if line[2:3] == "5"]
    lost = [path for path in changed if path.startswith(own)]
    if not lost:
        return []
    path = f"{etc.rstrip('/')}/default.ini"
    then = effective_settings([{**one, "content": packaged} if one["path"] == path else one for one in files])
    keys = [
        f"[{name[0]}] {name[1]}"
        for name, value in effective_settings(files).items()
        if value and value != then.get(name)
    ]
    if keys and packaged and path in lost:
        message = f"{path} was edited, and the upgrade replaces it. These settings would change: {name_list(keys, 20)}"
        remedy = "copy those that you set to local.ini or local.d; if the rest are the vendor's, add default-changed to fleet_accept"
        return [finding("default-changed", "blocker", message, remedy)]
    return [
        finding(
            "default-changed",
            "warning",
            f"{some(lost)} is not as packaged, and the upgrade replaces it",
            "move your settings to local.ini or local.d; the backup keeps the old file",
        )
    ]


def needs_of(files: Sequence[Facts], etc: str, on_host: Callable[[str], str] = str) -> StartNeeds:
    """Return what CouchDB opens when it starts. Relative paths begin at its installation, which is known only if it contains etc."""
    settings, (home, name) = effective_settings(files), posixpath.split(etc.rstrip("/"))

    def paths(section: str, *keys: str) -> list[str]:
        found = [
            posixpath.join(home if name == "etc" else "", value)
            for key in keys
            if (value := settings.get((section, key)))
        ]
        return [on_host(posixpath.normpath(path)) for path in found if path.startswith("/")]

    log = paths("log", "file") if settings.get(("log", "writer")) == "file" else []
    needs = StartNeeds(
        read=[
            *(one["path"] for one in files if one["content"]),
            *([on_host(f"{home}/etc/vm.args")] if name == "etc" else []),
        ],
        write=[*paths("couchdb", "database_dir", "view_index_dir"), *log],
        suffixes=[".couch", ".view"],
        hosts=[_local_address(files, "chttpd")],
    )
    if settings.get(("ssl", "enable")) == "true" and len(pair := paths("ssl", "cert_file", "key_file")) == 2:
        needs["certificate"], needs["key"] = pair
    return needs


def listens_at(files: Sequence[Facts]) -> dict[str, Any]:
    """Return the address of the server as seen from its own host."""
    return {
        "host": _local_address(files, "chttpd"),
        "port": int(setting(files, "chttpd", "port") or PORT),
        "ssl": False,
        "node_local_host": _local_address(files, "httpd"),
        "node_local_port": int(setting(files, "httpd", "port") or NODE_LOCAL_PORT),
    }


def _local_address(files: Sequence[Facts], section: str) -> str:
    bound = setting(files, section, "bind_address") or "any"
    return "127.0.0.1" if bound in ("0.0.0.0", "::", "any") else bound


def ready_probe(address: Facts, version: str, timeout: int) -> dict[str, Any]:
    """Return node_swap's readiness probe. With require_valid_user, only the Server header shows the version."""
    url = f"{'https' if address.get('ssl') else 'http'}://{connection.address(address['host'])}:{address['port']}/"
    return {"url": url, "field": "version", "header": "Server", "version": version, "timeout": timeout}
