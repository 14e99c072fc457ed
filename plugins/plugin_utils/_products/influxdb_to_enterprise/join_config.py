# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derives a data node's configuration from that of the OSS server. Only node_config() returns secrets."""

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
from ..influxdb.records import InfluxNode
from ..influxdb.settings import Address, Lookup, settings
from . import join_peering, service

DIRECTORIES = ("meta_dir", "data_dir", "wal_dir")
_HOSTNAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]*")
_KEY = re.compile(r"[\w-]*")


def node_config(file: Facts, node: InfluxNode, options: Facts) -> str:
    """Return the server's configuration (the result of slurp) with the settings that a data node needs."""
    text = slurp_text(file, node["config_path"]).removeprefix(MARK)
    sheet = TomlEditor(text)
    for (section, key), value in _changes(text, node, options).items():
        if value is None or isinstance(value, Mapping) or not _KEY.fullmatch(section + key):
            raise FleetError(f"influxdb_to_enterprise_config has no usable value for {section}.{key}")
        sheet.put(section, key, source_text(value))
    return str(sheet)


def _changes(text: str, node: InfluxNode, options: Facts) -> dict[tuple[str, str], Any]:
    lookup = _lookup(text, node)
    bind = Address.of(lookup.text(("", "bind-address"), ":8088"), "bind-address")
    handoff = posixpath.join(posixpath.dirname(node["settings"]["data_dir"].rstrip("/")), "hh")
    changes: dict[tuple[str, str], Any] = {
        ("", "hostname"): options["hostname"],
        ("", "bind-address"): f":{bind.port}" if _is_loopback(bind) else str(bind),
        ("hinted-handoff", "dir"): lookup.text(("hinted-handoff", "dir"), handoff),
    }
    if not is_open_cluster(options["version"]):  # InfluxDB Enterprise has another name for this section
        changes |= {("cluster", key): value for key, value in parse(text, "").get("coordinator", {}).items()}
    if options["license_key"] or options["license_path"]:
        changes |= {("enterprise", f"license-{kind}"): str(options[f"license_{kind}"]) for kind in ("key", "path")}
    if options["meta_ssl"]:
        changes["meta", "meta-tls-enabled"] = True
    if options["shared_secret"]:
        changes["meta", "meta-auth-enabled"] = True
        changes["meta", "meta-internal-shared-secret"] = options["shared_secret"]
    for name, entry in options["config"].items():
        section, values = (name, entry) if isinstance(entry, Mapping) else ("", {name: entry})
        changes |= {(section, key): value for key, value in values.items()}
    return changes


def config_facts(file: Facts, node: InfluxNode, options: Facts, member: Facts | None = None) -> dict[str, Any]:
    """Return the data node's effective settings, a masked diff and the change of its service, or {"error": message}.

    member has the host, the environment and the slurped file of a data node of the cluster.
    """
    try:
        old, new = slurp_text(file, node["config_path"]), node_config(file, node, options)
        lookup, effective = _lookup(new, node), settings(new, node["environment"], node["version"])
        _validate(lookup, options["version"])
        if any(effective[part] != node["settings"][part] for part in DIRECTORIES):
            raise FleetError("influxdb_to_enterprise_config must not change the meta, data or WAL directory")
        hostname = lookup.text(("", "hostname"), "")
        before, after = (service.exposure(text, node["environment"], node["version"]) for text in (old, new))
        return {
            "hostname": hostname,
            "address": f"{hostname}:{effective['rpc']['port']}",
            "http": effective["http"],
            "auth": lookup.flag(("http", "auth-enabled"), False),
            "directories": {part: effective[part] for part in DIRECTORIES}
            | {"handoff_dir": lookup.text(("hinted-handoff", "dir"), "")},
            "files": list(
                filter(
                    None,
                    [node["config_path"], lookup.text(("enterprise", "license-path"), ""), *join_peering.files(lookup)],
                )
            ),
            "peering": _peering_findings(lookup, member) if member else [],
            "diff": masked_diff(old, new, "OSS", "data node"),
            **service.host_change(before, after, (node.get("server") or {}).get("metadata")),
        }
    except FleetError as error:
        return {"error": str(error)}


def _peering_findings(lookup: Lookup, member: Facts) -> list[Finding]:
    if "content" not in member["file"]:
        message = f"The configuration of the data node {member['host']} cannot be read, so the new node's was not compared with it"
        return [finding("peer-unchecked", "blocker", message, "make the host reachable for Ansible, with root")]
    what = f"The configuration of {member['host']}"
    document = parse(slurp_text(member["file"], what).removeprefix(MARK), what)
    missing = "; ".join(join_peering.differences(lookup, Lookup(document, member["environment"], lookup.release)))
    message = f"To talk to the cluster as {member['host']} does, the new data node needs {missing}"
    return [finding("join-config", "error", message, "set the variables in parentheses")] if missing else []


def masked_diff(old: str, new: str, old_name: str, new_name: str) -> str:
    """Return a unified diff without secrets."""
    return "\n".join(
        difflib.unified_diff(mask(old).splitlines(), mask(new).splitlines(), old_name, new_name, lineterm="")
    )


def _validate(lookup: Lookup, version: str) -> None:
    licenses = sum(bool(lookup.text(("enterprise", key), "")) for key in ("license-key", "license-path"))
    if licenses > 1 or not (licenses or is_open_cluster(version)):
        raise FleetError(
            "A license key and a license path are both set" if licenses else "InfluxDB Enterprise needs a license",
            remedy="set either influxdb_to_enterprise_license_key or influxdb_to_enterprise_license_path",
        )
    hostname = lookup.text(("", "hostname"), "")
    if not _HOSTNAME.fullmatch(hostname) or _is_loopback(Address(hostname, 1)):
        raise FleetError(
            f"Other nodes cannot reach the host name {hostname!r}", remedy="set influxdb_to_enterprise_hostname"
        )
    for section in ("", "http"):
        bind = Address.of(lookup.text((section, "bind-address"), ":8086"), "bind-address")
        if _is_loopback(bind):
            raise FleetError(
                f"The data node would listen on {bind}, which other hosts cannot reach",
                remedy="change that bind-address in influxdb_to_enterprise_config, or in the service's environment if it is set there",
            )


def _lookup(text: str, node: InfluxNode) -> Lookup:
    return Lookup(parse(text, node["config_path"]), node["environment"], release(node["version"]))


def _is_loopback(address: Address) -> bool:
    return address.host in ("localhost", "::1") or address.host.startswith("127.")
