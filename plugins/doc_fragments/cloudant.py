# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options of the modules for Cloudant Local and Apache CouchDB."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  port:
    description: Port of the clustered HTTP interface.
    type: int
    default: 5984
  ssl:
    description: Whether the nodes use HTTPS, usually on port 6984.
    type: bool
    default: false
  username:
    description:
      - A server administrator. CouchDB 3 requires one to list members, configuration and databases.
      - The version and C(/_up) are requested without credentials, unless the server requires them (C(require_valid_user)).
    type: str
    aliases: [login_user, login_username]
  password:
    description: Password of O(username). It is sent in a header or a body, never as a part of the URL.
    type: str
    aliases: [login_password]
  auth:
    description:
      - How to log in.
      - With V(cookie) the password is sent once to C(/_session), and again only when the cookie has expired. Through a load balancer it
        needs the same secret and the same hash of the password on all nodes.
    type: str
    choices: [basic, cookie]
    default: basic
  timeout:
    description: Connection and read timeout in seconds.
    type: int
    default: 30
  retries:
    description:
      - Retries of a read, half a second apart, after a connection error or a transient
        status (409, 500, 502, 503 or 504). CouchDB can return 409 while it opens a shard.
      - These retries do not apply to writes and timeouts.
    type: int
    default: 2
"""

    # Ansible takes no fragment without options.
    CLIENT = r"""
options: {}
requirements:
  - requests >= 2.20.0 (Python library), on the host on which the module runs
notes:
  - >-
    A failure returns RV(ignore:reason), for use in conditions.
    V(credentials) means that the user or password is wrong or not an administrator's;
    V(tls) that the certificate is not trusted, has expired or belongs to another name;
    V(unreachable) that the server does not respond in time;
    V(node-down) that the responding node is not connected to the requested one;
    V(not-found) that there is no such node or database;
    V(library) that a Python library is missing;
    V(server) that the response is another error or cannot be parsed.
"""

    HOST = r"""
options:
  host:
    description:
      - Name or address of a node, as seen from the host on which the module runs.
      - Do not use a load balancer, which may send each request to a different node.
    type: str
    aliases: [hostname, login_host]
    default: localhost
"""

    SERVER = r"""
options:
  host:
    description: Name or address of a node or load balancer, as seen from the host that runs the module.
    type: str
    aliases: [hostname, login_host]
    default: localhost
"""

    NODES = r"""
options:
  nodes:
    description: The address of every member of the cluster, each as C(HOST), C(HOST:PORT) or a dictionary.
    type: list
    elements: raw
    required: true
    suboptions:
      host:
        description: Name or address of the node itself, not of a load balancer.
        type: str
        required: true
      port:
        description: Clustered HTTP port. Defaults to O(port).
        type: int
      name:
        description: Erlang name, used if it cannot be detected, as before CouchDB 2.2.
        type: str
"""

    NODE_LOCAL = r"""
options:
  node_local_port:
    description:
      - Port of the node-local HTTP interface (the C(backdoor)) before CouchDB 3.0, which exposes shard replicas.
      - By default it listens on loopback only.
    type: int
    default: 5986
"""

    PAIR = r"""
options:
  source:
    description: The old cluster, at the address of a node or of a load balancer.
    type: dict
    required: true
    suboptions: &server
      host:
        description: Name or address, as seen from the host on which the module runs.
        type: str
        aliases: [hostname, login_host]
        required: true
      port:
        description: Port of the clustered HTTP interface.
        type: int
        default: 5984
      ssl:
        description: Whether the server uses HTTPS, usually on port 6984.
        type: bool
        default: false
      validate_certs:
        description: Whether the certificate of an HTTPS server is verified.
        type: bool
        default: true
      ca_path:
        description: PEM file with the certificate authorities to trust, on the host on which the module runs.
        type: path
      username:
        description: A server administrator.
        type: str
        aliases: [login_user, login_username]
      password:
        description: The password of that user. It is never a part of a URL.
        type: str
        aliases: [login_password]
      auth:
        description: How the module logs in, with the password in every request or with a cookie.
        type: str
        choices: [basic, cookie]
        default: basic
      timeout:
        description: Connection and read timeout in seconds.
        type: int
        default: 30
      retries:
        description: Retries of a read after a broken connection or a transient error.
        type: int
        default: 2
  target:
    description: The new cluster, with the same options.
    type: dict
    required: true
    suboptions: *server
  database:
    description: Name of the database, as it is, such as C(metrics/east+west). Either this or O(databases) is required.
    type: str
  target_database:
    description: Its name in O(target); O(database) if not given.
    type: str
  databases:
    description:
      - Names of several databases, which have the same names in O(target). RV(ignore:databases) then has what is returned for each.
      - A failed database does not stop the others. The task fails at the end, or after ten failures.
      - Where the module runs on the controller, it shows how many are done.
    type: list
    elements: str
notes:
  - Proxies, certificate bundles and C(.netrc) named by the environment are not used.
"""

    CAST = r"""
options:
  cast_path:
    description: Path of C(cast) on the node.
    type: path
    default: /opt/cloudant/bin/cast
"""

    PARALLEL = r"""
options:
  parallel:
    description: Number of O(databases) processed concurrently.
    type: int
    default: 10
"""
