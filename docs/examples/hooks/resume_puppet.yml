---
# Puppet reinstalls the version that its code names, even over a hold. Set puppet_pinned_version to that version, such as 2.9.1-1.
- name: Read who disabled Puppet
  ansible.builtin.shell: cat "$(puppet config print --section agent agent_disabled_lockfile)" || echo '{}'
  environment: &path
    PATH: /opt/puppetlabs/bin:/usr/local/bin:/usr/bin:/bin
  register: puppet_lock
  changed_when: false

- name: Resume only what pause_puppet.yml disabled
  when: puppet_lock.stdout is search('"dbfleet"')
  block:
    - name: Enable Puppet if it pins the installed version
      ansible.builtin.command: puppet agent --enable
      environment: *path
      when:
        - fleet_outcome.status in ['done', 'nothing', 'rolled_back']
        - puppet_pinned_version | default('') == fleet_handback.version | default(none)
      register: puppet_enabled
      changed_when: true

    - name: Report that Puppet stays disabled
      ansible.builtin.debug:
        msg: "Puppet stays disabled on {{ inventory_hostname }}. Once its code matches the host, run: puppet agent --enable"
      when: puppet_enabled is skipped
