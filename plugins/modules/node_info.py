#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_info
short_description: (internal) Gather a node's package, service and upgrade state
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Returns machine facts, the installed package, the service's setup and processes, and the state of earlier runs.
  - Read-only. Needs root to see the processes of other users.
  - Works with systemd, upstart, init scripts and runit, with dpkg and rpm.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.product
  - dbfleet.upgrade.node.wait
options:
  package: &package
    description: Name of the package, for example C(influxdb).
    type: str
    required: true
  program: &program
    description: Base name of the server's binary, for example C(influxd). For a script, use the script's name.
    type: str
    required: true
  service: &service
    description: Name of the service, without C(.service).
    type: str
    required: true
  environment_prefix:
    description: Return the running service's environment variables that have this prefix. Empty returns none.
    type: str
    default: ''
  others:
    description:
      - Further products that may be on the node, to be inspected in the same call.
      - This is much faster than separate calls.
    type: list
    elements: dict
    default: []
    suboptions:
      package: *package
      program: *program
      service: *service
      product:
        description: Also return the records of this product, as C(state).
        type: str
        choices: [influxdb, couchdb, haproxy]
  files:
    description:
      - Files to read in the same call. Quoted secret settings and passwords in URLs are masked, except in O(state_dir).
    type: list
    elements: path
    default: []
  survey:
    description: Whether to look for containers, and for what else manages each product.
    type: bool
    default: true
"""

EXAMPLES = r"""
- name: Inspect the node
  dbfleet.upgrade.node_info:
    package: influxdb
    program: influxd
    service: influxdb
    environment_prefix: INFLUXDB_
  become: true
  register: inspected

- name: Refuse a node whose package was left half installed
  ansible.builtin.assert:
    that: inspected.node.package.status == 'install ok installed'
"""

RETURN = r"""
node:
  description: The node's facts.
  type: dict
  returned: always
  contains:
    machine:
      description:
        - C(hostname), C(arch) (as dpkg calls it, else as the kernel does), C(init) (systemd, upstart or sysv), C(python) (version)
          and C(time), seconds since 1970 by the node's clock.
      type: dict
    package:
      description:
        - C(manager) (dpkg, rpm, archive or none), C(installed), C(name), C(version) (C(1.3.9-1)), C(upstream) (C(1.3.9)), C(arch),
          C(status) (of dpkg, for example C(install ok installed) or C(install ok half-configured)).
        - C(binary), for InfluxDB installed from an archive, is the path of the server binary.
        - C(conffiles) is a list of C(path) and C(modified). C(modified) is null if unknown, as for a deleted file.
      type: dict
    managed_by:
      description:
        - C(found) lists what else manages the product, each with C(kind) (configuration, updates, pin or watchdog), C(name) and C(source).
        - C(update) has the C(name) of an enabled updater and the C(version) that it would install from cached package lists, or is null.
        - C(held) is whether the package is held, and C(hold_tool) what can hold it (apt, versionlock, zypper or empty).
        - C(package_lock) describes the process that holds the lock of dpkg or rpm, or is empty.
      type: dict
    unprotected_conffiles:
      description:
        - Lists of paths by package name. These configuration files may be edited, but a rebuilt package recorded them as unedited, so
          the next package update would replace them. Covers O(package), O(others) and the packages staged in O(state_dir).
      type: dict
    service:
      description:
        - C(name), C(unit), C(manager) (systemd, sysv or runit), C(exists), C(active), C(enabled), C(pid), C(exec) (the command of the unit,
          secrets masked), C(environment_files) that exist, C(unit_files) (the unit and its drop-ins) and C(scripts) (init script, job).
        - C(user) and C(group) of the unit, else of the running process, else of the init script; null if nothing reports them.
        - For an init script, C(active) means that its process exists, regardless of the script's status.
        - C(restart) has two lists of messages. C(prevented) says why the unit cannot start, and C(differs) how its next start would
          differ from the running process. With differences, C(subjects) has their keys.
      type: dict
    processes:
      description:
        - Every process of the program, oldest first, with C(pid), C(exe), C(deleted) (the file was replaced since the start),
          C(args) (values of password-like flags masked), C(user), C(group), C(started) (seconds since 1970), C(ticks) (since boot),
          C(service) (whether it belongs to the service) and C(unit) (the systemd service that it belongs to, null for none).
          Processes of containers are left out.
      type: list
      elements: dict
    containers:
      description: The names of the containers in which the program runs too. Empty unless the package is installed.
      type: list
      elements: str
    environment:
      description: The variables with the prefix in the running service's environment, secrets masked. Empty if it does not run.
      type: dict
    has_proxy:
      description: Whether that environment names an HTTP proxy.
      type: bool
    state:
      description:
        - C(exists), C(lock) (the lock file's content), C(swap) (C(id), C(state), C(step), C(finished), C(outcome), C(downtime),
          C(was_down) and C(running)), C(installation) (C(id) and C(finished), for Cloudant Local) and C(journal) (C(entries) and
          C(last)), each null if absent.
          C(backups) lists the complete backups, and C(unproved) the changes whose data was never verified.
          C(service_unverified) is true until the service comparison of the last swap has passed.
          C(backfill_pending) is true until M(dbfleet.upgrade.influxdb_catch_up) has dealt with its downtime.
        - C(changes) and C(open) are the record of the node's changes. C(unreadable) names the records that are empty or damaged.
        - C(undo) lists the restores that can be undone, the last first.
      type: dict
    disk:
      description: C(state_dir) with C(free) and C(total) bytes of the file system that holds the state directory or will hold it.
      type: dict
others:
  description: The O(others), in their order, each with C(package), C(service), C(processes) and C(environment) as in RV(node).
  type: list
  elements: dict
  returned: always
files:
  description:
    - The O(files) by path, each with C(content) in Base64 or an error in C(msg), as in M(ansible.builtin.slurp).
    - A file whose secrets cannot be masked, such as one in UTF-16 or with multi-line strings, has C(msg).
  type: dict
  returned: always
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_info import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)
