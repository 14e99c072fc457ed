# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes the durations of InfluxDB's policies through its API, also before the restored server has started.

A check can come seconds after the start, and the inventory's credentials may not be the backup's. So a temporary server
of the restored version makes the change, on a copy of the metadata. It has no shards and no retention check, and listens
on a free loopback port. Its copy replaces the metadata only if it has the new durations and the same logins.

1.x runs without authentication there. For 2.x, influxd recovery adds a token to the copy, which is deleted afterwards.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import functools
import json
import os
import pwd

try:
    from http.client import HTTPConnection
except ImportError:  # Python 2.7
    from httplib import HTTPConnection  # type: ignore[import-not-found, no-redef]

from ansible.module_utils.common.text.converters import to_bytes

from ..._container.placeholder import HeldContainer
from ..._errors import FleetError
from ..._host import files
from ..._host.command import PATH
from ..._host.job import finish
from ..._host.store import make_dir
from ..._http.ready import STARTING
from ..._influxdb.api.query import FORM, encode_form, parse_series, quote
from ..._influxdb.api.timestamps import BILLION
from ..._influxdb.formats import meta_file
from ..._influxdb.server import rehearsal
from ..._influxdb.trial import raw_request
from ..._influxdb.trial.server import ISOLATED, NEVER, OWN_PATHS
from ..._influxdb.v2 import settings, store, translation
from ..._runtime.container import network_of
from ..._runtime.host import Launcher, Limits
from ..._runtime.launcher import ImageLauncher
from . import influxdb_state
from .retention import INFINITE
from .server_files import container_description

try:
    from typing import Any, Callable, Dict, Iterator, List, Mapping  # noqa: F401 (read by type comments)

    from .server_files import ServerFiles  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

PROGRAM = "/usr/bin/influxd"
WAIT_SECONDS = 120
LIFETIME = Limits(seconds=600, memory=0)


def statement(policy, duration):
    # type: (Mapping[str, Any], int) -> str
    """Return the InfluxQL that gives a policy of 1.x a duration."""
    length = "INF" if duration == INFINITE else "{0}s".format(duration)
    return u"ALTER RETENTION POLICY {0} ON {1} DURATION {2}".format(
        quote(policy["policy"]), quote(policy["database"]), length
    )


def bucket_update(duration):
    # type: (int) -> str
    """Return the body of the request that gives a bucket of 2.x a duration."""
    return json.dumps({"retentionRules": [{"type": "expire", "everySeconds": duration}]}, sort_keys=True)


def lengthen(product, threats, send, headers):
    # type: (str, List[Dict[str, Any]], Callable[..., Any], Dict[str, str]) -> None
    """Give each policy in a result of retention.threats() the duration that keeps its shards. Raises FleetError."""
    for threat in threats:
        if product == "influxdb2":
            body = to_bytes(bucket_update(threat["keeping"]))
            response = send("PATCH", "/api/v2/buckets/" + threat["database"], body=body, headers=headers)
        else:
            body = encode_form({"q": statement(threat, threat["keeping"])})
            response = send("POST", "/query", body=body, headers=dict(headers, **FORM))
        if response.status != 200:
            problem = "The server refused to change the duration of {0}, with status {1}"
            raise FleetError(problem.format(threat["name"], response.status))
        if product != "influxdb2":
            list(parse_series([to_bytes(response.text)], "ALTER RETENTION POLICY"))  # raises the statement's error


def lengthen_offline(server_files, threats, launcher, directory):
    # type: (ServerFiles, List[Dict[str, Any]], Any, str) -> None
    """Like lengthen(), for a stopped server. directory: a temporary one. Raises FleetError, and then changes nothing."""
    path = influxdb_state.metadata_file(server_files.data)
    files.remove_entry(directory)
    make_dir(directory)
    server_class = _Server2 if "bolt" in server_files.data else _Server
    server = server_class(launcher, directory)
    with server:
        copy = server.change(path, threats)
        _require_changed(server.stored(path), server.stored(copy), threats)
        owner = files.ownership(path)
        files.replace_file(copy, path, owner["uid"], owner["gid"], owner["mode"])
    files.sync_path(os.path.dirname(path))


def _require_changed(before, after, threats):
    # type: (Dict[str, Any], Dict[str, Any], List[Dict[str, Any]]) -> None
    expected = dict(before["durations"])
    for threat in threats:
        expected[threat["database"], threat["policy"]] = threat["keeping"] * BILLION
    if after["durations"] != expected:
        raise FleetError("The temporary server has not stored the new durations")
    if after["others"] != before["others"]:
        raise FleetError("The temporary server has changed more than the durations")


def _durations(metastore):
    # type: (Dict[str, Any]) -> Dict[Any, int]
    """Take the durations out of a parsed metastore, and return them by database and policy."""
    durations = {}
    for database in metastore["databases"]:
        for policy in database["retention_policies"]:
            durations[database["name"], policy["name"]] = policy.pop("duration_ns")
    return durations


