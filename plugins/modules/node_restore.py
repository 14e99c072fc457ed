#!/usr/bin/python

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later


from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_restore
short_description: (internal) Return a node to a full backup
version_added: 0.6.0
description:
  - Restores the version, the configuration and the data in a backup of M(dbfleet.upgrade.node_backup). The server may be down, and its
    package, its files and O(state_dir) may be gone.
  - The current data is moved to C(PATH.dbfleet-newer-N), and the current configuration is saved in C(configuration.dbfleet-newer-N)
    below O(state_dir). Earlier upgrades can no longer be rolled back.
  - Runs as a detached process. If that is killed, the next call resumes it.
  - After a failure, a single node whose server ran returns to what it had. A member of a cluster does not.
  - O(name=undo) puts back what the last restore has moved aside, through the same states. It needs no O(directory).
author:
  - dbfleet contributors (@dbfleet)
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.reconnect
attributes:
  check_mode:
    description: Checks the manifest, the sizes of the files, the package and the disk space, but no checksums of the data.
    support: full
options:
  state:
    description:
      - V(inspected) only reads. Each of the next four includes the earlier ones. Bring all members of a cluster to one before the next.
      - V(prepared) checks the backup and copies it to the node, while the server runs. The later states do not need O(directory).
      - V(stopped) keeps the service from starting, also after a reboot.
      - V(replaced) puts the data, the package and the configuration in place.
      - V(started) starts the service, and waits until the backup's version responds.
      - V(absent) abandons a restore that has replaced nothing, and starts a service that it has stopped.
        An undo can be abandoned until its start.
      - V(predicted) only reads, and returns RV(outlook) before a restore. V(reviewed) returns it after one.
      - With O(rebuild), V(joined) gives the started member its peers' login settings, and V(indexed) waits for its views.
        V(rebuilt) ends the rebuild of one that serves.
    type: str
    choices: [inspected, prepared, stopped, replaced, started, absent, predicted, reviewed, joined, indexed, rebuilt]
    default: inspected
  directory:
    description: The directory of all hosts' backups. Defaults to that of an unfinished restore, or C(full-backup) below O(state_dir).
    type: path
  host:
    description: The node's inventory name.
    type: str
    required: true
  source:
    description: The inventory name whose backups are read. Defaults to that of an unfinished restore, or O(host).
    type: str
  name:
    description:
      - The backup. Defaults to that of an unfinished restore, or the newest finished one.
      - V(undo) stands for the server before the last restore, V(undo-2) for the one before the last two, and so on.
    type: str
  members:
    description: The inventory names of the machines that are restored together, if they are not those in the backup.
    type: list
    elements: str
  package:
    description: A package of the backup's version, which is installed instead of the backup's.
    type: dict
    suboptions:
      path:
        description: The file on the node. Check mode does not read it.
        type: path
        required: true
      version:
        description: Its version, with the revision.
        type: str
        required: true
  product:
    description: The product whose backup is restored. Required if the host has backups of both, unless O(name) is set.
    type: str
    choices: [influxdb, couchdb]
  again:
    description: Begin a new restore even if RV(restored) is true, or an unfinished one has tried to start the server.
    type: bool
    default: false
  accept:
    description: With the C(decision) of RV(earlier), that restore no longer counts.
      V(retention-shortened) and V(views-unbuilt) accept those findings.
    type: list
    elements: str
    default: []
  keep_expired:
    description:
      - Before the start, a policy or bucket of InfluxDB gets the replaced server's duration if that is longer. With this option,
        one that would still delete restored data becomes infinite.
      - With V(reviewed), the running server is asked to, with O(credentials).
    type: bool
    default: false
  drill:
    description: Hold what the server would send to others, before it starts. A restore that has begun with this also ends with it.
    type: bool
    default: false
  rebuild:
    description:
      - Leave out the data, and start a member of a CouchDB cluster empty and in maintenance mode. This needs O(credentials).
      - The restore stays unfinished until V(rebuilt), and cannot be undone.
    type: bool
    default: false
    version_added: 0.7.0
  peers:
    description: With O(rebuild), the Erlang names of the peers on which V(predicted) tries the backup's cookie.
    type: list
    elements: str
    default: []
    version_added: 0.7.0
  credentials:
    description: The login that V(predicted) compares with the backup, and that V(reviewed) and O(rebuild) use.
    type: dict
    suboptions:
      username:
        description: An administrator of InfluxDB 1.x or CouchDB.
        type: str
      password:
        description: That user's password.
        type: str
      token:
        description: An operator token of InfluxDB 2.
        type: str
  bandwidth:
    description: The most MB per second for reading the backup. V(0) is no limit.
    type: float
    default: 0
  wait:
    description: Seconds that one module call waits for the work.
    type: float
    default: 8
  run:
    description: An id shared by the calls that follow the same work. The action plugin sets it.
    type: str
  timeout:
    description: Seconds in total until the controller stops waiting and fails, instead of O(stall_timeout).
    type: int
  stall_timeout:
    description: Seconds without progress until the controller stops waiting and fails.
    type: int
    default: 1800
