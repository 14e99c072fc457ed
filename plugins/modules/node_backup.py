#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_backup
short_description: (internal) Write a full backup of a running server
version_added: 0.6.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Copies a server's data, configuration and package to C(DIRECTORY/HOST/NAME), and reads the copy back.
  - The copy is made by a detached process, which survives a lost connection. If no task follows it any more, it removes the copy and ends.
  - The task fails after ten minutes without progress.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
attributes:
  check_mode:
    description: Checks the directory and its free space.
    support: full
options:
  state:
    description:
      - V(copied) writes everything but the manifest, so the backup does not count yet.
      - V(finished) then writes the manifest.
      - V(absent) removes the backup that this node has left unfinished.
      - V(inspected) only lists the node's finished backups.
      - V(listed) lists all backups of O(source), whichever machine wrote them.
        It fails if O(directory) is missing, is not mounted, or hangs.
    type: str
    choices: [copied, finished, absent, inspected, listed]
    required: true
  directory:
    description: The directory for backups. It must exist, unless it is C(full-backup) in O(state_dir).
    type: path
  host:
    description: The node's inventory name.
    type: str
  source:
    description: The inventory name whose backups V(listed) reads. Defaults to O(host).
    type: str
    version_added: 0.7.0
  name:
    description: The backup's name. A finished backup of that name is left as it is.
    type: str
  product:
    description: Whose files O(data) names.
    type: str
    choices: [influxdb, influxdb2, influxdb_enterprise, couchdb]
  version:
    description: The server's version.
    type: str
  data:
    description: The path of each part of the data.
    type: dict
  configuration:
    description: Files and directories that a restore replaces.
    type: list
    elements: path
    default: []
  supporting:
    description: Files that a restore puts back only if they are missing, such as certificates.
    type: list
    elements: path
    default: []
  installation:
    description:
      - InfluxDB's C(program), C(config), C(service) and C(environment_files), with which its settings are read.
      - The small files that a server's settings name are added to O(supporting).
    type: dict
  package:
    description: The package, archive or image of O(version), and then any files that belong to it.
    type: list
    elements: path
    default: []
  server:
    description: What a restore must know about the server. It is stored in the manifest, so it must not contain secrets.
    type: dict
    default: {}
  proof:
    description: How the backup was proved, for the manifest.
    type: dict
    default: {method: read}
  bandwidth:
    description: The most MB per second for the copy, and then for reading it back. V(0) is no limit.
    type: float
    default: 0
  reconnect_timeout:
    description: Seconds to wait for a lost connection.
    type: float
    default: 300
  run:
    description: Shared by the calls of one task. The action plugin sets it.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Copy the server's files
  dbfleet.upgrade.node_backup:
    state: copied
    directory: /mnt/backups
    host: "{{ inventory_hostname }}"
    name: before-upgrade
    product: influxdb
    version: 1.8.10
    data: {meta: /var/lib/influxdb/meta, data: /var/lib/influxdb/data, wal: /var/lib/influxdb/wal}
    configuration: [/etc/influxdb]
    package: [/var/cache/apt/archives/influxdb_1.8.10-1_amd64.deb]
"""

RETURN = r"""
path:
  description: The backup.
  returned: with O(state=copied) or O(state=finished)
  type: str
data:
  description: The path of each part of the data within the backup.
  returned: once it is copied
  type: dict
bytes:
  description: Its size, without holes. In check mode, an estimate.
  returned: with O(state=copied) or O(state=finished)
  type: int
files:
  description: The number of its files.
  returned: once it is copied
  type: int
began:
  description: When the copy began, as Unix time on the node.
  returned: once it is copied
  type: float
seconds:
  description: The time for copying and reading back.
  returned: once it is copied
  type: float
proof:
  description: How it was verified, and the findings of any C(damage). For InfluxDB, incomplete until it is finished.
  returned: once it is copied
  type: dict
left_out:
  description: The files that the server's settings name and the backup lacks, each with C(setting), C(path) and C(reason).
  returned: once it is copied
  type: list
  elements: dict
free_bytes:
  description: The space that is available in O(directory).
  returned: in check mode
  type: int
shares_disk:
  description: Whether O(directory) is on a file system of the data.
  returned: in check mode
  type: bool
backups:
  description:
    - Oldest first, each with C(name), C(path), C(product), C(version), C(began), C(ended),
      C(bytes), C(files), C(proof), C(damage) and C(members).
  returned: with O(state=inspected)
  type: list
  elements: dict
listed:
  description:
    - Newest first by C(rank), each with C(name), C(path), C(product), C(version), C(began), C(ended), C(bytes), C(hostname),
      C(is_own) and C(members).
    - Its C(state) is V(whole), V(damaged) with C(causes), V(unfinished) or V(unchecked).
      C(state_of_members) has that of the other members' parts in O(directory).
  returned: with O(state=listed)
  type: list
  elements: dict
hosts:
  description: If O(source) has no backups, the inventory names that have some.
  returned: with O(state=listed)
  type: list
  elements: str
now:
  description: The Unix time on the node.
  returned: with O(state=listed)
  type: float
file_system:
  description: Identifies the file system of O(directory) among all nodes.
  returned: with O(state=inspected)
  type: str
shares_state_disk:
  description: Whether O(state_dir) is on that file system too.
  returned: with O(state=inspected)
  type: bool
state_free_bytes:
  description: The space that is available in O(state_dir).
  returned: with O(state=inspected)
  type: int
reason:
  description: The kind of failure, such as V(directory), V(space), V(source), V(altered) or V(killed).
  returned: failure
  type: str
