# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Downloads a package from a node's repositories, returns the same metadata as fleet_package, and removes the file.

It takes the newest revision of version, without refreshing the package lists. An rpm that fails its repository's
gpgcheck is refused. Check mode does the same.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._errors import problem_of
from .._packages import repository, staging

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},
    "arch": {"type": "str"},
    "only_newer": {"type": "bool", "default": False},
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def describe(options):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Describe the repository's candidate. With only_newer, return just the name unless it is a newer revision."""
    packages, wanted = staging.wanted_here(options["name"], options["version"], options["arch"])
    undescribed = {"changed": False, "source": "repository", "name": wanted.name}
    try:
        if options.get("only_newer") and not repository.has_newer_revision(wanted, packages):
            return undescribed
    except staging.ListingError as error:
        return dict(undescribed, why=problem_of(error))
    return dict(repository.describe_candidate(wanted, packages), changed=False)


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return describe(params)
