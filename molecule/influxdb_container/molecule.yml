---
# Upgrades a Compose service from 1.4.3 (root) to 1.8.10 (uid 1500) while a client writes.
# The node is the test machine itself, so that no container is privileged.
ansible:
  playbooks:
    create: create.yml
    destroy: destroy.yml
  cfg:
    defaults:
      log_path: ${MOLECULE_EPHEMERAL_DIRECTORY}/ansible.log
provisioner:
  inventory:
    group_vars:
      all:
        # machine.py adds fleet_container, fleet_state_dir and the login.
        fleet_package:
          image: "{{ lab_repository }}:1.8.10"
        fleet_cache_dir: "{{ molecule_ephemeral_directory }}/cache"
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"
