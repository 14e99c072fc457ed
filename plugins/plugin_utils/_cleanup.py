# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the role cleanup, with the check across a cluster and the listing.

measure surveys each node without removing anything. remove then cleans a node only if the surveys of that node and of
every member of its cluster succeeded without blockers, also of the members outside the run: rolling back one node of a
cluster may need the backups of all. Only the inventory says which hosts form a cluster. What a node may remove is
decided there, by the operation node_cleanup.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ansible.errors import AnsibleError

from ..module_utils._cleanup import former_formats_terms
from ..module_utils._errors import FleetError
from ..module_utils._product_names import COUCHDB, how_to_choose, labels
from ..module_utils._version_rules.couchdb import READS_BOTH
from ._inputs import products
from ._inputs.accept import ids_for, read_entries
from ._inputs.values import as_list
from ._node.fleet import STATE_DIR
from ._node.gates import fail_on
from ._node.inventory import UNREADABLE_REMEDY, read_error, unreadable_peers, unreadable_problem
from ._records import Facts
from ._records.cleanup import CleanupEntry, CleanupResult
from ._report.formatting import names, size
from ._steps.modules import NODE_CLEANUP
from ._steps.scope import Fact, Role, Scope, Setting, flag, text
from ._versions import release


class Cleanup(Scope):
    prefix = "cleanup_"

    remove_newer_data = Setting(flag)
    data_dirs = Setting(as_list)
    state_dir = Setting(text, "fleet_state_dir", STATE_DIR)
    cluster_members = Setting(as_list, "fleet_cluster_members", [])
    accept_entries = Setting(read_entries, "fleet_accept", [])

    survey = Fact[CleanupResult]({})
    result = Fact[CleanupResult]({})

    @property
    def options(self) -> Facts:
        """The options of node_cleanup."""
        return {
            "state_dir": self.state_dir,
            "products": products.requested(self.variables) or products.listed(self.variables),
            "data_dirs": self.data_dirs,
            "remove_newer_data": self.remove_newer_data,
            "accept": ids_for(self.accept_entries, [self.host.name]),
        }


def measure(cleanup: Cleanup) -> Facts:
    """Survey the node. Return the lines to show, and the state directories of the members outside the run."""
    host = cleanup.host
    host_in_check_mode = host if host.check_mode else host.dry_run
    cleanup.survey = host_in_check_mode.attempt(NODE_CLEANUP, **cleanup.options)
    if problem := _unreadable_peer(cleanup):
        cleanup.survey = {"failed": True, "msg": f"Nothing was removed: {problem}. What to do: {UNREADABLE_REMEDY}."}
    if doubt := _doubt(cleanup):
        cleanup.survey = {"failed": True, "msg": str(doubt)}
    state_dirs = _peer_state_dirs(cleanup)
    lines = []
    if host.check_mode and "removed" in cleanup.survey:
        lines = cleanup_listing(cleanup.survey, is_dry_run=True)
    return {"lines": lines, "state_dirs": state_dirs}


def _doubt(cleanup: Cleanup) -> FleetError | None:
    """Return the refusal of a cleanup that may have been meant for only one of the host's products."""
    listed = products.listed(cleanup.variables)
    if len(listed) < 2 or not cleanup.survey.get("removed") or products.requested(cleanup.variables):
        return None
    subgroups = products.possible_subgroups(cleanup.variables)
    if not subgroups:
        return None
    product, group = next(iter(subgroups.items()))
    return FleetError(
        f"Nothing was removed: the host has {labels(listed)}, and the group {group} may stand for {labels([product])} alone",
        remedy=f"{how_to_choose(listed)}, or all with -e fleet_product={','.join(listed)}",
    )


