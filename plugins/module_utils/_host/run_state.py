# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the state that earlier runs left in the state directory. Read-only.

It reports which changes were made, which are unfinished, and which have yet to be verified. A damaged swap.json or
join.json counts as unfinished, and a damaged verdict or service baseline as not verified. A backup that cleanup has
begun to remove counts as absent.

Given a product, it leaves out the records of the host's other products. The lock is always that of the host.

It reads only these records, and does not inspect the node's packages, processes or data.

docs/state_directory.md has the files that an operator needs. These are the other records, whoever reads them:

    change.json                   each change, and what a role must still undo (change_record.py)
    NAME-PRODUCT.json             swap.json or restore.json, after another product has replaced it (latest.py)
    catch_up.json, catch_up.lock  the latest stop whose scheduled work was backfilled, and the lock of that step
    installer.json                the progress of Cloudant Local's installer
    container.json                the container that the directory belongs to
    container-PRODUCT.json        the same for the container of a second product (binding.py)
    cleanup.json                  the backups that a cleanup removed
    influxdb_to_enterprise.json   the databases created in the cluster, and whether the migration has finished
    restore.json, restore-job.*   the latest restore (_restore/record.py), and its process
    restore-peers.json            what a restore has left of the resync with CouchDB's peers
    undo-PRODUCT.json             the restores that can be undone (undo_points.py)
    join.json                     the phase of a join
    cloudant_to_new_cluster.json  the state of each database (state.py of that product)

These exist only while work is unfinished:

    hooks-pending            the node's hooks have started; it says "undrained" if there was no before_node
    links.json               a package is being installed over the operator's links
    restore-unfinished.json  a restore has stopped the service
    hold.json                a stopped cluster member waits for its swap
    handback.json            the package from before the change, and digests of the settings
    archive.json             the binaries of an archive install are being replaced
    maintenance_copies.json  the data that only this CouchDB or Cloudant node held
    maintenance_views.jsonl  its sample documents and view results

These are in the backup directory of a change:

    owners.json                 the former owners of a container's data
    fingerprint.json            the baseline for a comparison by query; with a snapshot, at most the metadata
    service.json                the baseline of the service; secret values are digests
    checked.json                checksums, known problems and notes on large shards, from the upgrade's preflight
    checked-rollback.json       the same from the rollback's preflight
    proved.json, accepted.json  the successful comparison, or the loss that the operator accepted
    upgrade-verdict.json        the upgrade's verdict, moved there when a rollback begins
    downgrade.json              the upgrade was made from outside, and the directory is that of its downgrade
    tasks.json                  InfluxDB 2: the tasks that replace continuous queries in a conversion
    servers.json                InfluxDB 2: the package, paths and address of both versions
    cluster.json                InfluxDB 0.7 and 0.8: the members. CouchDB: also _security and the file formats
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._product_names import COUCHDB, INFLUXDB, concerns
from . import change_record, downgrade_record, journal, latest, lock, restart_record
from .binding import Binding
from .copies import CLEANED
from .job import Lock, wait_until
from .paths import free_space
from .store import read_json
from .undo_points import Points, is_undo

ALWAYS_COMPARED = ("influxdb-", "influxdb_metastore-")
"""The ids of the changes that a playbook never makes without a comparison of the node's own data."""
SWAP_KEYS = ("id", "state", "step", "finished", "outcome", "downtime", "was_down")
SWAP_POLL_SECONDS = 0.5
UNFINISHED_RESTORE = "restore-unfinished.json"


def state(state_dir, product=""):
    # type: (str, str) -> dict[str, t.Any]
    """Summarize the state directory."""
    entries = journal.entries_of(state_dir, product)
    record = change_record.read(state_dir)
    backups_dir = os.path.join(state_dir, "backup")
    has_influxdb = concerns(INFLUXDB, product)
    backup_ids = [name for name in backups(backups_dir) if concerns(name, product)]
    return {
        "changes": [change for change in change_record.history(record) if concerns(change["id"], product)],
        "open": {role: details for role, details in record["open"].items() if concerns(role, product)},
        "exists": os.path.isdir(state_dir),
        "container": container(state_dir, product),
        "lock": lock.read(state_dir),
        "swap": swap(state_dir, product),
        "service_unverified": service_is_unverified(state_dir, product),
        "backfill_pending": has_influxdb and backfill_is_pending(state_dir),
        "installation": installation(state_dir, product),
        "join": join(state_dir) if has_influxdb else None,
        "journal": {"entries": len(entries), "last": entries[-1]} if entries else None,
        "backups": backup_ids,
        "downgrades": [name for name in backup_ids if downgrade_record.version_of(os.path.join(backups_dir, name))],
        "unproved": [change for change in unverified(backups_dir) if concerns(change["id"], product)],
        "unreadable": unreadable(state_dir),
        "undo": undoable_restores(state_dir, product),
    }


