---
bugfixes:
  - A slow reader or scraper delays the stop of InfluxDB 2 by about 3 seconds instead of 30, unless the deletion of a measurement is unsaved. The plan then says so.
  - A test server of InfluxDB 2 is used only once ``/ping`` no longer reports that it is starting.
