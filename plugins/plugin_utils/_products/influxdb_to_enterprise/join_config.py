# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derives a data node's configuration from that of the OSS server.

The server's file is edited, so its comments and other settings stay. The join adds what a member needs: a host name,
a cluster port that other hosts can reach, a directory for hinted handoff, the license, and access to the meta nodes.
influxdb_to_enterprise_config is applied last, and may override any of these, but not the directories of the data.
The result is validated together with the service's environment, which outranks the file.

Only node_config() returns secrets. options is the result of steps/join.py's config_options().
"""

from __future__ import annotations

import difflib
import posixpath
import re
from collections.abc import Mapping
from typing import Any

from ....module_utils._errors import FleetError
from ....module_utils._release import is_open_cluster
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..._toml import MARK, TomlEditor, mask, parse, slurp_text, source_text
from ..._versions import release
from ..influxdb import units
from ..influxdb.records import InfluxNode
from ..influxdb.settings import Address, Lookup, settings
from . import join_peering, service

DIRECTORIES = ("meta_dir", "data_dir", "wal_dir")
_TOP_LEVEL = ""
"""The section of the keys that stand before the first section."""
_HOSTNAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]*")
_BARE_KEY = re.compile(r"[\w-]*")


def _calls_coordinator_cluster(cluster_version: str) -> bool:
    """Return whether the product reads the keys of [coordinator] from [cluster], as InfluxDB Enterprise does."""
    return not is_open_cluster(cluster_version)


def _needs_license(cluster_version: str) -> bool:
    """Return whether the product needs a license. InfluxDB Cluster is open source, and has none."""
    return not is_open_cluster(cluster_version)


def node_config(file: Facts, node: InfluxNode, options: Facts) -> str:
    """Return the server's configuration (file is the result of slurp) with the settings that a data node needs."""
    text = slurp_text(file, node["config_path"]).removeprefix(MARK)
    editor = TomlEditor(text)
    for (section, key), value in _changes(text, node, options).items():
        is_plain_value = value is not None and not isinstance(value, Mapping)
        if not is_plain_value or not _BARE_KEY.fullmatch(section + key):
            raise FleetError(f"influxdb_to_enterprise_config has no usable value for {section}.{key}")
        editor.put(section, key, source_text(value))
    if not options["version"]:  # preflight refuses a cluster without one version
        return str(editor)
    # The cluster's embedded InfluxDB may be older than the server.
    units.require_readable_variables(options["version"], node["environment"])
    return units.readable_by(options["version"], str(editor))


def _changes(text: str, node: InfluxNode, options: Facts) -> dict[tuple[str, str], Any]:
    """Return the values to set, by section and key."""
    lookup = _lookup(text, node)
    bind = Address.of(lookup.text((_TOP_LEVEL, "bind-address"), ":8088"), "bind-address")
    data_parent = posixpath.dirname(node["settings"]["data_dir"].rstrip("/"))
    changes: dict[tuple[str, str], Any] = {
        (_TOP_LEVEL, "hostname"): options["hostname"],
        (_TOP_LEVEL, "bind-address"): f":{bind.port}" if _is_loopback(bind.host) else str(bind),
        ("hinted-handoff", "dir"): lookup.text(("hinted-handoff", "dir"), posixpath.join(data_parent, "hh")),
    }
    if _calls_coordinator_cluster(options["version"]):
        for key, value in parse(text, "").get("coordinator", {}).items():
            changes["cluster", key] = value
    if options["license_key"] or options["license_path"]:
        changes["enterprise", "license-key"] = str(options["license_key"])
        changes["enterprise", "license-path"] = str(options["license_path"])
    if options["meta_ssl"]:
        changes["meta", "meta-tls-enabled"] = True
    if options["shared_secret"]:
        changes["meta", "meta-auth-enabled"] = True
        changes["meta", "meta-internal-shared-secret"] = options["shared_secret"]

    for name, entry in options["config"].items():
        if isinstance(entry, Mapping):
            for key, value in entry.items():
                changes[name, key] = value
        else:
            changes[_TOP_LEVEL, name] = entry
    return changes


def config_facts(file: Facts, node: InfluxNode, options: Facts, member: Facts | None = None) -> dict[str, Any]:
    """Return the data node's effective settings, a masked diff and the change of its service, or {"error": message}.

    member has the host, the environment and the slurped file of a data node of the cluster.
    """
    try:
        return _describe_data_node(file, node, options, member)
    except FleetError as error:
        return error.fields("error")