def undoable_restores(state_dir, product):
    # type: (str, str) -> list[dict[str, t.Any]]
    """Describe the restores of a product, or of both databases, that can be undone."""
    offers = []  # type: list[dict[str, t.Any]]
    for database in (INFLUXDB, COUCHDB):
        if concerns(database, product):
            offers += Points(state_dir, database).offers()
    return offers


def is_drill(state_dir, product):
    # type: (str, str) -> bool
    """Return whether the latest restore has started a drill copy."""
    record = latest.restore(state_dir, product).read()
    return bool(record.get("is_drill")) and "started" in record.get("done", ())


def container(state_dir, product):
    # type: (str, str) -> t.Optional[str]
    """Return the name of the product's container that the directory belongs to."""
    return Binding(state_dir, product).read().get("name")


def unreadable(state_dir):
    # type: (str) -> list[str]
    """Return the names of the records of changes that exist, but are empty or damaged."""
    names = []
    for name in (change_record.NAME, "swap.json"):
        path = os.path.join(state_dir, name)
        if os.path.exists(path) and not read_json(path):
            names.append(name)
    return sorted(names)


def swap(state_dir, product=""):
    # type: (str, str) -> t.Optional[dict[str, t.Any]]
    """Return the progress of the last swap and whether it is running, or None."""
    last_swap = latest.swap(state_dir, product)
    path = last_swap.path()
    if not os.path.exists(path):
        return None
    record = read_json(path)
    progress = {key: record.get(key) for key in SWAP_KEYS}
    progress["running"] = path == last_swap.host_path and not _swap_lock(state_dir).is_free()
    return progress


def _swap_lock(state_dir):
    # type: (str) -> Lock
    return Lock(os.path.join(state_dir, "swap.lock"))


def service_is_unverified(state_dir, product=""):
    # type: (str, str) -> bool
    """Return whether the last swap ran after the service was recorded, and no comparison has passed since."""
    last_swap = swap(state_dir, product)
    if not last_swap or not last_swap.get("id"):
        return False
    path = os.path.join(state_dir, "backup", last_swap["id"], "service.json")
    if not os.path.exists(path):  # a cleanup has removed it, or the first release made the change
        return False
    baseline = read_json(path)
    if baseline.get("verified"):
        return False
    observation = baseline.get("observation", {})
    if "time" not in observation:  # the baseline is damaged
        return True
    swap_time = os.path.getmtime(latest.swap(state_dir, product).path())
    return bool(observation["time"] < swap_time)


def backfill_is_pending(state_dir):
    # type: (str) -> bool
    """Return whether a swap has recorded an outage that no backfill has dealt with (_influxdb/schedule/outages.py)."""
    done_until = read_json(os.path.join(state_dir, "catch_up.json")).get("done", 0)
    return any(outage["stopped"] > done_until for outage in influxdb_outages(state_dir))


def influxdb_outages(state_dir):
    # type: (str) -> list[dict[str, t.Any]]
    """Return the recorded outages of swaps and restarts, oldest first."""
    swap_record = latest.swap(state_dir, INFLUXDB).read()
    restart = read_json(restart_record.swap_path(state_dir, restart_record.change_id(INFLUXDB)))
    outages = swap_record.get("outages", []) + restart.get("outages", [])
    return sorted(outages, key=lambda outage: outage["stopped"])


def installation(state_dir, product=""):
    # type: (str, str) -> t.Optional[dict[str, t.Any]]
    """Return id and completion of the last installer run that uninstalled the old version, or None."""
    record = read_json(os.path.join(state_dir, "installer.json"))
    steps = record.get("steps", {})
    if "uninstall" not in steps or not concerns(record.get("id"), product):
        return None
    return {"id": record.get("id"), "finished": steps.get("configure") == "ended"}


