#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_rehearsal
short_description: See whether an influxd would start with a configuration
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Starts an influxd of a release from 0.12 on as its service would, with the same configuration, user and environment, but on empty
    folders and free ports of the loopback address, and ends it as soon as it is up. The server that runs is not touched.
  - Finds what reading a configuration does not show, such as a C(types.db) or a certificate that is gone, or a file that the user of the
    service may not read.
  - It does not fail where the server does not start; it says why, and the play decides.
attributes:
  check_mode:
    support: full
    description: Leaves nothing behind, so that check mode makes no difference.
options:
  program:
    description: The influxd to start.
    type: path
    default: /usr/bin/influxd
  package:
    description:
      - A package file on the node, whose O(program) is started in place of the installed one. It is unpacked beside the file, and removed.
    type: path
  config:
    description: The configuration, read in its place by the service's user.
    type: path
    default: /etc/influxdb/influxdb.conf
  staged_config:
    description: A file that only root can read, and that is to replace O(config).
    type: path
  service:
    description: Name of the service, whose unit may set variables.
    type: str
    default: influxdb
  user:
    description: The user of the service.
    type: str
    default: influxdb
  environment_files:
    description: The environment files of the service.
    type: list
    elements: path
    default: []
  timeout:
    description: Seconds within which the server has to be up.
    type: int
    default: 60
"""

EXAMPLES = r"""
- name: See whether the server would start again
  dbfleet.upgrade.influxdb_rehearsal:
    environment_files: [/etc/default/influxdb]
  become: true
  register: rehearsal

- name: Say why not
  ansible.builtin.fail:
    msg: "{{ rehearsal.problem }}"
  when: not rehearsal.starts

- name: See whether the new release starts with the merged configuration
  dbfleet.upgrade.influxdb_rehearsal:
    package: /var/lib/dbfleet/stage/influxdb_1.4.3-1_amd64.deb
    staged_config: /var/lib/dbfleet/stage/influxdb.conf
  become: true
"""

RETURN = r"""
starts:
  description: Whether the server came up.
  returned: success
  type: bool
  sample: true
problem:
  description: The line of its log that says why not, empty where it did.
  returned: success
  type: str
  sample: ""
deprecated:
  description: The first line of its log that calls a setting deprecated, empty where none does.
  returned: success
  type: str
  sample: ""
seconds:
  description: How long it took.
  returned: success
  type: float
  sample: 0.21
"""

import time

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import run
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.rehearsal import rehearse, unit_properties


def main():
    # type: () -> None
    arguments = {
        "program": {"type": "path", "default": "/usr/bin/influxd"},
        "package": {"type": "path"},
        "config": {"type": "path", "default": "/etc/influxdb/influxdb.conf"},
        "staged_config": {"type": "path"},
        "service": {"type": "str", "default": "influxdb"},
        "user": {"type": "str", "default": "influxdb"},
        "environment_files": {"type": "list", "elements": "path", "default": []},
        "timeout": {"type": "int", "default": 60},
    }
    module = AnsibleModule(argument_spec=arguments, supports_check_mode=True)
    run(module, lambda: rehearse(module.params, unit_properties, time.time, time.sleep))


if __name__ == "__main__":
    main()
