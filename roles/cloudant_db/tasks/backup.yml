---
# In a large fleet, preflight may have run hours ago.
- name: Query the cluster
  ansible.builtin.import_tasks: query_cluster.yml

- name: Require a healthy cluster before taking the node out
  ansible.builtin.fail:
    msg: "{{ __cloudant_db_blockers | join('; ') }}"
  when: __cloudant_db_blockers | length > 0
  vars:
    __cloudant_db_found: "{{ __cloudant_db_cluster | dbfleet.upgrade.cloudant_db('of_cluster', cloudant_db_node | dbfleet.upgrade.cloudant_db('own_name')) }}"
    __cloudant_db_blockers: "{{ __cloudant_db_found | dbfleet.upgrade.fleet('speaking_against', fleet_accept) }}"

- name: Check for client traffic since preflight
  when: cloudant_db_flavour == 'cloudant' and not cloudant_db_node.resume
  block:
    - name: Query the load balancers
      ansible.builtin.include_tasks: query_balancers.yml

    - name: Require that traffic is still off
      ansible.builtin.fail:
        msg: "{{ __cloudant_db_traffic | dbfleet.upgrade.fleet('speaking_against', []) | join('; ') }}"
      when: __cloudant_db_traffic | length > 0
      vars:
        __cloudant_db_traffic: "{{ cloudant_db_counted | dbfleet.upgrade.cloudant_db('of_traffic', __cloudant_db_balancers.results, true) }}"

- name: Copy configuration and unit files
  dbfleet.upgrade.node_copies:
    paths: "{{ [cloudant_db_etc_dir] + cloudant_db_node.service.unit_files }}"
    dest: "{{ cloudant_db_backup_dir }}/files"
    attempt: "{{ hostvars['localhost'].fleet_run.id if not cloudant_db_node.resume else omit }}"
  register: __cloudant_db_copies

- name: Record members, _security and disk formats
  dbfleet.upgrade.node_note:
    path: "{{ cloudant_db_backup_dir }}/cluster.json"
    content: "{{ __cloudant_db_cluster | dbfleet.upgrade.cloudant_db('record') | to_json }}"
  when: not cloudant_db_node.resume

- name: Record the backup
  ansible.builtin.set_fact:
    fleet_backup:
      kind: configuration
      path: "{{ cloudant_db_backup_dir }}"
      bytes: "{{ __cloudant_db_copies.bytes | int }}"
      files: "{{ __cloudant_db_copies.files | length }}"
      verified: true
    fleet_phase_detail: "files copied: {{ __cloudant_db_copies.files | length }}; members, _security and disk formats recorded"
