# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A temporary InfluxDB of the restored version, whose API changes a copy of the metadata before the real start.

It has no shards and no retention check, and listens on a free loopback port. 1.x runs without authentication there.
For 2.x, influxd recovery adds a token to the copy, which is deleted afterwards.

2.x scrapes whatever its settings say, and resumes the runs of tasks that a backup has caught. So the server gets a network
of its own. On a host that cannot create one, only its HTTP requests are kept from leaving.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import functools
import os
import pwd

from .... import _annotations as t  # noqa: F401
from ...._container.placeholder import HeldContainer
from ...._couchdb.backup.trial_server import IsolatedLauncher, can_isolate
from ...._errors import FleetError
from ...._host import files
from ...._host.command import PATH
from ...._host.job import finish
from ...._host.store import make_dir
from ...._http.ready import STARTING
from ...._influxdb.server import rehearsal
from ...._influxdb.trial import raw_request
from ...._influxdb.trial.server import ISOLATED, NEVER, OWN_PATHS
from ...._influxdb.v2 import queues, settings, store, translation
from ...._runtime.container import network_of
from ...._runtime.host import Launcher, Limits
from ...._runtime.launcher import ImageLauncher
from ...._stdlib import HTTPConnection
from ...server_files import (
    ServerFiles,  # noqa: F401
    container_description,
)

PROGRAM = "/usr/bin/influxd"
WAIT_SECONDS = 120
LIFETIME = Limits(seconds=600, memory=0)
NOWHERE = "http://127.0.0.1:0"
"""Nothing can listen on port 0."""
WITHOUT_REQUESTS = {"HTTP_PROXY": NOWHERE, "HTTPS_PROXY": NOWHERE}


def _launcher_for(server_files, metadata, workspace):
    # type: (ServerFiles, str, str) -> t.Any
    """Return the launcher of the restored version, once that is installed."""
    server = server_files.manifest["server"]
    if not server_files.is_container:
        uid = os.stat(metadata).st_uid
        launcher_class = IsolatedLauncher if can_isolate() else Launcher
        return launcher_class(server.get("binary") or PROGRAM, pwd.getpwuid(uid).pw_name, None)
    container = HeldContainer(server["container"]["selection"])
    container.model = container_description(workspace)
    image = {"id": container.model["image"]["Id"], "account": container.model["invocation"]["account"]}
    return ImageLauncher(container, image, has_network=False)


def active_users(stored):
    # type: (store.Store) -> dict[str, dict[str, t.Any]]
    return {key: user for key, user in stored.each(store.USERS) if user.get("status") != "inactive"}


def token_owner(stored):
    # type: (store.Store) -> dict[str, str]
    """Return the names of a user and an organization for a new operator token, or {}.

    The oldest token is usually the setup's. A token reaches buckets by InfluxQL only in its own organization.
    """
    users = active_users(stored)
    organizations = stored.records(store.ORGANIZATIONS)
    if not users or not organizations:
        return {}
    owners = [(token.get("userID", ""), token.get("orgID", "")) for _key, token in stored.each(store.TOKENS)]
    existing = [
        (user, organization) for user, organization in owners if user in users and organization in organizations
    ]
    user, organization = existing[0] if existing else (min(users), min(organizations))
    return {"user": users[user]["name"], "organization": organizations[organization]["name"]}


class Server(rehearsal.Sandbox):
    """The temporary server of 1.x. It runs as the owner of the file metadata. workspace: the restore's."""

    def __init__(self, server_files, metadata, workspace):
        # type: (ServerFiles, str, str) -> None
        super(Server, self).__init__("", "", launcher=_launcher_for(server_files, metadata, workspace))
        self._originals = {}  # type: dict[str, str]
        self.headers = {}  # type: dict[str, str]
        """Those that a request needs, while the server serves."""

    def take(self, path):
        # type: (str) -> str
        """Give the server a copy of a metadata file, and return its path."""
        return self._copy(path, os.path.join(self._own_directory("META"), "meta.db"))

    def _copy(self, path, copy):
        # type: (str, str) -> str
        files.replace_file(path, copy, self._owner.uid, self._owner.gid, 0o600)
        self._originals[copy] = path
        return copy

    def put_back(self):
        # type: () -> None
        """Replace each file that the server has taken with its changed copy."""
        for copy, path in sorted(self._originals.items()):
            owner = files.ownership(path)
            files.replace_file(copy, path, owner["uid"], owner["gid"], owner["mode"])
            files.sync_path(os.path.dirname(path))

    def _own_directory(self, name):
        # type: (str) -> str
        directory = os.path.join(self.directory, name)
        make_dir(directory)
        os.lchown(directory, self._owner.uid, self._owner.gid)
        return directory

    @contextlib.contextmanager
    def serving(self):
        # type: () -> t.Iterator[t.Callable[..., t.Any]]
        """Start the server, yield a function that sends a request to it, and stop it afterwards."""
        self._begin()
        if not self.wait(WAIT_SECONDS):
            raise FleetError("The temporary server made no progress for {0} seconds".format(WAIT_SECONDS))
        send = functools.partial(raw_request.send_through, self._connect, self.address)
        yield send
        self._tidy(send)
        self.process.terminate()
        if finish(self.process, WAIT_SECONDS) is None:
            raise FleetError("The temporary server did not stop")

    def _begin(self):
        # type: () -> None
        with self._launcher.handed_over(self.directory) as home:
            environ = dict(rehearsal.isolating_environment(home), PATH=PATH, HOME=home)
            environ["INFLUXDB_SHARD_PRECREATION_ENABLED"] = "false"
            self.launch(["-config", os.devnull], environ, LIFETIME)

    def _tidy(self, send):
        # type: (t.Callable[..., t.Any]) -> None
        """Remove what _begin() has added to the metadata."""

    def _connect(self):
        # type: () -> HTTPConnection
        connection = HTTPConnection(self.address, timeout=WAIT_SECONDS)
        if not isinstance(self._launcher, (ImageLauncher, IsolatedLauncher)):
            return connection
        with network_of(self.process.pid):
            connection.connect()
        return connection


