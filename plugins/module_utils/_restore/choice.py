# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the backup to restore. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._backup import damage, location, manifest, order
from .._backup.job import bounded
from .._backup.machine import has_hostname
from .._backup.overview import hosts_with_backups
from .._backup.records import Manifest  # noqa: F401
from .._errors import FleetError, name_list
from .._host import run_state
from .._host.paths import os_path, path_text
from .._product_names import AMBIGUOUS, concerns, how_to_choose, labels, product_of
from . import relocation
from .losses import FIND_LOSSES
from .record import Record  # noqa: F401
from .records import Backup  # noqa: F401
from .states import PREPARED, STARTED


def choose(options, record):
    # type: (dict[str, t.Any], Record) -> Backup
    """Return the backup, and let the record select its product."""
    if options.get("product"):
        record.select(options["product"])
    backup = _find(options, record)
    backup["manifest"] = relocation.adapted(backup["manifest"], options)
    record.select(product_of(backup["manifest"]["product"]))
    return backup


def _find(options, record):
    # type: (dict[str, t.Any], Record) -> Backup
    """A backup that is already on the node needs no storage, which may hang or be gone."""
    unfinished = run_state.unfinished_restore(record.state_dir) or {}
    name = options["name"] or unfinished.get("name")
    directory = options["directory"] or unfinished.get("directory", "")
    source = options.get("source") or unfinished.get("host") or options["host"]
    is_default = not directory
    if is_default:
        directory = os.path.join(options["state_dir"], location.IN_STATE_DIR)

    is_on_node = record.has(PREPARED) and record.fields["name"] == name and record.fields["manifest"]["host"] == source
    if is_on_node and not unfinished:
        is_new_run = record.has(STARTED) or options["state"] == "inspected"
        is_on_node = record.fields["directory"] == directory and not is_new_run
    if is_on_node:
        return record.backup()
    if is_default and not location.backups(directory, source):
        problem = "fleet_backup_dir is not set, and the state directory has no full backup"
        remedy = "pass -e fleet_backup_dir=DIRECTORY, as for the backup"
        raise FleetError(problem, remedy=remedy, reason="directory")

    def read():
        # type: () -> Backup
        backup = _read(directory, source, name, options.get("product"))
        if source != options["host"]:
            backup["own_backup"] = _newer_own_backup(directory, options["host"], backup["manifest"])
        return backup

    return bounded(read, directory)


def _read(directory, host, name, product):
    # type: (str, str, t.Optional[str], t.Optional[str]) -> Backup
    location.require_mounted(directory)
    location.require_directory(directory)
    paths = {found: location.path_of(directory, host, found) for found in location.backups(directory, host)}
    if not paths:
        raise _no_backup(directory, host)
    host_directory = location.host_directory(directory, host)
    location.require_private(host_directory)
    with location.watching(os_path(host_directory)):
        backup = _pick(directory, host, paths, name, product)
        os.listdir(os_path(host_directory))  # without the storage, each backup has seemed damaged
    return backup


def _pick(directory, host, paths, name, product):
    # type: (str, str, dict[str, str], t.Optional[str], t.Optional[str]) -> Backup
    """paths: those of the host's backups, by name."""
    heads = {found: manifest.peek(os_path(path)) for found, path in paths.items()}  # {} if unfinished or damaged
    products = {found: product_of(head.get("product")) for found, head in heads.items()}
    product = _require_one_product(products, name, product, location.host_directory(directory, host))
    paths = {found: path for found, path in paths.items() if concerns(products[found], product)}
    own = [found for found in paths if "hostname" in heads[found] and has_hostname(heads[found])]
    if own and (not name or name in own):  # leave out those of other machines that had the inventory name
        paths = {found: path for found, path in paths.items() if found in own or "hostname" not in heads[found]}
    finished = [found for found in sorted(paths) if manifest.is_finished(paths[found])]
    finished.sort(key=lambda found: order.rank(os_path(paths[found])))
    if not name:
        name = finished[-1] if finished else max(paths)

    path = location.path_of(directory, host, name)
    try:
        content = manifest.read(path)
        manifest.require_host(path, content, host)
        manifest.require_entries(path, content)
    except FleetError as error:
        remedy = error.remedy
        others = [found for found in reversed(finished) if found != name]
        if others:
            remedy += ". The finished backups, newest first: " + name_list(others)
        raise FleetError(error.problem, error.expected, remedy, backups=finished, **error.facts)
    return {
        "name": name,
        "directory": directory,
        "path": path_text(path),
        "manifest": content,
        "backups": finished,
        "incomplete": sorted(set(paths) - set(finished)),
        "damaged": _damaged(directory, host, finished, damage.Stored(path, content)),
    }


def _no_backup(directory, host):
    # type: (str, str) -> FleetError
    problem = "{0} has no backup of {1}".format(directory, host)
    remedy = "mount it, or correct fleet_backup_dir, which must be the directory above those of the hosts"
    others = hosts_with_backups(directory)
    if others:
        problem += ". It has backups of " + name_list(others)
        remedy = "to restore one of those on this machine, pass -e fleet_backup_host=NAME; or correct fleet_backup_dir"
    return FleetError(problem, remedy=remedy, reason="directory")


def _newer_own_backup(directory, host, chosen):
    # type: (str, str, Manifest) -> str
    """Return the name of this host's newest backup of the product, if that is newer than another host's; or ""."""
    product = product_of(chosen["product"])
    own = [stored.manifest for stored in damage.finished(directory, host)]
    newer = [one for one in own if product_of(one["product"]) == product and order.rank_of(one) > order.rank_of(chosen)]
    return str(newer[-1]["name"]) if newer else ""


def _damaged(directory, host, names, chosen):
    # type: (str, str, list[str], damage.Stored) -> dict[str, list[str]]
    """Return why any of these backups is not whole, by its name."""
    finished = damage.finished(directory, host, any_machine=True)
    backups = [stored for stored in finished if os.path.basename(stored.path) in names]
    damaged = damage.of_newest(backups, FIND_LOSSES)
    damaged.update(damage.of_newest([chosen], FIND_LOSSES))
    return damaged


def _require_one_product(products, name, requested, host_directory):
    # type: (dict[str, str], t.Optional[str], t.Optional[str], str) -> str
    """Return the product to restore, or "" if no backup shows one. products: that of each backup, by its name."""
    if name and products.get(name):
        candidates = {products[name]}
        found = "The backup {0} is one of {1}".format(name, labels(candidates))
    else:
        candidates = set(products.values()) - {""}
        found = "{0} has backups of {1}".format(path_text(host_directory), labels(candidates))

    if requested and candidates and requested not in candidates:
        problem = "{0}, but the run has selected {1}".format(found, labels([requested]))
        remedy = (
            "check fleet_backup_dir and fleet_backup_name. To restore {0}, name the host and pass -e fleet_product={1}"
        )
        other = min(candidates)
        raise FleetError(problem, remedy=remedy.format(labels([other]), other), reason="directory")
    if requested:
        return requested
    if len(candidates) > 1 and not name:
        raise FleetError(found, remedy=how_to_choose(candidates), reason=AMBIGUOUS)
    return candidates.pop() if len(candidates) == 1 else ""
