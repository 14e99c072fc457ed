#!/usr/bin/python

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_swap
short_description: (internal) Upgrade or roll back a node's package as one operation
version_added: 0.1.0
description:
  - Installs the package while the old process serves, places files, restarts the service and polls until the new version responds. On
    failure, undoes these steps and starts the old version.
  - Runs as a detached process on the node, which survives a lost connection or controller. The next call with the same O(id) and O(state)
    joins it and returns its result.
  - If that process is killed, the next call resumes from the node's actual state, or rolls back with O(state=restored).
  - All checks run before any change. The backup is taken before the first change and never overwritten.
  - Waits up to 300 seconds for the package manager's lock before any change, and holds it. Others cannot start the stopped service, or
    restart it while it starts. Symbolic links that the operator has put at the package's paths are kept.
  - Stops InfluxDB 2 with SIGINT, and with SIGTERM after 3 seconds, or 30 if a deletion is unsaved.
    Units that stop with the service are started again.
  - Downtime consists of stopping the service, copying O(keep), completing O(snapshot) and starting it.
  - Supports deb, rpm and InfluxDB archives, with systemd, upstart or sysv scripts.
author:
  - dbfleet contributors (@dbfleet)
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node.binary
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.service
  - dbfleet.upgrade.node.reconnect
attributes:
  check_mode:
    description: Predicts RV(ignore:changed) without writing to the node.
    support: full