def join(state_dir):
    # type: (str) -> t.Optional[dict[str, t.Any]]
    """Return the progress of the operation influxdb_join, or None if it never ran. A damaged record is unfinished."""
    path = os.path.join(state_dir, "join.json")
    if not os.path.exists(path):
        return None
    record = read_json(path)
    return {key: record.get(key) for key in ("id", "phase", "finished")}


def unfinished_restore(state_dir):
    # type: (str) -> t.Optional[dict[str, t.Any]]
    """Return the name and directory of the backup whose restore has stopped the service and not ended, or None."""
    path = os.path.join(state_dir, UNFINISHED_RESTORE)
    if not os.path.exists(path):
        return None
    return dict({"name": "", "directory": ""}, **read_json(path))


def refuse_during_restore(state_dir):
    # type: (str) -> None
    """Raise FleetError while a restore is unfinished: the node's package, files and records do not belong together."""
    restore = unfinished_restore(state_dir)
    if restore:
        subject, remedy = describe_restore(restore)
        problem = "The service may be stopped until {0} is finished".format(subject)
        if restore.get("rebuild"):
            problem = "The node may lack data, and must stay out of service until {0} is finished".format(subject)
        raise FleetError(problem, remedy=remedy, reason="restoring")


def describe_restore(restore):
    # type: (dict[str, t.Any]) -> tuple[str, str]
    """Return what an unfinished restore is called, and how to finish it."""
    if restore.get("rebuild"):
        return "the rebuild of this member", "repeat the same command of dbfleet.upgrade.restore, for this member alone"
    if is_undo(restore["name"]):
        return "the undo of a restore", "run dbfleet.upgrade.restore with -e fleet_backup_name={name}".format(**restore)
    return "the restore of the backup {name}".format(**restore), "repeat the same command of dbfleet.upgrade.restore"


def wait_for_swap(state_dir, seconds, sleep):
    # type: (str, int, t.Callable[[float], t.Any]) -> None
    """Wait up to this many seconds for a running swap to finish."""
    wait_until(_swap_lock(state_dir).is_free, seconds, sleep, SWAP_POLL_SECONDS)


def backups(directory):
    # type: (str) -> list[str]
    """Return the ids of the complete backups."""
    if not os.path.isdir(directory):
        return []
    ids = []
    for name in os.listdir(directory):
        backup = os.path.join(directory, name)
        is_cleaned = os.path.exists(os.path.join(backup, CLEANED))
        if os.path.isdir(backup) and not is_cleaned and not name.endswith(".partial"):
            ids.append(name)
    return sorted(ids)


def unverified(directory):
    # type: (str) -> list[dict[str, t.Any]]
    """Return id and Unix time of each change whose data was never verified, oldest first."""
    changes = []  # type: list[dict[str, t.Any]]
    for name in backups(directory):
        backup = os.path.join(directory, name)
        has_begun = any(os.path.exists(os.path.join(backup, "swap", marker)) for marker in ("before.json", "served"))
        is_earlier_attempt = "~" in name
        if is_earlier_attempt or not has_begun or _has_verdict(backup):
            continue
        baselines = _baselines(backup)
        if baselines:
            changes.append({"id": name, "since": os.stat(baselines[0]).st_mtime})
    return sorted(changes, key=lambda change: change["since"])


def _baselines(backup):
    # type: (str) -> list[str]
    """Return the files which show that a comparison of the data is due. One is enough, in case another is lost."""
    names = ["fingerprint.json", "checked.json"]
    if os.path.basename(backup).startswith(ALWAYS_COMPARED):
        names.append("service.json")
    paths = [os.path.join(backup, name) for name in names]
    return [path for path in paths if os.path.exists(path)]


def _has_verdict(backup):
    # type: (str) -> bool
    """Return whether a change was verified or its loss accepted. A verdict that cannot be read is none."""
    return any(read_json(os.path.join(backup, name)) for name in ("proved.json", "accepted.json"))


def disk(path):
    # type: (str) -> dict[str, int]
    """Return the free and total bytes of the file system that holds path, or will hold it."""
    space = free_space(path)
    return {"free": space["free"], "total": space["total"]}
