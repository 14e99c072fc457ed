---
- name: Rebuild the member
  ignore_unreachable: true
  timeout: 0  # each wait is limited by its progress
  block:
    - name: Let a member that still runs hand its writes to its peers
      dbfleet.upgrade.fleet_step: {step: restore.hand_over}

    - name: Install the backup's package and configuration, and start it empty in maintenance mode
      dbfleet.upgrade.fleet_step: {step: restore.start_empty}

    - name: Wait until it has joined its peers, and give it their logins
      dbfleet.upgrade.fleet_step: {step: restore.join_peers}
      when: "'released' not in fleet_steps"

    - name: Wait for its documents and views, and copy _security and _revs_limit
      dbfleet.upgrade.fleet_step: {step: restore.fill}
      when: "'released' not in fleet_steps"

    - name: Catch up with the last changes, and return it to service
      dbfleet.upgrade.fleet_step: {step: restore.release}
      when: "'released' not in fleet_steps"

    - name: Let its next start be in service, and check the load balancers
      dbfleet.upgrade.fleet_step: {step: restore.finish_rebuild}

  rescue:
    - name: Record the failure
      dbfleet.upgrade.fleet_step: {step: restore.record_failure}
