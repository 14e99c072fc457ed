---
bugfixes:
  - cloudant_security_sync - a stale peer could overwrite a newer ``_security``. The module now writes only to a node in maintenance mode, and never to
    the databases in the new option ``disputed``.
  - cloudant_db - repeated ini keys are read as the running version reads them, and ``configuration-repeated`` blocks an upgrade that changes their value.
  - cloudant_to_new_cluster - a run for any batch removes the validation exemption that a killed run left, even if a client has edited it.
  - couchdb_info - a lagging replica no longer makes a deleted replication document reappear.
  - cloudant_to_new_cluster filter - ``scene``, ``summary``, ``preflight``, ``copied`` and ``note`` accept their earlier arguments again.
  - couchdb_replication - with ``state=completed``, a crashing job is recreated once before the task fails.
