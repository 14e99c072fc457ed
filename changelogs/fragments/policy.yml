---
breaking_changes:
  - By default, one node of each product goes first, and its failure stops the upgrade. So does a failure in the first of growing
    ``fleet_waves``. Set ``fleet_canary=0`` for the former behavior. Saved plans keep their waves.
  - Each product and target version has its own ``fleet_canary`` nodes, and its own progress in ``fleet_waves``.
  - Without ``fleet_max_failures``, a run stops once at least two nodes, and the majority, have failed in its latest wave or waves.
bugfixes:
  - A host that was set up with the target version no longer counts as a finished canary.
  - Interrupted nodes are resumed before others start.
  - A retry or a later run continues the soak time, and watches the canaries of earlier runs.
  - "``fleet_rollback_run`` also undoes an interrupted upgrade that the named run has verified and reported as done."