"""

from ..module_utils._backup import listing, location, overview, writing
from ..module_utils._backup.contents import Contents, Size, measure
from ..module_utils._backup.job import Job, bounded, patience_for
from ..module_utils._backup.meter import Meter
from ..module_utils._backup.named_files import with_named_files
from ..module_utils._couchdb.backup import live_copy, locations, trial
from ..module_utils._errors import run_module
from ..module_utils._host.paths import os_path
from ..module_utils._influxdb.backup import copying, named_files
from ..module_utils._restore.losses import FIND_LOSSES
from ..module_utils._runtime.current import runtime
from ..module_utils._typing import Any, Dict  # noqa: F401

ARGUMENTS = {
    "state": {"type": "str", "choices": ["copied", "finished", "absent", "inspected", "listed"], "required": True},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "directory": {"type": "path"},
    "host": {"type": "str"},
    "source": {"type": "str"},
    "name": {"type": "str"},
    "product": {"type": "str", "choices": ["influxdb", "influxdb2", "influxdb_enterprise", "couchdb"]},
    "version": {"type": "str"},
    "data": {"type": "dict"},
    "configuration": {"type": "list", "elements": "path", "default": []},
    "supporting": {"type": "list", "elements": "path", "default": []},
    "installation": {"type": "dict"},
    "package": {"type": "list", "elements": "path", "default": []},
    "server": {"type": "dict", "default": {}},
    "proof": {"type": "dict", "default": {"method": "read"}},
    "bandwidth": {"type": "float", "default": 0},
    "reconnect_timeout": {"type": "float", "default": 300},
    "run": {"type": "str", "default": ""},
}  # type: Dict[str, Dict[str, Any]]
REQUIRED_IF = [
    ("state", "copied", ["directory", "host", "name", "product", "version", "data"]),
    ("state", "inspected", ["directory", "host"]),
    ("state", "listed", ["directory", "host"]),
    ("state", "finished", ["directory", "host", "name"]),
]
COPY_DATA = {
    "influxdb": copying.copy_data,
    "influxdb2": copying.copy_data,
    "influxdb_enterprise": lambda data, writer, state_dir: None,  # influxdb_cluster_backup adds it
    "couchdb": live_copy.copy_data,
}  # type: Dict[str, Any]
"""Each product's function that copies its live data."""
READ_SETTINGS = {
    "influxdb": named_files.of_version_1,
    "influxdb2": named_files.of_version_2,
    "couchdb": locations.named_settings,
}
PROVE = {"couchdb": trial.prove}
"""The trials that follow the copy at once. InfluxDB's is a module of its own."""
POLL_SECONDS = 8


def _follow(options, work):
    # type: (Dict[str, Any], Any) -> Dict[str, Any]
    patience = patience_for(options["reconnect_timeout"])
    job = Job(options["state_dir"], location.JOB, options["bandwidth"], patience)
    return job.follow("{state} {name} {run}".format(**options), work, POLL_SECONDS)


def _check(options, image_bytes):
    # type: (Dict[str, Any], int) -> Dict[str, Any]
    backup = writing.Backup(options)
    contents = Contents(options)
    measured = measure(contents.tops() + contents.package, Meter())
    size = Size(measured.length + image_bytes, measured.on_disk + image_bytes, measured.largest_file)
    return bounded(lambda: backup.check(contents, size), backup.directory)


def _copy(options, meter):
    # type: (Dict[str, Any], Meter) -> Dict[str, Any]
    product = options["product"]
    if options["installation"] or "etc_dir" in options["server"]:
        options = with_named_files(options, READ_SETTINGS[product])
    return writing.Backup(options).copy(COPY_DATA[product], meter, PROVE.get(product), FIND_LOSSES.get(product))


def _copy_container(container, options, check_mode):
    # type: (Any, Dict[str, Any], bool) -> Dict[str, Any]
    from ..module_utils._container import backup  # other nodes do not compile it

    if check_mode:
        return _check(backup.adapted(container, options), container.described().image["Size"])

    def copy(meter):
        # type: (Meter) -> Dict[str, Any]
        package = backup.package(container, options["package"][0])
        return _copy(dict(backup.adapted(container, options), package=package), meter)

    return _follow(options, copy)


def _list_all(options):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    directory = options["directory"]
    host = options["host"]
    source = options["source"] or host
    return bounded(
        lambda: overview.list_all(directory, source, host, FIND_LOSSES), directory, overview.RESPONSE_SECONDS
    )


def back_up(options, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Bring the backup into the requested state, or return the progress toward it."""
    if options["state"] == "inspected":
        directory = options["directory"]
        return bounded(
            lambda: listing.inspect(directory, options["host"], options["state_dir"], FIND_LOSSES), directory
        )
    if options["state"] == "listed":
        return _list_all(options)
    if options["state"] == "absent":
        state_dir = os_path(options["state_dir"])
        if check_mode:
            return bounded(lambda: {"changed": bool(writing.unfinished(state_dir))}, "The backup directory")
        return _follow(options, lambda meter: writing.discard(state_dir, meter))

    backup = writing.Backup(options)
    if options["state"] == "finished":
        return bounded(lambda: backup.finish(check_mode), backup.directory)
    if runtime().selection:
        return _copy_container(runtime(), options, check_mode)
    if check_mode:
        return _check(options, image_bytes=0)
    return _follow(options, lambda meter: _copy(options, meter))


if __name__ == "__main__":
    run_module(back_up, ARGUMENTS, required_if=REQUIRED_IF)
