# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts a standalone InfluxDB server into an empty data node, and back.

Directories move only while neither product is installed, so a reboot cannot start one product on the files of the other.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import grp
import io
import os

from ansible.module_utils.common.text.converters import to_bytes

from ..._errors import FleetError, name_list
from ..._host import files, links
from ..._host.store import make_dir
from ..._packages.conffiles import read_bytes
from ..._swap import runtime
from ..._swap.conffiles import ConffileGuard
from ..._swap.context import SELINUX, Starting
from ..._swap.journal import Store
from ..._swap.node import SAFE_ID, node_from
from ..api.node_client import Api
from ..api.query import literal, quote
from ..formats import meta_file
from ..storage.compaction_guard import CompactionGuard
from ..transfer.state import State
from . import archive_install, directories, record, service_files

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERVER_CONFIG = "server.conf"
TRANSFER_WAIT = 3600


def converge(params, check_mode, make_node=node_from):
    # type: (Dict[str, Any], bool, Callable[..., Any]) -> Dict[str, Any]
    """Return the result of influxdb_join. It shares the lock and the log of node_swap, so node_info waits for it."""
    store = Store(params["state_dir"], "")
    try:
        if not check_mode:
            make_dir(params["state_dir"])
            if not store.lock.take({"id": "join", "state": params["state"], "pid": os.getpid()}):
                raise FleetError(
                    "Another package change is running on this host", remedy="wait for it to end", reason="running"
                )
        known = record.load(params["state_dir"])
        if not known and params["state"] != "data_node":
            return {"changed": False, "phase": None, "seconds": None}
        known = known or _validated(params["plan"], params["state_dir"])
        old = known["old_packages"][0]
        binary = known["binary"] if archive_install.is_archive(old) else None
        node = make_node(
            dict(known, package=old, rollback_package=None, binary=binary, state_dir=params["state_dir"]), store.log
        )
        conversion = Conversion(params["state_dir"], known, node)
        if params["state"] == "prepared":
            return conversion.prepare(params["rollback"], check_mode)
        result = conversion.reach(params["state"], check_mode)
        if params["state"] == "standalone" and params.get("username") and not check_mode:
            result["changed"] |= _create_first_administrator(known, params)
        return result
    except EnvironmentError as error:
        raise FleetError("The conversion failed: {0}".format(error), remedy="fix the cause and run again", reason="io")
    finally:
        store.lock.release()


def _validated(plan, state_dir):
    # type: (Optional[Dict[str, Any]], str) -> Dict[str, Any]
    """Return the first record of a join, or fail before any change."""
    if not plan or not plan["old_packages"] or not SAFE_ID.match(plan["id"]):
        raise FleetError("A new join needs plan, with old_packages and an id that can name a directory", reason="input")
    found = directories.describe(plan)
    problems = directories.obstacles(found, [state_dir, plan["config_path"]])
    packages = [plan["package"]] + plan["old_packages"]
    problems += [
        "{0} has another SHA-256".format(one["path"])
        for one in packages
        if files.digest_of(one["path"]) != one["sha256"]
    ]
    if any(map(archive_install.is_archive, packages)) and not (
        plan["binary"] and archive_install.is_archive(plan["package"])
    ):
        problems.append("an archive needs the option binary, and only an archive can replace one")
    if problems:
        raise FleetError("The server cannot be converted: {0}".format("; ".join(problems)), reason="input")
    try:
        gid = int(plan["group"]) if plan["group"].isdigit() else grp.getgrnam(plan["group"]).gr_gid
    except KeyError:
        raise FleetError("The group {0} does not exist".format(plan["group"]), reason="input")
    return dict(plan, phase=None, directories=found, gid=gid, checksums={}, began=None)


def _create_first_administrator(known, params):
    # type: (Dict[str, Any], Dict[str, Any]) -> bool
    """If authentication was enabled after the join, a server without users would let anyone create the administrator."""
    stored = meta_file.load(os.path.join(known["directories"]["meta_dir"]["path"], "meta.db"))
    if stored["users"]:
        return False
    ready = known["rollback_ready"]
    api = Api(dict(ready, url=ready["url"].rpartition("/")[0], username=None, password=None))
    try:
        api.query(u"SHOW USERS")
    except FleetError as error:
        if error.facts.get("reason") != "credentials":
            raise
        api.query(
            u"CREATE USER {0} WITH PASSWORD {1} WITH ALL PRIVILEGES".format(
                quote(params["username"]), literal(params["password"])
            )
        )
        return True
    return False


