# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the role cleanup, with the check across a cluster and the listing."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ..module_utils._verdict import accepted_ids
from ._inputs.values import as_list
from ._node.gates import fail_on
from ._records import Facts, Result
from ._report.formatting import names, size
from ._steps.scope import Fact, Role, Scope, Setting, flag, text

STATE_DIR = "/var/lib/dbfleet"


class Cleanup(Scope):
    prefix = "cleanup_"

    remove_newer_data = Setting(flag)
    data_dirs = Setting(as_list)
    state_dir = Setting(text, "fleet_state_dir", STATE_DIR)
    accept = Setting(accepted_ids, "fleet_accept", [])

    survey = Fact[Result]({})  # results of node_cleanup
    result = Fact[Result]({})

    @property
    def options(self) -> Facts:
        return {name: getattr(self, name) for name in ("state_dir", "data_dirs", "remove_newer_data", "accept")}


def measure(cleanup: Cleanup) -> Facts:
    """Return the lines to show, and the options for the cluster's members outside the run."""
    host, hostvars = cleanup.host, cleanup.host.hostvars
    cleanup.survey = (host if host.check_mode else host.dry_run).attempt("node_cleanup", **cleanup.options)
    # This host's inventory value does not apply to another host, but a play variable does.
    shared = STATE_DIR if "fleet_state_dir" in hostvars[host.name] else cleanup.state_dir
    peers = cleanup_peers(host.name, hostvars, cleanup.variables["__cleanup_outside"])
    return {
        "lines": cleanup_listing(cleanup.survey, True) if host.check_mode and "removed" in cleanup.survey else [],
        "options": cleanup.options,
        "state_dirs": {name: hostvars[name].get("fleet_state_dir", shared) for name in peers},
    }


def remove(cleanup: Cleanup) -> Facts:
    host = cleanup.host
    fail_on(cleanup_refusal(host.name, host.hostvars, cleanup.variables["ansible_play_hosts_all"]))
    if host.check_mode:
        return {"lines": []}
    cleanup.result = host.call("node_cleanup", **cleanup.options)
    return {"lines": cleanup_listing(cleanup.result, False)}


CLEANUP = Role("cleanup", Cleanup, (measure, remove))


def cleanup_refusal(name: str, hostvars: Mapping[str, Facts], hosts: Sequence[str]) -> str:
    """Return why a host must keep its backups, or "". Rolling back one node of a cluster may need those of all."""
    if not _is_ready(hostvars[name]):
        return str(hostvars[name]["cleanup_survey"].get("msg") or "The node could not be inspected.")
    cluster = _cluster(hostvars[name])
    blocked = [
        host for host in hosts if cluster and _cluster(hostvars[host]) == cluster and not _is_ready(hostvars[host])
    ]
    outside = (hostvars[name].get("cleanup_peer_surveys") or {}).get("results", ())
    blocked += [survey["item"] for survey in outside if not _is_ready({"cleanup_survey": survey})]
    if not blocked:
        return ""
    return f"Nothing was removed: cleanup is blocked on {names(blocked)} in the same cluster. Fix that first."


def cleanup_peers(name: str, hostvars: Mapping[str, Facts], outside: Sequence[str]) -> list[str]:
    """Return those of the hosts outside the run that are in the same cluster as name."""
    cluster = _cluster(hostvars[name])
    return [host for host in outside if cluster and _cluster(hostvars[host]) == cluster]


def cleanup_listing(result: Facts, dry: bool) -> list[str]:
    """Return the result of node_cleanup as lines of text."""
    verb = "would remove" if dry else "removed"
    lines = [f"{verb} {item['kind']} {item['path']}: {_sizes(item)}" for item in result["removed"]]
    lines += [
        f"kept {item['kind']} {item['path']} ({size(item['bytes'])}): {item['reason']}" for item in result["kept"]
    ]
    lines.append(f"Total: {_sizes(result)}." if result["removed"] else "Nothing to remove.")
    if result["rollback_removed"]:
        lines.append(
            f"Rollback {'would become' if dry else 'is now'} unavailable for {', '.join(result['rollback_removed'])}."
        )
    if any(item["kind"] == "newer-data" for item in result["kept"]):
        lines.append("Entries of kind newer-data are removed only with cleanup_remove_newer_data=true.")
    return lines


def _sizes(item: Facts) -> str:
    return f"{size(item['bytes'])}, frees {size(item['freed_bytes'])}"


def _is_ready(facts: Facts) -> bool:
    survey = facts.get("cleanup_survey") or {}
    return "removed" in survey and "blockers" not in survey


def _cluster(facts: Facts) -> str:
    """Hosts of the group influxdb_enterprise form one cluster unless fleet_cluster says otherwise."""
    implied = "influxdb_enterprise" if "influxdb_enterprise" in facts.get("group_names", ()) else ""
    return str(facts.get("fleet_cluster") or implied)
