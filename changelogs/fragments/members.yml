---
minor_changes:
  - InfluxDB cluster modules - ``meta_nodes`` takes ``HOST`` and ``HOST:PORT``, and a meta node needs no Python libraries to run them.
  - influxdb_cluster_member - supports ``--diff``, and warns of a joining node that lacks the cluster's authentication.
  - couchdb_maintenance, cloudant_maintenance - warn if another member is out of service, or shard ranges lose their last serving replica.
    ``observers`` takes ``HOST`` and ``HOST:PORT``.
  - The action groups ``couchdb`` and ``influxdb_cluster`` set one login for a product's modules with ``module_defaults``.
bugfixes:
  - influxdb_cluster_member, influxdb_cluster_shard - recognize a member by its IP address or another name. ``state=absent`` now acts on
    its IP address, and refuses an unlisted name.
  - influxdb_cluster_member - refuses a join across machines while a node calls itself localhost.
  - InfluxDB cluster and maintenance modules - a failure after a change, or after a request without a response, reports ``changed``.
