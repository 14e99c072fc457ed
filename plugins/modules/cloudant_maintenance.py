#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: cloudant_maintenance
short_description: CouchDB or Cloudant Local - set maintenance mode on a node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Sets C(maintenance_mode) on one node, and waits until its C(/_up), its peers and the load balancers show the effect.
  - With V(enabled), the node's shards serve no requests and C(/_up) returns 404. Internal replication continues, and the node still
    coordinates requests sent directly to it. With V(nolb), only C(/_up) changes.
  - Let a node catch up before you set V(disabled), or it serves stale data.
  - Keep at most one node of a cluster in maintenance mode. With two of three, writes reach only one replica.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant
  - dbfleet.upgrade.cloudant.client
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.cloudant.host
  - dbfleet.upgrade.maintenance
  - dbfleet.upgrade.cloudant.cast
options:
  via:
    description:
      - V(http) uses the configuration API, and needs O(username) and O(password).
      - V(cast) uses Cloudant's command, and must run on the node as root. O(observers) then need O(node).
    type: str
    choices: [http, cast]
    default: http
  section:
    description:
      - The ini section, with O(via=http).
      - V(auto) uses the section that has the flag, or else V(couchdb). If C(/_up) does not change within five seconds, it restores the
        flag and tries the other section.
    type: str
    choices: [auto, couchdb, cloudant]
    default: auto
seealso:
  - module: dbfleet.upgrade.cloudant_cluster_info
  - module: dbfleet.upgrade.haproxy_info
"""

EXAMPLES = r"""
- name: Enable maintenance mode, and wait for a peer and the load balancer
  dbfleet.upgrade.cloudant_maintenance:
    state: enabled
    host: couchdb1.example.com
    observers: ["couchdb2.example.com:5984"]
    balancers:
      - stats_url: http://haproxy.example.com/_haproxy_stats
        stats_user: stats
        stats_password: "{{ lookup('ansible.builtin.env', 'HAPROXY_PASSWORD') }}"
        backend: couchdbs
    server: couchdb1
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost

- name: Wait until the node has caught up, or it would serve stale data
  dbfleet.upgrade.cloudant_sync:
    node: couchdb@couchdb1.example.com
    nodes:
      - {host: couchdb1.example.com, port: 5984}
      - {host: couchdb2.example.com, port: 5984}
      - {host: couchdb3.example.com, port: 5984}
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost

- name: Disable maintenance mode through a peer
  dbfleet.upgrade.cloudant_maintenance:
    state: disabled
    node: couchdb@couchdb1.example.com
    host: couchdb2.example.com
    port: 5984
    up: {host: couchdb1.example.com, port: 5984}
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost

- name: Enable maintenance mode with CAST
  dbfleet.upgrade.cloudant_maintenance:
    state: enabled
    via: cast
    cast_path: /opt/cloudant/bin/cast
  become: true
"""

RETURN = r"""
before:
  description: The previous state. Also returned on failure if it was read.
  returned: success
  type: dict
  contains:
    status:
      description: Status of C(/_up), or null if the flag was read through a peer and the node did not respond.
      type: str
    code:
      description: The HTTP status code.
      type: int
    flag:
      description: The flag in each section, null where it was not set. With O(via=cast) the output of C(cast), V(IN) or V(OUT).
      type: dict
  sample: {status: ok, code: 200, flag: {couchdb: null, cloudant: null}}
after:
  description: The new state, predicted in check mode.
  returned: success
  type: dict
  sample: {status: maintenance_mode, code: 404, flag: {couchdb: "true", cloudant: null}}
section:
  description:
    - The section in which the flag was set. If it was not touched, the one that holds the value of the state, null if none does.
    - Null with O(via=cast).
  returned: success
  type: str
  sample: couchdb
persistent:
  description: Whether the node wrote the flag to its configuration, so that it outlives a restart. True where the flag was not touched.
  returned: success
  type: bool
seen:
  description: The last observations. Also returned with the reason V(not-seen).
  returned: success
  type: dict
  contains:
    node:
      description: Status of C(/_up), or null if the node did not respond.
      type: str
    peers:
      description: Host, port, and the flag or an error, for each of O(observers).
      type: list
      elements: dict
      sample: [{host: couchdb2.example.com, port: 5984, flag: {couchdb: "true", cloudant: null}, error: null}]
    balancers:
      description: Server and status on each page of O(balancers); error where it could not be read.
      type: list
      elements: dict
      sample:
        - stats_url: http://haproxy.example.com/_haproxy_stats
          backend: couchdbs
          server: couchdb1
          status: NOLB
          check_status: L7OKC
          check_code: 404
          error: null
seconds:
  description: Seconds until the change was visible everywhere; 0 in check mode.
  returned: success
  type: float
  sample: 2.113
reason:
  description:
    - V(no-effect), C(/_up) did not change and the flag was restored; V(not-seen), O(wait) expired; V(check), HAProxy has no HTTP health
      check; V(name), the Erlang name is unknown or another node responds at O(up); V(cast), the command failed.
    - V(backend) or V(match), HAProxy has no such backend or no unique server for the node.
    - V(outage), clients would lose their service; see O(force).
    - V(address), an entry of O(observers) is malformed.
    - V(credentials), V(tls), V(library), V(unreachable), V(node-down), V(not-found) or V(server), a request failed.
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import connect
from ..module_utils._couchdb.node.maintenance import ARGUMENTS, prepare
from ..module_utils._errors import run_module
from ..module_utils._host.command import run_command

OPTIONS = dict(
    ARGUMENTS,
    via={"type": "str", "choices": ["http", "cast"], "default": "http"},
    cast_path={"type": "path", "default": "/opt/cloudant/bin/cast"},
    section={"type": "str", "choices": ["auto", "couchdb", "cloudant"], "default": "auto"},
)
SPEC = {"argument_spec": OPTIONS}


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    maintenance = prepare(params, connect, run_command, time.time, time.sleep)
    return maintenance.ensure(params["state"], check_mode, params["force"])


if __name__ == "__main__":
    run_module(execute, **SPEC)
