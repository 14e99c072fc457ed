---
breaking_changes:
  - A conversion to InfluxDB 2 translates plain continuous queries into Flux tasks, and creates those that the trial verifies.
    ``continuous-queries`` blocks only for the others. If you create your own tasks, set ``influxdb_translate_queries`` to false.
minor_changes:
  - The backfill takes Flux tasks with a step ``keep(columns)``.
  - Between two versions of InfluxDB 2, ``influxdb_trial_queries`` takes Flux that only reads.
  - After a conversion, the next steps begin with the continuous queries that have stopped, and the report has their texts.
bugfixes:
  - A run that has read the output of a run which was not backfilled is now listed too. It passed as complete.
  - The backfill of a continuous query misread a name with a line break, and an offset that is longer than the interval.
