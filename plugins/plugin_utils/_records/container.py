# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of a server's container."""

from __future__ import annotations

from typing import TypedDict

from . import Facts, ModuleResult


class ContainerSelection(TypedDict, total=False):
    """What the controller reads of the record that directs modules to a container. It passes on the other keys too."""

    engine: str  # docker or podman
    name: str
    program: str
    package: str  # the name that the server has as a package
    version: str  # of the image that the definition names
    root: str  # the directory with the host's copy of the container's configuration
    mounts: list[Facts]
    files: list[str]  # those that define the container
    updaters: list[list[str]]  # the name and the source of each


class MovingAddress(TypedDict):
    networks: list[str]
    neighbors: list[str]


class ChangingIdentity(TypedDict, total=False):
    name: bool
    cookie: bool


class ContainerResult(ModuleResult, total=False):
    """The result of node_container."""

    selection: ContainerSelection
    program: str
    running: str
    reference: str
    obstacle: str
    edits: list[str]
    unsaved_bytes: int
    pending: list[str]
    pending_others: list[str]
    pending_defaults: list[str]
    pending_variables: list[str]
    not_compared: str
    is_kept: bool  # a restart starts the same container again
    changes_image: bool  # the next start may run another image
    image_variables: list[str]
    edited: list[str]
    changing: ChangingIdentity
    health: str
    moving_ports: dict[str, int]
    moving_address: MovingAddress
    stranded_udp_ports: list[str]
    dependents: list[str]
    ports: dict[str, int]
    address: str
    account: list[int]
    command: list[str]
    reason: str


class Container(ContainerResult, total=False):
    """fleet_runtime; {} for a server on the host."""

    first_account: list[int]  # the account before this run's change