options:
  state:
    description:
      - V(swapped) upgrades the node.
      - V(restored) rolls it back from the backup.
      - V(prepared) only copies the unchanging files of O(keep), so that a later swap with O(stop_first) need not.
        With O(package), or with only O(rollback_package) for a rollback, it instead waits for the package manager, runs that swap's
        checks and uncompresses its package.
    type: str
    choices: [swapped, restored, prepared]
    default: swapped
  id:
    description:
      - Identifies this swap, for example V(influxdb-1.3.9-1.4.3). Its backup is C(backup/ID/swap) below O(state_dir).
      - A new attempt after a complete rollback takes a new backup. Earlier backups are renamed to C(swap.1) and so on.
    type: str
    required: true
  state_dir:
    description: Directory for the backup, the progress record (C(swap.json)) and the log (C(swap.log)). Only root can read it.
  service:
    description: Name of the service. With O(state=swapped) it has to be running, unless O(serving=false).
  package:
    description:
      - The new version, as a file on the node. Required with O(state=swapped).
      - It is installed with the user's configuration files kept (dpkg's C(--force-confold)).
    type: dict
    suboptions: &package
      path:
        description: The package file on the node.
        type: path
        required: true
      name:
        description: Name of the package.
        type: str
        required: true
      version:
        description: Version of the package with its iteration, for example V(1.4.3-1).
        type: str
        required: true
      sha256:
        description: SHA-256 of the file, verified if given.
        type: str
  rollback_package:
    description: The old package. Without it, no rollback is possible once the new one is installed.
    type: dict
    suboptions: *package
  displaced:
    description:
      - Packages whose files conflict with the new package, such as Debian's C(influxdb-client) with C(/usr/bin/influx).
      - They are removed before the installation, and installed again in a rollback. M(dbfleet.upgrade.node_install_info) finds them.
    type: list
    elements: dict
    default: []
    suboptions: *package
  files:
    description:
      - Files to replace atomically between the installation and the restart.
      - Their content, owner and mode are backed up first. A rollback restores them, and removes a file that did not exist before. A file
        that was edited since it was placed stays as it is.
      - New package manager leftovers beside them, such as C(.dpkg-dist) files, are removed in both directions. Existing ones stay.
    type: list
    elements: dict
    default: []
    suboptions: &file
      src:
        description: The prepared file on the node.
        type: path
        required: true
      dest:
        description: The destination path.
        type: path
        required: true
      owner:
        description: Owner name or id. Defaults to that of the replaced file.
        type: str
      group:
        description: Group name or id. Defaults to that of the replaced file.
        type: str
      mode:
        description: Octal mode, for example V('0640'). Defaults to that of the replaced file, or V('0644').
        type: str
      replaces:
        description: The SHA-256 of the file from which this one was derived. If the destination has another, the swap is refused.
        type: str
  rollback_files:
    description: Files that a rollback puts in place, instead of restoring or keeping the destination.
    type: list
    elements: dict
    default: []
    suboptions: *file
  preserve:
    description:
      - Files and directories that no installation may change, in either direction. They are saved just before it, and put back before the
        start. The service's unit and environment files need not be listed.
      - A missing file stays missing. A file that a package script adds to a directory is removed.
    type: list
    elements: path
    default: []
  keep:
    description:
      - Files and directories to back up while the service is stopped, such as the metadata directory. Copying adds to the downtime. With
        O(stop_first), files that have been unchanged for two seconds are copied before the stop.
      - A rollback restores them if the new version never became ready. Otherwise they may hold acknowledged changes, and stay as
        they are. If the old version exits twice on them, the rollback fails.
      - If a rollback is given other paths than the upgrade, the data has moved, and the copy is not used.
      - See O(put_back) for versions whose data the old one does not read.
    type: list
    elements: path
    default: []
  put_back:
    description:
      - V(always) restores O(keep) in every rollback, for versions whose data the old one cannot read (InfluxDB 0.8). The current data
        gets the suffix C(.dbfleet-aside-N), and RV(notes) reports that.
      - A path of O(keep) that did not exist before is renamed likewise. None of them may be a mount point. Needs O(stop_first).
    type: str
    choices: [if_needed, always]
    default: if_needed
  folders:
    description:
      - The service's data directories. If package scripts change the owner or mode of these or their parents, that is undone before each
        start.
      - Missing paths are ignored.
      - The runtime directory C(/var/run/SERVICE) need not be listed. It is always restored if a package script removes it.
    type: list
    elements: path
    default: []
  keep_unit:
    description:
      - Keep the unit, init script and environment files even if they are unedited. Edited ones are always kept.
    type: bool
    default: false
  left_by_new:
    description:
      - Files that the new version creates and the old one would misread. After stopping the new version, a rollback moves them to
        O(left_by_new[].folder) with the suffix C(.dbfleet-aside), and reports that in RV(notes).
    type: list
    elements: dict
    default: []
    suboptions:
      folder:
        description: The directory.
        type: path
        required: true
      pattern:
        description: A glob pattern, for example V(*/_series).
        type: str
        required: true
  storage:
    description:
      - For InfluxDB 1.x. Keeps series files and indexes correct in both directions.
      - From 1.11 with tsi1, disables the series file compaction in the packaged start scripts. This adds
        C(/etc/default/SERVICE.dbfleet), loaded by a systemd drop-in or by a line in C(/etc/default/SERVICE).
        A rollback to an earlier version removes both.
      - A rollback moves compacted series files and incompatible tsi1 files aside, and the old version rebuilds them. Each database keeps
        its index type, unless the old version cannot build tsi1. RV(notes) name the databases and the result.
    type: dict
    suboptions:
      data_dir: &data_dir
        description: The server's data directory.
        type: path
        required: true
      wal_dir: &wal_dir
        description: Its WAL directory.
        type: path
        required: true
      from_version:
        description: The version before the upgrade, also with O(state=restored).
        type: str
        required: true
      to_version:
        description: The version after the upgrade.
        type: str
        required: true
      index_version:
        description: The configured index type. A database with shards of both types gets this one when its index is rebuilt.
        type: str
        default: inmem
      compaction_guard:
        description: V(false) leaves the compaction to the start script, and removes the files that disabled it.
        type: bool
        default: true
  metastore:
    description:
      - For InfluxDB 0.10 and 0.11, whose metastore later versions cannot read. After the stop, the new binary restores it from a backup,
        as M(dbfleet.upgrade.influxdb_metastore_restore) does. O(keep) must include O(metastore.meta_dir).
      - A stale backup is refused. This is checked before any change and again after the stop.
      - A rollback always sets the directory's content aside and restores the original, because the old version would otherwise start
        empty. Shards that the backup does not list are moved to C(DIRECTORY.dbfleet-aside), because their ids would be reused.
    type: dict
    suboptions:
      meta_dir: &meta_dir
        description: The server's metadata directory.
        type: path
        required: true
      data_dir: *data_dir
      wal_dir: *wal_dir
      backup:
        description: The verified backup, a meta.NN, alone in its directory. See M(dbfleet.upgrade.influxdb_metastore_backup).
        type: path
        required: true
      sha256:
        description: Its SHA-256.
        type: str
        required: true
      raft_sha256:
        description: The SHA-256 of raft.db at the time of the backup.
        type: str
        required: true
      program:
        description: Path of the new version's influxd after the installation.
        type: path
        default: /usr/bin/influxd
      owner:
        description: The service's user, who becomes the owner of the metadata directory.
        type: str
        required: true
      group:
        description: The group of the service.
        type: str
        required: true
  shards:
    description:
      - For InfluxDB. Shards in the formats b1 and bz1, which no version from 0.11 on reads, are converted while the service is stopped,
        as M(dbfleet.upgrade.influxdb_convert_shards) does.
      - A rollback restores the original files. Shards with later writes stay tsm1, which 0.10 can also read.
    type: dict
    suboptions:
      data_dir: *data_dir
      wal_dir: *wal_dir
      program:
        description: The influx_tsm that converts them. Not needed in a rollback.
        type: path
  snapshot:
    description:
      - For InfluxDB with TSM shards. Takes a snapshot before each start of the service, in C(backup/ID/snapshots) below O(state_dir), for
        M(dbfleet.upgrade.influxdb_data_verify). It is prepared while the server runs, with hard links where they are possible.
      - After the start, a background process records what clients write and delete. It ends when C(backup/ID/proved.json) exists, or
        after 24 hours. With scheduled work, another logs deletes until the backfill, for at most an hour.
      - A snapshot that fails stops an upgrade, but not a rollback.
    type: dict
    suboptions:
      meta_dir:
        description: The metadata directory of 1.x.
        type: path
      bolt_path:
        description:
          - The bolt file of 2.x, in place of O(snapshot.meta_dir). Its metadata is saved in C(backup/ID/metadata) before the installation.
          - A rollback gives the current metadata its earlier schema, and the tokens that the new version has hashed.
        type: path
        version_added: 0.2.0
      sqlite_path:
        description: The SQLite file of 2.x.
        type: path
        version_added: 0.2.0
      data_dir: *data_dir
      wal_dir: *wal_dir
      restore:
        description:
          - With O(state=restored), also restore the snapshot from before the upgrade. The current content of the three directories is
            moved beside them, to C(DIRECTORY.dbfleet-newer-N).
        type: bool
        default: false
  token:
    description: The operator token of InfluxDB 2. O(conversion) creates it. A rollback keeps it even if only its hash is stored.
    type: str
    version_added: 0.2.0
  conversion:
    description:
      - For a change from InfluxDB 1.x, whose package has another name, to the 2.x that O(snapshot) describes. After the stop, 2.x gets
        the converted metadata and links to the shards. The directories of 1.x are only read.
      - A rollback carries the changed shards back, unless O(snapshot.restore) is set, and moves the files of 2.x aside.
    type: dict
    version_added: 0.2.0
    suboptions:
      meta_dir: *meta_dir
      data_dir: *data_dir
      wal_dir: *wal_dir
      index_version:
        description: The index type that 1.x gives to new shards.
        type: str
        default: inmem
      program:
        description: Path of the new version's influxd after the installation.
        type: path
        default: /usr/bin/influxd
      user:
        description: The service's user.
        type: str
        default: influxdb
      org:
        description: The organization to create. Not needed in a rollback, like the next two.
        type: str
      username:
        description: The primary user.
        type: str
      password:
        description: That user's password.
        type: str
  ready:
    description: The readiness probe of the new version.
    type: dict
    required: true
    suboptions: &ready
      url:
        description:
          - URL that the node polls, without a proxy, until it returns 2xx, or 401 with a version.
          - The service manager must also report the service as running for one second.
        type: str
        required: true
      version:
        description: The version required in O(ready.header), with or without a leading V(v). Empty accepts any.
        type: str
        default: ""
      header:
        description: The header of the response that names the version. Empty if there is none; status 401 then counts as ready.
        type: str
        default: X-Influxdb-Version
      field:
        description:
          - Dotted path of the version in a JSON response, for example V(vendor.version). The header is then used only with status 401.
        type: str
      certificate:
        description:
          - For HTTPS, a PEM file on the node whose first certificate the server must present. This replaces all other verification.
          - Without it, chain and host name are verified as usual.
        type: path
      ca_path:
        description: CA certificates for HTTPS without O(ready.certificate). Defaults to the system's.
        type: path
      timeout:
        description:
          - Seconds to wait without progress. A failed or crash-looping service ends the wait early.
          - A start makes progress while its processes open more of the existing files, or their peak memory grows.
        type: float
        default: 600
  rollback_ready:
    description:
      - The readiness probe of the old version. It must also pass before an upgrade.
      - Defaults to O(ready) without the version.
    type: dict
    suboptions: *ready
  rollback:
    description:
      - V(auto) undoes everything when something fails.
      - V(manual) leaves the node as it is and reports its state.
    type: str
    choices: [auto, manual]
    default: auto
  roll_forward:
    description:
      - With O(state=restored), return to the new version if the old one cannot be installed or does not start. The task still fails.
      - The new version must have been serving, and its package must be O(package), or in the directory of O(rollback_package). A
        rollback that has restored earlier data is not reversed.
    type: bool
    default: false
  log_file:
    description: The service's log, if it is not the service's output. A failed start quotes its first new error.
    type: path
    version_added: 0.2.0
  stop_first:
    description:
      - Stop the service before the installation, and keep it down until all files are in place, for packages whose own scripts start it
        (InfluxDB 0.7 and 0.8, CouchDB).
      - The package's scripts can run an init script. If that starts the service, it is stopped, and RV(notes) reports that.
    type: bool
    default: false
  skip_sleep:
    description: Under systemd, skip C(sleep 5) in CouchDB's C(postinst), which waits for a start that the swap prevents.
    type: bool
    default: false
  couchdb:
    description:
      - For a CouchDB node without peers. The swap completes the node's baseline just before the stop.
    type: dict
    suboptions:
      baseline:
        description: The options of M(dbfleet.upgrade.cloudant_baseline), without the password.
        type: dict
        required: true
      service:
        description: Ignored.
        type: dict
      password:
        description: The administrator's password.
        type: str
  serving:
    description:
      - Require a healthy service first. Use V(false), with O(rollback=manual), if the installed version cannot start.
    type: bool
    default: true
  wait:
    description: Seconds that one module call waits for the swap to finish. See RV(finished).
    type: float
    default: 20
  run:
    description:
      - An id shared by related calls. They get the stored result of a finished swap; other calls inspect the node again.
      - The action plugin sets it.
    type: str
  timeout:
    description: Seconds in total until the controller stops waiting and fails, instead of O(stall_timeout). The swap itself continues.
    type: int
  stall_timeout:
    description: Seconds without RV(progress) until the controller stops waiting and fails. Ignored if O(timeout) is set.
    type: int
    default: 3600
