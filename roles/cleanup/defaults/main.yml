---
# Described in meta/argument_specs.yml.
cleanup_remove_newer_data: false
cleanup_data_dirs: []
