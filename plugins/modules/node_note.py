#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_note
short_description: (internal) Write a state file on a node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Stores text for a later step or run, such as a baseline.
  - The file is replaced atomically, flushed to disk, and readable only by its owner.
extends_documentation_fragment:
  - dbfleet.upgrade.node
options:
  path:
    description: Path of the file. A missing directory is created with mode 0700.
    type: path
    required: true
  content:
    description: The text. It does not appear in any log.
    type: str
    required: true
  encoding:
    description: The form of O(content). ansible-core 2.22 redacts that value in all later output, so encode a text that a diff shows.
    type: str
    choices: [text, base64]
    default: text
  preceded_by:
    description: The texts of further files, by path. They are all on disk before O(path) is written, and do not appear in any log.
    type: dict
    default: {}
    version_added: 0.4.0
attributes:
  check_mode:
    support: full
    description: Reports whether the file would change.
  diff_mode:
    support: none
    description: The file may contain secrets.
"""

EXAMPLES = r"""
- name: Store the fingerprint
  dbfleet.upgrade.node_note:
    path: /var/lib/dbfleet/backup/influxdb-1.3.9-1.4.3/fingerprint.json
    content: "{{ before.fingerprint | to_json }}"
"""

RETURN = r"""
path:
  description: The file.
  type: str
  returned: always
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_note import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)
