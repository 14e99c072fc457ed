---
- name: Check that each excluded member could be cleaned too
  dbfleet.upgrade.fleet_step: {step: cleanup.survey_peer}
  delegate_to: "{{ item }}"
  loop: "{{ __cleanup_measured.state_dirs | list }}"
  failed_when: false
  ignore_unreachable: true
  register: cleanup_peer_surveys