class Conversion(object):
    """Each step can be repeated from its start. known: the record; node: the service, the OSS package manager and probes."""

    def __init__(self, state_dir, known, node):
        # type: (str, Dict[str, Any], Any) -> None
        self._state_dir, self._known, self._node = state_dir, known, node
        self._backup = record.backup_dir(state_dir, known)
        self._old_names = [one["name"] for one in known["old_packages"]]
        self._to_archive, self._from_archive = map(
            archive_install.is_archive, (known["package"], known["old_packages"][0])
        )
        self._guard = CompactionGuard(node.service.name)
        self._conffiles = ConffileGuard(node.packages, os.path.join(self._backup, "packages"))

    def reach(self, state, check_mode):
        # type: (str, bool) -> Dict[str, Any]
        steps = self._steps(state)
        if not check_mode:
            # A transfer that waits for the data node can only end once the node is up.
            if state != "data_node":
                self._end_transfer()
            self._perform(steps)
            if state == "data_node":
                self._end_transfer()
        began = self._known["began"]
        return {
            "changed": bool(steps),
            "phase": self._known["phase"],
            "seconds": began and round(self._node.now() - began, 3),
        }

    def _perform(self, steps):
        # type: (List[Callable[[], None]]) -> None
        node = self._node
        try:
            if any(step in steps for step in (self._replace, self._stop, self._restore)):
                node.packages.lock.acquire(node.sleep)
                node.packages.restore_links()
            for step in steps:
                step()
        finally:
            node.service.release()
            node.packages.lock.release()

    def prepare(self, rollback, check_mode):
        # type: (Dict[str, Any], bool) -> Dict[str, Any]
        """Record the configuration that the server gets instead of its saved one, and how to reach both products."""
        known, path = self._known, os.path.join(self._backup, SERVER_CONFIG)
        if known["phase"] not in record.INSTALLED:
            raise FleetError("The state prepared cannot follow the phase {0}".format(known["phase"]), reason="phase")
        text = rollback["config"] and to_bytes(rollback["config"])
        changes = {"ready": rollback["ready"], "rollback_ready": rollback["rollback_ready"]}
        changes.update(context=dict(known["context"], **rollback["context"]), carried=bool(text))
        changed = any(known.get(key) != value for key, value in changes.items()) or bool(
            text and read_bytes(path) != text
        )
        if changed and not check_mode:
            if text:
                # It can hold secrets that the saved file did not.
                files.write_file(io.BytesIO(text), path, (os.geteuid(), known["gid"], 0o640))
            self._record(**changes)
        return {
            "changed": changed,
            "phase": known["phase"],
            "seconds": None,
            "config": path if text else record.saved_config(known),
        }

    def _steps(self, state):
        # type: (str) -> List[Callable[[], None]]
        phase, running = self._known["phase"], self._node.service.state().running
        start = [] if running and self._probe().passes(self._probe().request()) else [self._start]
        back = [self._restore, self._start]
        steps = {
            "data_node": {
                None: [self._save, self._replace, self._start],
                record.REPLACING: [self._replace, self._start],
                record.STARTED: start,
                record.JOINED: start,
                record.LEAVING: [self._start, self._stay],
            },
            "stopped": {
                record.STARTED: [self._leave, self._stop],
                record.JOINED: [self._leave, self._stop],
                record.LEAVING: [self._stop] if running else [],
            },
            "standalone": {
                record.REPLACING: back,
                record.LEAVING: back,
                record.RESTORING: back,
                record.RESTORED: start,
            },
            "verified": {record.STARTED: [self._finish], record.RESTORED: [self._finish], record.JOINED: []},
        }  # type: Dict[str, Dict[Any, Any]]
        if phase not in steps[state]:
            raise FleetError("The state {0} cannot follow the phase {1}".format(state, phase), reason="phase")
        damaged = record.damaged(self._known) if state in ("stopped", "standalone") else []
        if damaged:
            raise FleetError(
                "Rollback is unavailable. Missing or changed: {0}".format(name_list(damaged)), reason="rollback-removed"
            )
        return list(steps[state][phase])

    def _end_transfer(self):
        # type: () -> None
        """The transfer of a killed run must not outlive a rollback: it would write to the restored server."""
        if not State({"state_dir": self._state_dir, "data_nodes": []}, False).cancel(TRANSFER_WAIT):
            raise FleetError(
                "An earlier transfer is still running", remedy="run again when it has ended", reason="running"
            )

    def _record(self, **changes):
        # type: (Any) -> None
        self._known.update(changes)
        record.save(self._state_dir, self._known)

    def _save(self):
        # type: () -> None
        known, node = self._known, self._node
        adopted = self._describe_installation() if self._to_archive else {"files": [], "directories": []}
        files.remove_entry(self._backup)
        make_dir(self._backup)
        files.copy_entry(known["config_src"], os.path.join(self._backup, record.NODE_CONFIG))
        self._conffiles.save(self._old_names)
        parents = {os.path.dirname(one["path"]) for one in known["directories"].values()} | {"/var/log/influxdb"}
        parents.update(adopted["directories"])
        known.update(
            package=self._keep(known["package"]),
            old_packages=[self._keep(one) for one in known["old_packages"]],
            files=service_files.save(node, self._old_names[0], [known["config_path"]] + adopted["files"], self._backup),
            parents=[dict(files.ownership(path), below=False) for path in sorted(parents) if os.path.isdir(path)],
            runtime=runtime.record([node.service.name], node.processes),
            config_file=links.resolve(known["config_path"]),
            enabled=node.service.enabled(),
        )
        files.sync_tree(self._backup)
        self._record(phase=record.REPLACING, began=node.now())

    def _describe_installation(self):
        # type: () -> Dict[str, Any]
        """Record the binaries that an archive replaces, and return the files and directories that the data node adopts."""
        found = archive_install.describe(
            self._known["binary"], "" if self._from_archive else self._old_names[0], self._node.run_command
        )
        compacts = any(b"-compact-series-file" in read_bytes(path) for path in found["files"])
        self._known.update(
            binaries=found["binaries"], adds_guard=compacts and not self._guard.is_loaded_by(self._guard.loader)
        )
        return dict(found, files=found["files"] + service_files.runlevel_links(self._node.service.name))

    def _binaries(self):
        # type: () -> archive_install.Binaries
        return archive_install.Binaries(self._known["binaries"], self._backup, self._node.run_command)

    def _keep(self, package):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        """Later runs replace the staged packages."""
        path = os.path.join(self._backup, os.path.basename(package["path"]))
        files.copy_entry(os.path.realpath(package["path"]), path)
        return dict(package, path=path)

    def _replace(self):
        # type: () -> None
        known = self._known
        self._stop()
        self._conffiles.begin(self._old_names)
        self._remove(known["old_packages"])
        if not known["checksums"]:
            self._record(checksums={part: directories.checksum(one) for part, one in known["directories"].items()})
        for directory in known["directories"].values():
            directories.set_aside(directory)
        self._install([known["package"]], self._configure_data_node)
        self._record(phase=record.STARTED)

    def _configure_data_node(self):
        # type: () -> None
        known = self._known
        kept = [one for one in known["files"] if one["edited"] or self._to_archive]
        service_files.restore([one for one in kept if one["path"] != known["config_file"]])
        if known.get("adds_guard"):
            self._guard.install()
        service_files.make_parent(known["config_path"])
        files.replace_file(
            os.path.join(self._backup, record.NODE_CONFIG), known["config_path"], os.geteuid(), known["gid"], 0o640
        )

    def _leave(self):
        # type: () -> None
        known = self._known
        if os.path.isfile(known["config_path"]):
            files.mirror_entry(
                os.path.realpath(known["config_path"]), os.path.join(self._backup, "last_" + record.NODE_CONFIG)
            )
        began = self._node.now() if known["phase"] == record.JOINED else known["began"]
        self._record(phase=record.LEAVING, previous=known["phase"], began=began)

    def _stay(self):
        # type: () -> None
        self._record(phase=self._known["previous"])

    def _restore(self):
        # type: () -> None
        known = self._known
        if known["phase"] == record.LEAVING:
            known["restored"] = self._todays_files()
        self._record(phase=record.RESTORING)
        self._stop()
        self._remove([known["package"]])
        for directory in known["directories"].values():
            directories.restore(directory)
        self._record(checksums={})  # from here on, the server may start and change its files
        self._conffiles.begin(self._old_names)
        self._install(known["old_packages"], self._configure_server)
        self._conffiles.finish(self._old_names, True)
        self._record(phase=record.RESTORED)

    def _todays_files(self):
        # type: () -> List[Dict[str, Any]]
        known = self._known
        skipped = [known["config_path"], known["config_file"]]
        package = "" if self._to_archive else known["package"]["name"]
        found = service_files.current(
            self._node, package, known["files"], skipped, os.path.join(self._backup, "current")
        )
        carried = {"copy": os.path.join(self._backup, SERVER_CONFIG)} if known.get("carried") else {}
        files.sync_tree(self._backup)
        return [dict(one, **carried) if one["path"] == known["config_file"] else one for one in found]

    def _configure_server(self):
        # type: () -> None
        service_files.restore(self._known.get("restored") or self._known["files"])
        if self._known.get("adds_guard"):
            self._guard.remove()

    def _finish(self):
        # type: () -> None
        self._record(phase=record.JOINED if self._known["phase"] == record.STARTED else record.ROLLED_BACK)

    def _remove(self, packages):
        # type: (List[Dict[str, Any]]) -> None
        if self._from_archive:
            self._binaries().disable()
        elif not archive_install.is_archive(packages[0]):
            self._remove_packages(packages)
        elif not self._node.packages.installed(self._old_names[0]).version:  # otherwise the binaries are the package's
            self._binaries().delete()

    def _remove_packages(self, packages):
        # type: (List[Dict[str, Any]]) -> None
        manager, names = self._node.packages, [one["name"] for one in packages]
        try:
            manager.remove(names)
        except FleetError:
            # dpkg does not remove a package whose unpacking was interrupted.
            broken = [one for one in packages if not manager.installed(one["name"]).intact]
            if not broken:
                raise
            self._install_stopped(broken)
            manager.remove(names)

    def _install_stopped(self, packages):
        # type: (List[Dict[str, Any]]) -> None
        """Some packages start their service."""
        manager = self._binaries() if archive_install.is_archive(packages[0]) else self._node.packages
        manager.install(*[one["path"] for one in packages])
        self._stop()

    def _install(self, packages, configure):
        # type: (List[Dict[str, Any]], Callable[[], None]) -> None
        """Configure before the installation, in case of a reboot, and after it, to undo what the package's scripts did."""
        known, node = self._known, self._node
        configure()
        self._install_stopped(packages)
        configure()
        service_files.remove_leftovers(known["files"])
        live = list(known["directories"].values())
        for directory in known["parents"]:  # empty ones are removed with their package
            directories.create(directory)
        for directory in live:
            files.restore_owner(directory)
        runtime.restore(known["runtime"], node.processes)
        if known["enabled"] is not None:  # removing a package disables or masks its unit, and installing one enables it
            node.service.unmask()
            (node.service.enable if known["enabled"] else node.service.disable)()
        if any(map(os.path.exists, SELINUX)):
            node.run_command(["restorecon", "-R"] + [one["path"] for one in known["files"] + live])

    def _stop(self):
        # type: () -> None
        node = self._node
        node.service.hold()
        state = node.service.state()
        if state.running or state.restarting or state.pid:
            node.service.stop()
        process = node.processes.serving(node.old_probe.port) or node.processes.serving(node.probe.port)
        if process:
            found = "The service {0} is stopped, but process {1} still listens on its port".format(
                node.service.name, process.pid
            )
            raise FleetError(found, remedy="stop that process and run again")

    def _probe(self):
        # type: () -> Any
        return self._node.old_probe if self._known["phase"] == record.RESTORED else self._node.probe

    def _start(self):
        # type: () -> None
        service = self._node.service
        service.extend_start_timeout()
        service.reload()
        starting = Starting(self._node, None if service.state().running else service.start())
        try:
            starting.wait(self._probe(), lambda: None)
            starting.stay()
        except FleetError as error:
            # The log is not quoted: a data node may print its license key.
            raise FleetError(str(error), remedy="see the log of the service {0}".format(service.name), reason="start")
