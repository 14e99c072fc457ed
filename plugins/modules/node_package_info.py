#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_package_info
short_description: (internal) Inspect a package in a node's repositories
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Downloads the package with C(apt-get), C(dnf), C(yum) or C(zypper), without refreshing the package lists, reads it and removes it.
  - Takes the newest revision of O(version), and refuses an rpm that fails its repository's C(gpgcheck).
  - Returns the same metadata as the controller reads from a package file.
  - Uses rpm if rpm installed the package, and otherwise deb.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.package
options:
  only_newer:
    description: Download nothing, and return only RV(source) and RV(name), unless there is a newer revision than the installed one.
    type: bool
    default: false
attributes:
  check_mode:
    support: full
    description: The same in check mode. The download is temporary, but C(dnf), C(yum) and C(zypper) may renew their expired caches.
seealso:
  - module: dbfleet.upgrade.node_package
"""

EXAMPLES = r"""
- name: Inspect the repository's package
  dbfleet.upgrade.node_package_info:
    name: influxdb
    version: 1.4.3
  register: candidate
"""

RETURN = r"""
source:
  description: Always V(repository).
  type: str
  returned: success
name:
  description: Name of the package.
  type: str
  returned: success
  sample: influxdb
version:
  description: The upstream version.
  type: str
  returned: success
  sample: 1.4.3
package_version:
  description: Version of the package, with its build number.
  type: str
  returned: success
  sample: 1.4.3-1
arch:
  description: Architecture of the package.
  type: str
  returned: success
  sample: amd64
sha256:
  description: The SHA-256 of the file.
  type: str
  returned: success
size:
  description: The size of the file in bytes.
  type: int
  returned: success
installed_size:
  description: The installed size in bytes.
  type: int
  returned: success
relations:
  description: The relationship fields that can prevent an installation, such as C(Depends).
  type: dict
  returned: success
files:
  description: Absolute paths of the package's files.
  type: list
  elements: str
  returned: success
conffiles:
  description: The text of each configuration file in the package, by its path.
  type: dict
  returned: success
manager:
  description: V(dpkg) or V(rpm).
  type: str
  returned: success
defaults:
  description: The text of CouchDB's C(default.ini); empty for other products.
  type: str
  returned: success
scripts:
  description: The text of the C(config) and C(postinst) scripts of a Debian package of CouchDB; empty for others.
  type: list
  elements: str
  returned: success
rpm_traits:
  description: What a node's settings may refuse an rpm for, V(unsigned) and V(md5) (its file digests).
  type: list
  elements: str
  returned: success
reason:
  description: V(package-repository) if the package is unavailable or damaged.
  type: str
  returned: failure
why:
  description: The cause of the failure.
  type: str
  returned: failure, or with O(only_newer) if the repositories cannot be listed
"""

from ..module_utils._errors import problem_of, run_module
from ..module_utils._packages import repository, staging
from ..module_utils._typing import Any, Dict  # noqa: F401

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},
    "arch": {"type": "str"},
    "only_newer": {"type": "bool", "default": False},
}


def describe(options):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Describe the repository's candidate. With only_newer, return just the name unless it is a newer revision."""
    packages, wanted = staging.wanted_here(options["name"], options["version"], options["arch"])
    undescribed = {"changed": False, "source": "repository", "name": wanted.name}
    try:
        if options.get("only_newer") and not repository.has_newer_revision(wanted, packages):
            return undescribed
    except staging.ListingError as error:
        return dict(undescribed, why=problem_of(error))
    return dict(repository.describe_candidate(wanted, packages), changed=False)


if __name__ == "__main__":
    run_module(lambda params, _check_mode: describe(params), ARGUMENTS)
