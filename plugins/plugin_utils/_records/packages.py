# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of a package, from the user's request to its staged copy on a node."""

from __future__ import annotations

from typing import TypedDict

from . import Facts, ModuleResult


class PackageRequest(TypedDict, total=False):
    """A package that the controller must read."""

    package: Facts  # one source in fleet_package
    version: str  # the one to expect, or "" for any
    arch: str  # only if it was given under an architecture


class PackageInfo(ModuleResult, total=False):
    """The metadata of a package that the controller has read, or the result of node_package_info."""

    source: str
    name: str
    image: str
    path: str
    sha256: str
    checksum_verified: bool
    signed_by: str  # the fingerprint of the key whose signature was verified
    key_expired: str  # a message, if that key has expired since
    rpm_traits: list[str]  # what a node may refuse an rpm for: unsigned, md5
    deb_members: str  # the names of the control and data members
    size: int
    installed_size: int
    version: str
    package_version: str
    arch: str
    manager: str
    system: str  # the platform in an installer's file name
    relations: dict[str, str]
    files: list[str]
    defaults: str  # the text of CouchDB's default.ini
    scripts: list[str]  # config and postinst of CouchDB's Debian package
    conffiles: dict[str, str]  # the text of each, by its path

    # If node_package_info has failed:
    reason: str
    why: str


class RequestedPackage(PackageInfo, total=False):
    """A package that the controller has read, with its request."""

    item: PackageRequest


class PackagesRead(TypedDict):
    """fleet_packages_read: all packages of a run."""

    results: list[RequestedPackage]


class NodePackages(TypedDict):
    """fleet_packages: a node's target and rollback package, each {} if none was given."""

    new: PackageInfo
    old: PackageInfo


class PlanPackage(TypedDict, total=False):
    """The package fields in plans and reports."""

    name: str
    version: str
    arch: str
    sha256: str
    size: int
    image: str  # only in the planner's input; a plan has it as the name
    source: str  # only in the planner's input


class UnmetRelation(TypedDict):
    relation: str
    found: str


class DisplacedPackage(TypedDict):
    name: str
    version: str
    files: list[str]
    needed: str  # why it cannot be removed, or ""
    programs: list[str]  # those that the new package lacks


class Diversion(TypedDict):
    path: str
    to: str


class DanglingPath(TypedDict):
    file: str
    path: str


class Overlay(TypedDict):
    path: str
    free: int
    needed: int
    exact: bool


class FixedPath(TypedDict):
    path: str
    why: str


class InstallInfo(ModuleResult, total=False):
    """fleet_installation: the result of node_install_info."""

    manager: str
    status: str
    unreadable: list[str]
    unmet: list[UnmetRelation]
    displaced: list[DisplacedPackage]
    diverted: list[Diversion]
    pins: list[str]
    refused: dict[str, str]
    kept: list[str]
    dangling: list[DanglingPath]
    overwritten: list[str]
    reset: list[str]
    overlays: list[Overlay]
    unrotated: list[str]
    noexec: bool
    unsafe_links: list[str]
    link_errors: list[Facts]
    fixed: list[FixedPath]


class ImageDifference(TypedDict):
    what: str
    running: str
    new: str
    variable: str


class StagedPackage(ModuleResult, total=False):
    """The result of node_package."""

    path: str
    sha256: str
    size: int
    name: str
    version: str
    arch: str
    source: str
    reason: str
    tried: dict[str, str]
    overwritten: list[str]

    # Of an image:
    image: str
    digests: list[str]
    account: list[int]
    start_problem: str
    start_unchecked: str
    differences: list[ImageDifference]
    health_problem: str
    health_unchecked: str
    unwritable: list[str]


class SwapPackage(TypedDict):
    """A staged package as an argument of node_swap."""

    path: str
    name: str
    version: str
    sha256: str


class RollbackPackage(TypedDict, total=False):
    """fleet_rollback_staged: the rollback package as the report shows it."""

    path: str
    version: str
    source: str  # given, or that of node_package
