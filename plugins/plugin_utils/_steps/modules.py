# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules whose results are declared records. Host.call() takes one in place of a name, and returns its record."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Generic, TypeVar

from .._records import ModuleResult
from .._records.change import Copies, HandbackResult, Service, Swap
from .._records.container import ContainerResult
from .._records.full_backup import CopiedBackup
from .._records.node import LockResult, Slurped, StateInfo
from .._records.packages import InstallInfo, PackageInfo, StagedPackage

R = TypeVar("R", bound=ModuleResult)


@dataclass(frozen=True)
class Module(Generic[R]):
    """Nothing checks a result at run time. A unit test compares each record with its module's documentation."""

    name: str
    record: type[R]


NODE_BACKUP = Module("node_backup", CopiedBackup)
NODE_CONTAINER = Module("node_container", ContainerResult)
NODE_COPIES = Module("node_copies", Copies)
NODE_HANDBACK = Module("node_handback", HandbackResult)
NODE_INSTALL_INFO = Module("node_install_info", InstallInfo)
NODE_LOCK = Module("node_lock", LockResult)
NODE_PACKAGE = Module("node_package", StagedPackage)
NODE_PACKAGE_INFO = Module("node_package_info", PackageInfo)
NODE_SERVICE = Module("node_service", Service)
NODE_STATE_INFO = Module("node_state_info", StateInfo)
NODE_SWAP = Module("node_swap", Swap)
SLURP = Module("ansible.builtin.slurp", Slurped)
