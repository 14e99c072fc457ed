# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options of the modules that query HAProxy."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  url:
    description:
      - The statistics page, as C(stats uri) in C(haproxy.cfg) names it. The C(;csv) is added.
      - Either this or O(socket) is needed.
      - Redirects are not followed.
    type: str
  username:
    description: The user, where the page has C(stats auth).
    type: str
    aliases: [login_user, login_username]
  password:
    description: Password of O(username). It is sent in a header.
    type: str
    aliases: [login_password]
  socket:
    description:
      - The C(stats socket) on the host on which the module runs, for example V(/run/haproxy/admin.sock).
      - To read, its level C(user) is enough.
    type: path
  timeout:
    description: Connection and read timeout in seconds.
    type: int
    default: 10
requirements:
  - requests (Python library), on the host on which the module runs, for O(url)
"""
