# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and checks a node's ini files.

"files" is always that list in a result of cloudant_config_info, in the order in which CouchDB reads them.

The checks refuse a node whose server reports another uuid than these files, or whose last ini file is not writable,
because the run could not make it restart in maintenance mode. They also report edits of default.ini, which an upgrade
replaces. They cannot tell such an edit from a default that the vendor has changed. If the server or the files have no
uuid, a wrong directory goes unnoticed here.
"""

from __future__ import annotations

import posixpath
from collections.abc import Callable, Sequence

from ....module_utils._couchdb.config import config
from ....module_utils._couchdb.config.own_settings import PACKAGED
from ....module_utils._errors import error_in, name_list
from ....module_utils._http import connection
from ..._node.checks import finding, some
from ..._node.product import StartNeeds
from ..._records import Facts, Finding, Result
from .detection import PORT, DbNode

NODE_LOCAL_PORT = 5986
SHOWN_SETTINGS = 20

Settings = dict[tuple[str, str], str]
"""Values by section and key."""


def setting(files: Sequence[Facts], section: str, key: str) -> str | None:
    """Return the effective value of a setting, or None if no file has it."""
    return effective_settings(files).get((section, key))


def effective_settings(files: Sequence[Facts]) -> Settings:
    """Return the effective value of every setting. Later files override earlier ones."""
    contents = [file["content"] for file in files]
    # Old versions use the first of a file's repeated keys. cloudant_config_info then marks the files.
    first_wins = any(file.get("first_wins") for file in files)
    return config.chain(contents, first_wins)


def operator_files(files: Sequence[Facts]) -> list[Facts]:
    """Return the ini files without default.ini, which is the vendor's."""
    return [file for file in files if not file["path"].endswith("/default.ini")]


def setting_label(section: str, key: str) -> str:
    return f"[{section}] {key}"


def configuration_findings(node: DbNode, files: Sequence[Facts], shards: Facts, etc: str) -> list[Finding]:
    """Return errors for the ini files and for a failed result of cloudant_copies_info (shards)."""
    findings = []
    configured_uuid = setting(files, "couchdb", "uuid")  # default.ini has an empty one
    server = node["server"] or {}
    reported_uuid = server.get("uuid")  # the clustered port reports none before 2.3
    if configured_uuid and reported_uuid and configured_uuid != reported_uuid:
        findings.append(
            finding(
                "configuration-elsewhere",
                "error",
                f"The server does not read the configuration in {etc}: it reports a different uuid",
                "set cloudant_db_etc_dir to the directory of its ini files, or restart it if they were changed since its start",
            )
        )
    # CouchDB persists maintenance mode in the last ini file.
    if not files or not files[-1]["writable"]:
        last_path = files[-1]["path"] if files else f"{etc}/local.ini"
        findings.append(
            finding(
                "configuration-locked",
                "error",
                f"{last_path} is not writable, so the node cannot be configured for its restart",
                "check for a read-only file system or an immutable file (lsattr)",
            )
        )
    if "copies" not in shards:
        message = error_in(shards, "Cannot read the shards").description
        remedy = "check that the node responds locally on its configured address and port"
        findings.append(finding("copies-unread", "error", message, remedy))
    return findings


def edited_default_findings(result: Facts, etc: str, files: Sequence[Facts] = (), packaged: str = "") -> list[Finding]:
    """Return a finding if the upgrade replaces a file of defaults that was edited.

    result has the output of dpkg --verify or rpm --verify, and packaged is the new default.ini, or "" if it is unknown.
    The finding is a blocker if a setting would change, or may because the new file is unknown. Otherwise it is a warning.
    """
    directory = etc.rstrip("/")
    replaced_prefixes = tuple(f"{directory}/{name}" for name in PACKAGED)
    edited = [path for path in _paths_with_changed_content(result) if path.startswith(replaced_prefixes)]
    if not edited:
        return []
    new_contents = dict.fromkeys(edited, "")
    default_ini = f"{directory}/default.ini"
    if default_ini in edited:
        new_contents[default_ini] = packaged
    if changed := _settings_changed_by_replacing(files, new_contents):
        verb = "would" if all(new_contents.values()) else "may"
        shown = name_list(changed, SHOWN_SETTINGS)
        message = f"{some(edited)} was edited, and the upgrade replaces it. These settings {verb} change: {shown}"
        remedy = "copy those that you set to local.ini or local.d; if the rest are the vendor's, add default-changed to fleet_accept"
        return [finding("default-changed", "blocker", message, remedy, subjects=changed)]
    message = f"{some(edited)} is not as packaged, and the upgrade replaces it"
    remedy = "move your settings to local.ini or local.d; the backup keeps the old file"
    return [finding("default-changed", "warning", message, remedy)]


