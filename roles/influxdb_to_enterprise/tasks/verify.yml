---
# Runs when there is nothing to migrate or roll back.
- name: Require a response from the cluster
  ansible.builtin.fail:
    msg: "{{ __influxdb_to_enterprise_cluster.msg | default('The cluster members do not run one version.') }}"
  when: influxdb_to_enterprise_move.release | length == 0

- name: Require that a joined server is a running member
  ansible.builtin.fail:
    msg: "The data node {{ influxdb_to_enterprise_node.address }} is stopped or no longer a member of the cluster."
  when:
    - influxdb_to_enterprise_join | length > 0
    - not (influxdb_to_enterprise_is_member and influxdb_node.service.active)
