---
# Runs while the node serves: CouchDB reads its ini files only when it starts. Diffs would show password hashes and the Erlang cookie.
- name: Keep the data readable by the old version
  ansible.builtin.include_tasks: formats.yml
  when: cloudant_db_upgrading

- name: Configure the next start in maintenance mode
  ansible.builtin.blockinfile:
    path: "{{ __cloudant_db_config.files[-1].path }}"
    marker: "{{ cloudant_db_flag_markers[item] }}"
    insertbefore: "{{ 'BOF' if item == 'top' else omit }}"
    block: |
      [couchdb]
      maintenance_mode = true
    unsafe_writes: true
  loop: [top, bottom]
  diff: false

# Otherwise the package's scripts reconfigure the node, or prompt forever for a cookie.
- name: Disable the package's debconf setup
  ansible.builtin.debconf:
    name: "{{ cloudant_db_package }}"
    question: couchdb/mode
    value: none
    vtype: select
  register: __cloudant_db_debconf
  diff: false
  when: fleet_node.package_manager != 'rpm'

- name: Remove the staged configuration of an earlier attempt
  ansible.builtin.file:
    path: "{{ cloudant_db_etc_copies }}"
    state: absent
  when: cloudant_db_upgrading and not __cloudant_db_begun.stat.exists

# The package may replace these files, so the swap restores them before the first start.
- name: Stage the configuration
  dbfleet.upgrade.node_copies:
    paths: ["{{ cloudant_db_etc_dir }}"]
    dest: "{{ cloudant_db_etc_copies }}"
  register: __cloudant_db_etc_copied
  when: cloudant_db_upgrading
