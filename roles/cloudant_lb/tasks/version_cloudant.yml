---
- name: Read the installed Cloudant Local version
  ansible.builtin.slurp:
    src: "{{ cloudant_lb_release_file }}"
  register: __cloudant_lb_now

- name: Require the expected version
  ansible.builtin.fail:
    msg: "Cloudant Local {{ __version or 'of an unknown version' }} is installed. Expected: {{ cloudant_lb_wanted }}."
  vars:
    __version: "{{ __cloudant_lb_now | dbfleet.upgrade.cloudant_lb('cloudant_release') }}"
  when: __version != cloudant_lb_wanted
