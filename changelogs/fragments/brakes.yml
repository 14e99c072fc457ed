---
minor_changes:
  - "``node-relapsed:TIME@HOST`` in ``fleet_accept`` accepts only the crashes until that time. The verdict names a crash that has not stopped the run."
  - If an upgraded node keeps rejecting clients that the plan did not name, no further wave or run starts (``clients-rejected``).
  - A host that is ahead of the target keeps its version with a warning, and no longer refuses the other hosts.
bugfixes:
  - A query that has failed in the trial is still reported if a later one ends the trial.
