# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspects a package in the node's repositories without keeping it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import shutil
import tempfile

from .. import _release
from .._errors import FleetError, split_remedy
from . import signing_keys, staging
from .order import is_newer

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def has_newer_revision(wanted, packages):
    # type: (staging.Wanted, Any) -> bool
    """Return whether the repositories offer an update of the installed package within the wanted version."""
    try:
        present, available = (
            packages.installed(wanted.name)["version"],
            staging.Repository(packages).locate(wanted, "")["version"],
        )
    except FleetError:
        return False
    # dnf's list has no epochs.
    return is_newer(
        available.rpartition(":")[2], present.rpartition(":")[2], "rpm" if packages.ending == ".rpm" else "dpkg"
    )


def describe_candidate(wanted, packages):
    # type: (staging.Wanted, Any) -> Dict[str, Any]
    """Return the metadata of a repository package in the format of fleet_package. Sizes are bytes.

    The package is downloaded to a temporary directory. Raises FleetError if it is unavailable or fails verification.
    """
    directory = tempfile.mkdtemp(prefix="dbfleet-")
    try:
        path, _digest = staging.Repository(packages).fetch(wanted, directory)
        record = staging.verify(path, wanted, packages)
        return dict(
            packages.describe(path),
            source="repository",
            name=record["name"],
            version=_release.canonical(record["version"]),
            package_version=record["version"],
            arch=record["arch"],
            sha256=record["sha256"],
            size=record["size"],
        )
    except FleetError as error:
        problem, remedy = split_remedy(error)
        why = "The package {0} {1} for {2} is not available: {3}".format(
            wanted.name, wanted.version, wanted.arch, problem
        )
        if not remedy:
            key = signing_keys.apt_remedy(packages.run) if packages.ending == ".deb" else ""
            remedy = (
                (key and key + "; then ")
                + packages.fresh
                + ", check that its sources hold the version, or give the package as a file"
            )
        raise FleetError(why, None, remedy, reason="package-repository", why=why)
    finally:
        shutil.rmtree(directory)
