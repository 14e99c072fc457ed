---
ancestor: null
releases:
  0.1.0:
    changes:
      release_summary: >-
        The first release. It upgrades fleets of InfluxDB OSS, InfluxDB Enterprise, Apache CouchDB and Cloudant Local, migrates them into
        clusters, verifies their data, and rolls back a failed node where the product allows it. InfluxDB Enterprise and Cloudant Local were
        not tested on the vendors' software. Released as ``e54b351``.
    release_date: '2026-12-25'
