---
release_summary: >-
  A backup checks that its server is whole. A restore says what retention, credentials and replication peers will do, and can be undone.
  It brings a server back on another machine, also as a drill, and rebuilds a lost CouchDB member from its peers.
  The playbooks work on hosts with several servers, with noisy logins, and in shared inventories.
  If a host runs both InfluxDB and CouchDB, check its backups as the porting guide describes.
breaking_changes:
  - A full backup checks the server's data. The files of a damaged server, or of a backup that fails its trial, are saved,
    but the run fails unless ``fleet_accept`` has the finding, usually ``data-damaged``. The manifest records the cause.
  - An upgrade that relies on an earlier full backup stops with the blocker ``full-backup`` if that one is more than a day old,
    unless the upgrade has already begun.
  - If a node's latest upgrade is already rolled back, ``influxdb_rollback_data=snapshot`` stops with the blocker ``snapshot-restore``.
    It restored the snapshot of the upgrade before, with only a warning.
minor_changes:
  - restore - works on a machine with other names, other user ids and a newer system. ``fleet_backup_host`` names the host whose backup is
    restored, and ``fleet_package`` can take the place of a package that does not install there. The blocker lists the settings that name
    the old machine. A machine that runs another server is refused.
  - restore - on another machine, the blocker names the subscriptions, replications, scrapers and tasks that would contact others.
    ``fleet_restore_drill=true`` starts the copy with them held.
  - restore - a member of a CouchDB 3 cluster that is selected alone is rebuilt from its peers, which keep serving.
    ``cloudant_cluster_info`` has the option ``lost`` for that, and ``cloudant_security_sync`` has ``rebuilt``.
  - status - with ``fleet_backup_dir``, shows each server's newest whole backup and its age, also in ``status.json``. ``-v`` lists the others.
  - The manual has a walkthrough of backup and restore, and recipes to get one database back, to delete old backups, to move to new hardware,
    and to restore a CouchDB cluster at new addresses.
  - The checks of an InfluxDB with many shards are faster, and cost the live server much less CPU and memory, above all with tsi1 and InfluxDB 2.
    The samples of all shards share one budget, and the trial server looks up the other series in its index. This also applies to rollbacks,
    rehearsals and backups. The report's notes say what was sampled.
  - The manual starts with a page that says which command to run when something has gone wrong, and what it keeps and loses.
    Related pages are merged, so update your links to ``docs``.
  - A long step prints its status when it changes, and repeats it only after 30 seconds. The progress lines say ``version change`` in place of ``swap``.
  - influxdb_data_check - the option ``only`` limits a second check to what a trial has not passed.
  - influxdb_data_check - the option ``files_only`` checks a server that is down or refuses the login.
  - A full backup includes the small files that the server's settings name, such as CA certificates and collectd's ``typesdb``,
    and the directories of its logs. Its result and manifest name any such file that it lacks.
  - The manual has recipes to restore InfluxDB 1.x, 2.x and CouchDB by hand, also on an empty machine.
  - restore - the blocker names the restored InfluxDB data that retention will delete, and when.
    ``fleet_restore_keep=restored`` lengthens those policies and buckets before the server starts.
  - restore - the blocker names the users, passwords, tokens and CouchDB admins that differ from the backup's, and authentication that
    the restore turns off. After the start, the inventory's credentials are tried once, and the result says how to regain access.
  - restore - names the CouchDB replications that a restore affects. ``fleet_restore_keep=newer`` catches up with the peers,
    and ``fleet_restore_keep=restored`` keeps the restored documents against their deletions. A backup records the replications.
  - couchdb_replication - ``state=restarted`` makes a server's jobs with a restored server start from the beginning.
  - The playbook ``restore`` undoes the last restore with ``fleet_backup_name=undo``, and the last two with ``undo-2``. It puts back the
    data, the configuration and the version, without the backup's storage. ``rollback`` names that command, and ``cleanup`` says
    when it ends the undo.
  - A restore keeps the package or image that it replaces, also on the members of a cluster and on a server that is down.
    It says beforehand if it cannot be undone.
  - The playbooks ``backup`` and ``restore`` end like an upgrade, with findings, a verdict, remedies and next steps.
    ``backup.json`` and ``restore.json`` have the fields ``findings`` and ``next_steps``.
  - The variable ``fleet_product`` chooses among the servers of a host. ``status`` and ``backup`` cover each of them.
    The new finding ``other-server`` names a server that a run leaves alone, and refuses a run that could mean either.
  - A container of InfluxDB and one of CouchDB can share an inventory name and a state directory. ``fleet_container`` applies only
    to the product in the container that it names.
bugfixes:
  - With ``fleet_restore_keep=restored``, a CouchDB restore waits until the server's replications have caught up, and so does ``state=restarted``
    of ``couchdb_replication``. They could end first. If the server had been down, the peers' deletions then took effect without a warning.
  - Repeating a cluster's rollback no longer takes the finished members back a further upgrade while the remaining ones are refused or unreachable.
  - After a failed rollback, the next steps no longer ask you to restore files that are not missing.
  - If a rollback fails on some nodes, the next steps say to leave out those that it has finished. Repeating it took them back a further upgrade.
  - If a rollback fails and the node returns to the new version, the next steps no longer say to assume that it is down.
  - The restore of a CouchDB cluster is refused before any change if its Erlang names do not lead to the selected machines.
    At new addresses, it left isolated members that accepted writes.
  - A restored file whose owner no longer exists goes to root, and not to another account that now has its id.
  - The playbook ``restore`` chooses the newest backup that is whole on every member, and names those that it passes over.
    A damaged one needs ``data-damaged`` in ``fleet_accept``.
  - A full backup is written even if the data's disk or the state directory is nearly full.
  - influxdb_data_check - finds a WAL segment that was emptied while the server runs.
  - A restore keeps a certificate that was renewed after the backup, and the links to it, which other services may share.
    It says if the restored server's certificate has expired.
  - A file that a NAS has added to a backup, such as ``.DS_Store``, causes a warning and no longer a refusal.
  - A backup of CouchDB includes the empty index directory of Nouveau or Clouseau, and a restore restarts their services.
  - A backup's ``manifest.json`` is refused by name if it exceeds 4 MiB or 32 levels of nesting, or is not a regular file.
    It could exhaust the node's memory, and stop the use of other backups.
  - Ansible's ``task_timeout`` no longer ends the copy of a full backup, or a restore whose server starts slowly.
  - A restore no longer leaves the package's ``/etc/default`` file on a server that had none at the backup.
    That of CouchDB binds epmd to loopback, which separated a cluster's members. This needs a new backup.
  - A restore on a new machine puts the service's user back into the groups through which it reads its files, such as ``ssl-cert``.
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
