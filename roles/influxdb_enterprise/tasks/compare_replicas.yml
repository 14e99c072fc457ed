---
# Each node's own comparison cannot show the writes that it missed while it was down. A resumed run starts at its saved baseline.
- name: Read when the change was staged
  ansible.builtin.stat:
    path: "{{ influxdb_enterprise_backup_dir }}/fingerprint.json"
    get_checksum: false
  register: __influxdb_enterprise_staged

- name: Compare the writes that the replicas received since
  ansible.builtin.include_tasks: query_cluster.yml
  vars:
    influxdb_enterprise_since: "{{ ([hostvars['localhost'].fleet_run.started, __influxdb_enterprise_staged.stat.mtime | default(now().timestamp())]
      + influxdb_enterprise_nodes | map(attribute='state.unproved') | flatten | map(attribute='since') | list) | map('float') | min }}"

- name: Require equal replicas
  when: __influxdb_enterprise_cluster.msg is defined
  block:
    - name: Record the replica comparison
      ansible.builtin.set_fact:
        fleet_fingerprint: "{{ __influxdb_enterprise_cluster.comparison | default({}) }}"

    - name: Report the difference
      ansible.builtin.fail:
        msg: "{{ __influxdb_enterprise_cluster.msg }}"