def _describe_data_node(file: Facts, node: InfluxNode, options: Facts, member: Facts | None) -> dict[str, Any]:
    old_text = slurp_text(file, node["config_path"])
    new_text = node_config(file, node, options)
    lookup = _lookup(new_text, node)
    effective = settings(new_text, node["environment"], node["version"])
    _require_one_license(lookup, options["version"])
    _require_reachable(lookup)
    if any(effective[name] != node["settings"][name] for name in DIRECTORIES):
        raise FleetError("influxdb_to_enterprise_config must not change the meta, data or WAL directory")

    hostname = lookup.text((_TOP_LEVEL, "hostname"), "")
    before = service.exposure(old_text, node["environment"], node["version"])
    after = service.exposure(new_text, node["environment"], node["version"])
    directories = {name: effective[name] for name in DIRECTORIES}
    directories["handoff_dir"] = lookup.text(("hinted-handoff", "dir"), "")
    server = node.get("server") or {}
    return {
        "hostname": hostname,
        "address": f"{hostname}:{effective['rpc']['port']}",
        "http": effective["http"],
        "auth": lookup.flag(("http", "auth-enabled"), False),
        "directories": directories,
        "files": _required_files(node, lookup),
        "peering": _peering_findings(lookup, member),
        "diff": masked_diff(old_text, new_text, "OSS", "data node"),
        **service.host_change(before, after, server.get("metadata")),
    }


def _required_files(node: InfluxNode, lookup: Lookup) -> list[str]:
    """Return the files that must exist on the host for the data node to start."""
    license_path = lookup.text(("enterprise", "license-path"), "")
    paths = [node["config_path"], license_path, *join_peering.files(lookup)]
    return [path for path in paths if path]


def _peering_findings(lookup: Lookup, member: Facts | None) -> list[Finding]:
    """Return a finding unless the new node would talk to the cluster as the member does, if one is given."""
    if not member:
        return []
    host = member["host"]
    if "content" not in member["file"]:
        message = (
            f"The configuration of the data node {host} cannot be read, so the new node's was not compared with it"
        )
        return [
            finding(
                "peer-unchecked",
                "blocker",
                message,
                "make the host reachable for Ansible, with root",
                subjects=[host],
                kind="configuration",
            )
        ]
    label = f"The configuration of {host}"
    text = slurp_text(member["file"], label).removeprefix(MARK)
    member_lookup = Lookup(parse(text, label), member["environment"], lookup.release)
    missing = list(join_peering.differences(lookup, member_lookup))
    if not missing:
        return []
    message = f"To talk to the cluster as {host} does, the new data node needs {'; '.join(missing)}"
    return [finding("join-config", "error", message, "set the variables in parentheses")]


def masked_diff(old: str, new: str, old_name: str, new_name: str) -> str:
    """Return a unified diff without secrets."""
    old_lines = mask(old).splitlines()
    new_lines = mask(new).splitlines()
    return "\n".join(difflib.unified_diff(old_lines, new_lines, old_name, new_name, lineterm=""))


def _require_one_license(lookup: Lookup, cluster_version: str) -> None:
    key = lookup.text(("enterprise", "license-key"), "")
    path = lookup.text(("enterprise", "license-path"), "")
    remedy = "set either influxdb_to_enterprise_license_key or influxdb_to_enterprise_license_path"
    if key and path:
        raise FleetError("A license key and a license path are both set", remedy=remedy)
    if not key and not path and _needs_license(cluster_version):
        raise FleetError("InfluxDB Enterprise needs a license", remedy=remedy)


def _require_reachable(lookup: Lookup) -> None:
    """Require a host name, a cluster port and an API that other hosts can reach."""
    hostname = lookup.text((_TOP_LEVEL, "hostname"), "")
    if not _HOSTNAME.fullmatch(hostname) or _is_loopback(hostname):
        raise FleetError(
            f"Other nodes cannot reach the host name {hostname!r}", remedy="set influxdb_to_enterprise_hostname"
        )
    for section in (_TOP_LEVEL, "http"):
        bind = Address.of(lookup.text((section, "bind-address"), ":8086"), "bind-address")
        if _is_loopback(bind.host):
            raise FleetError(
                f"The data node would listen on {bind}, which other hosts cannot reach",
                remedy=(
                    "change that bind-address in influxdb_to_enterprise_config."
                    " If the service's environment sets it, change it there and restart the service"
                ),
            )


def _lookup(text: str, node: InfluxNode) -> Lookup:
    return Lookup(parse(text, node["config_path"]), node["environment"], release(node["version"]))


def _is_loopback(host: str) -> bool:
    return host in ("localhost", "::1") or host.startswith("127.")
