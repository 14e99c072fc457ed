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

    BACKUP_DIR = r"""
options:
  backup_dir:
    description: The directory of the change, C(backup/ID) below the state directory. An ID looks like C(influxdb-1.8.10-1.12.4).
    type: path
    required: true
"""

    SERVICE = r"""
options:
  service:
    description: The name of the service.
    type: str
    required: true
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

    CA_PATH = r"""
options:
  ca_path:
    description: PEM file with the certificate authorities to trust, on the host on which the module runs. Defaults to its CA bundle.
    type: path
"""
