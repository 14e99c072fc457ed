---
release_summary: >-
  The playbooks work on hosts with several servers, with noisy logins, and in shared inventories.
  If a host runs both InfluxDB and CouchDB, check its backups as the porting guide describes.
minor_changes:
  - The variable ``fleet_product`` chooses among the servers of a host. ``status`` and ``backup`` cover each of them.
    The new finding ``other-server`` names a server that a run leaves alone, and refuses a run that could mean either.
  - A container of InfluxDB and one of CouchDB can share an inventory name and a state directory. ``fleet_container`` applies only
    to the product in the container that it names.
bugfixes:
  - On a host with several products, ``rollback``, ``recover``, ``backup``, ``restore``, ``status`` and ``fleet`` no longer take the first
    one that is installed. ``rollback --limit couchdb`` rolled back InfluxDB, and ``backup`` left out CouchDB.
  - On such a host, ``cleanup`` leaves the rollback of a product that is not selected. The change of one server no longer hides
    that another one is unverified or has crashed, and a running database no longer hides that a cluster's member has stopped.
  - cloudant_lb - a single HAProxy without a virtual address is no longer refused for a keepalived that is installed but not used.
    A rollback with nothing to undo no longer asks to accept ``last-balancer``.
  - A resumed snapshot restore or rollback from InfluxDB 2 no longer deletes the data that it had moved aside if a server has
    started during the interruption. That server's files are kept too, in ``DIR.dbfleet-newer-N-2``. They are also kept when a
    full restore, a restore of the saved metadata, a shard conversion or a metastore migration is resumed.
  - A snapshot restore and a rollback from InfluxDB 2 work if a database or shard directory is a mount point. A mount that would
    make them, a full restore or an upgrade to InfluxDB 2 fail is refused before the stop.
  - InfluxDB 2 is no longer killed while its unit's ``ExecStop=`` drains it, or while a dependent unit stops. For all products,
    the reported downtime of an upgrade, rollback or restore no longer includes the time in which the stopping server still responds.
  - Dangling links, pipes and sockets in a configuration directory are no longer removed by an upgrade, a rollback or a restore,
    and no longer make an upgrade fail.
  - cloudant_db - ini files whose names begin with a dot are read, as CouchDB does. A dangling link among the ini files, such as an
    editor's lock in ``local.d``, would prevent the next start, and is now the blocker ``start-needs``.
  - Text that a login script, a logout script, sudo or PAM prints is no longer read as the output of a command.
    A warning such as ``unable to resolve host`` made a valid InfluxDB 1.x configuration ``config-unreadable``.
  - The playbooks no longer fail on ``localhost`` if ``group_vars/all`` has logins that are valid only for the nodes,
    if the inventory lists ``localhost`` without a local connection, or if it lists the controller as ``127.0.0.1``.
  - The roles' API modules run with the Python of Ansible if that has the libraries, whatever ``ansible_python_interpreter`` the controller inherits.
  - Hosts outside the run whose variables cannot be read, as in another team's vault, no longer fail it.
    One that may be a member of a selected cluster is reported as ``peer-unhealthy``.
  - The ``status`` playbook reports a node with a wrong ``become`` password as unreachable, instead of leaving it out.
  - Tasks on a cluster's other members use that member's login, also if it is looked up by ``inventory_hostname``.
    They sent it the password of the task's own host, and failed with ``Incorrect sudo password``.
  - >-
    influxdb_rebalance playbook - lock the cluster's members. A rebalance and an upgrade, rollback, backup, restore or join of the same
    cluster no longer run at the same time, and a rebalance is refused while an upgrade is unfinished.
  - A trial, a transfer and its comparison end when their run loses the node's lock. The next run continues a transfer.
  - >-
    After a killed run, the next one reports the whole time in which a CouchDB member was in maintenance mode, an InfluxDB data node
    was drained, or InfluxDB 0.7 or 0.8 was closed to clients.
  - The report of a killed run lists every finished full backup.
  - The plan says on the console when an upgrade of InfluxDB 2 replaces the stored tokens with hashes.
  - A node that cannot be unlocked gets a warning in every playbook, and keeps its result.
