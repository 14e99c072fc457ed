---
# The state of a run is kept in the facts of localhost, whether or not localhost is in the play.
# If the inventory lists it as 127.0.0.1, Ansible reads its facts under that name, but stores them under that of the delegate.
__fleet_controller: "{{ hostvars['localhost'].inventory_hostname }}"
__fleet_run: "{{ hostvars['localhost'].fleet_run
  | mandatory('This entry point cannot run alone. Run a whole playbook, such as dbfleet.upgrade.fleet, without --start-at-task.') }}"
__fleet_upgrades: "{{ __fleet_run.direction == 'upgrade' }}"
__fleet_is_forward: "{{ __fleet_run.direction in ['upgrade', 'restart'] }}"
__fleet_backs_up: "{{ (fleet_backup_dir not in ['', none] or fleet_one_way_findings | length > 0) and __fleet_upgrades }}"
__fleet_started: "{{ fleet_outcome.phase | default('') != 'gate' }}"
__fleet_is_upgrading: "{{ __fleet_is_forward and __fleet_started and 'before_node' not in fleet_hooks_failed and not fleet_failure }}"
__fleet_succeeded: "{{ fleet_outcome.status | default('') in ['done', 'nothing', 'waiting'] }}"

# plugins/plugin_utils/_batches keeps these files on the controller.
__fleet_is_set_aside: "{{ fleet_replay_dir != '' and (fleet_replay_dir ~ '/../set-aside') is exists }}"
__fleet_replays: "{{ fleet_replay_dir != '' and (fleet_replay_dir ~ '/unread') is exists }}"

# Not a fact, which would override the target of a later run in the same playbook.
__fleet_package_version: "{{ fleet_packages.new.version | default('') }}"
