---
# Upgrades InfluxDB 0.7 to 0.8.3, then to 0.8.8. Run it again to resume. See docs/paths.md.
#   ansible-playbook -i inventory.yml influxdb_0.7_to_0.8.8.yml -e package_dir=packages
- name: Find the remaining hops of each node
  ansible.builtin.import_playbook: dbfleet.upgrade.status
  vars:
    fleet_hosts: influxdb_legacy
    fleet_hops: [0.8.3, 0.8.8]

- name: Upgrade to 0.8.3
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_legacy
  when: groups.fleet_hop_0_8_3 is defined
  vars:
    fleet_hosts: fleet_hop_0_8_3
    fleet_target_version: 0.8.3
    fleet_package: "{{ package_dir }}/influxdb_0.8.3_amd64.deb"
    fleet_report_dir: fleet-report/0.8.3

- name: Upgrade to 0.8.8
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_legacy
  when: groups.fleet_hop_0_8_8 is defined
  vars:
    fleet_hosts: fleet_hop_0_8_8
    fleet_target_version: 0.8.8
    fleet_package: "{{ package_dir }}/influxdb_0.8.8_amd64.deb"
    fleet_report_dir: fleet-report/0.8.8