def launcher_for(server_files, workspace):
    # type: (ServerFiles, str) -> Any
    """Return the launcher of the restored version, once that is installed. workspace: the restore's."""
    server = server_files.manifest["server"]
    if not server_files.is_container:
        uid = os.stat(influxdb_state.metadata_file(server_files.data)).st_uid
        return Launcher(server.get("binary") or PROGRAM, pwd.getpwuid(uid).pw_name, None)
    container = HeldContainer(server["container"]["selection"])
    container.model = container_description(workspace)
    image = {"id": container.model["image"]["Id"], "account": container.model["invocation"]["account"]}
    return ImageLauncher(container, image, has_network=False)


class _Server(rehearsal.Sandbox):
    """The temporary server of 1.x."""

    def __init__(self, launcher, directory):
        # type: (Any, str) -> None
        super(_Server, self).__init__("", "", directory=directory, launcher=launcher)

    def stored(self, path):
        # type: (str) -> Dict[str, Any]
        """Return the durations in a metadata file, and the other things that must stay."""
        metastore = meta_file.load(path)
        durations = _durations(metastore)
        others = [metastore["databases"], metastore["users"], meta_file.password_digests(path)]
        return {"durations": durations, "others": others}

    def change(self, path, threats):
        # type: (str, List[Dict[str, Any]]) -> str
        """Return the path of a changed copy of a metadata file."""
        meta_dir = os.path.join(self.directory, "META")
        make_dir(meta_dir)
        os.chown(meta_dir, self._owner.uid, self._owner.gid)
        copy = os.path.join(meta_dir, "meta.db")
        files.replace_file(path, copy, self._owner.uid, self._owner.gid, 0o600)
        with self._launcher.handed_over(self.directory) as home:
            environ = dict(rehearsal.isolating_environment(home), PATH=PATH, HOME=home)
            environ["INFLUXDB_SHARD_PRECREATION_ENABLED"] = "false"
            self.launch(["-config", os.devnull], environ, LIFETIME)
        with self._serving() as send:
            lengthen("influxdb", threats, send, {})
        return copy

    @contextlib.contextmanager
    def _serving(self):
        # type: () -> Iterator[Callable[..., Any]]
        """Yield a function that sends a request to the launched server, and stop it afterwards."""
        if not self.wait(WAIT_SECONDS):
            raise FleetError("The temporary server made no progress for {0} seconds".format(WAIT_SECONDS))
        yield functools.partial(raw_request.send_through, self._connect, self.address)
        self.process.terminate()
        if finish(self.process, WAIT_SECONDS) is None:
            raise FleetError("The temporary server did not stop")

    def _connect(self):
        # type: () -> HTTPConnection
        connection = HTTPConnection(self.address, timeout=WAIT_SECONDS)
        if not isinstance(self._launcher, ImageLauncher):
            return connection
        with network_of(self.process.pid):
            connection.connect()
        return connection


class _Server2(_Server):
    """The temporary server of 2.x."""

    is_up = listens = rehearsal.V2_ADDRESS

    def stored(self, path):
        # type: (str) -> Dict[str, Any]
        stored = store.Store(path)
        tokens = {key: store.digest(record) for key, record in stored.each(store.TOKENS)}
        return {"durations": _durations(stored.metastore()), "others": [tokens, sorted(stored.opaque_items())]}

    def _is_starting(self, timeout):
        # type: (int) -> bool
        response = raw_request.send_through(self._connect, self.address, "GET", "/ping")
        return bool(response.status == STARTING)

    def change(self, path, threats):
        # type: (str, List[Dict[str, Any]]) -> str
        copy = os.path.join(self.directory, OWN_PATHS["bolt-path"])
        files.replace_file(path, copy, self._owner.uid, self._owner.gid, 0o600)
        with self._launcher.handed_over(self.directory) as home:
            token = self._add_token(copy, home)
            self.launch([], _environment_of_2x(home), LIFETIME)
        headers = {"Authorization": "Token " + token["token"], "Content-Type": "application/json"}
        with self._serving() as send:
            lengthen("influxdb2", threats, send, headers)
            send("DELETE", "/api/v2/authorizations/" + token["id"], headers=headers)
        return copy

    def _add_token(self, copy, home):
        # type: (str, str) -> Dict[str, Any]
        """Create an operator token in the copy, and return its record."""
        before = store.Store(copy)
        owner = influxdb_state.token_owner(before)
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
    # type: (str) -> Dict[str, str]
    environ = {settings.variable(key): value for key, value in ISOLATED.items()}
    for key in NEVER:
        environ[settings.variable(key)] = translation.NEVER
    for key, name in OWN_PATHS.items():
        environ[settings.variable(key)] = os.path.join(home, name)
    environ[settings.variable("use-hashed-tokens")] = "false"  # the service's own setting must decide that
    environ[settings.CONFIG_PATH] = home
    return dict(environ, PATH=PATH, HOME=home, TMPDIR=home)
