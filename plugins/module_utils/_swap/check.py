# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates a swap before any change."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._errors import FleetError
from .._host import files as tools
from .._http.ready import describe
from .._packages.package_manager import Fields, Installed

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)

    from .context import Context  # noqa: F401
    from .request import FileSpec, Observation, Package, Request  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

SPARE = 16 * 1024 * 1024
"""Bytes the state directory has to have free beyond the copies."""


def is_underway(record, request):
    # type: (Dict[str, Any], Request) -> bool
    """Return whether an earlier run of this swap left the node between the two versions."""
    return record.get("id") == request.id and record.get("outcome") not in ("swapped", "restored")


def refuse_other_swap(record, request):
    # type: (Dict[str, Any], Request) -> None
    if record and record["id"] != request.id and not record["finished"]:
        raise FleetError(
            "another swap is unfinished on this node: {0}, state {1}, step {2}".format(
                record["id"], record["state"], record["step"]
            ),
            remedy="finish it first: call node_swap with id {0} and state=swapped or state=restored".format(
                record["id"]
            ),
        )


def validate(context, observed, underway, staged):
    # type: (Context, Observation, bool, bool) -> None
    """Raise FleetError if the request cannot succeed. staged is false in check mode, where no files are staged."""
    if context.request.state == "restored":
        _validate_rollback(context, observed, staged)
    else:
        _validate_upgrade(context, observed, underway, staged)
    context.copies.check()
    _require_unedited(
        context, context.request.rollback_files if context.request.state == "restored" else context.files_to_place()
    )


def _require_unedited(context, specs):
    # type: (Context, List[FileSpec]) -> None
    """A staged file would undo an edit that it does not include."""
    for spec in [one for one in specs if one.replaces and os.path.isfile(one.dest) and not context.is_placed(one)]:
        if tools.digest_of(spec.dest) != spec.replaces:
            raise FleetError("{0} was edited after its replacement was staged".format(spec.dest), remedy="run again")


def _validate_put_back(request):
    # type: (Request) -> None
    if request.put_back != "always":
        return
    if not request.stop_first:
        raise FleetError("put_back is always, and stop_first is not set", "both", "set stop_first")
    mounted = [path for path in request.keep if os.path.ismount(os.path.realpath(path))]
    if mounted:
        raise FleetError(
            "{0} is a mount point".format(mounted[0]),
            "a directory that can be renamed, as put_back is always",
            "mount the file system one directory higher, or make a directory in it and a link to that",
        )


def _validate_upgrade(context, observed, underway, staged):
    # type: (Context, Observation, bool, bool) -> None
    _validate_versions(context, observed)
    _validate_put_back(context.request)
    if context.request.serving and not underway:
        _require_serving(context, observed)
    if staged:
        verify_package(context, context.request.package)
        verify_package(context, context.request.rollback_package)
        for package in context.request.displaced:
            verify_package(context, package)
        _paths_exist(context)
        _require_disk_space(context)
        for change in context.data:
            change.refuse()


def _validate_versions(context, observed):
    # type: (Context, Observation) -> None
    request, back = context.request, context.request.rollback_package
    if back and back.name != request.package.name and not any(change.renames_package for change in context.data):
        raise FleetError(
            "package is {0} and rollback_package is {1}".format(request.package.name, back.name),
            "the same package in two versions",
        )
    if context.copies.before():
        _validate_backup(context)
    elif not observed.installed.intact or not observed.installed.version:
        raise FleetError(
            "the package {0} is not installed, or only in part (version {1})".format(
                context.package_name(), observed.installed.version or "none"
            ),
            "the old version, fully installed",
            "repair it with dpkg or apt-get",
        )
    elif back and observed.installed.version not in (back.version, request.package.version):
        raise FleetError(
            "{0} {1} is installed".format(back.name, observed.installed.version),
            "{0} as rollback_package says, or {1}".format(back.version, request.package.version),
            "stage the package of the installed version as rollback_package",
        )


