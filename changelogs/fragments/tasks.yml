---
bugfixes:
  - A slow reader or scraper delays the stop of InfluxDB 2 by about 3 seconds instead of 30, unless the deletion of a measurement is unsaved. The plan then says so.
  - A test server of InfluxDB 2 is used only once ``/ping`` no longer reports that it is starting.
  - The report names the range of data that a continuous query has missed, instead of the times of its runs.
  - A flush of InfluxDB's cache no longer prevents the backfill. A background process logs clients' deletes from the start until the backfill, for at most an hour.
  - A task or continuous query that is not understood prevents only the backfill of work whose source it may have written.
  - The backfill could crash InfluxDB 1.8 if it was interrupted. It now runs a continuous query one measurement at a time, and lets the server finish.
  - Dry runs of tasks use an empty test server instead of the live one. A continuous query that is not backfilled has no dry run, and is listed if its source has points.
