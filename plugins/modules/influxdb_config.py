#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# The documentation of the action plugin of the same name, which does the work.

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_config
short_description: Merge an InfluxDB configuration into that of a newer version
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Copies the settings that differ from the installed version's defaults into the new version's packaged configuration. The node's file
    is never changed, and its comments are not carried over.
  - Settings that the installed version ignores are dropped, even if the new version would read them.
  - Values are compared by meaning, so V(1m) equals V(1m0s) and V(25m) equals V(26214400).
  - Renamed settings are moved, for example from C([cluster]) to C([coordinator]), and removed ones are dropped. Both are reported, as
    are changed defaults.
  - The meta, data and WAL directories are always written. So is any setting whose new default would open a port or widen a bind
    address.
  - Values whose key contains secret, password, token or credential are shown as V(***).
  - The merge runs on the controller, which needs the Python library tomlkit.
options:
  path:
    description: The configuration on the node.
    type: str
    default: /etc/influxdb/influxdb.conf
  program:
    description:
      - Path of the old C(influxd) on the node. It provides the defaults, and must accept O(path).
      - If the new package is already installed, use a copy of the old binary.
    type: str
    default: /usr/bin/influxd
  direction:
    description:
      - V(rollback) returns the configuration for the older O(to_version), with the settings that were made since the upgrade. Those that
        it does not read are reported in RV(findings).
    type: str
    version_added: 0.2.0
    choices: [upgrade, rollback]
    default: upgrade
  method:
    description:
      - With V(keep), only the lines that must change are edited. If there are none, O(dest) is a symbolic link to the file.
      - V(merge) copies the settings into O(packaged). So does V(keep) if an edit meets dotted keys or inline tables.
    type: str
    version_added: 0.2.0
    choices: [merge, keep]
    default: merge
  packaged:
    description: The text of the configuration in the package of the new version. Required with O(direction=upgrade).
    type: str
  backup_dir:
    description:
      - For O(direction=rollback), the directory of the upgrade, C(backup/ID) below the state directory.
      - Without it, the current file stays, and the findings name the settings that O(to_version) does not read.
    type: str
    version_added: 0.2.0
  from_version:
    description: The version of O(program), for example V(1.3.9).
    type: str
    required: true
  to_version:
    description: The version of O(packaged), V(1.0.0) or later; or the one to roll back to.
    type: str
    required: true
  environment:
    description:
      - The service's environment. If the new version no longer reads an C(INFLUXDB_*) variable because its setting was renamed, the
        value is written into the merged configuration.
    type: dict
    default: {}
  dest:
    description:
      - Path on the node for the merged file, which gets mode 0600. Without it, nothing is written.
      - Test the file with M(dbfleet.upgrade.influxdb_rehearsal).
    type: str
attributes:
  action:
    support: full
    description: The merge happens on the controller.
  check_mode:
    support: full
    description: Reads and merges, writes nothing.
  diff_mode:
    support: full
    description: Shows the node's configuration and the merged one, without secrets.
  platform:
    support: full
    platforms: posix
    description: The node needs only Python, C(influxd) and C(env).
"""

EXAMPLES = r"""
- name: Preview the configuration changes
  dbfleet.upgrade.influxdb_config:
    from_version: 1.3.9
    to_version: 1.4.3
    packaged: "{{ lookup('ansible.builtin.file', 'influxdb-1.4.3.conf') }}"
  register: config

- name: Stage the merged configuration
  dbfleet.upgrade.influxdb_config:
    from_version: 1.3.9
    to_version: 1.4.3
    packaged: "{{ lookup('ansible.builtin.file', 'influxdb-1.4.3.conf') }}"
    dest: /var/lib/dbfleet/stage/influxdb.conf
"""

RETURN = r"""
changed:
  description: Whether O(dest) was written, in check mode whether it would be. False without O(dest).
  type: bool
  returned: always
diff:
  description: The node's configuration (before) and the merged one (after), without secrets.
  type: dict
  returned: always
same_as:
  description: The file on the node that already has the content for the old version, or empty.
  type: str
  returned: with O(direction=rollback)
  version_added: 0.3.0
sha256:
  description: The SHA-256 of O(path), with which a later edit of that file can be detected.
  type: str
  version_added: 0.2.0
  returned: success
announced:
  description: The settings that are renamed, dropped or added.
  type: list
  version_added: 0.2.0
  elements: dict
  returned: success
carried:
  description: The user's values that the merged configuration holds.
  type: list
  elements: dict
  returned: success
  contains:
    key:
      description: The setting, such as C([http] auth-enabled). Keys in the first table of an array start like C([[udp]] 1:).
      type: str
    value:
      description: The value.
      type: raw
  sample:
    - key: "[http] auth-enabled"
      value: true
renamed:
  description: The user's values whose key or section changed.
  type: list
  elements: dict
  returned: success
  contains:
    from:
      description: The old section and key.
      type: str
    to:
      description: The new section and key.
      type: str
    value:
      description: The value; null for a section that became an array.
      type: raw
  sample:
    - from: "[cluster] query-timeout"
      to: "[coordinator] query-timeout"
      value: 30s
dropped:
  description: The values of the node's configuration that the merged one does not hold.
  type: list
  elements: dict
  returned: success
  contains:
    key:
      description: The old section and key.
      type: str
    value:
      description: The value.
      type: raw
    release:
      description: The first version that no longer reads the setting. Null if the installed version does not read it yet, or none does.
      type: str
    reason:
      description: Why the setting is dropped, and the consequence.
      type: str
    default:
      description: Whether behavior is unchanged, because the value was the old default or already ignored.
      type: bool
  sample:
    - key: "[admin] enabled"
      value: true
      release: "1.3"
      reason: the web administration interface is gone and its port (8083) stays closed
      default: true
unchanged_defaults_that_change:
  description: Unset settings whose default changes.
  type: list
  elements: dict
  returned: success
  contains:
    key:
      description: The setting.
      type: str
    old:
      description: The old default. Null for a limit that did not exist.
      type: raw
    new:
      description: The new default.
      type: raw
    release:
      description: The version that changed it.
      type: str
    consequence:
      description: The effect of the change.
      type: str
  sample:
    - key: bind-address
      old: ":8088"
      new: "127.0.0.1:8088"
      release: "1.3"
      consequence: backups are possible from the node itself only
findings:
  description:
    - Findings, each with C(id), C(severity) (V(blocker), V(warning) or V(info)), C(message) and C(remedy).
    - The ids are C(config-backup-address), C(config-max-row-limit), C(series-limits), C(config-admin), C(config-dropped),
      C(config-json-writes), C(config-unknown) and C(config-environment).
  type: list
  elements: dict
  returned: success
"""
