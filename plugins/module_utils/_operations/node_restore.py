# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns a node to the version, configuration and data of a full backup. The next call resumes a killed restore.

The server, its package and state_dir may be gone. The current data moves to PATH.dbfleet-newer-N, and earlier upgrades
can no longer be rolled back. Each of the first four states includes the earlier ones, and all members of a cluster must
reach one before the next.

prepared   checks the backup and copies it to the node while the server runs; the later states do not need directory
stopped    stops the service, and keeps it from starting, also after a reboot
replaced   puts the data, the package and the configuration in place
started    starts the service, and waits until the backup's version responds
absent     abandons a restore that has replaced nothing, or an undo before its start, and starts what that has stopped
inspected  only reads, as the states above do in check mode
predicted  returns the outlook before a restore, and reviewed returns it after one
joined     in a rebuild, gives the started member its peers' login settings
indexed    in a rebuild, waits for the member's views
rebuilt    ends the rebuild of a member that serves

directory, source and name default to those of an unfinished restore, or else to full-backup in state_dir, host and the
newest backup. The name undo stands for the server before the last restore, and undo-2 for that before the last two.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import uuid

from .. import _annotations as t  # noqa: F401
from .._backup.records import Manifest  # noqa: F401
from .._product_names import COUCHDB, INFLUXDB
from .._restore.call import Call
from .._restore.container import ContainerHost
from .._restore.host import host_for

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
    "host": {"type": "str", "required": True},  # the node's inventory name
    "source": {"type": "str"},  # the inventory name whose backups are read
    "name": {"type": "str"},
    "members": {"type": "list", "elements": "str"},  # those restored together, if they are not the backup's
    "package": {"type": "dict", "options": PACKAGE},  # installed instead of the backup's
    "product": {"type": "str", "choices": [INFLUXDB, COUCHDB]},
    "again": {"type": "bool", "default": False},  # start over even if the node is restored, or a start was tried
    "accept": {"type": "list", "elements": "str", "default": []},
    "keep_expired": {"type": "bool", "default": False},  # make a retention infinite that would delete restored data
    "drill": {"type": "bool", "default": False},  # hold what the server would send to others
    "rebuild": {"type": "bool", "default": False},  # start a CouchDB member empty; this cannot be undone
    "peers": {"type": "list", "elements": "str", "default": []},  # Erlang names on which predicted tries the cookie
    "credentials": {"type": "dict", "options": CREDENTIALS},
    "bandwidth": {"type": "float", "default": 0},  # MB per second; 0 is no limit
    "wait": {"type": "float", "default": 8},  # seconds that one call waits for the work
    "run": {"type": "str"},  # shared by the calls that follow the same work
    "timeout": {"type": "int"},  # seconds in total; replaces stall_timeout
    "stall_timeout": {"type": "int", "default": 1800},
    "reconnect_timeout": {"type": "int", "default": 300},
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def _host_of(manifest, state_dir):
    # type: (Manifest, str) -> t.Any
    if manifest["server"].get("container"):
        return ContainerHost(manifest, state_dir)
    return host_for(manifest, state_dir)


def execute(options, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Inspect the node, or start or follow the work. The controller handles the timeouts."""
    call = Call(dict(options, run=options["run"] or uuid.uuid4().hex), _host_of)
    if options["state"] in ("predicted", "reviewed"):
        return call.outlook(check_mode)
    if check_mode or options["state"] == "inspected":
        return dict(call.inspect())
    return call.follow()