"""

EXAMPLES = r"""
- name: Upgrade InfluxDB 1.3.9 to 1.4.3
  dbfleet.upgrade.node_swap:
    id: influxdb-1.3.9-1.4.3
    service: influxdb
    package:
      path: /var/lib/dbfleet/stage/influxdb_1.4.3_amd64.deb
      name: influxdb
      version: 1.4.3-1
      sha256: "{{ influxdb_sha256 }}"
    rollback_package:
      path: /var/lib/dbfleet/stage/influxdb_1.3.9_amd64.deb
      name: influxdb
      version: 1.3.9-1
    files:
      - src: /var/lib/dbfleet/stage/influxdb.conf
        dest: /etc/influxdb/influxdb.conf
    keep:
      - /var/lib/influxdb/meta
    ready:
      url: http://127.0.0.1:8086/ping
      version: 1.4.3
    rollback_ready:
      url: http://127.0.0.1:8086/ping
      version: 1.3.9
  register: swap

- name: Check the outcome, because a rolled-back swap does not fail the task
  ansible.builtin.fail:
    msg: "{{ swap.error }}"
  when: swap.outcome == 'restored'
"""

RETURN = r"""
finished:
  description: Whether the swap has finished. False only if the module is called without its action plugin.
  returned: always
  type: bool
  sample: true
