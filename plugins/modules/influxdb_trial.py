#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_trial
short_description: Try an InfluxDB version on a snapshot of a running server's data
version_added: 0.1.0
description:
  - Starts another C(influxd) on a clone of the files of a standalone InfluxDB 0.12 or later, and probes it. Small shards, and those that
    the live server may serve differently than their files, are counted on both servers.
    Clients may keep working, because a difference counts only if fresh clones confirm it.
  - The trial server listens on loopback only and has a memory limit. Inputs, subscriptions, continuous queries, retention and usage
    reporting are off. The server and its data are removed before the result is returned.
  - It also has the limits that O(service) will have with the new package. Those on open files, address space, data size and file size are
    enforced, with room for the live server's connections. Those on tasks, processes and memory are compared with its use during the start.
  - O(queries) and the SELECT of each continuous query run with both versions on further clones, and never on the live server.
  - The logins in use are tried with temporary
    passwords; without a complete request log, every grant is. A further server without data sends points through each kind of
    subscription to a sink on loopback.
  - The task fails if the node lacks memory or disk space. It does not fail if the trial does, so check RV(problem), RV(comparison),
    RV(findings) and RV(queries).
  - The upgrade playbooks run a trial themselves. Use this module for a trial outside an upgrade, or to end one that was left running.
author:
  - dbfleet contributors (@dbfleet)
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_directories
  - dbfleet.upgrade.influxdb_directories.v2
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.influxdb_data
  - dbfleet.upgrade.influxdb_data.test_server
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.reconnect
  - dbfleet.upgrade.node.api
attributes:
  check_mode:
    description: Checks memory and disk space and returns the limits. Starts and writes nothing.
    support: full
options:
  state:
    description:
      - V(completed) runs a trial to its end.
      - V(absent) stops any trial and removes its directory. Otherwise that happens O(reconnect_timeout) seconds after the last call.
    type: str
    choices: [completed, absent]
    default: completed
  state_dir:
    description: The state directory. The trial uses C(trial) below it.
  run_id:
    description: Identifies the trial, so that a repeated call follows it instead of starting another. Required with O(state=completed).
    type: str
  package:
    description: A package file on the node that contains O(program). It is unpacked, not installed.
    type: path
  package_bytes:
    description: The disk space to allow for the package and its unpacked files.
    type: int
    default: 0
  process:
    description: The process ID of the production server. Without O(memory_limit), as much memory as it uses must be spare.
    type: int
  memory_limit:
    description: MiB that the trial server may allocate. V(0) allows the available memory less a reserve for production.
    type: int
    default: 0
  ready_timeout:
    description: Seconds that the trial server's start may make no progress, which is opening more files or using more memory.
    type: int
    default: 600
  accept_damage:
    description: Continue if production's files are damaged.
    type: bool
    default: false
  verify_files:
    description:
      - Also check production's files first, and verify the trial server against them as M(dbfleet.upgrade.influxdb_data_verify) does.
    type: bool
    default: true
  exclude:
    description: What is not compared with the live server; damaged shards as C(DATABASE/POLICY/ID), and objects whose loss is known.
    type: list
    elements: str
    default: []
  unserved:
    description: The measurements of each shard that the live server does not fully serve, as in the baseline of a data check.
    type: dict
    default: {}
    version_added: 0.3.0
  served_shards:
    description: What a data check has established about large shards, as in its baseline. The trial does not read that again.
    type: dict
    default: {}
    version_added: 0.4.0
  deferred_shards:
    description: The shards whose series a data check has left to the trial. Each series is looked up, also if the shard is counted.
    type: list
    elements: str
    default: []
    version_added: 0.4.0
  deferred_policies:
    description: The retention policies, as C(DATABASE/POLICY), whose tag queries a data check has left to the trial.
    type: list
    elements: str
    default: []
    version_added: 0.4.0
  full_census:
    description: Count every value of every shard on both servers.
    type: bool
    default: false
    version_added: 0.3.0
  queries:
    description:
      - Read-only InfluxQL statements to compare, each with the keys C(database), C(query) and optionally C(name).
      - Between two versions of 2.x, C(query) can be Flux. It then needs no C(database), and C(org) can name its organization.
    type: list
    elements: dict
    default: []
    version_added: 0.3.0
  usage:
    description:
      - How clients use the server, as M(dbfleet.upgrade.influxdb_data_check) returns it. Without it, every user is tried.
      - The trial server parses the queries in its request log, without executing them.
    type: dict
    default: {}
    version_added: 0.4.0
  installed_package:
    description: The installed package, whose unedited unit and scripts O(package) replaces. Without it, the service keeps its files.
    type: str
    version_added: 0.4.0
  running_config:
    description: The configuration of the running server, for the tests of queries and subscriptions. The default is O(config).
    type: path
    version_added: 0.4.0
  force:
    description: Start even if less memory is spare than O(process) uses. The reserves for production still apply.
    type: bool
    default: false
  replace:
    description: Remove a trial with another O(run_id), and everything else in its directory, instead of failing.
    type: bool
    default: false
  left_by_new:
    description: To try a rollback, the files to move aside in the clone, each with a C(folder) and a glob C(pattern). The roles set it.
    type: list
    elements: dict
    default: []
  storage:
    description: To try a rollback, the versions and index type by which the clone's indexes are reset. The roles set it.
    type: dict
  backup:
    description:
      - A backup that the roles have copied and not yet finished. The trial server gets a copy of its data, and is
        verified only against those files. With O(verify_files), production is checked to explain a difference.
    type: path
    version_added: 0.6.0
  earlier_bolt:
    description: To try a rollback of InfluxDB 2, the bolt file from before the upgrade. The clone gets its schema.
    type: path
    version_added: 0.2.0
  downgrade_to:
    description: To try a downgrade of InfluxDB 2 without O(earlier_bolt), the version whose schema the clone gets, from 2.7 on.
    type: str
    version_added: 0.8.0
  conversion:
    description: Convert the clone of 1.x for InfluxDB 2, which gets O(token) as its operator token and O(config) in TOML.
    type: dict
    version_added: 0.2.0
    suboptions:
      org:
        description: The organization to create.
        type: str
      username:
        description: The primary user.
        type: str
      password:
        description: That user's password.
        type: str
  tasks:
    description: With O(conversion), the Flux tasks to compare with the continuous queries that they replace. The roles set it.
    type: list
    elements: dict
    default: []
    version_added: 0.8.0
