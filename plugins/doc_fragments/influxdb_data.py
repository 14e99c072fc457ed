# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options of influxdb_data_check, influxdb_data_verify, influxdb_rehearsal and influxdb_trial."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  level:
    description:
      - V(points) reads every value.
      - V(series) reads the indexes of the TSM files and queries the series and fields, but skips the other values.
      - V(metadata) queries no data.
      - A verification uses the level of the saved baseline, if there is one.
    type: str
    choices: [metadata, series, points]
    default: points
  url:
    description: The production server's HTTP API as seen from the node itself. Proxies are not used.
    type: str
    default: http://127.0.0.1:8086
  token:
    description: An operator token of InfluxDB 2.
    type: str
    version_added: 0.2.0
  timeout:
    description: Seconds to wait for a response. A query that takes longer is split.
    type: int
    default: 30
  interval:
    description: Seconds of work between progress lines. V(0) disables them until the task ends.
    type: float
    default: 6
  workers:
    description: The most processes that read shards at a time, or V(0) for eight. Only idle cores get one.
    type: int
    version_added: 0.2.0
    default: 0
  bandwidth:
    description: The most MB per second that all processes together read from TSM files. V(0) is no limit.
    type: float
    version_added: 0.2.0
    default: 0
  resume:
    description: The state of an unfinished call. The action plugin sets it.
    type: str
"""

    CHANGE = r"""
options:
  checkpoint:
    description:
      - A directory on the controller for the state of unfinished work, from which the same task continues after an interruption.
      - The state is used for 24 hours, for files that have not changed, and while the server has not been restarted.
    type: str
    version_added: 0.2.0
  cluster:
    description: The server is a data node of a cluster, so its metadata is not in O(meta_dir).
    type: bool
    default: false
"""

    TEST_SERVER = r"""
options:
  program:
    description: The C(influxd) to start, in O(package) or else on the node.
    type: path
    default: /usr/bin/influxd
  config:
    description: Path of the configuration. Its directories and addresses are overridden.
    type: path
    default: /etc/influxdb/influxdb.conf
  service:
    description: Name of the service. The started server gets its environment variables, including those that its unit sets.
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
"""
