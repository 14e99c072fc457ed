#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_journal
short_description: (internal) Record and display a node's progress
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Appends one line to the journal in the node's state directory, and flushes it to disk.
  - Each line is a heartbeat for the node's lock (M(dbfleet.upgrade.node_lock)). Starting a phase fails if another run has taken the
    lock.
  - Displays each note, and each finished phase with its duration, as one line on the controller.
  - Maintains the fact C(fleet_timeline), which lists the node's phases in this run.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.run_id
options:
  phase:
    description: The phase, for example C(backup).
    type: str
    required: true
  state:
    description:
      - V(started) opens the phase. V(ok), V(failed) and V(skipped) close it. V(note) records anything else, such as the previous value
        of a setting.
    type: str
    choices: [started, ok, failed, skipped, note]
    required: true
  detail:
    description: A one-line message.
    type: str
    default: ''
  data:
    description: Facts to keep with the line. Values whose keys contain C(password), C(secret) or C(token) are masked.
    type: dict
    default: {}
  former:
    description: The previous phase, which the same call records as successful.
    type: dict
    suboptions:
      phase:
        description: Its name.
        type: str
        required: true
      detail:
        description: Its result, in one line.
        type: str
        default: ''
  locked:
    description: Whether this run has locked the node. If so, the task fails and writes nothing unless the run still holds the lock.
    type: bool
    default: false
    version_added: 0.5.0
  once:
    description: Do nothing if the journal ends with this event, as it does when a call is repeated after a lost connection.
    type: bool
    default: false
  write:
    description: V(false) displays the line and updates the timeline without connecting to the node.
    type: bool
    default: true
attributes:
  action:
    support: full
    description: The action plugin displays the line and updates the timeline.
  async:
    support: none
    description: Not supported.
  check_mode:
    support: full
    description: Displays the line and updates the timeline without connecting to the node.
"""

EXAMPLES = r"""
- name: Start the backup phase
  dbfleet.upgrade.node_journal:
    run_id: "{{ run_id }}"
    phase: backup
    state: started

- name: Finish the backup phase and start the upgrade phase
  dbfleet.upgrade.node_journal:
    run_id: "{{ run_id }}"
    phase: upgrade
    state: started
    former:
      phase: backup
      detail: metadata, 5 databases, 41 KiB, verified

- name: Finish the upgrade phase
  dbfleet.upgrade.node_journal:
    run_id: "{{ run_id }}"
    phase: upgrade
    state: ok
"""

RETURN = r"""
reason:
  description: V(lock-lost) if the run no longer holds the node's lock.
  type: str
  returned: failure
entry:
  description:
    - The line, with C(time) (seconds since 1970 by the node's clock), C(run_id), C(event) (started, ended or note), C(phase), C(status)
      (of an ended phase), C(detail) and C(data).
  type: dict
  returned: when it was written
package_lock:
  description: The process that holds the package manager's lock. This saves the run a call of M(dbfleet.upgrade.node_hold) on an idle node.
  type: str
  returned: when a phase starts while it is locked
ansible_facts:
  description: The facts.
  type: dict
  returned: always
  contains:
    fleet_timeline:
      description:
        - The phases of the node in this run, each with C(run_id), C(phase), C(started) and C(ended) (seconds since 1970 by the
          controller's clock; C(ended) is null while it lasts), C(status) (started, ok, failed or skipped) and C(detail).
      type: list
      elements: dict
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_journal import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)
