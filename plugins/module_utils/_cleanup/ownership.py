# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells the leftovers of a host's products apart, so that the cleanup of one leaves the others their rollback. Read-only.

An item whose product is not known may be needed by any product that the state directory has a record of.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .. import _product_names
from .._backup import location
from .._host import change_record, latest
from .._host.binding import Binding
from .._host.paths import os_path, path_text
from .._host.store import read_json
from .._influxdb.trial.workspace import Workspace
from .._product_names import COUCHDB, INFLUXDB, product_of
from .._runtime import successor
from .._runtime.container import Container
from .._runtime.layout import is_below
from . import leftovers

DIRECTORIES = "directories_by_product"
"""In leftovers.RECORD. Releases before 0.7.0 recorded only the directories."""


def add_directories(record, product, directories):
    # type: (dict[str, t.Any], str, t.Iterable[str]) -> None
    """Note in the content of leftovers.RECORD that some directories are a product's."""
    by_product = record.setdefault(DIRECTORIES, {})
    known = set(by_product.get(product, []))
    by_product[product] = sorted(known.union(path_text(directory) for directory in directories))


def directories_by_product(state_dir):
    # type: (str) -> dict[str, list[str]]
    """Return the directories of each product's service, as far as the backups, a cleanup or a restore show them."""
    record = {DIRECTORIES: read_json(os.path.join(state_dir, leftovers.RECORD)).get(DIRECTORIES, {})}
    for backup in leftovers.backups(state_dir):
        add_directories(record, product_of(os.path.basename(backup)), leftovers.service_directories(backup))
    for product in _product_names.ALL:
        places = latest.restore(state_dir, product).read().get("places")
        if places:
            add_directories(record, product, [place["base"] for place in places])
    return dict(record[DIRECTORIES])


def split(items, state_dir, products):
    # type: (list[leftovers.Item], str, list[str]) -> tuple[list[leftovers.Item], list[leftovers.Item]]
    """Return the items that only some products need, and the other items, each with the reason why it stays."""
    if set(products) == set(_product_names.ALL):
        return items, []
    owners = _Owners(state_dir)
    own = []
    foreign = []
    for item in items:
        parts_by_others = {}  # type: dict[tuple[str, ...], list[str]]
        for part in item.parts:
            others = owners.of(item, part).difference(products)
            parts_by_others.setdefault(tuple(sorted(others)), []).append(part)
        for others_in_order, parts in sorted(parts_by_others.items()):
            if others_in_order:
                foreign.append(leftovers.Item(item.kind, item.path, parts, _reason(others_in_order)))
            else:
                own.append(leftovers.Item(item.kind, item.path, parts, item.kept))
    return own, foreign


def _reason(products):
    # type: (tuple[str, ...]) -> str
    return "{0} may need it, which this run has not selected".format(_product_names.labels(products, "or"))


def _owners_of_container_files(state_dir):
    # type: (str) -> dict[str, str]
    """Return the product of each staged file that describes a container, by its name. These files hold secrets."""
    stage = os.path.join(state_dir, "stage")
    owners = {}
    for product in _product_names.ALL:
        binding = Binding(state_dir, product)
        selection = binding.read()
        if not selection:
            continue
        paths = binding.staged_paths()
        for record in Container(dict(selection, state_dir=state_dir)).staged():
            paths += successor.paths_of(stage, record["id"])
        for path in paths:
            owners[os.path.basename(path)] = product
    return owners


class _Owners(object):
    """What the state directory says about the products of paths."""

    def __init__(self, state_dir):
        # type: (str) -> None
        self._directories = directories_by_product(state_dir)
        changes = change_record.read(state_dir)["changes"]
        self._on_record = {product_of(change["id"]) for change in changes}.union(self._directories) - {""}

        # Only an upgrade of CouchDB takes a full backup by default.
        self._by_place = {
            Workspace(state_dir).path: INFLUXDB,
            os.path.join(state_dir, location.IN_STATE_DIR): COUCHDB,
            os.path.join(state_dir, location.TRIAL_CLONE): COUCHDB,
        }
        self._by_place.update({item.path: INFLUXDB for item in leftovers.converted_items(state_dir)})
        self._by_package = {}  # type: dict[str, str]
        with_backup = set()
        for backup in leftovers.backups(state_dir):
            product = product_of(os.path.basename(backup))
            with_backup.add(product)
            self._by_place[backup] = product
            before = read_json(os.path.join(backup, "swap", "before.json"))
            self._by_package[before.get("package", {}).get("name")] = product
        self._by_staged_name = _owners_of_container_files(state_dir)

        # A product without a backup or a staged file of its own has no use for the other staged files.
        self._with_staged = with_backup - {""}
        for path in leftovers.children(os.path.join(state_dir, "stage")):
            self._with_staged.update(self._of_staged(path))

    def of(self, item, part):
        # type: (leftovers.Item, str) -> set[str]
        """Return the products that may need a part of an item."""
        if item.kind == leftovers.STAGED:
            return self._of_staged(part) or self._with_staged
        for place, product in self._by_place.items():
            if is_below(item.path, place):
                return {product}
        return self._of_directory_beside(item.path) or self._on_record

    def _of_staged(self, path):
        # type: (str) -> set[str]
        """Return the product of a staged file, or of its record. A custom package's name is in the backups."""
        staged_name = os.path.basename(path)
        if staged_name in self._by_staged_name:
            return {self._by_staged_name[staged_name]}
        record_path = path if path.endswith(".json") else path + ".json"
        name = read_json(record_path).get("name") or path_text(os.path.basename(path))
        return {self._by_package.get(name) or product_of(name)} - {""}

    def _of_directory_beside(self, path):
        # type: (str) -> set[str]
        """Return the products of the directory DIR, given DIR.dbfleet-SUFFIX."""
        directory = os.path.realpath(path.rpartition(".dbfleet-")[0])
        products = set()
        for product, directories in self._directories.items():
            if directory in [os.path.realpath(os_path(known)) for known in directories]:
                products.add(product)
        return products