"""

EXAMPLES = r"""
- name: Try 1.12.4 on this node's data
  dbfleet.upgrade.influxdb_trial:
    run_id: before-1.12.4
    package: /var/tmp/influxdb_1.12.4_amd64.deb
    memory_limit: 8192
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
  become: true
  register: trial

- name: Stop unless everything was compared and nothing differs
  ansible.builtin.assert:
    that: not trial.problem and not trial.comparison.differences and not trial.comparison.skipped
  when: not ansible_check_mode

- name: End a trial that a canceled run has left, and remove its files
  dbfleet.upgrade.influxdb_trial:
    state: absent
  become: true
"""

RETURN = r"""
problem:
  description: Why the trial did not reach a comparison; empty if it did.
  returned: after a trial
  type: str
comparison:
  description:
    - RV(served), combined with the result of O(verify_files), as M(dbfleet.upgrade.influxdb_data_verify) returns it.
    - Empty if there is a RV(problem).
  returned: after a trial
  type: dict
served:
  description:
    - The comparison with the live server alone. It also has C(lost_shards), and C(rounds), the number of clones that were started.
    - C(surplus) and C(surplus_shards) are for the differences in which the trial server has more. C(probed_shards) were not counted.
    - C(unopened_shards) are the C(surplus_shards) that the live server has never opened.
    - Empty if there is a RV(problem).
  returned: after a trial
  type: dict
probes_passed:
  description: The deferred or uncounted shards in which the trial server returned every value that it was asked for.
  returned: unless in check mode
  type: list
  elements: str
  version_added: 0.4.0
tags_passed:
  description: The deferred retention policies whose tags selected only their own series on the trial server.
  returned: unless in check mode
  type: list
  elements: str
  version_added: 0.4.0
queries:
  description:
    - For each of O(queries), its C(name), and C(rows), C(seconds) and C(error) below C(live), for the running version, and C(trial).
    - C(result) is V(same), V(differs) with C(different_rows) and C(examples), V(fails), V(invalid) if it fails with the running version,
      V(changing) if its rows differ in each run, or V(unfinished) if a clone gave no answer, as for lack of time or memory.
  returned: after a trial
  type: list
  elements: dict
  version_added: 0.3.0
tasks:
  description: For each of O(tasks), the name of its C(query), and the C(reason) why it is not verified, which is empty if it is.
  returned: after a trial
  type: list
  elements: dict
  version_added: 0.8.0
findings:
  description: What differs or could not be checked in the limits, shards, logged and continuous queries, subscriptions and logins.
  returned: after a trial
  type: list
  elements: dict
  version_added: 0.4.0
passed:
  description: A few words for each of those checks that holds.
  returned: after a trial
  type: list
  elements: str
  version_added: 0.4.0
seconds:
  description: The duration of the whole trial.
  returned: after a trial
  type: float
version:
  description: The version that the trial server reported; null if it did not start.
  returned: after a trial
  type: str
startup_seconds:
  description: The time from the start of the process until it served; null if it never did.
  returned: after a trial
  type: float
peak_memory_bytes:
  description: The most memory that the trial server used, without mapped files; null if it never ran.
  returned: after a trial
  type: int
production_memory_bytes:
  description: The memory that O(process) used before the trial, without mapped files.
  returned: with O(state=completed)
  type: int
memory_limit_bytes:
  description: The memory limit of the trial server.
  returned: with O(state=completed)
  type: int
disk_bytes:
  description: The disk space that the trial needs to start.
  returned: with O(state=completed)
  type: int
snapshot_mode:
  description: V(link) if TSM files are hard-linked, V(copy) if they must be copied.
  returned: with O(state=completed)
  type: str
reason:
  description:
    - V(memory) or V(disk) if the node lacks them, V(limit) for a limit of the service, V(unsupported), or another cause of a RV(problem).
  returned: when the trial is refused or has ended
  type: str
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.influxdb_trial import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)