def _validate_backup(context):
    # type: (Context) -> None
    saved, back = context.copies.before()["package"]["version"], context.request.rollback_package
    if back and back.version != saved:
        raise FleetError(
            "rollback_package is version {0}, but the backup in {1} belongs to {2}".format(
                back.version, context.copies.directory, saved
            ),
            "version {0}".format(saved),
        )


def _require_serving(context, observed):
    # type: (Context, Observation) -> None
    """Require a healthy service, which also validates the probe's URL and certificate."""
    if not observed.state.running:
        raise FleetError(
            "the service {0} is not running".format(context.node.service.name),
            "the old version, serving",
            "start it, or find out why it is down",
        )
    old = observed.installed.version != context.request.package.version
    if old and not context.node.old_probe.passes(observed.old_response):
        raise FleetError(
            "the old version is not ready at {0}: {1}".format(
                context.node.old_probe.url, describe(observed.old_response)
            ),
            "a 2xx response{0}".format(
                " of version " + context.node.old_probe.version if context.node.old_probe.version else ""
            ),
            "correct rollback_ready, or repair the node first",
        )


def verify_package(context, package):
    # type: (Context, Optional[Package]) -> None
    """Check the digest, name and version of a staged package."""
    if package is None:
        return
    if not os.path.isfile(package.path):
        raise FleetError("the package {0} does not exist".format(package.path), remedy="stage it first")
    found = tools.digest_of(package.path)
    if package.sha256 and found != package.sha256.lower():
        raise FleetError(
            "the SHA-256 of {0} is {1}".format(package.path, found), package.sha256.lower(), "stage the package again"
        )
    fields = context.node.packages.fields(package.path)
    if fields != Fields(package.name, package.version):
        raise FleetError(
            "{0} holds {1} {2}".format(package.path, fields.name, fields.version),
            "{0} {1}".format(package.name, package.version),
        )


def _paths_exist(context):
    # type: (Context) -> None
    for spec in context.request.files:
        if not os.path.isfile(spec.src):
            raise FleetError("the file {0} for {1} does not exist".format(spec.src, spec.dest), remedy="stage it first")
    for path in (
        context.request.keep if not context.copies.has_keep_copy() and context.request.put_back != "always" else []
    ):
        if not os.path.exists(path):
            raise FleetError(
                "{0} cannot be backed up because it does not exist".format(path),
                "a file or directory of the old version",
            )


def _require_disk_space(context):
    # type: (Context) -> None
    """Require disk space for the backup, and for the data that a rollback copies aside."""
    times = 1 if context.request.put_back == "always" else 2
    needed = SPARE + sum(
        times * tools.size_of(os.path.realpath(path)) for path in context.request.keep if os.path.exists(path)
    )
    directory = context.copies.directory
    while not os.path.isdir(directory):
        directory = os.path.dirname(directory)
    disk = os.statvfs(directory)
    free = disk.f_bavail * disk.f_frsize
    if free < needed:
        raise FleetError(
            "{0} has {1} MiB free".format(directory, free >> 20),
            "{0} MiB for the backup".format(needed >> 20),
            "free disk space",
        )


def _validate_rollback(context, observed, staged):
    # type: (Context, Observation, bool) -> None
    if not context.copies.before():
        raise FleetError(
            "there is no backup of the old version in {0}".format(context.copies.directory),
            "the backup that a swap with the id {0} makes before it changes anything".format(context.request.id),
        )
    _validate_backup(context)
    for change in context.data:
        change.refuse_undo()
    for package in context.missing() if staged else []:
        verify_package(context, package)
    if observed.installed == Installed(context.old_version(), True):
        return
    if context.request.rollback_package is None:
        raise FleetError(
            "{0} {1} is installed and no rollback_package was given".format(
                context.package_name(), observed.installed.version or "(in part)"
            ),
            "the package of version {0}".format(context.old_version()),
            "stage it and name it as rollback_package",
        )
    if staged:
        verify_package(context, context.request.rollback_package)
