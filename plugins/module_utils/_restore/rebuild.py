# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node's part in the rebuild of a CouchDB member: its procedure, and the steps that only it has.

It places the backup's package and configuration, and no data. The member starts in maintenance mode, and closed to clients
(_couchdb/config/shared_settings.py): the flag is in its files before the service can start.

Until the last state, the rebuild counts as unfinished, so the other playbooks refuse the node. There is no rollback and
no undo: its former files may have purged documents and revoked rights.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._backup.job import bounded
from .._backup.records import Manifest  # noqa: F401
from .._couchdb.api.api import api_version, url_path
from .._couchdb.api.client import connect_locally
from .._couchdb.backup import view_builds
from .._couchdb.config import ini, shared_settings
from .._couchdb.config.shared_settings import Settings  # noqa: F401
from .._errors import FleetError, name_list
from .._host import files
from .._host.job import monotonic
from .._host.paths import os_path
from .._version_rules.couchdb import READS_BOTH
from . import history, old_settings, preparation, states, steps
from .procedure import (
    Procedure,
    Stage,
    Wording,
    Work,  # noqa: F401
)
from .products import couchdb_files
from .records import Files, Outlook  # noqa: F401
from .server_files import BackupFiles

REQUEST_SECONDS = 60
LOCAL = "_local"
VIEWS_UNBUILT = "views-unbuilt"
UNBUILT = (
    "The member has not built the views of {0}, or they could not be checked. Queries with update=false can miss rows"
)


def _backup_files(work):
    # type: (Work) -> BackupFiles
    return BackupFiles(work.manifest, work.record.workspace)


def _configured(work):
    # type: (Work) -> Settings
    return couchdb_files.settings(_backup_files(work).placed())


def _write(work, changes):
    # type: (Work, dict[t.Any, t.Any]) -> None
    shared_settings.write(couchdb_files.editable(_backup_files(work).placed()), changes)


def _client(work):
    # type: (Work) -> t.Any
    probe = work.host.node.old_probe
    login = work.options["credentials"]
    params = {"host": probe.host, "port": probe.port, "timeout": REQUEST_SECONDS}
    params.update(ssl=False, validate_certs=True, ca_path=None, username=login["username"], password=login["password"])
    return connect_locally(params)


# Up to the start


def check(work):
    # type: (Work) -> Files
    return preparation.check(work, also=couchdb_files.editable)


def try_cookie(work):
    # type: (Work) -> Outlook
    backup = BackupFiles(work.manifest, os_path(work.backup["path"]))
    peers = work.options["peers"]
    return bounded(lambda: couchdb_files.try_cookie(backup, peers), work.backup["directory"], preparation.CHECK_SECONDS)


def provide_copies(work):
    # type: (Work) -> None
    """Start over if the configuration was removed during an interruption. The peers have the data."""
    is_lost = False
    if work.record.is_resumed_by(work.backup) and work.record.awaits_start():
        is_lost = not all(map(os.path.isfile, couchdb_files.editable(_backup_files(work))))
    preparation.provide_copies(work, is_lost)


def close(work):
    # type: (Work) -> None
    """Let the next start be in maintenance mode, and admit only the run's administrator."""
    login = work.options["credentials"]
    changes = shared_settings.closing(_configured(work), login["username"], login["password"])
    changes.update(shared_settings.FLAGS)
    _write(work, changes)


def close_again(work):
    # type: (Work) -> None
    """An earlier run may have opened the member before it stopped."""
    if not work.host.current()["running"]:
        close(work)


def start_member(work):
    # type: (Work) -> None
    work.start_server(work.host.node.probe)


# After the start


def require_running(work):
    # type: (Work) -> None
    if not work.record.has(states.STARTING) or not work.host.current()["running"]:
        raise FleetError("The member is not running", remedy="repeat the rebuild", reason="start")


def take_shared_settings(work):
    # type: (Work) -> None
    """Read the peers' settings over the Erlang connections, so that no secret passes the controller."""
    work.show("taking the peers' login settings")
    client = _client(work)
    names = [name for name in client.membership()["cluster_nodes"] if name != work.manifest["server"]["node"]]
    if not names:
        raise FleetError("The member does not know its peers yet", remedy="run again", reason="member-down")
    peers = [_settings_of(client, name) for name in names]
    wanted = shared_settings.of_peers(peers, api_version(work.manifest))
    _require_readable(wanted, work.manifest)

    running = _settings_of(client, LOCAL)
    changes = shared_settings.changes_to(wanted, running)
    configured = _configured(work)
    for name, value in running.items():  # the host's files lack what a container's image sets
        configured.setdefault(name, value)
    _write(work, shared_settings.changes_to(wanted, configured))
    if any(name in changes for name in shared_settings.READ_AT_START):
        _write(work, shared_settings.FLAGS)
        work.host.stop()
        start_member(work)
    else:
        # The login requirement goes last, because the peers may have another in its place.
        for section, key in sorted(changes, key=lambda name: name == shared_settings.LOGIN_REQUIRED):
            client.set_config(LOCAL, section, key, changes[section, key], persist=False)

    taken = shared_settings.changes_to(_configured(work), couchdb_files.settings(_backup_files(work)))
    differing = shared_settings.other_differences(peers, running)
    work.record.save({"taken": list(map(ini.label, sorted(taken))), "differing": list(map(ini.label, differing))})


