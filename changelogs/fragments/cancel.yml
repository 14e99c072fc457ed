---
minor_changes:
  - The console, the report and ``status`` name the nodes that an interrupted run may leave out of service, with the command that returns them.
  - On another controller, ``recover`` takes over the nodes that a dead run was changing after one minute, without ``fleet_break_lock``.
    It postpones nodes that another run has only locked.
  - The example pipelines have a job that recovers after a cancel.
  - Pending hooks count as unfinished in ``status``.
bugfixes:
  - The InfluxDB trial of a canceled run can no longer prevent or remove the trial of a prompt retry.
  - A run warns if it cannot keep the previous report.
