---
breaking_changes:
  - cleanup - stops with ``cleanup-unchecked`` if its check of the clients fails, as with wrong credentials.
  - restore - stops with ``members-unchecked`` or ``connections-unchecked`` if it cannot read the members of CouchDB before or after the
    change, and with ``certificate-unchecked`` if the server has a certificate and the node lacks ``openssl``.
  - A run with ``fleet_plan_only`` or ``fleet_plan`` stops with ``hook-unchecked`` if a hook includes a file that the plan cannot compare.
