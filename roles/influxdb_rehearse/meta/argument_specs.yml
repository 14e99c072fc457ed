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
      - The file has the keys C(format) (1), C(run_id), C(failed) (node names) and C(nodes). Figures that were not measured are null.
        Each node has the following keys.
      - C(name), C(from) and C(to) are the node and the versions.
      - C(status) is V(passed), V(partial) (data was skipped, or a blocker was accepted), V(failed) or V(refused). C(reason) explains it.
      - C(startup_seconds) is the time until the trial server responds.
      - C(peak_memory_bytes) and C(production_memory_bytes) are the memory of the trial server and of the live server, without mapped files.
      - C(memory_limit_bytes) and C(disk_bytes) are the trial's memory limit and disk space.
      - C(snapshot_mode) says how the clone was made, V(link) or V(copy).
      - C(comparison) has the C(differences), what was C(skipped), and C(notes).
      - C(queries) has the results of C(influxdb_trial_queries).
      - C(passed) lists the checks that passed, and C(not_checked) those without evidence.
    short_description: Show and save the results, and fail unless every node passed
    author: dbfleet contributors
    options: {}