class Server2(Server):
    """The temporary server of 2.x."""

    is_up = listens = rehearsal.V2_ADDRESS

    def __init__(self, server_files, metadata, workspace):
        # type: (ServerFiles, str, str) -> None
        super(Server2, self).__init__(server_files, metadata, workspace)
        self._bolt = os.path.join(self.directory, OWN_PATHS["bolt-path"])
        self._sqlite = os.path.join(self.directory, "influxd.sqlite")
        self._token_id = ""

    def _is_starting(self, timeout):
        # type: (int) -> bool
        response = raw_request.send_through(self._connect, self.address, "GET", "/ping")
        return bool(response.status == STARTING)

    def take(self, path):
        # type: (str) -> str
        return self._copy(path, self._bolt)

    def take_sqlite(self, path):
        # type: (str) -> str
        """Like take(), for the SQLite file."""
        self._copy(path, self._sqlite)
        # Its queues are empty, so it has nothing to replicate.
        data_dir = os.path.join(self._own_directory(OWN_PATHS["engine-path"]), "data")
        self._own_directory(data_dir)
        queues.align({"bolt": self._bolt, "data": data_dir}, self._sqlite, lambda _note: None)
        return self._sqlite

    def _begin(self):
        # type: () -> None
        with self._launcher.handed_over(self.directory) as home:
            token = self._add_token(self._bolt, home)
            environ = _environment_of_2x(home)
            if os.path.exists(self._sqlite):
                environ[settings.variable("sqlite-path")] = os.path.realpath(self._sqlite)
            self.launch([], environ, LIFETIME)
        self._token_id = token["id"]
        self.headers = {"Authorization": "Token " + token["token"], "Content-Type": "application/json"}

    def _tidy(self, send):
        # type: (t.Callable[..., t.Any]) -> None
        send("DELETE", "/api/v2/authorizations/" + self._token_id, headers=self.headers)

    def _add_token(self, copy, home):
        # type: (str, str) -> dict[str, t.Any]
        """Create an operator token in the copy, and return its record."""
        before = store.Store(copy)
        owner = token_owner(before)
        if not owner:
            raise FleetError("The backup has no active user, who could change a bucket")
        arguments = ["recovery", "auth", "create-operator", "--bolt-path", os.path.join(home, OWN_PATHS["bolt-path"])]
        arguments += ["--org=" + owner["organization"], "--username=" + owner["user"]]
        self.launch(arguments, {"PATH": PATH, "HOME": home, settings.CONFIG_PATH: home}, LIFETIME)
        code = finish(self.process, WAIT_SECONDS)
        known = before.records(store.TOKENS)
        added = [record for key, record in store.Store(copy).each(store.TOKENS) if key not in known]
        if code != 0 or not added:  # its output lists tokens
            raise FleetError("influxd recovery auth create-operator has created no token (exit code {0})".format(code))
        return added[0]


def _environment_of_2x(home):
    # type: (str) -> dict[str, str]
    environ = {settings.variable(key): value for key, value in ISOLATED.items()}
    for key in NEVER:
        environ[settings.variable(key)] = translation.NEVER
    for key, name in OWN_PATHS.items():
        environ[settings.variable(key)] = os.path.join(home, name)
    environ[settings.variable("use-hashed-tokens")] = "false"  # the service's own setting must decide that
    environ[settings.CONFIG_PATH] = home
    environ.update(WITHOUT_REQUESTS)
    return dict(environ, PATH=PATH, HOME=home, TMPDIR=home)
