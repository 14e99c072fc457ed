---
breaking_changes:
  - Without TLS, the controller sends API requests to inventory hosts through SSH, so that passwords and data do not cross the
    network in plain text. A route that you name, as with ``influxdb_api_host``, is still direct.
  - Reports and all other files of results have mode 0600, because they can hold a row of data.
minor_changes:
  - If ``fleet_package`` names a repository that also has the installed revision, that package is the rollback package, in place of
    a rebuilt and unsigned one.
  - After Ctrl-C, the playbooks print the next step.
bugfixes:
  - A version can begin with ``v``, as in ``fleet_target_version=v1.12.4``. A version that YAML has read as a number is refused
    with the advice to quote it.
  - If the inventory lists ``localhost``, the playbooks ``status``, ``recover``, ``rollback`` and ``restore`` ask for a selection of
    nodes, where they used to fail on the controller's login.
