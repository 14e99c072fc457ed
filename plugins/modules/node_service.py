#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_service
short_description: (internal) Compare a service before and after a version change
version_added: 0.2.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Observes what clients and peers depend on, which is settings, listening addresses, TLS, access without credentials, administrators,
    logins and background work. Secret values are never returned.
  - For InfluxDB 0.10 and later, CouchDB and Cloudant Local, it also sends the same few reads before and after the change.
  - For a server in a container, it also observes the container's settings, the addresses that the host publishes, whether the API
    answers there and under the container's names, and the health check.
  - A difference does not fail the task. Check RV(objection) and RV(findings).
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node.service
  - dbfleet.upgrade.node.api
  - dbfleet.upgrade.influxdb.token
  - dbfleet.upgrade.node.timeout
attributes:
  check_mode:
    support: full
    description: Observes the service, and does not write the baseline.
options:
  state:
    description:
      - V(surveyed) only returns RV(usage), and RV(findings) for what any restart would break.
      - V(predicted) returns findings for what would change with O(target).
      - V(recorded) saves the baseline in O(backup_dir). The baseline of a restart that was never verified is kept.
      - V(reopened) marks the baseline as unverified again, before another restart. The service need not respond.
      - V(compared) compares the service with the baseline.
    type: str
    choices: [surveyed, predicted, recorded, reopened, compared]
    required: true
  product:
    description:
      - V(influxdb_data) and V(influxdb_meta) are the nodes of a cluster. For V(haproxy), O(url) is the statistics page.
      - V(other) observes only the listeners, and whether O(url) needs credentials.
    type: str
    choices: [cloudant, couchdb, haproxy, influxdb, influxdb2, influxdb_data, influxdb_join, influxdb_meta, other]
    default: other
  program:
    description: The server's binary. For InfluxDB its path, otherwise its name is enough.
    type: str
    required: true
  config:
    description: The server's configuration file, or for Cloudant Local and CouchDB its directory.
    type: path
  url:
    description: The server's HTTP API as seen from the node itself. Proxies are not used. Optional for V(haproxy) and V(other).
    type: str
  validate_certs:
    description: For HTTPS to Cloudant Local or CouchDB, whether to verify the certificate.
    type: bool
    default: true
  ca_path:
    description: For HTTPS to Cloudant Local, CouchDB or HAProxy, a PEM file of CA certificates on the node. Defaults to the system's.
    type: path
  backup_dir:
    description: The directory of the change, C(backup/ID) below the state directory. Required for a baseline.
    type: path
  target:
    description: The version that is to run. Required with O(state=predicted).
    type: dict
    suboptions:
      version:
        description: Its number.
        type: str
      package:
        description: Its package file on the node, which is temporarily unpacked beside the file.
        type: path
      config:
        description: The staged file that will replace O(config), if any.
        type: path
      defaults:
        description: For CouchDB, the text of its C(default.ini), in place of O(target.package). A rollback reads it from O(backup_dir).
        type: str
  keep_answers:
    description: With O(state=recorded), keep the reads of the earlier baseline, because the change returns to the data of that time.
    type: bool
    default: false
  only_container:
    description: With O(state=recorded), observe only the server's container again, and keep the rest of the earlier baseline.
    type: bool
    default: false
    version_added: 0.4.0
  restarted:
    description:
      - With O(state=compared), the server was restarted, so a missing baseline is an RV(objection).
      - Not needed after a swap, which leaves its own record in O(backup_dir).
    type: bool
    default: false
  mixed_versions:
    description: For a data node, whether its peers run another version. A failed read of their shards is then only in RV(not_checked).
    type: bool
    default: false
  announced:
    description: The differences that findings have named, each with C(kind), C(name), and optionally the value C(after).
    type: list
    elements: dict
    default: []
  clients:
    description: Also read how clients use the service, from its counters and the end of its request log.
    type: dict
    suboptions:
      period:
        description: How many seconds to look back.
        type: int
        required: true
      earlier:
        description: An earlier RV(usage). Counters of writes that have risen since are watched, to find steady writers.
        type: dict
      read_time:
        description: The most seconds for reading the log with O(state=surveyed) or O(state=predicted). Three if omitted.
        type: int
      upgrade_dir:
        description: For a rollback, the O(backup_dir) of the upgrade. RV(usage) then has the clients from before that upgrade.
        type: path
  accept:
    description: The ids of the findings that are accepted, as in C(fleet_accept).
    type: raw
    default: []
"""

EXAMPLES = r"""
- name: Record the service before a restart
  dbfleet.upgrade.node_service:
    state: recorded
    product: influxdb
    service: influxdb
    program: /usr/bin/influxd
    config: /etc/influxdb/influxdb.conf
    url: http://127.0.0.1:8086
    backup_dir: /var/lib/dbfleet/backup/restart
"""

RETURN = r"""
findings:
  description: The findings for the predicted differences, or for the unexpected ones.
  returned: unless O(state=recorded)
  type: list
  elements: dict
announced:
  description: O(announced) and the predicted differences. Pass it on with O(state=recorded).
  returned: with O(state=predicted)
  type: list
  elements: dict
javascript:
  description: Names the design documents with JavaScript in C(views), and in other C(functions). A text is empty if there are none.
  returned: for CouchDB with O(state=predicted) and O(clients), if all design documents could be read
  type: dict
usage:
  description: The C(uses) by clients, their C(sources), and the C(gaps) in those. Empty without O(clients).
  returned: with O(state=surveyed) or O(state=predicted)
  type: dict
clients:
  description: The C(problems) of clients that were served before, and C(notes) on the others. They never cause an RV(objection).
  returned: with O(state=compared) and O(clients)
  type: dict
objection:
  description: Why the service is not verified, and what to do. Empty if it is verified.
  returned: with O(state=compared)
  type: str
change_subjects:
  description: For each of RV(changes), the key by which a saved plan knows it.
  returned: with RV(changes)
  type: list
  elements: str
  version_added: 0.6.0
changes:
  description: Each difference with C(kind), C(text) and C(status), which is V(announced), V(accepted), V(edited) or V(unexpected).
  returned: with O(state=compared)
  type: list
  elements: dict
compared:
  description: The kinds that were observed both times.
  returned: with O(state=compared)
  type: list
  elements: str
not_compared:
  description: What could not be observed.
  returned: with O(state=compared)
  type: list
  elements: str
awaiting_run:
  description: Those of RV(not_checked) that the next run of a task will settle.
  returned: with O(state=compared), if there is a baseline
  type: list
  elements: str
not_checked:
  description: A sentence for each single item whose state is unknown. These never cause an RV(objection).
  returned: with O(state=compared)
  type: list
  elements: str
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_service import SPEC, execute
from ..module_utils._operations.products import couchdb, influxdb  # noqa: F401  # pylint: disable=unused-import

if __name__ == "__main__":
    run_module(execute, **SPEC)