def _settings_of(client, node):
    # type: (t.Any, str) -> Settings
    return shared_settings.flattened(client.request("GET", url_path("_node", node, "_config")))


def _require_readable(wanted, manifest):
    # type: (Settings, Manifest) -> None
    admins = shared_settings.admins_with_new_hash(wanted)
    if admins and not READS_BOTH.applies_to(api_version(manifest)):
        problem = "CouchDB {0} cannot read the peers' password hashes of {1}"
        remedy = "set those passwords again on the peers, with pbkdf2_prf = sha, and run again"
        raise FleetError(problem.format(manifest["version"], name_list(admins)), remedy=remedy, reason="config")


def _view_builds(work):
    # type: (Work) -> view_builds.ViewBuilds
    directories = view_builds.index_dirs(work.host.product.data.values())
    return view_builds.ViewBuilds(_client(work), work.manifest["server"]["node"], directories, work.meter)


def await_views(work):
    # type: (Work) -> None
    work.record.save({"unbuilt": _view_builds(work).wait(monotonic, work.host.node.sleep)})


def require_in_service(work):
    # type: (Work) -> None
    status = _client(work).up()["status"]
    if status != "ok" or "taken" not in work.record.fields:
        problem = "The member has not been returned to service: /_up reports {0}".format(status)
        raise FleetError(problem, remedy="repeat the rebuild", reason="in-maintenance")


def build_remaining_views(work):
    # type: (Work) -> None
    """Build the views that the indexer has left. Only a member that serves can be made to."""
    if not work.record.fields.get("unbuilt"):
        return
    unbuilt = _view_builds(work).build(work.record.fields["unbuilt"], monotonic, work.host.node.sleep)
    work.record.save({"unbuilt": unbuilt})
    if unbuilt and VIEWS_UNBUILT not in work.options.get("accept", ()):
        remedy = "fix the cause in the member's log, or add {0} to fleet_accept".format(VIEWS_UNBUILT)
        raise FleetError(UNBUILT.format(name_list(unbuilt)), remedy=remedy, reason="behind")


def remove_flags(work):
    # type: (Work) -> None
    _write(work, dict.fromkeys(shared_settings.FLAGS))
    section, key = shared_settings.REBUILDING
    _client(work).set_config(LOCAL, section, key, None, persist=False)
    # An interrupted upgrade's copy of a file that is gone.
    files.remove_file(os.path.join(os_path(work.record.state_dir), "maintenance_flag.json"))


def conclude(work):
    # type: (Work) -> None
    record = work.record
    if record.fields["taken"]:
        record.note("These settings now have the peers' values, not the backup's: " + name_list(record.fields["taken"]))
    if record.fields["differing"]:
        record.note("These settings of the backup differ from the peers': " + name_list(record.fields["differing"]))
    if record.fields.get("unbuilt"):
        record.note(UNBUILT.format(name_list(record.fields["unbuilt"])))
    steps.note_process(work)
    record.add(states.STARTED)


def log(work):
    # type: (Work) -> None
    detail = "rebuilt {version} from its peers, with the configuration of the backup {name}"
    history.log(work.record, detail.format(**work.manifest))


PROCEDURE = Procedure(
    wording=Wording("rebuild", replaced="former", placed="rebuilt", other_choice="choose another backup"),
    check=check,
    predict=try_cookie,
    preparation=[provide_copies],
    beginning=[steps.describe_server, steps.announce_stop, steps.choose_destinations],
    change=[
        Stage(states.STOPPED, [steps.stop_service]),
        Stage(states.SAVED, [steps.save_configuration]),
        Stage(states.SET_ASIDE, [steps.set_data_aside]),
        Stage(states.CLEARED, [steps.clear_places]),
        Stage(states.FILLED, [steps.place_copied_data]),
        Stage(states.INSTALLED, [steps.place_configuration, steps.install_package]),
        Stage(
            states.REPLACED,
            [steps.place_configuration, steps.give_owners, close, steps.adapt_service, steps.note_moved_files],
            checks=[steps.require_copied_data, old_settings.require_startable],
        ),
        Stage(states.STARTING, [steps.discard_spare_copies, steps.note_landmarks]),
        Stage(states.RUNNING, [close_again, start_member]),
    ],
    sequel={
        states.JOINED: [require_running, take_shared_settings],
        states.INDEXED: [require_running, await_views],
        states.REBUILT: [require_running, require_in_service, build_remaining_views, remove_flags, conclude],
    },
    finish=[steps.keep_undo_point, steps.end_earlier_changes, log],
    way_back=None,
)
