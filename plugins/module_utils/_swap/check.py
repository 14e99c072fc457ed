# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates a swap before any change.

An upgrade needs an intact package or the backup of an earlier attempt, its staged files, and disk space for the backup.
Unless it is resumed or has serving=false, it also needs a healthy service. A rollback needs the backup, and the old
package unless that is installed. In both directions, the backup must be undamaged, and no destination may have been
edited since its replacement was staged.

Check mode has no staged files. It skips them, and also the kept paths, the disk space and the data changes of an
upgrade. Whether the package can be installed, or the new version will start, is not checked here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import files, procfs
from .._http.ready import describe
from .._packages.package_manager import Fields
from .._runtime.layout import is_below
from .context import Context  # noqa: F401
from .keep_copy import PUT_BACK_ALWAYS
from .request import RESTORED, SWAPPED, FileSpec, Observation, Package, Request  # noqa: F401

MIB = 1024 * 1024

SPARE = 16 * MIB
"""Bytes the state directory has to have free beyond the copies."""


def is_underway(record, request):
    # type: (dict[str, t.Any], Request) -> bool
    """Return whether an earlier run of this swap left the node between the two versions."""
    return record.get("id") == request.id and record.get("outcome") not in (SWAPPED, RESTORED)


def refuse_other_swap(record, request):
    # type: (dict[str, t.Any], Request) -> None
    """Raise FleetError if the node's latest record is that of another, unfinished swap."""
    if not record or record["id"] == request.id or record["finished"]:
        return
    problem = "another swap is unfinished on this node: {0}, state {1}, step {2}"
    remedy = "repeat the command that began {0}, or roll that change back"
    raise FleetError(problem.format(record["id"], record["state"], record["step"]), remedy=remedy.format(record["id"]))


def validate(context, observed, is_resumed, is_staged):
    # type: (Context, Observation, bool, bool) -> None
    """Raise FleetError if the request cannot succeed. is_staged is false in check mode."""
    if context.request.state == RESTORED:
        _validate_rollback(context, observed, is_staged)
        context.backup.verify()
        _require_unedited(context, context.request.rollback_files)
    else:
        _validate_upgrade(context, observed, is_resumed, is_staged)
        context.backup.verify()
        _require_unedited(context, context.files_to_place())


def verify_package(context, package):
    # type: (Context, t.Optional[Package]) -> None
    """Check the digest, name and version of a staged package, if there is one."""
    if package is None:
        return
    if not os.path.isfile(package.path):
        raise FleetError("the package {0} does not exist".format(package.path), remedy="stage it first")
    digest = files.digest_of(package.path)
    if package.sha256 and digest != package.sha256.lower():
        raise FleetError(
            "the SHA-256 of {0} is {1}".format(package.path, digest), package.sha256.lower(), "stage the package again"
        )
    fields = context.node.packages.fields(package.path)
    if fields != Fields(package.name, package.version):
        raise FleetError(
            "{0} holds {1} {2}".format(package.path, fields.name, fields.version),
            "{0} {1}".format(package.name, package.version),
        )


def _require_unedited(context, specs):
    # type: (Context, list[FileSpec]) -> None
    """Refuse a staged file that would undo a later edit of its destination."""
    for spec in specs:
        if not spec.replaces or not os.path.isfile(spec.dest) or context.is_placed(spec):
            continue
        if files.digest_of(spec.dest) != spec.replaces:
            raise FleetError("{0} was edited after its replacement was staged".format(spec.dest), remedy="run again")


def _require_version_of_backup(context):
    # type: (Context) -> None
    """Refuse a rollback package of another version than the one that was backed up."""
    saved_version = context.backup.before()["package"]["version"]
    old_package = context.request.rollback_package
    if old_package and old_package.version != saved_version:
        problem = "rollback_package is version {0}, but the backup in {1} belongs to {2}"
        raise FleetError(
            problem.format(old_package.version, context.backup.directory, saved_version),
            "version {0}".format(saved_version),
        )


# An upgrade


def _validate_upgrade(context, observed, is_resumed, is_staged):
    # type: (Context, Observation, bool, bool) -> None
    request = context.request
    _require_one_package_name(context)
    if context.backup.exists():
        _require_version_of_backup(context)
    else:
        _require_known_installation(context, observed)
    if request.put_back == PUT_BACK_ALWAYS:
        _require_renamable_paths(request)
    if request.serving and not is_resumed:
        _require_serving(context, observed)
    if not is_staged:
        return

    verify_package(context, request.package)
    verify_package(context, request.rollback_package)
    for package in request.displaced:
        verify_package(context, package)
    _require_staged_files(request)
    _require_kept_paths(context)
    _require_disk_space(context)
    for change in context.data_changes:
        change.refuse()