outcome:
  description:
    - V(swapped) (with RV(error) set after O(roll_forward)), V(restored) (with RV(error) set if the upgrade failed), V(failed) (the task
      fails) or V(unchanged). Empty until finished.
  returned: always
  type: str
  sample: swapped
steps:
  description: The steps in their order. Those of the rollback begin with C(undo_), those of O(roll_forward) with C(redo_).
  returned: always
  type: list
  elements: dict
  sample: [{name: install, started: 1510000000.25, seconds: 2.1, status: ok}]
  contains:
    name:
      description: Name of the step.
      type: str
    started:
      description: When it began, in seconds since 1970.
      type: float
    seconds:
      description: Duration in seconds.
      type: float
    status:
      description: V(ok), V(skipped) (there was nothing to do), V(failed) or V(running).
      type: str
step:
  description: The current step; empty when finished.
  returned: always
  type: str
  sample: install
progress:
  description: A counter that grows with each step, each MiB that the swap reads or writes, and the progress of the service's start.
  returned: while the swap is running
  type: int
  sample: 412
downtime:
  description:
    - Seconds from just before the service was stopped until the new or the restored version was ready.
    - 0 when the service was not stopped, V(null) when it is not known because the process of the swap was killed.
  returned: always
  type: float
  sample: 0.24
