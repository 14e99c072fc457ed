---
- name: Check that each excluded member could be cleaned too
  dbfleet.upgrade.node_cleanup:
    state_dir: "{{ __cleanup_measured.state_dirs[item] }}"
    products: "{{ __cleanup_measured.options.products }}"
    data_dirs: "{{ __cleanup_measured.options.data_dirs }}"
    remove_newer_data: "{{ cleanup_remove_newer_data }}"
    accept: "{{ __cleanup_measured.accepted[item] }}"
  delegate_to: "{{ item }}"
  loop: "{{ __cleanup_measured.state_dirs | list }}"
  check_mode: true
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  register: cleanup_peer_surveys
