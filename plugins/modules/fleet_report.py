#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: fleet_report
short_description: (internal) Write the report of a run
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Writes C(report.json), C(report.html), C(report.md) and C(junit.xml) on the controller, and prints a summary.
  - Derives each node's status from evidence. A missing result, differing data or a failed verification makes RV(ok) false.
  - A failed upgrade does not fail this task; check RV(ok). The task never reports a change.
  - Masks the values of keys and settings whose names contain password, passwd, passphrase, secret or token.
  - Strips terminal escape sequences and control characters.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
options:
  dest:
    description:
      - The output directory, which is created if missing. Existing files are replaced atomically.
      - Defaults to the directory of O(source), and is required without it.
    type: path
  run:
    description:
      - Details of the run. All keys are optional.
      - C(id) (string) names it.
      - C(started) and C(ended) (numbers, seconds since 1970). C(ended) is the present time by default.
      - C(controller), C(user) and C(collection_version) (strings); by default the controller's host name, the user who runs the
        task and the version of this collection.
      - C(path) (string) is the requested upgrade path.
      - C(check) and C(plan_only) (booleans) mark a dry run, in which planned nodes need no outcome.
      - C(out_of_service) lists the nodes that may be out of service, as in C(report.json).
      - C(unfinished) (boolean) marks the report of a run that is still under way. RV(ok) is then false.
    type: dict
  plan:
    description:
      - The RV(dbfleet.upgrade.fleet_plan#module:plan) of the run. Without it, RV(ok) is false.
      - Its C(direction) defaults to V(upgrade).
    type: dict
  nodes:
    description:
      - The results of each host. Only C(name) is required.
      - The keys are C(name), C(cluster), C(from), C(to), C(outcome), C(fingerprint), C(upgrade_fingerprint), C(backup), C(full_backup),
        C(rollback_package), C(config), C(swap), C(timeline) and C(findings), as C(docs/report.schema.json) describes them for a node.
      - The outcome C(done) requires a complete or accepted C(fingerprint). C(nothing) requires the outcome's C(phase) to be C(verify),
        or a successful verification in the timeline.
      - C(backup.verified) may also be a boolean, and C(config) the result of M(dbfleet.upgrade.influxdb_config).
    type: list
    elements: dict
  source:
    description:
      - An existing C(report.json) from which to render the other files. It is not modified.
      - Mutually exclusive with O(run), O(plan) and O(nodes).
    type: path
  merge:
    description:
      - Reports to merge into O(dest). Each is a C(report.json), its directory, a glob pattern for either, or an RV(artifact).
      - Mutually exclusive with O(source), O(run), O(plan) and O(nodes).
    type: list
    elements: raw
  accept:
    description: The ids in C(fleet_accept) of any node. The summary repeats them in the value that it suggests.
    type: list
    elements: str
    default: []
    version_added: 0.3.0
  quiet:
    description: Do not show the summary.
    type: bool
    default: false
attributes:
  action:
    support: full
    description: Runs on the controller.
  check_mode:
    support: full
    description: Shows the summary and writes nothing.
seealso:
  - module: dbfleet.upgrade.fleet_plan
"""

EXAMPLES = r"""
- name: Report
  dbfleet.upgrade.fleet_report:
    dest: reports/2018-03-19
    run:
      id: 20180319T120003Z-4711
      started: 1521460803.2
      path: influxdb
    plan: "{{ fleet_planning.plan }}"
    nodes: "{{ fleet_nodes }}"
  register: report

- name: Fail unless every planned node is done and verified
  ansible.builtin.fail:
    msg: "{{ report.verdict }}"
  when: not report.ok

- name: Render an earlier report again
  dbfleet.upgrade.fleet_report:
    source: reports/2018-03-19/report.json
"""

RETURN = r"""
ok:
  description:
    - Whether every planned node is verified at its target. Postponed nodes do not count as failures.
    - Never true without a plan, with a refused plan, or without nodes.
  returned: success
  type: bool
  sample: true
outcome:
  description: The result in one word. See C(docs/report.md) of this collection.
  returned: success
  type: str
  choices: [complete, planned, paused, partial, refused, failed, unfinished]
  sample: complete
  version_added: 0.5.0
failed_nodes:
  description: The nodes that have failed or were refused, without those that they held back.
  returned: success
  type: list
  elements: str
  version_added: 0.5.0
verdict:
  description: The verdict in a sentence, or a few short ones.
  returned: success
  type: str
  sample: 3 of 3 nodes run InfluxDB 1.4.3 and passed data verification.
quiet:
  description: Whether the summary was withheld.
  returned: success
  type: bool
artifact:
  description:
    - C(ok), C(outcome), C(verdict), and the C(plan) and C(report) as zlib-compressed JSON in Base64, for M(ansible.builtin.set_stats).
    - Empty for an unfinished O(run) with a O(plan).
  returned: success
  type: dict
report:
  description:
    - Path of C(report.json), whose format is described in C(docs/report.schema.json) of this collection. O(source) if given.
  returned: success
  type: str
  sample: /home/ops/reports/2018-03-19/report.json
html:
  description: Path of C(report.html), a self-contained page.
  returned: success
  type: str
  sample: /home/ops/reports/2018-03-19/report.html
markdown:
  description: Path of C(report.md), for merge requests and tickets.
  returned: success
  type: str
  sample: /home/ops/reports/2018-03-19/report.md
junit:
  description: Path of C(junit.xml), for pipelines.
  returned: success
  type: str
  sample: /home/ops/reports/2018-03-19/junit.xml
"""