"""

EXAMPLES = r"""
- name: Restore the newest backup of a single node
  dbfleet.upgrade.node_restore:
    state: started
    directory: /mnt/backups
    host: "{{ inventory_hostname }}"
"""

RETURN = r"""
name:
  description: The chosen backup.
  returned: unless O(state=absent)
  type: str
directory:
  description: The effective O(directory).
  returned: unless O(state=absent)
  type: str
path:
  description: The backup's own directory.
  returned: unless O(state=absent)
  type: str
manifest:
  description: Its manifest.
  returned: unless O(state=absent)
  type: dict
backups:
  description: The host's finished backups of that product, oldest first.
  returned: unless O(state=absent)
  type: list
  elements: str
damaged:
  description: Why any of them is not whole, by its name.
  returned: unless the backup has been copied to the node
  type: dict
incomplete:
  description: Its unfinished ones.
  returned: unless O(state=absent)
  type: list
  elements: str
current:
  description:
    - The installed C(package) and C(version), C(running), C(serves), C(served_version), and the C(paths) that a restore replaces.
    - C(has_rollback) is whether the node has the backup of an upgrade, which a restore retires.
  returned: unless O(state=absent)
  type: dict
machine:
  description:
    - C(has_names) is whether this machine has the backup's inventory name and host name.
    - C(is_original) is whether it has written the backup, or V(null) if that is unknown.
    - Its C(host), C(hostname) and C(addresses), and the C(lost_addresses) that only the backup's machine had.
  returned: unless O(state=absent)
  type: dict
own_backup:
  description: The newest backup of O(host), if that is newer than the chosen one of O(source). Otherwise empty.
  returned: for another O(source), unless the backup has been copied to the node
  type: str
unfinished:
  description: The C(name), C(directory), C(host) and C(state) of a restore that has stopped the service and not ended. Otherwise empty.
  returned: unless O(state=absent)
  type: dict
restored:
  description: Whether the server still serves the data that a restore of this backup has put in place. Then no state changes anything.
    For an undo, whether it has been done.
  returned: unless O(state=absent)
  type: bool
earlier:
  description:
    - The C(name) and C(time) of the last finished restore, and whether it C(is_same). Empty if its data is gone.
    - Its C(condition) is V(served), V(down), V(incomplete) or V(unknown). C(decision) is the entry for O(accept).
  returned: unless O(state=absent)
  type: dict
aside:
  description: The directories with the former data and configuration.
  returned: unless O(state=absent)
  type: list
  elements: str
undo:
  description: The restores that can be undone, the last first, each with the C(name) for O(name), its C(backup) and its C(time).
  returned: unless O(state=absent)
  type: list
  elements: dict
undo_obstacle:
  description: Why a restore that began now could not be undone. Otherwise empty.
  returned: with O(state=inspected)
  type: str
notes:
  description: Further messages.
  returned: unless O(state=absent)
  type: list
  elements: str
stopped_at:
  description: The Unix time at which this restore stopped the server, or null.
  returned: success
  type: float
downtime:
  description: Seconds from the stop to the first response, or V(null) if the server was already down.
  returned: unless O(state=absent)
  type: float
bytes:
  description: The size of the backup.
  returned: unless O(state=absent)
  type: int
