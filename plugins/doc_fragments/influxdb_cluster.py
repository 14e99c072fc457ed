# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The options of every module that queries the meta nodes of InfluxDB Enterprise or InfluxDB Cluster."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  meta_nodes:
    description:
      - The address of every meta node of the cluster, as C(HOST), C(HOST:PORT) or a dictionary.
      - A single one is enough while it is up, if the module's host can reach the others by their cluster addresses.
    type: list
    elements: raw
    default: [{host: localhost}]
    suboptions:
      host:
        description: Name or address of the meta node, as seen from the host on which the module runs. Never a load balancer's.
        type: str
        required: true
      port:
        description: Port of its HTTP API; O(port) if not given.
        type: int
  port:
    description: Port of the HTTP API of the meta nodes.
    type: int
    default: 8091
  ssl:
    description: Whether the meta nodes use HTTPS (C(https-enabled) of C([meta])).
    type: bool
    default: false
  username:
    description: A user of the cluster. Required if the meta nodes use authentication (C(auth-enabled) of C([meta])).
    type: str
    aliases: [login_user, login_username]
  password:
    description: Password of O(username). It is sent in a header.
    type: str
    aliases: [login_password]
  shared_secret:
    description:
      - The C(shared-secret) in C([meta]) of the meta nodes, not their C(internal-shared-secret), in place of O(password). It is never sent.
      - It signs a token for O(username) that is valid for a minute, so the clocks must be synchronized.
    type: str
  timeout:
    description: Seconds to wait for a connection, and for the next byte of a response. Requests are not retried.
    type: int
    default: 30
"""

    DATA_NODES = r"""
options:
  data_nodes:
    description:
      - Where the module reaches the HTTP API of data nodes.
      - A node that is not listed is reached at the host of its cluster address, with the port and scheme that the meta nodes report.
        For a node that has not joined yet, the port is the one that it reports, or else 8086.
    type: list
    elements: dict
    default: []
    suboptions:
      address:
        description: The node's cluster address, as in C(influxd-ctl show).
        type: str
        required: true
      host:
        description: Name or address of the node itself, never of a load balancer.
        type: str
        required: true
      port:
        description: Port of its HTTP API.
        type: int
      ssl:
        description: Whether it uses HTTPS.
        type: bool
  data_password:
    description: Password of O(username), an administrator, on the data nodes. Defaults to O(password); needed with O(shared_secret).
    type: str
requirements:
  - requests >= 2.20.0 (Python library), only on the controller
"""

    CHANGES = r"""
options:
  method:
    description:
      - How changes are sent. V(auto) uses V(http) for InfluxDB Cluster and V(influxd-ctl) for InfluxDB Enterprise, whose manual does not
        document the HTTP calls.
      - C(influxd-ctl) would show a password on its command line, so it is refused if the meta nodes require authentication.
    type: str
    choices: [auto, http, influxd-ctl]
    default: auto
  program:
    description: Path of C(influxd-ctl) on the host on which the module runs. If it is needed and missing, the reason is C(no-command).
    type: path
    default: /usr/bin/influxd-ctl
requirements:
  - influxdb >= 5.3.0 (Python library), only on the controller, to read replicas
"""

    REMOVAL = r"""
options:
  accept:
    description:
      - Risks to accept for a removal. Another replica must be readable in any case.
      - V(replica-differs) discards values that no other replica has. V(verification-partial) removes a replica that cannot be read.
    type: list
    elements: str
    choices: [replica-differs, verification-partial]
    default: []
"""

    TRUNCATION = r"""
options:
  delay:
    description: Seconds until the truncation. It should exceed the clients' write latency.
    type: int
    default: 60
"""
