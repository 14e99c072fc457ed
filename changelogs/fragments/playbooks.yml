---
major_changes:
  - cleanup playbook - free the disk space that the backups, snapshots and packages of verified upgrades use.
  - status playbook - show each node's version, health, unfinished changes, rollback, disk usage and upgrade route.
minor_changes:
  - All playbooks - support ``--limit`` and any configured strategy. Cluster members outside the run are checked before each node starts.
  - All playbooks - need only SSH access. If the controller cannot reach an API, the connection is relayed through the node.
  - All playbooks - warn about a misspelled variable and suggest the nearest name.
  - All playbooks - task names and messages use standard terms. Update any scripts that match their text; finding IDs are unchanged.
  - All playbooks - refuse packages, configuration files, plans and reports above the documented size limits.
  - Documentation - add a reference of modules, variables and findings, and example playbooks for modules and multi-hop upgrades.
  - fleet role - run your own tasks with ``fleet_hook_before_node``, ``fleet_hook_after_node``, ``fleet_hook_on_failure`` and ``fleet_hook_always``.
  - fleet role - wait between waves with ``fleet_soak_time``, and keep a maintenance window with ``fleet_deadline``.
  - fleet role - split a fleet over several jobs with ``fleet_slice``. Plans and reports are published as job artifacts, and ``report`` merges the reports.
  - fleet role - upgrade to a minor version that is newer than the collection by accepting ``version-untested``.
  - fleet_report - show what each verification compared and omitted, and the disk space of snapshots.
bugfixes:
  - All playbooks - accept lists, numbers and booleans as ``-e name=value``.
  - All playbooks - query the node instead of the controller if ``ansible_host`` is unset or a loopback address.
  - All playbooks - a password that also occurs in a name or number no longer alters results. The findings ``password-in-names`` and
    ``password-in-numbers`` are retired.
  - fleet role - a partial or missing comparison gives the status ``unverified``, fails the run, stops the cluster and blocks destructive steps.
    Accept a partial comparison with ``verification-partial``.
  - fleet role - a killed run no longer leaves an earlier run's report in place.
  - fleet_report - distinguish a comparison of counts from a comparison of values.
  - recover playbook - verify an upgrade that finished after its controller was killed.
  - rollback playbook - work even if the new version does not respond.
  - rollback playbook - do not take a node that the upgrade never reached to an older version than the rest of its cluster.
  - rollback playbook - report ``rollback_unverified`` instead of a failed rollback if the old version serves but the data differs.
  - rollback playbook - name only the versions that nodes return to in the plan's title.
