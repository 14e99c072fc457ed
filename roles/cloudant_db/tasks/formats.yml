---
# An empty block removes the settings.
- name: Set the formats that the old version can read
  ansible.builtin.blockinfile:
    path: "{{ __cloudant_db_config.files[-1].path }}"
    marker: "{{ cloudant_db_formats_marker }}"
    block: "{{ fleet_plan_node.from | dbfleet.upgrade.cloudant_db('former_formats', cloudant_db_wanted) }}"
    unsafe_writes: true
  diff: false
