# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options of the modules that use InfluxDB's HTTP API, its backup service or its system service."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  port:
    description: Port of the HTTP interface.
    type: int
    default: 8086
  ssl:
    description: Whether to use HTTPS.
    type: bool
    default: false
  username:
    description: An administrator. Other users do not see every database. Only needed with C(auth-enabled = true).
    type: str
    aliases: [login_user, login_username]
  password:
    description:
      - Password of O(username).
      - It is sent in a header, never as a part of the URL, which the server would write to its log.
    type: str
    aliases: [login_password]
  timeout:
    description:
      - Connect and read timeout in seconds. Requests are not retried.
      - The server sends nothing while it counts, so very large shards need a higher value.
    type: int
    default: 30
requirements:
  - influxdb >= 5.3.0 (Python library), on the host on which the module runs
notes:
  - A failure returns RV(ignore:reason). V(credentials) means a failed login or a user who is not an administrator; V(tls) an untrusted,
    expired or mismatched certificate; V(unreachable) no response in time; V(server) an error or an invalid response.
"""

    HOST = r"""
options:
  host:
    description: Name or address of the server, as seen from the host on which the module runs.
    type: str
    aliases: [hostname, login_host]
    default: localhost
"""

    DATA_NODES = r"""
options:
  data_nodes:
    description: The address of every data node of the cluster, or that of a single server.
    type: list
    elements: dict
    required: true
    suboptions:
      host:
        description: Name or address of the node, as seen from the host on which the module runs. Never a load balancer's.
        type: str
        required: true
      port:
        description: Port of its HTTP API; O(port) if not given.
        type: int
"""

    BACKUP_SERVICE = r"""
options:
  host:
    description: Address and port of the server's backup service (C(bind-address) at the top of its configuration).
    type: str
    default: 127.0.0.1:8088
"""
