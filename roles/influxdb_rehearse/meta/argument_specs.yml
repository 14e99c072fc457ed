# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  packages:
    description:
      - Runs on the controller and changes no node.
    short_description: Read the settings and packages of a rehearsal on the controller
    author: dbfleet contributors
    options:
      influxdb_rehearse_hosts:
        description: The nodes to rehearse. The playbook sets it from C(fleet_hosts).
        type: list
        elements: str
        required: true
  main:
    short_description: Try the new InfluxDB version on a clone of a node's data
    description:
      - Also reads the variables of P(dbfleet.upgrade.fleet#role) and P(dbfleet.upgrade.influxdb#role).
    author: dbfleet contributors
    options:
      influxdb_rehearse_memory_limit:
        description: MiB that the trial server may allocate. V(0) allows the available memory less a reserve for production.
        type: int
        default: 0
  report:
    description:
      - Writes C(rehearsal.json), and fails if a node failed or was refused.
    short_description: Show and save the results, and fail unless every node passed
    author: dbfleet contributors
    options: {}
