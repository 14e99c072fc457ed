---
minor_changes:
  - The variable ``fleet_product`` chooses among the servers of a host. ``status`` and ``backup`` cover each of them.
    The new finding ``other-server`` names a server that a run leaves alone, and refuses a run that could mean either.
bugfixes:
  - On a host with several products, ``rollback``, ``recover``, ``backup``, ``restore``, ``status`` and ``fleet`` no longer take the first
    one that is installed. ``rollback --limit couchdb`` rolled back InfluxDB, and ``backup`` left out CouchDB.
  - On such a host, ``cleanup`` leaves the rollback of a product that is not selected. The change of one server no longer hides
    that another one is unverified or has crashed, and a running database no longer hides that a cluster's member has stopped.
  - cloudant_lb - a single HAProxy without a virtual address is no longer refused for a keepalived that is installed but not used.
    A rollback with nothing to undo no longer asks to accept ``last-balancer``.
