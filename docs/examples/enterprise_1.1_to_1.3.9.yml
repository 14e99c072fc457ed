---
# Upgrades InfluxDB Enterprise 1.1 to 1.2.5, then to 1.3.9. Run it again to resume. See docs/paths.md.
#   ansible-playbook -i inventory.yml enterprise_1.1_to_1.3.9.yml -e package_dir=packages
# Set influxdb_enterprise_package to influxdb-meta or influxdb-data for each host.
- name: Find the remaining hops of each node
  ansible.builtin.import_playbook: dbfleet.upgrade.status
  vars:
    fleet_hosts: influxdb_enterprise
    fleet_hops: [1.2.5, 1.3.9]

- name: Upgrade to 1.2.5
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_enterprise
  when: groups.fleet_hop_1_2_5 is defined
  vars:
    fleet_hosts: fleet_hop_1_2_5
    fleet_target_version: 1.2.5
    fleet_package: "{{ package_dir }}/{{ influxdb_enterprise_package }}_1.2.4-c1.2.5_amd64.deb"
    fleet_report_dir: fleet-report/1.2.5

- name: Upgrade to 1.3.9
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_enterprise
  when: groups.fleet_hop_1_3_9 is defined
  vars:
    fleet_hosts: fleet_hop_1_3_9
    fleet_target_version: 1.3.9
    fleet_package: "{{ package_dir }}/{{ influxdb_enterprise_package }}_1.3.9-c1.3.9_amd64.deb"
    fleet_report_dir: fleet-report/1.3.9
