---
minor_changes:
  - cloudant_to_new_cluster - keep state per database, so that databases can be migrated in batches.
  - cloudant_to_new_cluster - check disk space, password hashes, ``_users/_security`` and the settings that applications notice.
  - cloudant_to_new_cluster filter - the internal functions ``scene``, ``summary``, ``preflight`` and ``copied`` take different arguments.
  - couchdb_compare - compare properties, security objects, local documents, and the results of views and Mango indexes.
  - couchdb_info - return settings, and per-database details on request.
  - couchdb_metadata - new module that copies limits, security objects and local documents.
bugfixes:
  - cloudant_to_new_cluster - report changes to either cluster between runs, and remove all replication documents when finishing.
  - cloudant_to_new_cluster - do not take two servers with the same configuration for one cluster.
  - couchdb_compare - count new conflicts separately, and accept attachments that differ only in compression.
  - couchdb_info - respect ``max_db_number_for_dbs_info_req``.
  - couchdb_replication - create the target with the source's partitioning, shard count and limits.
  - couchdb_replication - handle validation functions that check the user, very long ids, and databases named ``nodes`` or ``dbs``.
