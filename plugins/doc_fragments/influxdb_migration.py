# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations


class ModuleDocFragment:
    """The options that influxdb_transfer and influxdb_compare share."""

    DOCUMENTATION = r"""
options:
  data_nodes:
    description:
      - The address of every data node of the cluster, or that of the one server.
      - A transfer skips a node that is down. A comparison reads through each of them.
    type: list
    elements: dict
    required: true
    suboptions:
      host:
        description: Name or address of the data node, as seen from the node of the source.
        type: str
        required: true
      port:
        description: Port of its HTTP API; O(port) if not given.
        type: int
  port:
    description: Port of the HTTP API of the data nodes.
    type: int
    default: 8086
  ssl:
    description: Whether they use HTTPS.
    type: bool
    default: false
  validate_certs:
    description: Whether their certificates are verified.
    type: bool
    default: true
  username:
    description: An administrator of the target. Needed only with authentication.
    type: str
    aliases: [login_user, login_username]
  password:
    description: Password of O(username). It is sent in a header, and written nowhere.
    type: str
    aliases: [login_password]
  timeout:
    description: Seconds to wait for a connection, and for the next byte of a response.
    type: int
    default: 30
  patience:
    description:
      - Seconds for which a request is retried while the data nodes are down, overloaded or return server errors.
      - A data node that cannot write to its disk ends it at once.
    type: int
    default: 600
  databases:
    description: The databases to include. Without them, all but C(_internal).
    type: list
    elements: str
  retention_policy:
    description: The retention policy to include, of every database that has it. Without it, all of them.
    type: str
  start:
    description: Ignore points before this time (RFC3339).
    type: str
  end:
    description: Ignore points after this time (RFC3339).
    type: str
  method:
    description:
      - With V(auto), cold shards are sent as files where the target takes them, and are compared by checksum and by queries.
      - With V(values), a transfer sends values only, and a comparison reads every value.
    type: str
    version_added: 0.2.0
    choices: [auto, values]
    default: auto
  backup_port:
    description:
      - The port of the backup service (C(bind-address)) of a target that is a single server. Without it, that server gets no files.
      - The ports of InfluxDB Cluster are found by query.
    type: int
    version_added: 0.2.0
  bandwidth:
    description: The most MB per second of files and uncompressed values that are sent, and of files that are read back. V(0) is no limit.
    type: float
    version_added: 0.2.0
    default: 0
  accept:
    description:
      - Findings to accept, by id. Other ids are ignored, so C(fleet_accept) can be passed as it is.
      - V(values-unsent) accepts values that line protocol cannot carry or that the target rejects.
      - V(values-different) and V(values-extra) make a comparison report these values as notes instead of differences.
      - V(verification-partial) lets a transfer succeed although some shards cannot be read.
    type: list
    elements: str
    default: []
  state_dir:
    description: Directory for progress, digests and unsent values. Use the same one for the transfer and the comparison.
    type: path
    default: /var/lib/dbfleet
  begin:
    description:
      - Whether to begin a job where none runs.
      - With V(false), the module waits for the one that runs, or says how the last one ended.
    type: bool
    default: true
  limit:
    description: >-
      Seconds to wait for the end. After that the module fails with the reason V(limit), and the job goes on; run again to join it.
      A value that you set limits the total time. The default counts from the last progress.
    type: float
    default: 86400
"""
