#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: fleet_package
short_description: (internal) Read a package on the controller
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Reads a package file to its end and returns its metadata, so that a damaged or wrong file is refused before any node changes.
  - Downloads and caches the package if a URL is given.
  - Runs on the controller and needs neither dpkg nor rpm.
  - Reads .deb and .rpm files compressed with gzip, bzip2, xz, lzma or zstd, of up to 4 GiB (8 GiB unpacked).
  - Cloudant Local's installer (C(.bin)) is identified by its original file name. Only a checksum can show that it is complete.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
options:
  package:
    description:
      - The location of the package. Exactly one of C(file), C(url), C(repository) and C(image) is required.
      - A path or URL as a string is short for C(file) or C(url).
    type: dict
    required: true
    suboptions:
      file:
        description: A file on the controller, absolute or relative to the working directory, the playbook or its C(files/).
        type: path
      url:
        description:
          - An C(http) or C(https) URL. Proxies are taken from the environment.
          - Without a checksum, C(https) with a verified certificate is required, and every run downloads the file again.
        type: str
      image:
        description: For a server in a container, the image with a full version or a digest, such as V(influxdb:2.9.1). The nodes pull it.
        type: str
        version_added: 0.3.0
      repository:
        description: The name of a package in the nodes' repositories. Only the name is returned.
        type: str
      checksum:
        description:
          - The expected checksum as C(ALGORITHM:DIGEST) or C(ALGORITHM:URL), as in M(ansible.builtin.get_url).
          - The algorithms are md5, sha1, sha224, sha256, sha384 and sha512.
        type: str
      sha256:
        description: The expected SHA-256, with or without the prefix C(sha256:). An alternative to O(package.checksum).
        type: str
      signing_key:
        description:
          - A file on the controller with the OpenPGP public key that must have signed the package, binary or ASCII-armored.
          - An expired or revoked key is refused. With a key, a URL needs neither a checksum nor TLS.
        type: path
      signature:
        description: The file or URL of the detached signature. By default, that of the package with C(.asc) appended.
        type: str
      ca_path:
        description: A file or directory of CA certificates to trust instead of the default ones.
        type: path
      validate_certs:
        description: Whether to verify the server's certificate. V(false) requires a checksum.
        type: bool
        default: true
  allow_expired_key:
    description: Whether to return RV(key_expired), instead of failing, if the signing key has expired since it made the signature.
    type: bool
    default: false
    version_added: 0.3.0
  cache_dir:
    description: The controller's directory for downloads and cached metadata. Created if missing.
    type: path
    default: ~/.cache/dbfleet
  expect_name:
    description: The required package name. By default, any is accepted.
    type: str
  expect_version:
    description: The required version. By default, any is accepted.
    type: str
requirements:
  - requests on the controller, with O(package.url)
  - gpgv on the controller, with O(package.signing_key)
  - backports.zstd on a controller with Python before 3.14, for packages compressed with zstd
attributes:
  action:
    support: full
    description: Runs on the controller.
  async:
    support: none
    description: Long downloads are part of the task.
  check_mode:
    support: partial
    description:
      - Still writes to O(cache_dir), because the plan needs the package.
seealso:
  - module: dbfleet.upgrade.fleet_plan
"""

EXAMPLES = r"""
- name: Read a package
  dbfleet.upgrade.fleet_package:
    package:
      file: influxdb_1.4.3_amd64.deb
    expect_name: influxdb
    expect_version: 1.4.3
  delegate_to: localhost
  register: package

- name: Download and read a package
  dbfleet.upgrade.fleet_package:
    package:
      url: https://mirror.example.com/influxdb_1.4.3_amd64.deb
      sha256: "{{ influxdb_sha256 }}"
      ca_path: /etc/ssl/private-ca.pem
  delegate_to: localhost
"""

RETURN = r"""
image:
  description: The reference.
  returned: for an image
  type: str
changed:
  description: Whether the package was downloaded.
  returned: success
  type: bool
source:
  description: V(file), V(url) or V(repository).
  returned: success
  type: str
  sample: file
name:
  description: The name of the package.
  returned: success
  type: str
  sample: influxdb
path:
  description: The file on the controller, absolute.
  returned: for a file or URL
  type: str
  sample: /home/me/influxdb_1.4.3_amd64.deb
sha256:
  description: The SHA-256 of the file.
  returned: for a file or URL
  type: str
checksum_verified:
  description: Whether a checksum was given and matched.
  returned: for a file or URL
  type: bool
signed_by:
  description: The fingerprint of the key whose signature was verified; empty without O(package.signing_key).
  returned: for a file or URL
  type: str
key_expired:
  description: A message if the signing key has expired since it made the signature; otherwise empty.
  returned: for a file or URL
  type: str
  version_added: 0.3.0
rpm_traits:
  description: What a node's settings may refuse an rpm for, V(unsigned) and V(md5) (its file digests).
  returned: for a file or URL
  type: list
  elements: str
deb_members:
  description: The names of the control and data members of a .deb; empty for other formats.
  returned: for a file or URL
  type: str
  sample: control.tar.zst data.tar.zst
size:
  description: The size of the file in bytes.
  returned: for a file or URL
  type: int
  sample: 9784260
installed_size:
  description: The declared installed size in bytes.
  returned: for a file or URL
  type: int
  sample: 25781248
version:
  description: The upstream version.
  returned: for a file or URL
  type: str
  sample: 1.4.3
package_version:
  description: The full package version, including its revision.
  returned: for a file or URL
  type: str
  sample: 1.4.3-1
arch:
  description: The architecture, as the package names it.
  returned: for a file or URL
  type: str
  sample: amd64
manager:
  description: The package manager, or V(installer) for a self-installing file.
  returned: for a file or URL
  type: str
  sample: dpkg
system:
  description: The platform in an installer's file name; empty for a package.
  returned: for a file or URL
  type: str
  sample: el6
relations:
  description:
    - The dependency and conflict fields, such as C(Depends) or C(Requires), verbatim.
  type: dict
  returned: for a file or URL
files:
  description: The files in the package, absolute; empty for an installer.
  type: list
  elements: str
  returned: for a file or URL
defaults:
  description: The text of CouchDB's C(default.ini); empty for other products.
  returned: for a file or URL
  type: str
scripts:
  description: The text of the C(config) and C(postinst) scripts of a Debian package of CouchDB; empty for others.
  returned: for a file or URL
  type: list
  elements: str
conffiles:
  description: The text of each configuration file in the package, by its path.
  returned: for a file or URL
  type: dict
"""