def _unreadable_peer(cleanup: Cleanup) -> str:
    """Return why a host outside the run, which may be a member of the cluster, cannot be surveyed; or ""."""
    host = cleanup.host
    outside = cleanup.variables["__cleanup_outside"]
    known = cleanup_peers(host.name, host.hostvars, [*cleanup.variables["ansible_play_hosts_all"], *outside])
    if not known:
        return ""
    groups = cleanup.variables["groups"]
    if cleanup.cluster_members:
        groups = {"members": [*known, *cleanup.cluster_members]}
    errors = unreadable_peers(known, outside, host.hostvars, groups)
    if not errors:
        return ""
    name, error = next(iter(errors.items()))
    return unreadable_problem(name, error)


def _peer_state_dirs(cleanup: Cleanup) -> dict[str, str]:
    """Return the state directory of each member of the host's cluster that is outside the run."""
    host = cleanup.host
    # This host's inventory value does not apply to another host, but a play variable does.
    is_from_inventory = "fleet_state_dir" in host.hostvars[host.name]
    default = STATE_DIR if is_from_inventory else cleanup.state_dir
    peers = cleanup_peers(host.name, host.hostvars, cleanup.variables["__cleanup_outside"])
    return {peer: host.hostvars[peer].get("fleet_state_dir", default) for peer in peers}


def survey_peer(cleanup: Cleanup) -> Facts:
    """Return the survey of the member outside the run to which the task is delegated."""
    peer = cleanup.variables["item"]
    options = {
        **cleanup.options,
        "state_dir": cleanup.variables["__cleanup_measured"]["state_dirs"][peer],
        "accept": ids_for(cleanup.accept_entries, [peer]),
    }
    return cleanup.host.dry_run.attempt(NODE_CLEANUP, **options)


def remove(cleanup: Cleanup) -> Facts:
    """Clean the node, and return the lines to show. Fail instead if it or a member of its cluster is blocked."""
    host = cleanup.host
    fail_on(cleanup_refusal(host.name, host.hostvars, cleanup.variables["ansible_play_hosts_all"]))
    needed_by = _members_with_former_formats(cleanup)
    if host.check_mode:
        if not needed_by:
            return {"lines": []}
        reason = former_formats_terms.NEEDED.format(names(needed_by))
        return {"lines": [f"A real run keeps {former_formats_terms.NAME}: {reason}."]}
    login = _couchdb_login(cleanup)
    cleanup.result = host.call(NODE_CLEANUP, former_formats_needed_by=needed_by, **login, **cleanup.options)
    return {"lines": cleanup_listing(cleanup.result, is_dry_run=False)}


def _couchdb_login(cleanup: Cleanup) -> Facts:
    """Return the options with which node_cleanup ends the former formats in a running CouchDB."""
    if not cleanup.survey.get("couchdb", {}).get("installed"):
        return {}
    try:
        username = cleanup.variables.get("cloudant_db_admin_user")
        password = cleanup.variables.get("cloudant_db_admin_password")
    except AnsibleError:  # they refer to a vault that is not at hand
        return {}
    return {"username": username, "password": password}


def _members_with_former_formats(cleanup: Cleanup) -> list[str]:
    """Return the other members for which the node must keep writing the password hashes of CouchDB 3.3."""
    if not _has_setting(cleanup.survey["removed"]):
        return []
    host = cleanup.host
    outside = host.hostvars[host.name].get("cleanup_peer_surveys") or {}
    outside_surveys = {survey["item"]: survey for survey in outside.get("results", ())}
    members = []
    for name in cleanup_peers(host.name, host.hostvars, cleanup.variables["groups"]["all"]):
        facts = host.hostvars[name]
        listed = products.listed(facts)
        if name == host.name or (listed and COUCHDB not in listed):
            continue
        is_cleaned_too = name in cleanup.variables["ansible_play_hosts_all"]
        survey = facts.get("cleanup_survey") if is_cleaned_too else outside_surveys.get(name)
        if _needs_former_formats(survey or {}, is_cleaned_too):
            members.append(name)
    return members


def _needs_former_formats(survey: CleanupResult, is_cleaned_too: bool) -> bool:
    if "couchdb" not in survey:
        return True
    versions = [survey["couchdb"]["installed"]]
    if not is_cleaned_too:
        versions += survey["couchdb"]["rollbacks"]
    return not all(version and READS_BOTH.applies_to(release(version)) for version in versions)


