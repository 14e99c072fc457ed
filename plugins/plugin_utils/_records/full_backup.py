# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of a full backup."""

from __future__ import annotations

from typing import Literal, TypedDict

from . import Facts, ModuleResult
from .container import Container


class ServerPackage(TypedDict):
    name: str
    version: str


class BackupServer(TypedDict, total=False):
    """What a restore needs when nothing can be detected. It is stored in the manifest, and has no secrets."""

    # Set by the product:
    service: str
    ready: Facts  # the probe of node_swap, without credentials
    log_file: str
    node: str  # the Erlang name of CouchDB
    etc_dir: str  # its configuration directory

    # Set by _node/full_backup.py, unless the product has:
    role: str
    package: ServerPackage
    binary: str  # the server's path in an archive install
    members: list[str]  # the inventory names of the whole cluster, or only this host
    container: Container


class BackupContents(TypedDict):
    """What a product wants backed up, as options of node_backup."""

    product: str
    version: str
    data: dict[str, str]  # paths, by part
    configuration: list[str]  # a restore replaces these
    supporting: list[str]  # a restore only adds those that are missing
    server: BackupServer


class CopiedBackup(ModuleResult, total=False):
    """The result of node_backup."""

    path: str
    data: dict[str, str]  # paths in the backup, by part
    bytes: int
    files: int
    seconds: float
    proof: BackupProof
    reason: str


class BackupProof(TypedDict):
    method: Literal["started", "read"]
    detail: str  # what was served, or why no trial was possible
