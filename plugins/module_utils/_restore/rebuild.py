# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes a CouchDB member through the node's part of a rebuild. Up to the start, that is a restore without data.

states.py lists the states that follow. The member starts in maintenance mode, and closed to clients
(_couchdb/config/shared_settings.py): the flag is in its files before the service can start.

Until the last state, the restore counts as unfinished, so the other playbooks refuse the node. There is no return and
no undo: its former files may have purged documents and revoked rights.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._couchdb.api.api import api_version, url_path
from .._couchdb.api.client import connect_locally
from .._couchdb.backup import view_builds
from .._couchdb.config import ini, shared_settings
from .._errors import FleetError, name_list
from .._host import files
from .._host.job import monotonic
from .._host.paths import os_path
from .._version_rules.couchdb import READS_BOTH
from . import member_files, states
from .outlook.server_files import BackupFiles
from .restore import Restore
from .serving import landmarks, running_server
from .states import INDEXED, JOINED, REBUILD_STATES, STARTED, STARTING

try:
    from typing import Any, Dict, Sequence  # noqa: F401 (read by type comments)

    from .._backup.meter import Meter  # noqa: F401
    from .._couchdb.config.shared_settings import Settings  # noqa: F401
    from .host import Host  # noqa: F401
    from .record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

REQUEST_SECONDS = 60
LOCAL = "_local"
VIEWS_UNBUILT = "views-unbuilt"
UNBUILT = (
    "The member has not built the views of {0}, or they could not be checked. Queries with update=false can miss rows"
)