was_down:
  description: Whether the service was already down, since an unknown time. RV(downtime) then counts from the start of the swap.
  returned: always
  type: bool
is_down:
  description: Whether the swap left the service down, or refusing clients. RV(downtime) then counts until the end of the swap.
  returned: always
  type: bool
reason:
  description:
    - V(metastore-stale) if the metadata changed after its backup; V(shards-unflushed) if a shard to convert has points only in its WAL.
      Empty if the failure has no reason code.
  returned: always
  type: str
  sample: ""
error:
  description: Why the swap failed, in a sentence. Empty when nothing failed.
  returned: always
  type: str
  sample: ""
error_parts:
  description: RV(error) as C(problem), C(expected) and C(remedy).
  returned: if the error has an expectation or a remedy
  type: dict
  version_added: 0.6.0
notes:
  description: Further messages, such as that a package script restarted the service.
  returned: always
  type: list
  elements: str
  sample: []
unconfigured:
  description: The error of the old package's script, if the old version was started in spite of it. Otherwise empty.
  returned: always
  type: str
served_by_new:
  description: Whether the new version was ready at any time, so that it may hold acknowledged changes.
  returned: always
  type: bool
  sample: true
kept:
  description: The backup for a rollback.
  returned: always
  type: dict
  sample: {dir: /var/lib/dbfleet/backup/influxdb-1.3.9-1.4.3/swap, files: [/etc/influxdb/influxdb.conf, /var/lib/influxdb/meta]}
  contains:
    dir:
      description: The backup directory.
      type: str
    files:
      description: The backed-up files and directories.
      type: list
      elements: str
log_tail:
  description: The last lines, at most ten, of the service's log or of the failed program. Empty when nothing failed.
  returned: always
  type: list
  elements: str
  sample: []
run:
  description: The O(run) that performed the swap.
  returned: always
  type: str
  sample: 6a5c1f4b0d6c4f0c8f6f0c3a7a8a9c11
disconnected:
  description: Seconds that the controller could not reach the node.
  returned: always, by the action plugin
  type: float
  sample: 0.0
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_swap import SPEC, execute
from ..module_utils._operations.products import couchdb, influxdb  # noqa: F401  # pylint: disable=unused-import

if __name__ == "__main__":
    run_module(execute, **SPEC)
