#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_lock
short_description: (internal) Lock a node against concurrent runs
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Acquires, renews or releases the lock file in the node's state directory. The file records the run, its target version, its start
    time and its process on the controller.
  - A killed run leaves a stale lock, and possibly an unfinished change. A run with the same target takes the lock over and resumes. A
    run with another target is refused if the journal shows that the killed run began to change the node and did not finish.
  - A background process on the controller renews the lock every four minutes, until it is released or C(ansible-playbook) ends. The lock
    of a delegated task is not renewed.
  - A lock from the same controller is stale once its process has exited. A lock from another controller is stale O(ttl) seconds after
    its last renewal or journal entry, by the node's clock.
  - A run is identified by its id and its process, so two processes with the same id do not share a lock.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.run_id
options:
  state:
    description: V(held) acquires or renews the lock. V(free) releases it, but only if this run holds it.
    type: str
    choices: [held, free]
    default: held
  target:
    description: The target version. If omitted, as in a recovery, a stale lock with any target is taken over and keeps that target.
    type: str
  path:
    description: The upgrade path. Informational.
    type: str
  ttl:
    description: Seconds without a heartbeat after which another controller's lock is stale.
    type: int
    default: 900
  break_lock:
    description:
      - Take the lock even if its holder on another controller may be alive, or it has another target.
      - Never breaks the lock of a running process on this controller.
    type: bool
    default: false
  pulse:
    description: Recorded in the lock. The caller promises to renew it after this many seconds while the node is RV(at_risk).
    type: int
  takeover_from:
    description: Set by the action plugin. The id of the dead run, which must still hold the lock for the takeover to succeed.
    type: str
  controller:
    description: Set by the action plugin. The ansible-playbook process, with its host, boot id, PID namespace and start time.
    type: dict
  user:
    description: Set by the action plugin. The user who started this run.
    type: str
attributes:
  action:
    support: full
    description: The action plugin identifies the run's process, checks whether an existing lock is stale, and starts the renewals.
  async:
    support: none
    description: Not supported.
  check_mode:
    support: full
    description: Fails if the lock is unavailable, and writes nothing.
"""

EXAMPLES = r"""
- name: Lock the node
  dbfleet.upgrade.node_lock:
    run_id: "{{ run_id }}"
    target: 1.4.3
    path: influxdb

- name: Release the lock
  dbfleet.upgrade.node_lock:
    run_id: "{{ run_id }}"
    state: free
"""

RETURN = r"""
lock:
  description:
    - The lock as it is now, with C(run_id), C(target), C(path), C(user), C(controller), C(acquired) and C(renewed) (seconds since 1970
      by the node's clock). Null if there is none.
  type: dict
  returned: success
resumed:
  description: Whether the lock was taken over from a dead run with the same target.
  type: bool
  returned: success
former:
  description: The lock that was taken over or released.
  type: dict
  returned: success
reason:
  description: V(lock-held) if another run holds the lock; V(lock-target) if an unfinished run had another target.
  type: str
  returned: failure
held_by:
  description: The lock of the other run.
  type: dict
  returned: failure
age:
  description: Seconds since the other run's last heartbeat, by the node's clock.
  type: float
  returned: if reason is lock-held
unfinished:
  description: Whether the other run has begun to change the node and not finished.
  type: bool
  returned: if reason is lock-held
  version_added: 0.5.0
left_out:
  description: What may keep the node out of service until a run ends it, as in M(dbfleet.upgrade.node_state_info).
  type: list
  elements: str
  returned: if O(state=held)
at_risk:
  description: Whether RV(left_out) has items, or the lock's holder is changing the node.
  type: bool
  returned: if O(state=held)
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_lock import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)
