# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The options of every module that runs influxd-ctl."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  program:
    description: The C(influxd-ctl) to run.
    type: path
    default: /usr/bin/influxd-ctl
  host:
    description: Name or address of the meta node that it queries.
    type: str
    aliases: [hostname, login_host]
    default: localhost
  port:
    description: Port of the HTTP API of that meta node.
    type: int
    default: 8091
  ssl:
    description: Whether the meta nodes use HTTPS (C(https-enabled) of C([meta])).
    type: bool
    default: false
  validate_certs:
    description: Whether the certificate of the meta node is verified, with the CAs that this host trusts.
    type: bool
    default: true
  timeout:
    description: Seconds in total after which C(influxd-ctl) is ended. By default it is ended only after a day without transferring data.
    type: int
notes:
  - Meta nodes that require a password (C(auth-enabled) of C([meta])) are refused. C(influxd-ctl) takes it on its command line only, where
    every user of the host can read it. The message has the command to run by hand, where you accept that.
  - C(influxd-ctl) is queried for its options, which differ by version. InfluxDB Cluster has none for backups, and is refused.
  - InfluxDB Enterprise is not public. This was written by its manual, and tried with backups of InfluxDB 1.8, which has the same files.
"""
