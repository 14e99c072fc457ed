# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show the results, and save them as rehearsal.json
  run_once: true
  dbfleet.upgrade.fleet_step: {step: influxdb_rehearse.report}

- name: Fail unless every node passed
  run_once: true
  ansible.builtin.fail:
    msg: "The rehearsal did not pass on {{ influxdb_rehearse_report.failed | join(', ') }}. See the results above."
  when: influxdb_rehearse_report.failed | length > 0
