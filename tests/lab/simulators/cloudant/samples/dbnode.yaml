# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Settings shared by all database nodes. open_ssl requests a generated value.
---
dbnode:
  users:
    admin: pass
    cloudant: pass
  cookie: open_ssl
  uuid: open_ssl
  quorum:
    q: 8
    r: 2
    w: 2
    n: 3
  httpd_auth: open_ssl
  monitor_role: open_ssl
