# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What couchdb_maintenance and cloudant_maintenance share."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
attributes:
  check_mode:
    support: full
    description: Runs the checks and predicts the new state, without waiting.
  diff_mode:
    support: full
    description: Status of C(/_up) and flag, before and after.
options:
  state:
    description:
      - The desired state.
      - V(disabled) sets the flag to C(false) instead of removing it, so that C(true) in an earlier ini file cannot take effect after a
        restart.
    type: str
    choices: [enabled, disabled, nolb]
    required: true
  node:
    description:
      - Erlang name of the node. Defaults to the node at O(host).
      - To set the flag through a peer, point O(host) at the peer and O(up) at the node itself.
      - Required if the name cannot be detected, as before CouchDB 2.2.
    type: str
  up:
    description: The address for C(/_up), if it differs from O(host) and O(port).
    type: dict
    suboptions:
      host:
        description: Name or address of the node.
        type: str
        required: true
      port:
        description: Its port; O(port) if not given.
        type: int
  observers:
    description: Peers that must see the node's flag, each as C(HOST), C(HOST:PORT) or a dictionary.
    type: list
    elements: raw
    default: []
    suboptions:
      host:
        description: Name or address of the member.
        type: str
        required: true
      port:
        description: Its port; O(port) if not given.
        type: int
  balancers:
    description:
      - Statistics pages of the HAProxy instances that must show the node as out of rotation, or as UP for V(disabled).
      - Out of rotation is C(NOLB), or C(DOWN) after a restart in maintenance mode.
    type: list
    elements: dict
    default: []
    suboptions:
      stats_url:
        description: URL of the statistics page (C(stats uri)).
        type: str
        required: true
      stats_user:
        description: User of the page (C(stats auth)).
        type: str
      stats_password:
        description: Password of the page.
        type: str
      backend:
        description: Name of the backend, or C(listen) section, that has the node as a server.
        type: str
        required: true
      validate_certs:
        description: Whether the certificate of an HTTPS page is verified.
        type: bool
        default: true
      ca_path:
        description: PEM file with the certificate authorities to trust for the page, on the host on which the module runs.
        type: path
  server:
    description:
      - Possible names of the node's server in O(balancers), or its address there, with an optional port.
      - Servers are matched by address if HAProxy has C(stats show-legends), and otherwise by these names or the Erlang host name.
    type: list
    elements: str
    default: []
  force:
    description:
      - Whether to take the node out of service although that causes an outage.
      - Otherwise the module fails if no other member is left to serve or to stay in the load balancers, if a shard range loses its
        last serving replica, or if it cannot read the other members' flags. A server without peers needs no O(force).
      - The shard ranges need CouchDB 3.0. With CAST, only O(balancers) are checked.
    type: bool
    default: false
    version_added: 0.8.0
  wait:
    description:
      - Seconds to wait for the effect. After that the module fails, and a node that served gets its former flag back.
      - The node is not taken out of service if a peer or balancer is unreachable, or if HAProxy only checks the TCP port.
      - With O(state=enabled), the node is first drained with V(nolb).
    type: int
    default: 60
  interval:
    description: Seconds between polls.
    type: float
    default: 1.0
notes:
  - A frozen member stalls logins while another is in maintenance mode. V(enabled) therefore refuses one, and stalled requests are
    repeated for 90 seconds.
  - Warns, also in check mode, if another member is out of service too.
  - The flag is written to the last ini file, so it survives a restart unless that file is replaced.
  - If CouchDB cannot write the file, the flag lasts until the next start and RV(persistent) is false.
  - The flag is read from memory, so one set with C(X-Couch-Persist:false) looks like a persistent one.
"""
