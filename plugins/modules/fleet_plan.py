#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: fleet_plan
short_description: (internal) Plan the upgrade or rollback of a fleet
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Assigns each node an upgrade path and a wave, decides whether the run may proceed, and prints the plan.
  - Contacts no host. The same input always produces the same plan.
  - A refused plan does not fail the task, so that it can be reported. Invalid input or an unreadable saved plan does.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
options:
  nodes:
    description:
      - The detected nodes, in inventory order. Unlisted keys are ignored.
      - C(name) (string, required) is the host.
      - C(machine) (string) identifies the machine. Nodes that share one are refused.
      - C(cluster) (string) defaults to the node's name. Nodes of a cluster share a wave only if their path requires it.
      - C(rank) (integer, default 0) orders the nodes of a cluster, lower first.
      - C(product) is C(influxdb), C(influxdb_enterprise), C(influxdb_cluster), C(cloudant), C(couchdb) or C(haproxy).
      - C(version) and C(target_version) (strings) are the installed and the requested version.
      - C(package) is the result of M(dbfleet.upgrade.fleet_package). Without it, the package checks are skipped.
      - C(accept) (list of strings) names the blockers that do not stop the run. Errors cannot be accepted.
      - C(role) (string) selects the role. By default, the path determines it.
      - C(arch) (string) must match the package. C(package_manager) is C(dpkg), C(rpm) or C(archive).
      - C(disk) is a dictionary with C(state_dir_free) and C(needed), in bytes.
      - C(snapshot_bytes) is the disk space that a snapshot of the node's data may pin. The plan's node repeats it.
      - C(revision) is the installed and the new package version, if only the revision changes.
      - C(footprint) lists what the run does on the node besides the package. The plan's node repeats it.
        C(idle_footprint) takes its place if the node keeps its version.
        C(routine_footprint) lists those items that the compact plan leaves out.
      - C(full_backup) is the directory of the full backup that the change relies on. The plan's node repeats it.
      - C(hold) is C(due) if the run is to hold the package, or C(held) if it is also held already. The plan's node repeats it.
      - C(rollback_removed) says that the backup of the last upgrade was removed. A rollback then gets the error C(rollback-removed).
      - C(findings) is a list of dictionaries with C(id), C(severity) (C(error), C(blocker), C(warning) or C(info)), C(message)
        and C(remedy). A saved plan approves a blocker by its optional C(subjects), C(kind) and C(amount).
      - C(unfinished) and C(last) are the interrupted and the last finished change, for a recovery or rollback. Each has C(id), C(source)
        and C(target). A change with C(one_way=true) is finished instead of undone.
      - C(rolled_back) (boolean) is true if the node already runs the version to which the rollback returns. It then has no C(last).
      - C(latest_upgrade) is the last upgrade that a run began on the node. It has C(id), C(source), C(target), the ids of its C(runs),
        the time at which it C(began), and as C(awaited) the target of a later rollout that has not reached the node.
      - C(has_outside_peers) (boolean) is true if the node's cluster has members outside O(nodes).
      - C(path) (string) selects a path by id if the role has several for the same versions.
      - C(moved) (boolean) is true if the node's data was already migrated. C(hooks) maps hook names to task files,
        and C(hook_sha256) to the SHA-256 of those files.
      - C(upgraded) (boolean) is true if an earlier run brought the node to its target, and C(interrupted) if one only began that.
        C(hooks_pending) (boolean) is true if its hooks have not finished, and C(unverified) if its data is still to be verified.
      - C(excluded) (string) is a reason to leave the node unchanged, without stopping the run.
      - C(reachable) (boolean, required), and C(reason) (string) why it is not.
    type: list
    elements: dict
    required: true
  options:
    description: The settings of the run.
    type: dict
    required: true
    suboptions:
      direction:
        description:
          - V(upgrade) upgrades each node to its target.
          - V(recover) undoes an interrupted change. V(rollback) also undoes a finished one. In both, a blocker stops only its own node.
        type: str
        choices: [upgrade, recover, rollback]
        default: upgrade
      path:
        description: The role or path that every node must use. By default, it is selected for each node.
        type: str
      canary:
        description:
          - The number of canaries, as in C(fleet_canary).
        type: int
      wave_limit:
        description: The maximum number of nodes in a wave. V(0) means no limit.
        type: int
        default: 10
      pause_after:
        description: End the run after this wave. V(0) means that it does not pause.
        type: int
        default: 0
      soak_time:
        description: Seconds between waves, to show in the plan.
        type: int
        default: 0
      deadline:
        description: The time after which no wave starts, in seconds since 1970. With it, begun clusters go first. V(0) means none.
        type: int
        default: 0
      wave_sizes:
        description: The sizes of the waves, as in C(fleet_waves).
        type: list
        elements: str
        default: []
        version_added: 0.5.0
      max_failures:
        description: The failure budget, as in C(fleet_max_failures).
        type: str
        default: ""
        version_added: 0.5.0
      skip_refused:
        description: How many refused nodes an upgrade may leave out, as in C(fleet_skip_refused).
        type: str
        default: "0"
        version_added: 0.5.0
      rollback_run:
        description: The ids of the runs to which a rollback is limited. Other runs' changes must be missing from O(nodes).
        type: list
        elements: str
        default: []
        version_added: 0.5.0
      rollback_version:
        description: The version to which a rollback returns, as in C(fleet_rollback_version).
        type: str
        default: ""
        version_added: 0.8.0
      rollback_command:
        description: The command of the rollback, without its hosts. Remedies begin with it.
        type: str
        default: ""
        version_added: 0.8.0
      omitted_options:
        description: The options that the operator must add to that command.
        type: list
        elements: str
        default: []
        version_added: 0.8.0
  artifact:
    description: The RV(dbfleet.upgrade.fleet_report#module:artifact) of an earlier job. Its plan is used like O(saved).
    type: dict
  saved:
    description:
      - The plan.json of an earlier run. The new plan is refused if it has a new node, or if its settings, versions, packages, hooks, holds,
        canaries or order within a cluster differ.
      - Nodes that are absent, are refused or have reached their target are ignored. A node that the saved plan refused is not changed.
      - A node's C(accept) applies only to those of its C(findings) that the saved plan showed as accepted, with the same subjects.
    type: path
  dest:
    description: Where to write the plan as JSON. Not written in check mode, nor over O(saved).
    type: path
attributes:
  action:
    support: full
    description: Runs on the controller.
  async:
    support: none
    description: Not supported.
  check_mode:
    support: full
    description: Writes no file; the plan is the same.
seealso:
  - module: dbfleet.upgrade.fleet_package
notes:
  - C(docs/reference/findings.md) describes the findings.
"""

EXAMPLES = r"""
- name: Plan
  dbfleet.upgrade.fleet_plan:
    nodes:
      - name: influx1
        cluster: metrics
        product: influxdb
        version: 1.3.9
        target_version: 1.4.3
        arch: amd64
        package_manager: dpkg
        disk:
          state_dir_free: 20000000000
          needed: 150000000
        findings: []
        reachable: true
    options:
      canary: 1
    dest: fleet-report/plan.json
  delegate_to: localhost
  register: planning

- name: Stop before anything is changed
  ansible.builtin.fail:
    msg: "{{ planning.reason }}"
  when: planning.verdict == 'refused'
"""

RETURN = r"""
plan:
  description: The plan, which is also the content of O(dest).
  returned: success
  type: dict
  contains:
    schema:
      description: The version of this structure.
      type: int
      sample: 1
    path:
      description: The role or path that the run is pinned to, or an empty string.
      type: str
      sample: influxdb
    direction:
      description: As O(options.direction).
      type: str
      sample: upgrade
    canary:
      description: As O(options.canary). If that is unset, 1 for an upgrade.
      type: int
      sample: 1
    canaries:
      description: The nodes that all later waves wait for.
      type: list
      elements: str
    wave_limit:
      description: As O(options.wave_limit).
      type: int
      sample: 10
    pause_after:
      description: As O(options.pause_after).
      type: int
      sample: 0
    nodes:
      description: What happens to each node, in the order of O(nodes).
      type: list
      elements: dict
      contains:
        name:
          description: The host.
          type: str
          sample: influx1
        cluster:
          description: Its cluster.
          type: str
          sample: metrics
        product:
          description: Its product.
          type: str
          sample: influxdb
        from:
          description: The version before this run; empty if unknown.
          type: str
          sample: 1.3.9
        to:
          description: The target version.
          type: str
          sample: 1.4.3
        path:
          description: The id of its upgrade path, if any.
          type: str
          sample: influxdb
        role:
          description: The role that implements the path.
          type: str
          sample: influxdb
        state:
          description:
            - V(upgrade) (changed in this run), V(nothing) (already at the target), V(refused) or V(later) (after the pause).
          type: str
          sample: upgrade
        reason:
          description: Why the state is not V(upgrade).
          type: str
          sample: ''
        wave:
          description: The number of its wave, from 1, or null.
          type: int
          sample: 1
        after:
          description: The nodes that must succeed before it starts.
          type: list
          elements: str
        steps:
          description: The steps of its path, each with C(name) and whether it is C(reversible).
          type: list
          elements: dict
        one_way:
          description: Whether rollback is impossible.
          type: bool
          sample: false
        disk_needed:
          description: Bytes that the backup and the staged package need in the state directory.
          type: int
          sample: 150000000
        backup_id:
          description: The name of its directory under C(backup/) in the state directory.
          type: str
          sample: influxdb-1.3.9-1.4.3
        package:
          description: The target package's metadata, or null.
          type: dict
    waves:
      description: The names of the nodes that this run upgrades, wave by wave. Empty unless the verdict is V(go).
      type: list
      elements: list
      sample: [[influx1]]
    verify_only:
      description: The nodes that run the target already.
      type: list
      elements: str
    findings:
      description:
        - All findings of all nodes, each with C(id), C(severity), C(message), C(remedy), whether it is C(accepted), and its
          C(node), which is empty for the run itself.
      type: list
      elements: dict
    notes:
      description: Notes on the versions that the upgrade crosses.
      type: list
      elements: str
    verdict:
      description: As RV(verdict).
      type: str
      sample: go
    verdict_reason:
      description: As RV(reason).
      type: str
      sample: 1 node to be upgraded to 1.4.3 in 1 wave.
verdict:
  description: V(go), V(refused), or V(nothing) if no node needs a change.
  returned: success
  type: str
  sample: go
reason:
  description: One sentence that explains the verdict.
  returned: success
  type: str
  sample: 1 node to be upgraded to 1.4.3 in 1 wave.
table:
  description: The plan as text of at most 110 columns.
  returned: success
  type: str
"""
