---
breaking_changes:
  - influxdb - a failed upgrade from 0.10 or 0.11 is not rolled back automatically once clients have changed the metadata.
    ``recover`` then needs ``metadata-since`` too, which now also covers altered retention policies, queries and subscriptions.
  - influxdb - new blockers are ``target-superseded`` with tsi1, ``index-mixed`` across 1.7.2, ``config-json-writes``, and
    ``clients-partial`` and ``clients-precision`` for recurring writes that 1.5 to 1.8 reject.
  - influxdb - a client that only a warning had named, or whose password InfluxDB 2 refuses, fails its node with ``clients-rejected``.
  - influxdb - a rollback without a snapshot, of a server that cannot be queried, is only partly verified.
  - influxdb_metastore_restore - does not restore the same backup twice, so a repeated task keeps later users and shards.
    It fails without a backup, and if it has to guess a ``data_dir`` that has none of the shards.
  - influxdb_metastore_backup - fails after saving a metastore whose file was deleted, unless the new option ``force`` is set.
minor_changes:
  - influxdb - an upgrade within 2.x gives a server without a configuration file a ``config.toml`` with only a comment, so that no
    later package update changes its directories.
bugfixes:
  - influxdb_backup - fails if ``dest`` holds the backup of another ``only_database``. It reported that backup.
  - influxdb_config - ansible-core 2.22 no longer redacts the diff.