class Rebuild(Restore):
    """credentials: the username and password of an administrator of the peers."""

    subject = "rebuild"

    def __init__(self, backup, record, host, meter, credentials, accept):
        # type: (Dict[str, Any], Record, Host, Meter, Dict[str, Any], Sequence[str]) -> None
        super(Rebuild, self).__init__(backup, record, host, meter)
        if not credentials.get("username") or not credentials.get("password"):
            raise FleetError("A rebuild needs an administrator", remedy="set credentials", reason="credentials")
        self._credentials = credentials
        self._accept = accept
        self._version = api_version(self.manifest)
        self._is_closed = False

    def reach(self, state):
        # type: (str) -> None
        if state not in REBUILD_STATES:
            super(Rebuild, self).reach(state)
            return
        if not self.record.has(STARTING) or not self.host.current()["running"]:
            raise FleetError("The member is not running", remedy="repeat the rebuild", reason="start")
        if state == JOINED:
            self._take_shared_settings()
        elif state == INDEXED:
            self._await_views()
        else:
            self._conclude()

    def _can_return(self):
        # type: () -> bool
        return False

    def _keep_package(self, former):
        # type: (Dict[str, Any]) -> str
        return ""

    def _has_lost_data(self):
        # type: () -> bool
        """Return whether the configuration was removed during an interruption. The peers have the data."""
        if not states.awaits_start(self.record):
            return False
        expected = member_files.editable(self._backup_files())
        return not all(map(os.path.isfile, expected)) or super(Rebuild, self)._has_lost_data()

    # Up to the start

    def _configure_service(self):
        # type: () -> None
        self._close()
        super(Rebuild, self)._configure_service()

    def _close(self):
        # type: () -> None
        """Let the next start be in maintenance mode, and admit only the run's administrator."""
        login = self._credentials
        changes = shared_settings.closing(self._configured(), login["username"], login["password"])
        changes.update(shared_settings.FLAGS)
        self._write(changes)
        self._is_closed = True

    def _start_placed(self):
        # type: () -> None
        if not self._is_closed and not self.host.current()["running"]:  # an earlier run may have opened it
            self._close()
        self._start_replaced()

    # The files and the running server

    def _backup_files(self):
        # type: () -> BackupFiles
        return BackupFiles(self.manifest, self.record.workspace)

    def _configured(self):
        # type: () -> Settings
        return member_files.settings(member_files.placed(self._backup_files()))

    def _write(self, changes):
        # type: (Dict[Any, Any]) -> None
        files_in_place = member_files.placed(self._backup_files())
        shared_settings.write(member_files.editable(files_in_place), changes)

    def _client(self):
        # type: () -> Any
        probe = self.host.node.old_probe
        params = {"host": probe.host, "port": probe.port, "timeout": REQUEST_SECONDS}
        params.update(ssl=False, validate_certs=True, ca_path=None)
        params.update(username=self._credentials["username"], password=self._credentials["password"])
        return connect_locally(params)

    # After the start

    def _take_shared_settings(self):
        # type: () -> None
        """Read the peers' settings over the Erlang connections, so that no secret passes the controller."""
        self._show("taking the peers' login settings")
        client = self._client()
        names = [name for name in client.membership()["cluster_nodes"] if name != self.manifest["server"]["node"]]
        if not names:
            raise FleetError("The member does not know its peers yet", remedy="run again", reason="member-down")
        peers = [_settings_of(client, name) for name in names]
        wanted = shared_settings.of_peers(peers, self._version)
        self._require_readable(wanted)

        running = _settings_of(client, LOCAL)
        changes = shared_settings.changes_to(wanted, running)
        configured = self._configured()
        for name, value in running.items():  # the host's files lack what a container's image sets
            configured.setdefault(name, value)
        self._write(shared_settings.changes_to(wanted, configured))
        if any(name in changes for name in shared_settings.READ_AT_START):
            self._write(shared_settings.FLAGS)
            self.host.stop()
            self._start_replaced()
        else:
            # The login requirement goes last, because the peers may have another in its place.
            for name in sorted(changes, key=lambda name: name == shared_settings.LOGIN_REQUIRED):
                client.set_config(LOCAL, name[0], name[1], changes[name], persist=False)

        in_backup = member_files.settings(self._backup_files())
        self.record.save(
            taken=[ini.label(name) for name in sorted(shared_settings.changes_to(self._configured(), in_backup))],
            differing=[ini.label(name) for name in shared_settings.other_differences(peers, running)],
        )

    def _require_readable(self, wanted):
        # type: (Settings) -> None
        admins = shared_settings.admins_with_new_hash(wanted)
        if admins and not READS_BOTH.applies_to(self._version):
            problem = "CouchDB {0} cannot read the peers' password hashes of {1}"
            remedy = "set those passwords again on the peers, with pbkdf2_prf = sha, and run again"
            raise FleetError(
                problem.format(self.manifest["version"], name_list(admins)), remedy=remedy, reason="config"
            )

    def _view_builds(self):
        # type: () -> view_builds.ViewBuilds
        directories = view_builds.index_dirs(map(os_path, self.manifest["data"].values()))
        return view_builds.ViewBuilds(self._client(), self.manifest["server"]["node"], directories, self.meter)

    def _await_views(self):
        # type: () -> None
        self.record.save(unbuilt=self._view_builds().wait(monotonic, self.host.node.sleep))

    def _build_remaining_views(self):
        # type: () -> None
        """Build the views that the indexer has left. Only a member that serves can be made to."""
        if not self.record.fields.get("unbuilt"):
            return
        unbuilt = self._view_builds().build(self.record["unbuilt"], monotonic, self.host.node.sleep)
        self.record.save(unbuilt=unbuilt)
        if unbuilt and VIEWS_UNBUILT not in self._accept:
            remedy = "fix the cause in the member's log, or add {0} to fleet_accept".format(VIEWS_UNBUILT)
            raise FleetError(UNBUILT.format(name_list(unbuilt)), remedy=remedy, reason="behind")

    def _conclude(self):
        # type: () -> None
        record = self.record
        if not record.has(STARTED):
            self._require_in_service()
            self._build_remaining_views()
            self._remove_flags()
            if record["taken"]:
                record.note(
                    "These settings now have the peers' values, not the backup's: " + name_list(record["taken"])
                )
            if record["differing"]:
                record.note("These settings of the backup differ from the peers': " + name_list(record["differing"]))
            if record.fields.get("unbuilt"):
                record.note(UNBUILT.format(name_list(record["unbuilt"])))
            process = running_server(self.host)
            record.add(STARTED, downtime=None, process=process, landmarks=landmarks(record))
        self._finish()

    def _require_in_service(self):
        # type: () -> None
        status = self._client().up()["status"]
        if status != "ok" or not states.has_joined(self.record):
            problem = "The member has not been returned to service: /_up reports {0}".format(status)
            raise FleetError(problem, remedy="repeat the rebuild", reason="in-maintenance")

    def _remove_flags(self):
        # type: () -> None
        self._write(dict.fromkeys(shared_settings.FLAGS))
        section, key = shared_settings.REBUILDING
        self._client().set_config(LOCAL, section, key, None, persist=False)
        # An interrupted upgrade's copy of a file that is gone.
        files.remove_file(os.path.join(os_path(self.record.state_dir), "maintenance_flag.json"))


def _settings_of(client, node):
    # type: (Any, str) -> Settings
    return shared_settings.flattened(client.request("GET", url_path("_node", node, "_config")))
