---
breaking_changes:
  - A server that keeps rejecting a client which it served before fails its node with ``clients-rejected``, also after the last wave
    and in a rollback. A repeated upgrade is refused while that lasts. This only held further waves.
  - If the old InfluxDB does not start in a rollback, it is started once more, and then the rollback fails or returns to the new version.
    The rollback restored the metadata from before the upgrade, which hid newer databases and brought back dropped users.
minor_changes:
  - A steady writer that InfluxDB 1.x rejects is found without a request log, from the server's counters.
  - The finding ``trial-surplus`` names the shards that the running server never opened, and suggests no ``DELETE`` for them.
bugfixes:
  - A steady writer of InfluxDB 2 that only pauses no longer holds a rollout.
  - A resumed upgrade whose start fails keeps the metadata that the new version may have written during the interruption.
  - If the disk fills up before the new InfluxDB has started, the next run finishes the upgrade. It stopped with ``verification-partial``.
  - The error for a full disk names its mount point.
