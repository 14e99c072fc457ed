#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_install_info
short_description: (internal) Check whether a package can be installed on a node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Checks dependencies, file conflicts, pins, the service's files, and that files can be replaced.
    The package need not be on the node.
  - Tests an empty package with the same relations, which it builds in a temporary directory.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.binary
  - dbfleet.upgrade.node.state_dir
options:
  name:
    description: Name of the package.
    type: str
    required: true
  version:
    description: Version of the package, with its build number (C(1.8.10-1)).
    type: str
    required: true
  arch:
    description: Architecture of the package, as the package names it.
    type: str
    required: true
  relations:
    description: The package's relationship fields, such as C(Depends).
    type: dict
    default: {}
  files:
    description: Absolute paths of the package's files.
    type: list
    elements: path
    default: []
  deb_members:
    description: For each .deb that dpkg must be able to decompress, the names of its control and data members.
    type: list
    elements: str
    default: []
  replaced:
    description: Files that are replaced with the change, such as the configuration.
    type: list
    elements: path
    default: []
  directories:
    description: Directories of the service in which root or the package's scripts will write. They are searched for unsafe links.
    type: list
    elements: path
    default: []
  service:
    description: The service whose unit or init script must still work afterwards.
    type: str
  state_dir:
    description: The collection's state directory, which need not exist.
  keep_unit:
    description: As for M(dbfleet.upgrade.node_swap).
    type: bool
    default: false
seealso:
  - module: dbfleet.upgrade.node_package_info
"""

EXAMPLES = r"""
- name: Check that it can be installed
  dbfleet.upgrade.node_install_info:
    name: influxdb
    version: "{{ package.package_version }}"
    arch: "{{ package.arch }}"
    relations: "{{ package.relations }}"
    files: "{{ package.files }}"
    replaced: [/etc/influxdb/influxdb.conf]
  become: true
  register: installation
"""

RETURN = r"""
manager:
  description: The installation method, V(dpkg), V(rpm) or V(archive).
  returned: success
  type: str
status:
  description:
    - The dpkg status of the installed package, or empty.
    - With rpm, the installed versions. More than one indicates a failed installation.
  returned: success
  type: str
  sample: install ok installed
unreadable:
  description: The entries of O(deb_members) whose compression dpkg does not support.
  returned: on nodes with dpkg
  type: list
  elements: str
unmet:
  description: The unmet relations, as dpkg or rpm reports them.
  returned: success
  type: list
  elements: dict
  contains:
    relation:
      description: The relation; empty if the package is refused for another reason.
      type: str
      sample: depends on curl
    found:
      description: Why the relation is unmet.
      type: str
      sample: curl is not installed
displaced:
  description: Installed packages that own files of this package, which dpkg does not overwrite. With rpm, they appear in RV(unmet).
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: The other package.
      type: str
      sample: influxdb-client
    version:
      description: Its version.
      type: str
    files:
      description: The conflicting files.
      type: list
      elements: str
      sample: [/usr/bin/influx]
    needed:
      description: Why dpkg would not remove the other package; empty if it would.
      type: str
    programs:
      description: Its executable files that this package lacks.
      type: list
      elements: str
diverted:
  description: The files that C(dpkg-divert) redirects.
  returned: success
  type: list
  elements: dict
  contains:
    path:
      description: The path in the package. The existing file there is not replaced.
      type: str
      sample: /usr/bin/influxd
    to:
      description: The path that dpkg installs the file to.
      type: str
      sample: /usr/bin/influxd.distrib
pins:
  description: How an apt pin or a version lock opposes this version.
  returned: on nodes with dpkg or rpm
  type: list
  elements: str
refused:
  description: The setting against each of the traits of an rpm that the node refuses.
  returned: on nodes with dpkg or rpm
  type: dict
kept:
  description: The unit or init script of O(service), if it stays in place of the package's.
  returned: success
  type: list
  elements: str
dangling:
  description: Each C(file) of O(service) that stays, and names a C(path) that the new package no longer has.
  returned: success
  type: list
  elements: dict
overwritten:
  description: The edited scripts that O(service) starts and that the installation replaces or removes.
  returned: success
  type: list
  elements: str
reset:
  description: The links in place of a packaged binary, and the files in place of a packaged link. The installation replaces them.
  returned: success
  type: list
  elements: str
overlays:
  description:
    - Each overlay file system (C(path)) with fewer bytes C(free) than are C(needed) to copy O(directories) and C(/var/lib/NAME) from its
      lower layers. Unless C(exact) is true, the layers are hidden and all files count.
  returned: success
  type: list
  elements: dict
unrotated:
  description: The logrotate files that are removed although O(service) logs to a file, or although they were edited.
  returned: success
  type: list
  elements: str
noexec:
  description: Whether O(state_dir) is on a file system that is mounted noexec.
  returned: success
  type: bool
unsafe_links:
  description: An error for each symbolic link in O(replaced) and O(directories) that leads out of the files of its owner, who is not root.
  returned: success
  type: list
  elements: str
link_errors:
  description: RV(unsafe_links), each with C(link), C(target), C(msg) and C(msg_parts).
  returned: success
  type: list
  elements: dict
  version_added: 0.6.0
fixed:
  description: Files that cannot be replaced and directories that cannot be written.
  returned: success
  type: list
  elements: dict
  contains:
    path:
      description: The file or directory.
      type: str
    why:
      description: V(mounted) for a mount point, V(immutable) for that attribute, V(read-only) or V(noexec) for a file system.
      type: str
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_install_info import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)