def _paths_with_changed_content(verification: Facts) -> list[str]:
    """Return the files whose checksum differs, according to dpkg --verify or rpm --verify."""
    lines = str(verification.get("stdout") or "").splitlines()
    # In a line such as "??5?????? c /path", a 5 in the third column stands for the checksum.
    return [line.split()[-1] for line in lines if line[2:3] == "5"]


def _settings_changed_by_replacing(files: Sequence[Facts], new_contents: dict[str, str]) -> list[str]:
    """Name the settings that have a value now, and another or none once these files are replaced."""
    new_files: list[Facts] = []
    for file in files:
        new_files.append({**file, "content": new_contents.get(file["path"], file["content"])})
    new_settings = effective_settings(new_files)
    changed = []
    for (section, key), value in effective_settings(files).items():
        if value and value != new_settings.get((section, key)):
            changed.append(setting_label(section, key))
    return changed


def needs_of(files: Sequence[Facts], etc: str, on_host: Callable[[str], str] = str) -> StartNeeds:
    """Return what CouchDB opens when it starts. on_host translates a path of the server to the host's."""
    settings = effective_settings(files)
    # Relative paths begin at the installation, which is known only if the configuration is in its directory etc.
    parent, directory_name = posixpath.split(etc.rstrip("/"))
    is_home_known = directory_name == "etc"
    home = parent if is_home_known else ""

    def host_paths(section: str, *keys: str) -> list[str]:
        """Return the paths in these settings, except those that are unset or cannot be resolved."""
        paths = []
        for key in keys:
            value = settings.get((section, key))
            if not value:
                continue
            path = posixpath.join(home, value)
            if path.startswith("/"):
                paths.append(on_host(posixpath.normpath(path)))
        return paths

    read = [file["path"] for file in files if file["content"]]
    if is_home_known:
        read.append(on_host(f"{home}/etc/vm.args"))
    written = host_paths("couchdb", "database_dir", "view_index_dir")
    if settings.get(("log", "writer")) == "file":
        written += host_paths("log", "file")
    needs = StartNeeds(read=read, write=written, suffixes=[".couch", ".view"], hosts=[_local_address(files, "chttpd")])
    if settings.get(("ssl", "enable")) == "true":
        tls_files = host_paths("ssl", "cert_file", "key_file")
        if len(tls_files) == 2:
            needs["certificate"], needs["key"] = tls_files
    return needs


def listens_at(files: Sequence[Facts]) -> Result:
    """Return the clustered and the node-local address of the server, as seen from its own host."""
    return {
        "host": _local_address(files, "chttpd"),
        "port": int(setting(files, "chttpd", "port") or PORT),
        "ssl": False,
        "node_local_host": _local_address(files, "httpd"),
        "node_local_port": int(setting(files, "httpd", "port") or NODE_LOCAL_PORT),
    }


def _local_address(files: Sequence[Facts], section: str) -> str:
    return reachable_address(setting(files, section, "bind_address"))


def reachable_address(bind_address: str | None) -> str:
    """Return a bind_address, or loopback if that is unset or a wildcard."""
    if not bind_address or bind_address in ("0.0.0.0", "::", "any"):
        return "127.0.0.1"
    return bind_address


def base_url(address: Facts) -> str:
    """Return the URL for host, port and ssl."""
    scheme = "https" if address.get("ssl") else "http"
    return f"{scheme}://{connection.address(address['host'])}:{address['port']}/"


def ready_probe(address: Facts, version: str, timeout: int) -> Result:
    """Return node_swap's readiness probe."""
    # With require_valid_user, only the Server header shows the version.
    return {"url": base_url(address), "field": "version", "header": "Server", "version": version, "timeout": timeout}