def _require_one_package_name(context):
    # type: (Context) -> None
    """Refuse an old and a new package of different names, unless a data change expects that."""
    new_package = context.request.package
    old_package = context.request.rollback_package
    if not old_package or old_package.name == new_package.name:
        return
    if not any(change.renames_package for change in context.data_changes):
        raise FleetError(
            "package is {0} and rollback_package is {1}".format(new_package.name, old_package.name),
            "the same package in two versions",
        )


def _require_known_installation(context, observed):
    # type: (Context, Observation) -> None
    """Require an intact package. If there is a rollback package, its version or the new one must be installed."""
    installed = observed.installed
    if not installed.intact or not installed.version:
        problem = "the package {0} is not installed, or only in part (version {1})"
        raise FleetError(
            problem.format(context.package_name(), installed.version or "none"),
            "the old version, fully installed",
            "repair it with dpkg or apt-get",
        )
    new_package = context.request.package
    old_package = context.request.rollback_package
    if old_package and installed.version not in (old_package.version, new_package.version):
        raise FleetError(
            "{0} {1} is installed".format(old_package.name, installed.version),
            "{0} as rollback_package says, or {1}".format(old_package.version, new_package.version),
            "stage the package of the installed version as rollback_package",
        )


def _require_renamable_paths(request):
    # type: (Request) -> None
    """Require what put_back=always needs to rename the kept paths: a stopped service, and no mount point."""
    if not request.stop_first:
        raise FleetError("put_back is always, and stop_first is not set", "both", "set stop_first")
    for path in request.keep:
        # os.path.ismount() misses a bind mount. A mount below the path would move aside with it.
        mounted = sorted(point for point in procfs.mounts() if is_below(point, os.path.realpath(path)))
        if mounted:
            raise FleetError(
                "{0} is a mount point".format(mounted[0]),
                "a directory that can be renamed, as put_back is always",
                "mount the file system one directory higher, or make a directory in it and a link to that",
            )


def _require_serving(context, observed):
    # type: (Context, Observation) -> None
    """Require a healthy service, which also validates the probe's URL and certificate."""
    if not observed.service.running:
        raise FleetError(
            "the service {0} is not running".format(context.node.service.name),
            "the old version, serving",
            "start it, or find out why it is down",
        )
    if observed.installed.version == context.request.package.version:
        return
    probe = context.node.old_probe
    if probe.passes(observed.old_response):
        return
    expected = "a 2xx response"
    if probe.version:
        expected += " of version " + probe.version
    raise FleetError(
        "the old version is not ready at {0}: {1}".format(probe.url, describe(observed.old_response)),
        expected,
        "correct rollback_ready, or repair the node first",
    )


def _require_staged_files(request):
    # type: (Request) -> None
    for spec in request.files:
        if not os.path.isfile(spec.src):
            raise FleetError("the file {0} for {1} does not exist".format(spec.src, spec.dest), remedy="stage it first")


def _require_kept_paths(context):
    # type: (Context) -> None
    """Require that the kept paths exist, unless they are already copied."""
    # With put_back=always, keep may also name paths that only the new version creates.
    if context.backup.keep_copy.exists() or context.request.put_back == PUT_BACK_ALWAYS:
        return
    for path in context.request.keep:
        if not os.path.exists(path):
            raise FleetError(
                "{0} cannot be backed up because it does not exist".format(path),
                "a file or directory of the old version",
            )


def _require_disk_space(context):
    # type: (Context) -> None
    """Require disk space for the backup, and for the data that a rollback copies aside."""
    kept_bytes = sum(files.size_of(os.path.realpath(path)) for path in context.request.keep if os.path.exists(path))
    needed = SPARE + kept_bytes
    if context.request.put_back != PUT_BACK_ALWAYS:  # which renames the data instead
        needed += kept_bytes

    directory = context.backup.directory
    while not os.path.isdir(directory):
        directory = os.path.dirname(directory)
    disk = os.statvfs(directory)
    free = disk.f_bavail * disk.f_frsize
    if free < needed:
        raise FleetError(
            "{0} has {1} MiB free".format(directory, free // MIB),
            "{0} MiB for the backup".format(needed // MIB),
            "free disk space",
        )


# A rollback


def _validate_rollback(context, observed, is_staged):
    # type: (Context, Observation, bool) -> None
    if not context.backup.exists():
        raise FleetError(
            "there is no backup of the old version in {0}".format(context.backup.directory),
            "the backup that a swap with the id {0} makes before it changes anything".format(context.request.id),
        )
    _require_version_of_backup(context)
    for change in context.data_changes:
        change.refuse_undo()
    if is_staged:
        for package in context.missing_packages():
            verify_package(context, package)

    if context.has_old_package(observed):
        return
    if context.request.rollback_package is None:
        problem = "{0} {1} is installed and no rollback_package was given"
        raise FleetError(
            problem.format(context.package_name(), observed.installed.version or "(in part)"),
            "the package of version {0}".format(context.old_version()),
            "stage it and name it as rollback_package",
        )
    if is_staged:
        verify_package(context, context.request.rollback_package)
