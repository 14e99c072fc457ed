---
minor_changes:
  - A slow or frozen node no longer delays the rollback or the return to service of other clusters' nodes.
  - A wave changes at most ``forks`` nodes at a time, and at most ten, so that a node's time at risk does not grow with its wave.