files:
  description:
    - C(strays) has the first few of the C(stray_count) paths that others have added to the backup. They are not restored.
    - C(expired) has the C(path) and C(time) of each certificate that the restored server would use although it has expired.
    - C(missing) has the files that the settings name, and that neither the backup nor the node has.
    - C(missing_groups) has the C(user) and C(group) of each membership of the service whose group the node lacks.
    - C(missing_users) has the owners of the data that the node lacks, and that the package does not create.
    - C(old_settings) has the C(place) of each setting that names the backup's machine. C(is_fatal) is whether it prevents the start.
  returned: in check mode, unless the restore has begun
  type: dict
seconds:
  description: The duration of this work.
  returned: unless O(state=absent)
  type: float
outlook:
  description:
    - The policies that are lengthened or lose points (C(retention)), and whether the server is a drill copy (C(hold)).
    - Before a restore also the names of the C(logins) that differ, whether the server C(opens), and what it would send (C(sending)).
      If the backup's files cannot be read, it has C(problem).
    - With O(rebuild), it has only C(cookie), which says whether each of O(peers) accepts that, or is null if it could not be tried.
  returned: with V(predicted) and V(reviewed), instead of the results above
  type: dict
finished:
  description: False only if the module is called without its action plugin.
  returned: success
  type: bool
progress:
  description: The current activity and its counters.
  returned: while RV(finished) is false
  type: dict
reason:
  description: A code such as V(directory), V(space), V(unfinished), V(altered), V(foreign), V(format), V(package), V(busy),
    V(other-server), V(settings) or V(start).
  returned: failure
  type: str
returned:
  description: Whether the node serves what it had before.
  returned: failure after the stop
  type: bool
log_tail:
  description: The last lines of the service's log or of the failed program.
  returned: failure after the stop
  type: list
  elements: str
"""

import uuid

from ..module_utils._errors import run_module
from ..module_utils._product_names import COUCHDB, INFLUXDB
from ..module_utils._restore.call import Call
from ..module_utils._restore.container import ContainerHost
from ..module_utils._restore.host import host_for
from ..module_utils._typing import Any, Dict  # noqa: F401

STATES = [
    "inspected",
    "prepared",
    "stopped",
    "replaced",
    "started",
    "absent",
    "predicted",
    "reviewed",
    "joined",
    "indexed",
    "rebuilt",
]
CREDENTIALS = {
    "username": {"type": "str"},
    "password": {"type": "str", "no_log": True},
    "token": {"type": "str", "no_log": True},
}
PACKAGE = {"path": {"type": "path", "required": True}, "version": {"type": "str", "required": True}}
ARGUMENTS = {
    "state": {"type": "str", "choices": STATES, "default": "inspected"},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "directory": {"type": "path"},
    "host": {"type": "str", "required": True},
    "source": {"type": "str"},
    "name": {"type": "str"},
    "members": {"type": "list", "elements": "str"},
    "package": {"type": "dict", "options": PACKAGE},
    "product": {"type": "str", "choices": [INFLUXDB, COUCHDB]},
    "again": {"type": "bool", "default": False},
    "accept": {"type": "list", "elements": "str", "default": []},
    "keep_expired": {"type": "bool", "default": False},
    "drill": {"type": "bool", "default": False},
    "rebuild": {"type": "bool", "default": False},
    "peers": {"type": "list", "elements": "str", "default": []},
    "credentials": {"type": "dict", "options": CREDENTIALS},
    "bandwidth": {"type": "float", "default": 0},
    "wait": {"type": "float", "default": 8},
    "run": {"type": "str"},
    "timeout": {"type": "int"},
    "stall_timeout": {"type": "int", "default": 1800},
    "reconnect_timeout": {"type": "int", "default": 300},
}


def _host_of(manifest, state_dir):
    # type: (Dict[str, Any], str) -> Any
    if manifest["server"].get("container"):
        return ContainerHost(manifest, state_dir)
    return host_for(manifest, state_dir)


def restore(options, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Inspect the node, or start or follow the work. The action plugin handles the timeouts."""
    call = Call(dict(options, run=options["run"] or uuid.uuid4().hex), _host_of)
    if options["state"] in ("predicted", "reviewed"):
        return call.outlook(check_mode)
    if check_mode or options["state"] == "inspected":
        return dict(call.inspect())
    return call.follow()


if __name__ == "__main__":
    run_module(restore, ARGUMENTS)
