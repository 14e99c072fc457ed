#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_package
short_description: (internal) Stage a verified package file on a node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Stages a package for an upgrade or a rollback, from the first source that has it.
  - Verifies its name, version, architecture and integrity. A rebuilt package is compared with the installed files, except for edited
    configuration files.
  - Reuses a staged package that matches the digest in its C(.json) record.
  - Check mode reports whether and where the package is available.
  - Uses rpm if rpm installed the package, archives with O(binary), and otherwise deb.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.binary
  - dbfleet.upgrade.node.package
options:
  dest:
    description: The directory that receives the package, below the state directory. Created with mode 0700.
    type: path
    required: true
  sources:
    description:
      - The sources to try, in order.
      - V(file) is the file in O(path).
      - V(cache) is the download cache of apt (C(/var/cache/apt/archives)), or of yum, dnf or zypper (below C(/var/cache)).
      - V(repository) downloads the package with C(apt-get), C(dnf), C(yum) or C(zypper), without refreshing the package lists.
      - V(installed) rebuilds the package from the installed files and the records of dpkg or rpm. An edited configuration file is packed
        with a blank line appended, and a deleted one as a blank line, so that both still count as changed after the installation.
        Documentation that the system keeps off the disk is left out.
    type: list
    elements: str
    choices: [file, cache, repository, installed]
    default: [file, cache, repository, installed]
  src:
    description:
      - A package file on the controller, copied to the node if O(dest) does not hold the package yet. No other source is inspected.
    type: path
  path:
    description: A package file on the node. It is copied unless it is already in O(dest).
    type: path
  sha256:
    description: The published SHA-256. Required with O(src) and O(path), and checked for every source except V(installed).
    type: str
  backup_id:
    description:
      - The change that the package is to roll back. It selects the revision of O(version) that the change began with.
      - With O(image), the change that is to start it.
    type: str
  service:
    description: For a rollback, fail if an edited unit or script of this service uses a file that the package does not have.
    type: str
  image:
    description:
      - For the container that M(dbfleet.upgrade.node_container) has selected, the image to pull.
      - Without it, the running image is saved for a rollback.
    type: str
    version_added: 0.3.0
  unpack:
    description: Also unpack the package into this directory, replacing its content.
    type: path
attributes:
  action:
    support: full
    description: The action plugin copies O(src).
  async:
    support: none
    description: Not supported.
  check_mode:
    support: full
    description: Reports which source would provide the package.
"""

EXAMPLES = r"""
- name: Check that a rollback package is available
  dbfleet.upgrade.node_package:
    name: influxdb
    version: 1.3.9
    dest: /var/lib/dbfleet/backup/influxdb-1.3.9-1.4.3
    sources: [cache, repository, installed]
  check_mode: true
  register: rollback_package

- name: Stage the rollback package
  dbfleet.upgrade.node_package:
    name: influxdb
    version: 1.3.9
    dest: /var/lib/dbfleet/backup/influxdb-1.3.9-1.4.3
    sources: [cache, repository, installed]

- name: Stage the new version
  dbfleet.upgrade.node_package:
    name: influxdb
    version: 1.4.3
    dest: /var/lib/dbfleet/stage
    src: influxdb_1.4.3_amd64.deb
    sha256: 6bf4a7a0e7b2b8a0ab4d6a0b4dd0ec7e0a2d8f5d3c6a1d9b0e4f3a2c1b0d9e8f
"""

RETURN = r"""
overwritten:
  description: The edited scripts that O(service) starts and that this package replaces or removes.
  returned: with O(service), for a deb or rpm
  type: list
  elements: str
account:
  description: The uid and gid of the image's server.
  returned: for a container
  type: list
  elements: int
start_problem:
  description: Why the image's entry point does not start the server, or empty.
  returned: for a new image
  type: str
start_unchecked:
  description: Why the test of the entry point proves nothing.
  returned: if so
  type: str
  version_added: 0.4.0
differences:
  description: How the image's server differs from the running one, each with C(what), C(running), C(new) and C(variable).
  returned: if it has other paths, another configuration file, node name or listening address
  type: list
  elements: dict
  version_added: 0.4.0
health_problem:
  description: The error of the container's health check with the image.
  returned: if the image is the cause
  type: str
  version_added: 0.4.0
health_unchecked:
  description: The error of a health check that a test server of the running image does not pass either.
  returned: if so
  type: str
  version_added: 0.4.0
unwritable:
  description: The mounted directories that only the running image's user can write to.
  returned: for a new image
  type: list
  elements: str
image:
  description: The reference that the container's definition gets.
  returned: for a container
  type: str
digests:
  description: The image's digests, its id, and a digest of its content that all engines agree on.
  returned: for a container
  type: list
  elements: str
path:
  description: The package file; in check mode where it would be.
  type: str
  returned: success
sha256:
  description: Its digest. Null in check mode for a package that does not exist yet.
  type: str
  returned: success
size:
  description: Its size in bytes. Null in check mode for a package that does not exist yet.
  type: int
  returned: success
name:
  description: Name of the package.
  type: str
  returned: success
version:
  description: Version of the package, with its build number.
  type: str
  returned: success
  sample: 1.3.9-1
arch:
  description: Architecture of the package.
  type: str
  returned: success
source:
  description: The source that provided it, V(file), V(cache), V(repository) or V(rebuilt).
  type: str
  returned: success
reason:
  description: V(no-rollback-package) if no source has the package.
  type: str
  returned: failure
tried:
  description: The error of each source.
  type: dict
  returned: failure
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_package import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)
