#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_rehearsal
short_description: Test whether InfluxDB starts with a configuration
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Starts influxd 0.12 or later with the service's configuration, user and environment, on empty directories and free loopback ports,
    then stops it. The running server is not affected.
  - Detects errors that parsing misses, such as a missing C(types.db) or a certificate that the service's user cannot read.
  - Also checks that the configured bind addresses exist on the host, and that the user can create the Unix socket.
  - Problems with the real data, and ports that are in use, are not detected. To test a version on the data, use
    M(dbfleet.upgrade.influxdb_trial).
  - A failed start does not fail the task. Check RV(starts).
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_data.test_server
attributes:
  check_mode:
    support: full
    description: Also runs in check mode, and leaves nothing behind.
options:
  package:
    description:
      - A package file on the node. It is temporarily unpacked beside the file, and its O(program) is started instead of the installed
        one.
    type: path
  staged_config:
    description:
      - A configuration to use instead of O(config).
      - It may be readable only by root, whereas the service's user must be able to read O(config).
    type: path
  timeout:
    description: Timeout in seconds for the start.
    type: int
    default: 60
"""

EXAMPLES = r"""
- name: Check that the server can restart
  dbfleet.upgrade.influxdb_rehearsal:
    environment_files: [/etc/default/influxdb]
  become: true
  register: rehearsal

- name: Report the startup error
  ansible.builtin.fail:
    msg: "{{ rehearsal.problem }}"
  when: not rehearsal.starts

- name: Fail unless a new version starts with a new configuration
  dbfleet.upgrade.influxdb_rehearsal:
    package: /var/tmp/influxdb_1.12.4_amd64.deb
    staged_config: /etc/influxdb/influxdb.conf.new
  become: true
  register: rehearsal
  failed_when: rehearsal is failed or not rehearsal.starts
"""

RETURN = r"""
starts:
  description: Whether the server started.
  returned: success
  type: bool
  sample: true
problem:
  description: The log line with the startup error, or empty.
  returned: success
  type: str
  sample: ""
deprecated:
  description: The first log line about a deprecated setting, or empty.
  returned: success
  type: str
  sample: ""
seconds:
  description: Duration in seconds.
  returned: success
  type: float
  sample: 0.21
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.influxdb_rehearsal import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)
