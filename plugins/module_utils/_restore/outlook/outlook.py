# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore means for retention and logins: predicted before it, prevented where asked, and reviewed afterwards.

Everything follows from three states of the server, each read from files: the former one, the restored one, and the current
one. The restore's record keeps the first two, so a resumed run needs neither the former files nor the backup's storage.
A state has:

    product           influxdb, influxdb2 or couchdb
    policies          name, database, policy, duration, and the shards that have files. Without the server's own
    check_interval    the seconds between retention checks, or None
    logins            see logins.py
    checks_logins     whether they have any effect
    requires_login    whether anonymous requests are refused
    recovery          what the procedure for lost credentials needs

A state that cannot be read never stops a restore, unless expired data is to be kept.
The results also say what the server sends to others: see drill/drill.py.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import os
import time

from ..._backup.job import bounded
from ..._errors import FleetError, problem_of
from ..._host import run_state
from ..._host.paths import os_path
from ..._influxdb.trial import raw_request
from ..._product_names import product_of
from ..drill import drill, variables
from . import couchdb_state, durations, influxdb_state, logins, retention, server_files, temporary_server

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)

    from ..record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

REQUEST_SECONDS = 30


def _read(files):
    # type: (server_files.ServerFiles) -> Dict[str, Any]
    if files.manifest["product"] == "couchdb":
        return couchdb_state.read(files)
    return influxdb_state.read(files)


def _attempt(read):
    # type: (Callable[[], Dict[str, Any]]) -> Dict[str, Any]
    """Return a state, or a dictionary with only the problem."""
    try:
        return read()
    except Exception as error:  # damaged files are a usual reason to restore
        return {"problem": problem_of(error) or type(error).__name__}


def _known(state):
    # type: (Optional[Dict[str, Any]]) -> Optional[Dict[str, Any]]
    if not state or "problem" in state:
        return None
    return state


