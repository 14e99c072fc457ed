---
# Upgrades InfluxDB 0.10 or 0.11 to 1.8.10, then to 1.12.4. Run it again to resume. See docs/paths.md.
#   ansible-playbook -i inventory.yml influxdb_0.11_to_1.12.yml -e package_dir=packages
- name: Find the remaining hops of each node
  ansible.builtin.import_playbook: dbfleet.upgrade.status
  vars:
    fleet_hosts: influxdb
    fleet_hops: [1.8.10, 1.12.4]

- name: Upgrade to 1.8.10
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb
  when: groups.fleet_hop_1_8_10 is defined
  vars:
    fleet_hosts: fleet_hop_1_8_10
    fleet_target_version: 1.8.10
    fleet_package: "{{ package_dir }}/influxdb_1.8.10_amd64.deb"
    fleet_report_dir: fleet-report/1.8.10

- name: Upgrade to 1.12.4
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb
  when: groups.fleet_hop_1_12_4 is defined
  vars:
    fleet_hosts: fleet_hop_1_12_4
    fleet_target_version: 1.12.4
    fleet_package: "{{ package_dir }}/influxdb_1.12.4_amd64.deb"
    fleet_report_dir: fleet-report/1.12.4
