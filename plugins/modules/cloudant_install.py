#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: cloudant_install
short_description: (internal) Upgrade Cloudant Local on a node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Backs up the configuration, uninstalls Cloudant Local, runs the new installer and restores the configuration. The data stays in place.
    There is no rollback.
  - A database node keeps its users, cookie, uuid, quorum and secret, and starts in maintenance mode. Its other C(local.ini) settings are
    merged and missing files restored; C(default.ini) and C(default.d) are replaced. Take the node out of service first.
  - A load balancer keeps its C(haproxy.cfg) if the new HAProxy accepts it. The file that CAST generates is saved next to it.
  - After a failure or interruption, call the module with the same O(id) to resume. It waits for a call that is still running.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.cloudant.cast
options:
  kind:
    description: V(db) for a database node, V(lb) for a load balancer node. A node that is both is refused.
    type: str
    choices: [db, lb]
    required: true
  version:
    description: The Cloudant Local version that O(installer) installs.
    type: str
    required: true
  installer:
    description: The vendor's installer on the node. It is made executable.
    type: path
    required: true
  id:
    description: Name of the change. The copies of the configuration are in C(backup/ID/cloudant) below O(state_dir).
    type: str
    required: true
  state_dir:
    description:
      - Directory for the backup, the progress (C(installer.json)) and command output (C(installer.log)). Readable by root only.
  user:
    description: The user of the database server, whose processes are ended after the uninstallation.
    type: str
    default: cloudant
  timeout:
    description: Timeout in seconds for each command, and for an earlier call that is still running.
    type: int
    default: 1800
attributes:
  check_mode:
    support: full
    description: Runs the checks, and predicts C(changed) and RV(steps).
seealso:
  - module: dbfleet.upgrade.cloudant_maintenance
  - module: dbfleet.upgrade.cloudant_node_info
"""

EXAMPLES = r"""
- name: Upgrade a database node that is out of service
  dbfleet.upgrade.cloudant_install:
    kind: db
    version: 1.1.0
    installer: /root/cloudant-1.1.0-984-el6-x86_64.bin
    id: cloudant-1.0.0.5-1.1.0
  become: true

- name: Upgrade a load balancer after failover
  dbfleet.upgrade.cloudant_install:
    kind: lb
    version: 1.1.0
    installer: /root/cloudant-1.1.0-984-el6-x86_64.bin
    id: cloudant-1.0.0.5-1.1.0
  become: true
"""

RETURN = r"""
version:
  description: The installed version.
  returned: success
  type: str
  sample: 1.1.0
former:
  description: The previous version, or null if unknown.
  returned: success
  type: str
  sample: 1.0.0.5
kept:
  description: Directory of the configuration backup.
  returned: always
  type: str
  sample: /var/lib/dbfleet/backup/cloudant-1.0.0.5-1.1.0/cloudant
steps:
  description: What this call did, of V(keep), V(uninstall), V(install) and V(configure); in check mode what it would do.
  returned: always
  type: list
  elements: str
notes:
  description: Things to review.
  returned: success
  type: list
  elements: str
  sample: ["vm.args had also: +K true"]
downtime:
  description:
    - Seconds from the beginning of the uninstallation to the end of the installation, with the time between two calls.
    - Null if nothing was stopped.
  returned: success
  type: float
  sample: 12.4
stopped:
  description: Whether the server is down.
  returned: failure
  type: bool
reason:
  description:
    - V(installer), it is missing, invalid or of another version; V(package), the product is missing or newer, or both kinds are
      installed; V(name), the host name gives another Erlang name; V(credentials), a password is not hashed or the cookie is missing;
      V(config), a file is missing or invalid; V(unfinished), another change was interrupted.
    - V(copies), the backup is missing; V(command), a command failed; V(processes), processes did not exit; V(busy), another call is
      running; V(identity), CAST changed the name or cookie; V(haproxy), HAProxy rejects the configuration; V(maintenance), the node is
      not in maintenance mode; V(system), an operating system error.
  returned: failure
  type: str
"""

from ..module_utils._cloudant_local.host import Host
from ..module_utils._cloudant_local.install import ARGUMENTS, Installation
from ..module_utils._errors import run_module
from ..module_utils._typing import Any, Dict  # noqa: F401


def install(options, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Bring the Cloudant Local installation into the requested state."""
    host = Host(options["state_dir"], options["timeout"])
    return Installation(options, host).ensure(check_mode)


if __name__ == "__main__":
    run_module(install, ARGUMENTS)