def _has_setting(entries: Sequence[CleanupEntry]) -> bool:
    return any(entry["kind"] == former_formats_terms.KIND for entry in entries)


CLEANUP = Role("cleanup", Cleanup, (measure, survey_peer, remove))


def cleanup_refusal(name: str, hostvars: Mapping[str, Facts], hosts: Sequence[str]) -> str:
    """Return why a host must keep its backups, or "". hosts are those of the run."""
    facts = hostvars[name]
    if not _permits_cleanup(facts.get("cleanup_survey")):
        return str(facts["cleanup_survey"].get("msg") or "The node could not be inspected.")

    members = cleanup_peers(name, hostvars, hosts)
    blocked = [member for member in members if not _permits_cleanup(hostvars[member].get("cleanup_survey"))]
    outside_surveys = facts.get("cleanup_peer_surveys") or {}
    for survey in outside_surveys.get("results", ()):
        if not _permits_cleanup(survey):
            blocked.append(survey["item"])
    if not blocked:
        return ""
    return f"Nothing was removed: cleanup is blocked on {names(blocked)} in the same cluster. Fix that first."


def cleanup_peers(name: str, hostvars: Mapping[str, Facts], hosts: Sequence[str]) -> list[str]:
    """Return those of the hosts that are in the same cluster as name."""
    cluster = _cluster(hostvars[name])
    if not cluster:
        return []
    return [host for host in hosts if not read_error(host, hostvars) and _cluster(hostvars[host]) == cluster]


def cleanup_listing(result: CleanupResult, is_dry_run: bool) -> list[str]:
    """Return the result of node_cleanup as lines of text."""
    verb = "would remove" if is_dry_run else "removed"
    lines = []
    for entry in result["removed"]:
        lines.append(f"{verb} {entry['kind']} {entry['path']}: {_sizes(entry)}")
    for entry in result["kept"]:
        lines.append(f"kept {entry['kind']} {entry['path']} ({size(entry['bytes'])}): {entry['reason']}")

    if result["removed"]:
        lines.append(f"Total: {_sizes(result)}.")
    else:
        lines.append("Nothing to remove.")
    if result["rollback_removed"]:
        becomes = "would become" if is_dry_run else "is now"
        lines.append(f"Rollback {becomes} unavailable for {', '.join(result['rollback_removed'])}.")
    if cause := result.get("former_formats_error"):
        lines.append(f"CouchDB keeps the password hashing of 3.3 unless it has restarted since the cleanup: {cause}.")
    elif _has_setting(result["removed"]):
        uses = "would use" if is_dry_run else "now uses"
        lines.append(f"CouchDB {uses} its own password hashes and checksums.")
    if any(entry["kind"] == "newer-data" for entry in result["kept"]):
        lines.append("Entries of kind newer-data are removed only with cleanup_remove_newer_data=true.")
    ended = result.get("undo_removed", [])
    if ended:
        can = "could then" if is_dry_run else "can"
        lines.append(f"The restore of {names(ended)} {can} no longer be undone.")
    if remaining := [backup for backup in result.get("undo_kept", ()) if backup not in ended]:
        lines.append(f"The restore of {names(remaining)} can still be undone. Removing the newer-data ends that.")
    return lines


def _sizes(entry: CleanupEntry | CleanupResult) -> str:
    return f"{size(entry['bytes'])}, frees {size(entry['freed_bytes'])}"


def _permits_cleanup(survey: CleanupResult | None) -> bool:
    """Return whether a survey ran to its end, and found no blocker."""
    if not survey:
        return False
    return "removed" in survey and "blockers" not in survey


def _cluster(facts: Facts) -> str:
    """Return a host's cluster, or "". The group influxdb_enterprise is one, unless fleet_cluster says otherwise."""
    if facts.get("fleet_cluster"):
        return str(facts["fleet_cluster"])
    if "influxdb_enterprise" in facts.get("group_names", ()):
        return "influxdb_enterprise"
    return ""
