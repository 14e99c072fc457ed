---
- name: Find Puppet's lock files
  ansible.builtin.command: puppet config print --section agent --render-as json agent_disabled_lockfile agent_catalog_run_lockfile
  environment: &path
    PATH: /opt/puppetlabs/bin:/usr/local/bin:/usr/bin:/bin
  register: puppet_locks
  changed_when: false

# resume_puppet.yml recognizes the message. Somebody else's lock stays as it is.
- name: Disable Puppet
  ansible.builtin.command:
    cmd: puppet agent --disable dbfleet
    creates: "{{ (puppet_locks.stdout | from_json).agent_disabled_lockfile }}"
  environment: *path

# The file holds the process id, and outlives a killed agent.
- name: Wait for a Puppet run that has already begun
  ansible.builtin.shell: >-
    ! kill -0 "$(cat {{ (puppet_locks.stdout | from_json).agent_catalog_run_lockfile | quote }})"
  register: puppet_idle
  until: puppet_idle.rc == 0
  retries: 180
  delay: 5
  changed_when: false
