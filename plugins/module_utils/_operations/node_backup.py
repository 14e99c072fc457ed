# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes a full backup of a running server to DIRECTORY/HOST/NAME, in a detached process, and reads it back.

copied     writes everything but the manifest, so the backup does not count yet; check mode only checks and measures
finished   writes the manifest
absent     removes the backup that this node has left unfinished
inspected  lists this node's finished backups
listed     lists all backups of source, whichever machine wrote them; fails if directory is missing, unmounted or hangs
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._backup import listing, location, overview, writing
from .._backup.contents import Contents, Size, measure
from .._backup.job import Job, bounded, patience_for
from .._backup.meter import Meter
from .._backup.named_files import with_named_files
from .._couchdb.backup import live_copy, locations, trial
from .._host.paths import os_path
from .._influxdb.backup import copying, named_files
from .._restore.losses import FIND_LOSSES
from .._runtime.current import runtime

ARGUMENTS = {
    "state": {"type": "str", "choices": ["copied", "finished", "absent", "inspected", "listed"], "required": True},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "directory": {"type": "path"},  # must exist, unless it is full-backup in state_dir
    "host": {"type": "str"},  # the node's inventory name
    "source": {"type": "str"},  # an inventory name; the default is host
    "name": {"type": "str"},  # a finished backup of this name is left as it is
    "product": {"type": "str", "choices": ["influxdb", "influxdb2", "influxdb_enterprise", "couchdb"]},
    "version": {"type": "str"},
    "data": {"type": "dict"},  # the path of each part
    "configuration": {"type": "list", "elements": "path", "default": []},  # a restore replaces these
    "supporting": {"type": "list", "elements": "path", "default": []},  # a restore adds these only if they are missing
    "installation": {"type": "dict"},  # InfluxDB's program, config, service and environment_files
    "package": {"type": "list", "elements": "path", "default": []},
    "server": {"type": "dict", "default": {}},  # stored in the manifest, so it must have no secrets
    "proof": {"type": "dict", "default": {"method": "read"}},
    "bandwidth": {"type": "float", "default": 0},  # MB per second; 0 is no limit
    "reconnect_timeout": {"type": "float", "default": 300},
    "run": {"type": "str", "default": ""},  # shared by the calls that follow the same work
}  # type: dict[str, dict[str, t.Any]]
REQUIRED_IF = [
    ("state", "copied", ["directory", "host", "name", "product", "version", "data"]),
    ("state", "inspected", ["directory", "host"]),
    ("state", "listed", ["directory", "host"]),
    ("state", "finished", ["directory", "host", "name"]),
]
SPEC = {"argument_spec": ARGUMENTS, "required_if": REQUIRED_IF}  # type: dict[str, t.Any]
COPY_DATA = {
    "influxdb": copying.copy_data,
    "influxdb2": copying.copy_data,
    "influxdb_enterprise": lambda data, writer, state_dir: None,  # influxdb_cluster_backup adds it
    "couchdb": live_copy.copy_data,
}  # type: dict[str, t.Any]
"""Each product's function that copies its live data."""
READ_SETTINGS = {
    "influxdb": named_files.of_version_1,
    "influxdb2": named_files.of_version_2,
    "couchdb": locations.named_settings,
}
PROVE = {"couchdb": trial.prove}
"""The trials that follow the copy at once. InfluxDB's is an operation of its own."""
POLL_SECONDS = 8


def _follow(options, work):
    # type: (dict[str, t.Any], t.Any) -> dict[str, t.Any]
    patience = patience_for(options["reconnect_timeout"])
    job = Job(options["state_dir"], location.JOB, options["bandwidth"], patience)
    return job.follow("{state} {name} {run}".format(**options), work, POLL_SECONDS)


def _check(options, image_bytes):
    # type: (dict[str, t.Any], int) -> dict[str, t.Any]
    backup = writing.Backup(options)
    contents = Contents(options)
    measured = measure(contents.tops() + contents.package, Meter())
    size = Size(measured.length + image_bytes, measured.on_disk + image_bytes, measured.largest_file)
    return bounded(lambda: backup.check(contents, size), backup.directory)


def _copy(options, meter):
    # type: (dict[str, t.Any], Meter) -> dict[str, t.Any]
    product = options["product"]
    if options["installation"] or "etc_dir" in options["server"]:
        options = with_named_files(options, READ_SETTINGS[product])
    return writing.Backup(options).copy(COPY_DATA[product], meter, PROVE.get(product), FIND_LOSSES.get(product))


def _copy_container(container, options, check_mode):
    # type: (t.Any, dict[str, t.Any], bool) -> dict[str, t.Any]
    from .._container import backup  # other nodes do not compile it

    if check_mode:
        return _check(backup.adapted(container, options), container.described().image["Size"])

    def copy(meter):
        # type: (Meter) -> dict[str, t.Any]
        package = backup.package(container, options["package"][0])
        return _copy(dict(backup.adapted(container, options), package=package), meter)

    return _follow(options, copy)


def _list_all(options):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    directory = options["directory"]
    host = options["host"]
    source = options["source"] or host
    return bounded(
        lambda: overview.list_all(directory, source, host, FIND_LOSSES), directory, overview.RESPONSE_SECONDS
    )


def execute(options, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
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
