# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the records of the latest swap and the latest restore for each product of a host.

NAME.json describes the latest one on the host. Before another product's record replaces it, it is renamed to
NAME-PRODUCT.json. A host with one product therefore has only NAME.json.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._product_names import product_of
from .files import remove_file
from .store import read_json, write_json


class Latest(object):
    """One product's record. Without a product, it is the host's. owner_of(record) returns a record's product, or ""."""

    def __init__(self, state_dir, name, product, owner_of):
        # type: (str, str, str, t.Callable[[dict[str, t.Any]], str]) -> None
        self._stem = os.path.join(state_dir, name)
        self._product = product
        self._owner_of = owner_of
        self.host_path = self._stem + ".json"

    def path(self):
        # type: () -> str
        """Return the record's file, which need not exist."""
        if not self._product:
            return self.host_path
        if os.path.exists(self.host_path) and not self._other_owner():
            return self.host_path
        return self._kept_path(self._product)

    def read(self):
        # type: () -> dict[str, t.Any]
        return read_json(self.path())

    def write(self, record, durable=False):
        # type: (dict[str, t.Any], bool) -> None
        other = self._other_owner()
        if other:
            os.rename(self.host_path, self._kept_path(other))
        write_json(self.host_path, record, durable=durable)
        self._remove_kept()

    def remove(self):
        # type: () -> None
        self._remove_kept()  # first, because it is the older one
        remove_file(self.path())

    def _remove_kept(self):
        # type: () -> None
        if self._product:
            remove_file(self._kept_path(self._product))

    def _other_owner(self):
        # type: () -> str
        """Return the product of the host's record if that is another one, or else ""."""
        owner = self._owner_of(read_json(self.host_path))
        if not self._product or owner == self._product:
            return ""
        return owner

    def _kept_path(self, product):
        # type: (str) -> str
        return "{0}-{1}.json".format(self._stem, product)


def swap(state_dir, product):
    # type: (str, str) -> Latest
    return Latest(state_dir, "swap", product, lambda record: product_of(record.get("id")))


def restore(state_dir, product):
    # type: (str, str) -> Latest
    return Latest(state_dir, "restore", product, restored_product)


def restored_product(record):
    # type: (t.Mapping[str, t.Any]) -> str
    """Return the product that the record of a restore is about, or ""."""
    return product_of(record.get("manifest", {}).get("product"))
