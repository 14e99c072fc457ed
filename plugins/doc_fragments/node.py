# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documentation of the modules that run on a node."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options: {}
attributes:
  platform:
    support: full
    platforms: posix
    description: Runs on a Linux node, normally as root. Needs only the standard library of Python 2.7, or of 3.6 or later.
"""

    STATE_DIR = r"""
options:
  state_dir:
    description: The node's state directory. Modules that write to it create it with mode 0700.
    type: path
    default: /var/lib/dbfleet
"""

    PRODUCT = r"""
options:
  product:
    description: Leave out what the state directory records about the host's other products.
    type: str
    choices: [influxdb, couchdb, haproxy]
"""

    BACKUP_DIR = r"""
options:
  backup_dir:
    description: The directory of the change, C(backup/ID) below the state directory. See M(dbfleet.upgrade.node_swap).
    type: path
    required: true
"""

    BINARY = r"""
options:
  binary:
    description:
      - For InfluxDB installed from a tar archive, the path of C(influxd) or C(influxd-meta), as M(dbfleet.upgrade.node_info) returns it.
      - Packages are then C(.tar.gz) archives, and dpkg and rpm are not used.
    type: path
"""

    PACKAGE = r"""
options:
  name:
    description: Name of the package.
    type: str
    required: true
  version:
    description: The upstream version (C(1.3.9)) or the package version (C(1.3.9-1)).
    type: str
    required: true
  arch:
    description: Architecture of the package. Defaults to the node's.
    type: str
"""

    SERVICE = r"""
options:
  service:
    description: The name of the service.
    type: str
    required: true
"""

    WAIT = r"""
options:
  wait:
    description:
      - Seconds to wait for a running M(dbfleet.upgrade.node_swap), which an interrupted run may have left.
      - After that it is reported as C(running).
    type: int
    default: 0
"""

    RECONNECT = r"""
options:
  reconnect_timeout:
    description: Seconds to keep reconnecting after a lost connection, before the node counts as unreachable.
    type: int
    default: 300
"""

    API = r"""
options:
  certificate:
    description:
      - For HTTPS, the PEM file on the node with the server's own certificate. The server must present exactly that certificate.
      - Without it, the certificate is verified against the node's certificate authorities.
    type: path
  username:
    description: An administrator, if authentication is enabled.
    type: str
    aliases: [login_user, login_username]
  password:
    description: The password of O(username).
    type: str
    aliases: [login_password]
"""

    URL = r"""
options:
  url:
    description: The server's HTTP API as seen from the node itself. Proxies are not used.
    type: str
"""

    CA_PATH = r"""
options:
  ca_path:
    description: PEM file with the certificate authorities to trust, on the host on which the module runs. Defaults to its CA bundle.
    type: path
"""

    RUN_ID = r"""
options:
  run_id:
    description: The id of this run.
    type: str
    required: true
"""

    TIMEOUT = r"""
options:
  timeout:
    description: Seconds to wait for a response.
    type: int
    default: 30
"""
