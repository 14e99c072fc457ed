# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspects a package in the node's repositories without keeping it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import shutil
import tempfile

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from . import signing_keys, staging
from .builds import host_distribution, replaces
from .order import without_epoch


def has_newer_revision(wanted, packages):
    # type: (staging.Wanted, t.Any) -> bool
    """Return whether the repositories offer an update of the installed package within the wanted version.

    Raises ListingError if that is unknown.
    """
    try:
        installed_version = packages.installed(wanted.name)["version"]
        available_version = staging.Repository(packages).locate(wanted, dest="")["version"]
    except staging.ListingError:
        raise
    except FleetError:
        return False
    manager = "rpm" if packages.ending == ".rpm" else "dpkg"
    # dnf's list has no epochs.
    return replaces(without_epoch(available_version), without_epoch(installed_version), manager, host_distribution())


def describe_candidate(wanted, packages):
    # type: (staging.Wanted, t.Any) -> dict[str, t.Any]
    """Return the metadata of a repository package in the format of fleet_package. Sizes are bytes.

    The package is downloaded to a temporary directory. Raises FleetError if it is unavailable or fails verification.
    """
    directory = tempfile.mkdtemp(prefix="dbfleet-")
    try:
        path = staging.Repository(packages).fetch(wanted, directory).path
        record = staging.verify(path, wanted, packages)
        return dict(packages.describe(path), source="repository", sha256=record["sha256"], size=record["size"])
    except FleetError as error:
        problem = error.description
        remedy = error.remedy
        if isinstance(error, staging.ListingError):
            remedy = "fix what the package manager reports, or give the package as a file"
        why = "The package {0} {1} for {2} is not available: {3}".format(
            wanted.name, wanted.version, wanted.arch, problem
        )
        raise FleetError(why, remedy=remedy or _general_remedy(packages), reason="package-repository", why=why)
    finally:
        shutil.rmtree(directory)


def _general_remedy(packages):
    # type: (t.Any) -> str
    """Return what to do about an unavailable package, beginning with a signing key if apt lacks one."""
    remedy = packages.refresh_advice + ", check that its sources hold the version, or give the package as a file"
    if packages.ending == ".deb":
        key_remedy = signing_keys.apt_remedy(packages.run)
        if key_remedy:
            return key_remedy + "; then " + remedy
    return remedy
