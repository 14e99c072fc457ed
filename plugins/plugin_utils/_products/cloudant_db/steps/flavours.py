# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The parts of the procedure in which Apache CouchDB and Cloudant Local differ."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Protocol

from ..scope import CloudantDb
from . import cloudant_local, couchdb


class Flavour(Protocol):
    """The functions of a product's module. The checks add to the node's findings."""

    check_maintenance: Callable[[CloudantDb], None]
    check_upgrade: Callable[[CloudantDb], None]
    check_rollback: Callable[[CloudantDb], None]
    stage: Callable[[CloudantDb], None]
    install: Callable[[CloudantDb], None]
    undo: Callable[[CloudantDb], None]


FLAVOURS: Mapping[str, Flavour] = {"couchdb": couchdb, "cloudant": cloudant_local}
