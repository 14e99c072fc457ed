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

    FINGERPRINT = r"""
options:
  baseline:
    description: The unmodified RV(fingerprint) of an earlier call.
    type: dict
  row_budget:
    description:
      - Maximum number of counts to record, one for each field or column in each time range. V(0) is unlimited. At a level that only
        counts series, it limits their number.
      - The newest and oldest time ranges are counted alternately. What exceeds the budget is listed in RV(not_compared).
      - Ignored with O(baseline), whose counts are all repeated.
    type: int
    default: 0
  values:
    description:
      - At the level V(points), also read every value and compare it by digest, with its time and tags (on 0.7 and 0.8, its sequence
        number). Memory does not grow with the number of values. Unless O(until) is set, future times are included.
      - Appended points do not affect the comparison, nor do up to about 9,000 values written between existing ones. Beyond that, the
        affected data is compared by count only and listed in RV(not_compared), or in RV(notes) if it was less than ten minutes old.
      - With O(baseline), values are compared if it was taken with this option.
    type: bool
    default: false
  until:
    description:
      - Count only points before this time (RFC3339). Defaults to the current time on the module's host, or to no limit with O(values).
      - With O(baseline), its time is used.
    type: str
    default: ""
  max_differences:
    description: Maximum number of differences to return. RV(difference_count) counts all.
    type: int
    default: 20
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

    SERVICE = r"""
options:
  service:
    description: Name of the service, without C(.service).
    type: str
    default: influxdb
"""

    TOKEN = r"""
options:
  token:
    description: For InfluxDB 2, an operator token.
    type: str
"""
