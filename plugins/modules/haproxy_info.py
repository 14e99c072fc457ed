#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: haproxy_info
short_description: Read the status of HAProxy's backends and servers
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Reads HAProxy's CSV statistics from its statistics page or socket.
  - Supports HAProxy 1.4 and later. Values that a version lacks are null.
  - A status changes only after the next health checks, so poll with C(until).
extends_documentation_fragment:
  - dbfleet.upgrade.haproxy
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.attributes.read_only
options:
  backend:
    description: Return only this backend, which must exist.
    type: str
notes:
  - Server addresses need HAProxy 1.7, and C(stats show-legends) or a socket of level C(operator) or C(admin).
  - A reload resets the counters. Reading the page counts as a frontend request, but not as a backend request.
  - A failure returns RV(ignore:reason), which is V(credentials), V(tls), V(unreachable), V(backend) for an unknown backend, or V(server)
    for an invalid response.
"""

EXAMPLES = r"""
- name: Read the servers of a backend
  dbfleet.upgrade.haproxy_info:
    url: http://lb1:8404/_haproxy_stats
    username: haproxy_stat
    password: "{{ lookup('ansible.builtin.env', 'HAPROXY_PASSWORD') }}"
    backend: couchdbs
  delegate_to: localhost
  register: seen

- name: Wait until a server is out of rotation
  dbfleet.upgrade.haproxy_info:
    socket: /run/haproxy/admin.sock
    backend: couchdbs
  register: seen
  until: seen.backends[0].servers | selectattr('name', 'eq', 'couchdb2') | map(attribute='out') is all
  retries: 30
  delay: 2
"""

RETURN = r"""
backends:
  description: The backends, and those of C(listen) sections, in the order of C(haproxy.cfg).
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the backend.
      type: str
    status:
      description: V(UP), or V(DOWN) when none of its servers is up. Servers that are V(NOLB) are not.
      type: str
    sessions:
      description: Sessions at this moment.
      type: int
    requests:
      description: Requests since the start; before 2.0, sessions since the start, which in HTTP mode are as many.
      type: int
    servers:
      description: Its servers.
      type: list
      elements: dict
      contains:
        name:
          description: Name of the server.
          type: str
        address:
          description: Address and port. Null where HAProxy does not show it.
          type: str
          sample: 10.0.0.2:5984
        status:
          description:
            - As HAProxy shows it. V(UP 1/3) is a server whose checks begin to fail, V(DOWN 1/2) one whose checks begin to pass.
            - With C(http-check disable-on-404), a server that was up and returns 404 to its check becomes V(NOLB). One that comes
              up while it returns 404 stays V(DOWN), with RV(backends[].servers[].check_status) V(L7STS) and the code 404.
          type: str
          sample: NOLB
        out:
          description: Whether the server is given no new requests. So it is with V(NOLB), V(DRAIN), V(MAINT), V(DOWN), and a weight of 0.
          type: bool
        up:
          description: Whether the server is given requests and no check of it fails. A server on its way down is neither out nor up.
          type: bool
        check_status:
          description: Result of the last check, for example V(L7OK), V(L7OKC), V(L7STS), V(L4CON). Null without checks.
          type: str
          sample: L7OKC
        check_code:
          description: HTTP status that the last check got, if it got one.
          type: int
          sample: 404
        check_description:
          description: The result of the last check in words.
          type: str
          sample: Layer7 check conditionally passed
        weight:
          description: Weight at this moment.
          type: int
        active:
          description: Whether the server is an active one.
          type: bool
        backup:
          description: Whether the server is a backup.
          type: bool
        sessions:
          description: Sessions at this moment.
          type: int
        requests:
          description: Requests since the start, as for the backend.
          type: int
        downtime:
          description: Seconds for which the server was down since the start. Null without checks.
          type: int
        last_change:
          description: Seconds since the last change between up and down.
          type: int
frontends:
  description: The frontends, and those of C(listen) sections.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the frontend.
      type: str
    status:
      description: For example V(OPEN).
      type: str
    sessions:
      description: Sessions at this moment.
      type: int
    requests:
      description: Requests since the start; sessions for a frontend in TCP mode.
      type: int
reason:
  description: Why the request failed.
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._haproxy.statistics import overview, read, spec

SPEC = spec(backend={"type": "str"})


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return dict(overview(read(params), params["backend"]), changed=False)


if __name__ == "__main__":
    run_module(execute, **SPEC)