class Outlook(object):
    """backup: the result of choose(). host: the restore's Host."""

    def __init__(self, backup, record, host):
        # type: (Dict[str, Any], Record, Any) -> None
        self._backup = backup
        self._manifest = backup["manifest"]
        self._record = record
        self._host = host

    # Reading the states

    def _node_files(self):
        # type: () -> server_files.ServerFiles
        """Return the files on the node. Those of a container that is gone come from the nearest copy of the backup."""
        copy = os_path(self._backup["path"])
        if self._record.is_about(self._backup) and server_files.container_description(self._record.workspace):
            copy = self._record.workspace
        return server_files.on_node(self._manifest, self._host, copy)

    def _read_former(self):
        # type: () -> Dict[str, Any]
        files = self._node_files()
        if self._manifest["product"] == "influxdb":
            files.data = self._host.product.parts_of_2x() or files.data
        return _read(files)

    def _read_backup(self):
        # type: () -> Dict[str, Any]
        def read():
            # type: () -> Dict[str, Any]
            return _attempt(lambda: _read(server_files.BackupFiles(self._manifest, os_path(self._backup["path"]))))

        return bounded(read, self._backup["directory"])

    def _recorded(self, key):
        # type: (str) -> Optional[Dict[str, Any]]
        if not self._record.is_about(self._backup):
            return None
        return self._record.fields.get(key)

    def former_state(self):
        # type: () -> Optional[Dict[str, Any]]
        """Return the state that the restore replaces, or None if an unfinished one has already touched its files."""
        if self._record.is_unfinished():
            return self._record.fields.get("former_state")
        state = _attempt(self._read_former)
        for policy in state.get("policies", ()):
            policy["shards"] = []  # the record is written at each step, and they would be most of it
        return state

    def current_state(self):
        # type: () -> Dict[str, Any]
        """Return the state in the files that are in place."""
        return _attempt(lambda: _read(self._node_files()))

    # Before the restore

    def predict(self, credentials):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        """Return the result outlook of state=predicted."""
        about_drill = {"sending": _attempt(self._forecast_sending), "hold": self._former_hold()}
        restored = _attempt(self._read_backup)
        if "problem" in restored:
            return dict(restored, **about_drill)
        former = self.former_state()
        prediction = dict(self._retention(restored, _known(former)), **about_drill)
        prediction["logins"] = logins.differences(restored, _known(former), credentials)
        prediction["checks_logins"] = restored["checks_logins"]
        prediction["will_be_rejected"] = logins.will_be_rejected(restored, credentials)
        if former and "problem" in former and restored["checks_logins"]:
            prediction["comparison_problem"] = former["problem"]
        return prediction

    def _forecast_sending(self):
        # type: () -> Dict[str, Any]
        path = os_path(self._backup["path"])

        def read():
            # type: () -> Dict[str, Any]
            return _attempt(lambda: drill.forecast(server_files.BackupFiles(self._manifest, path), self._host, path))

        return bounded(read, self._backup["directory"])

    def _former_hold(self):
        # type: () -> Dict[str, Any]
        """Return the hold of the files that the restore replaces. If they are damaged, the last restore's record tells."""
        hold = _attempt(self._inspect_hold)
        if "problem" in hold:
            hold["is_marked"] = run_state.is_drill(self._record.state_dir, product_of(self._manifest["product"]))
        return hold

    def _inspect_hold(self):
        # type: () -> Dict[str, Any]
        return drill.inspect(self._node_files(), self._host)

    def _retention(self, restored, former):
        # type: (Dict[str, Any], Optional[Dict[str, Any]]) -> Dict[str, Any]
        return {
            "threats": retention.threats(restored, former, time.time()),
            "check_interval": restored["check_interval"],
            "was_disabled": retention.is_disabled(former),
        }

    # Before the start

    def before_start(self):
        # type: () -> None
        """Adapt the files that are in place, as the record asks. This can be repeated."""
        if self._record.fields.get("is_drill"):
            drill.hold_before_start(self._node_files, self._host, self._record)
        else:
            variables.tidy(self._manifest)
        self.keep_expired()

    def keep_expired(self):
        # type: () -> None
        """Lengthen the policies that would delete restored data, if the record asks for that. This can be repeated."""
        record = self._record
        if not record.fields.get("keeps_expired") or self._manifest["product"] == "couchdb":
            return
        try:
            self._lengthen_offline()
        except (FleetError, EnvironmentError) as error:
            record.save(keeps_expired=False)  # so that the remedy works
            problem = "The server was not started, because its expired data could not be kept: " + problem_of(error)
            raise FleetError(problem, remedy="remove the cause, or unset fleet_restore_keep", reason="retention")

    def _lengthen_offline(self):
        # type: () -> None
        files = self._node_files()
        threats = retention.threats(_read(files), _known(self._recorded("former_state")), time.time())
        if not threats:
            return
        self._host.stop()  # an interrupted attempt may have started it
        workspace = self._record.workspace
        launcher = temporary_server.launcher_for(files, workspace)
        durations.lengthen_offline(files, threats, launcher, os.path.join(workspace, "retention"))

    # After the start

    def after_start(self):
        # type: () -> None
        """Raise FleetError, with the server stopped, if it was to be held and is not."""
        if self._record.fields.get("is_drill"):
            drill.verify_after_start(self._node_files, self._host)

    def review(self, credentials, keeps_expired, check_mode):
        # type: (Dict[str, Any], bool, bool) -> Dict[str, Any]
        """Return the result outlook of state=reviewed. It has "changed" if a policy was lengthened."""
        restored = self._recorded("restored_state") or _attempt(self._read_backup)
        current = self.current_state()
        hold = _attempt(self._inspect_hold)
        for state in (restored, current):
            if "problem" in state:
                return dict(state, hold=hold)
        former = _known(self._recorded("former_state"))
        review = dict(self._try_login(current, credentials), hold=hold)

        threats = retention.threats(retention.remaining(restored, current), former, time.time())
        if threats and keeps_expired and check_mode:
            review["changed"] = True
        elif threats and keeps_expired:
            review.update(self._lengthen_online(current, threats, credentials, review))
            current = _known(self.current_state()) or current

        review.update(self._retention(retention.remaining(restored, current), former))
        review["outcomes"] = retention.outcomes(restored, former, current, time.time())
        review["logins"] = logins.open_differences(restored, former, current, credentials)
        review["checks_logins"] = current["checks_logins"]
        review["recovery"] = dict(current["recovery"], **self._service())
        return review

    def _send(self):
        # type: () -> Callable[..., Any]
        probe = self._host.node.probe
        return functools.partial(raw_request.send_through, lambda: probe.connection(REQUEST_SECONDS), probe.url)

    def _try_login(self, current, credentials):
        # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
        try:
            return {"login": logins.attempt(current, credentials, self._send())}
        except FleetError as error:
            return {"login": "", "login_problem": error.problem}

    def _lengthen_online(self, current, threats, credentials, review):
        # type: (Dict[str, Any], List[Dict[str, Any]], Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
        if current["checks_logins"] and review["login"] != logins.ACCEPTED:
            return {"keep_problem": "The inventory has no credentials that the server accepts"}
        headers = logins.authorization(current["product"], credentials)
        try:
            durations.lengthen(current["product"], threats, self._send(), headers)
        except FleetError as error:
            return {"keep_problem": error.problem, "changed": self.current_state() != current}
        return {"changed": True}

    def _service(self):
        # type: () -> Dict[str, Any]
        """Return what the commands that stop and start the server depend on."""
        if not self._manifest["server"].get("container"):
            return {"has_systemd": os.path.isdir("/run/systemd/system")}
        described = self._host.container.inspect()
        return {
            "image": described.get("Image"),
            "is_removed_at_stop": described.get("HostConfig", {}).get("AutoRemove"),
        }
