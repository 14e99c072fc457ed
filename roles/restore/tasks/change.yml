---
- name: Change the node
  ignore_unreachable: true
  timeout: 0  # task_timeout would leave a cluster stopped, or a slow start without its result
  block:
    - name: Stop a cluster's member, once all have their copies
      dbfleet.upgrade.fleet_step: {step: restore.stop}

    - name: Replace its package, configuration and data, once all have stopped
      dbfleet.upgrade.fleet_step: {step: restore.replace}

    - name: Start it once all are replaced; or stop, replace and start a single node
      dbfleet.upgrade.fleet_step: {step: restore.start}

    - name: Verify the server, and any members and replications
      dbfleet.upgrade.fleet_step: {step: restore.verify}

  rescue:
    - name: Record the failure, and start the cluster again if nothing was replaced
      dbfleet.upgrade.fleet_step: {step: restore.record_failure}
