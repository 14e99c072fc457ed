---
minor_changes:
  - The role ``backup`` works with ``include_role`` in your own play.
  - The option ``nodes`` of the CouchDB modules accepts ``HOST`` and ``HOST:PORT``, as ``observers`` does.
