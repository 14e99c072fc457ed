#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: haproxy_server
short_description: Set the administrative state of an HAProxy server
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Sets the administrative state of one server of one backend in a running HAProxy, by its statistics page or its socket.
  - The state is read before, and again afterwards.
  - Works with HAProxy 1.5 and later.
extends_documentation_fragment:
  - dbfleet.upgrade.haproxy
  - dbfleet.upgrade.requests
attributes:
  check_mode:
    support: full
    description: Predicts the change, and checks that the page or socket allows it.
options:
  state:
    description:
      - V(ready) sends requests to the server while its health checks pass.
      - V(drain) sends only sticky sessions, and keeps checking.
      - V(maint) stops requests and health checks.
    type: str
    choices: [ready, drain, maint]
    required: true
  backend:
    description: Name of the backend, or C(listen) section, that has the server.
    type: str
    required: true
  server:
    description:
      - Possible names of the server. The first may be its address, which takes precedence if HAProxy shows addresses. Exactly one server
        must match.
    type: list
    elements: str
    required: true
  force:
    description: Whether to take out the last of several servers that gets requests. Otherwise the module fails.
    type: bool
    default: false
    version_added: 0.8.0
  wait:
    description:
      - Seconds to wait for the effect. A server that is V(ready) has to be up by then, or the module fails.
      - With V(drain) and V(maint), it waits until no session is left. RV(server) has the number remaining at the timeout.
    type: int
    default: 0
notes:
  - The page needs C(stats admin), and the socket C(level admin).
  - On the page, a server that is C(DOWN) or C(NOLB) looks the same whether it is drained or not. Its state is set in any case, and that
    counts as a change. The socket shows the state from HAProxy 1.6.
  - HAProxy forgets the state with a reload, unless it has a C(server-state-file). With C(nbproc), each process has its own state.
seealso:
  - module: dbfleet.upgrade.haproxy_info
"""

EXAMPLES = r"""
- name: Drain a server and wait for its sessions to end
  dbfleet.upgrade.haproxy_server:
    url: http://lb1:8404/_haproxy_stats
    username: haproxy_stat
    password: "{{ lookup('ansible.builtin.env', 'HAPROXY_PASSWORD') }}"
    backend: influxdb
    server: data1
    state: drain
    wait: 60
  delegate_to: localhost

- name: Return the server to rotation
  dbfleet.upgrade.haproxy_server:
    socket: /run/haproxy/admin.sock
    backend: influxdb
    server: data1
    state: ready
    wait: 60
"""

RETURN = r"""
former:
  description: The previous state, or null if HAProxy does not show it.
  returned: success
  type: str
  sample: ready
server:
  description: The server as it is now, as M(dbfleet.upgrade.haproxy_info) shows it.
  returned: success
  type: dict
  sample: {name: data1, status: DRAIN, out: true, up: false, sessions: 0}
others_up:
  description: Names of the other servers of the backend that are up.
  returned: success
  type: list
  elements: str
  sample: [data2]
reason:
  description:
    - V(denied), the page or socket allows no changes; V(refused), HAProxy did not do it; V(state), it did, and shows another state, as for
      a server that tracks another; V(down), the server did not come up in time.
    - V(match), no single server has one of the names; V(outage), see O(force).
    - V(backend), V(credentials), V(tls), V(library), V(unreachable) or V(server), as for M(dbfleet.upgrade.haproxy_info).
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._haproxy.server import STATES, ensure
from ..module_utils._haproxy.statistics import spec

SPEC = spec(
    state={"type": "str", "choices": list(STATES), "required": True},
    backend={"type": "str", "required": True},
    server={"type": "list", "elements": "str", "required": True},
    force={"type": "bool", "default": False},
    wait={"type": "int", "default": 0},
)


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return ensure(params, check_mode, time.time, time.sleep)


if __name__ == "__main__":
    run_module(execute, **SPEC)
