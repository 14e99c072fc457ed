---
# The module resumes after an interruption.
- name: Install the version
  dbfleet.upgrade.cloudant_install:
    kind: lb
    id: "{{ fleet_plan_node.backup_id }}"
    version: "{{ fleet_plan_node.to }}"
    installer: "{{ cloudant_lb_installer }}"
    state_dir: "{{ fleet_state_dir }}"
    timeout: "{{ fleet_swap_timeout }}"
  register: __cloudant_lb_installed
  failed_when: false

- name: Describe the state after a failure without rollback
  ansible.builtin.set_fact:
    fleet_standing: "{{ cloudant_lb_standing }}"
  when: __cloudant_lb_installed.stopped | default(true) | bool

- name: Require a successful installation
  ansible.builtin.fail:
    msg: "{{ __cloudant_lb_installed.msg }}"
  when: __cloudant_lb_installed.version is not defined

- name: Record the result of the installation
  ansible.builtin.set_fact:
    fleet_swap:
      outcome: swapped
      downtime: "{{ __cloudant_lb_installed.downtime }}"
      notes: "{{ __cloudant_lb_installed.notes }}"
    fleet_phase_detail: "{{ fleet_plan_node.to }} is installed"
