# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# A load balancer in front of three database nodes.
---
lbnode:
  users:
    haproxy_stat: pass
  nodes:
    - hostname: db1.vm
      ipaddress: 192.168.211.101
    - hostname: db2.vm
      ipaddress: 192.168.211.102
    - hostname: db3.vm
      ipaddress: 192.168.211.103
