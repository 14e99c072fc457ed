---
breaking_changes:
  - A rollback undoes only the latest upgrade. A second run, or one after an automatic rollback, changes nothing and succeeds.
    To go back further, set ``fleet_rollback_version``.
  - A rollback whose nodes would undo different rollouts is refused with ``rollouts-differ``, and prints the command for each.
  - A report in ``fleet_rollback_run`` also stands for the earlier runs that its run retried or continued. To undo one run, give its id.
  - A rollback is refused if ``fleet_rollback_run`` is null, as it is for an empty value. The variable no longer has a default.
minor_changes:
  - The new variable ``fleet_rollback_version`` names the version to which a rollback returns.
  - An upgrade writes the file ``awaited-PRODUCT`` in the state directory of nodes with an earlier upgrade, also if it postpones them,
    or if they are cluster members outside ``--limit``. A rollback then knows of a rollout whose nodes it cannot reach.
bugfixes:
  - After an upgrade of a part of a cluster, the next steps name the members that keep an older version (``cluster-mixed``), and suggest no cleanup.
