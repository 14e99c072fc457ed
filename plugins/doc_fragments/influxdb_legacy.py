# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options of the modules for InfluxDB 0.7 and 0.8."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  port:
    description: Port of the HTTP API; usually C(8084) for HTTPS.
    type: int
    default: 8086
  ssl:
    description: Whether to use HTTPS.
    type: bool
    default: false
  validate_certs:
    description: Whether the certificate of an HTTPS server is verified.
    type: bool
    default: true
  username:
    description: A cluster administrator. Users of a database have no access.
    type: str
    aliases: [login_user, login_username]
  password:
    description:
      - Password of O(username).
      - It is sent in a header, or in the URL if the user name or password contains a colon. That URL is neither displayed nor logged.
    type: str
    aliases: [login_password]
  timeout:
    description: Connect and read timeout in seconds. Requests are not retried.
    type: int
    default: 30
notes:
  - Needs only Python 2.7 or later.
  - Proxies and C(.netrc) named by the environment are not used.
"""

    STORAGE = r"""
options:
  data_dir:
    description: The directory that contains C(db) and C(raft), on the host where the module runs.
    type: path
    default: /opt/influxdb/shared/data
  log_file:
    description:
      - The log of the server (C([logging]) C(file)), which has to be written with C(level = "info").
      - If a migration may be running, rotated logs such as C(log.txt.001) are read too.
    type: path
    default: /opt/influxdb/shared/log.txt
"""
