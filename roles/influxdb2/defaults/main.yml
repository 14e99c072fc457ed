---
# Described in meta/argument_specs.yml. The other influxdb_* variables are those of the role influxdb.
influxdb_token: ""
influxdb_org: ""
influxdb_v2_dir: ""
influxdb_translate_queries: true
