---
major_changes:
  - cloudant_to_new_cluster playbook - replicate live CouchDB or Cloudant Local databases into a new cluster, at once or in batches, and verify them.
minor_changes:
  - New modules for CouchDB migrations - ``couchdb_compare``, ``couchdb_info``, ``couchdb_metadata``, ``couchdb_replication``, ``couchdb_security``
    and ``couchdb_views``.
  - cloudant_db role - compare views on sample documents before a node returns to service (``cloudant_db_check_views``).
  - cloudant_db role - list changes of JavaScript engine, defaults, APIs and disk format in the plan.
  - cloudant_db role - shorten a node's time out of rotation.
  - cloudant_node_info - accept ``javascript`` in ``gather``.
  - cloudant_to_new_cluster filter - the internal functions ``scene``, ``summary``, ``preflight`` and ``copied`` take different arguments.
  - cloudant_to_new_cluster role - check disk space, password hashes, ``_users/_security`` and settings that affect applications.
  - couchdb_compare - compare properties, security objects, local documents, and the results of views and Mango indexes.
  - couchdb_info - return settings, and per-database details on request.
security_fixes:
  - cloudant_db, cloudant_lb roles - keep ``stats_password``, password hashes and the Erlang cookie out of verbose and diff output.
bugfixes:
  - cloudant_db role - do not call debconf on rpm hosts.
  - cloudant_db role - accept CouchDB 2.1 and 2.2, which report no UUID.
  - cloudant_db role - do not fail when applications change ``_security``, or create and delete databases, during the run.
  - cloudant_db role - check the node's own disk formats before a rollback, not those of its peers.
  - cloudant_db role - keep reporting a failed comparison after a rollback or a manual return to service.
  - cloudant_lb role - validate the configuration with the service's environment and arguments, and report HAProxy's error if it does not start.
  - cloudant_lb role - accept templated URLs in extra variables and play variables.
  - cloudant_to_new_cluster role - report changes to either cluster between runs, and remove all replication documents when finishing.
  - cloudant_to_new_cluster role - do not mistake two servers with the same configuration for one cluster.
  - couchdb_compare - count new conflicts separately, and accept attachments that differ only in compression.
  - couchdb_info - respect ``max_db_number_for_dbs_info_req``.
  - couchdb_replication - create the target with the source's partitioning, shard count and limits.
  - couchdb_replication - handle validation functions that check the user, very long IDs, and databases named ``nodes`` or ``dbs``.
