# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts a standalone InfluxDB server into an empty data node, and back.

The record (record.py) holds the phase that the host is in. The requested state and that phase decide the steps, and
each step can be repeated from its start, so a run that was killed continues with the next call.

Directories move only while neither product is installed, so a reboot cannot start one product on the files of the
other. No data is deleted in either direction. A rollback is refused before the data node stops if the saved packages,
files or directories are gone, or if the directories have changed; they are checked only by file names and sizes.
Adding the node to its cluster, and moving the data, are done elsewhere.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import grp
import io
import os

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host import files, links
from ..._host.store import make_dir
from ..._packages.conffiles import read_bytes
from ..._swap import runtime
from ..._swap.conffiles import ConffileGuard
from ..._swap.control import SELINUX
from ..._swap.journal import Store
from ..._swap.node import SAFE_ID, node_from
from ..._swap.starting import Starting
from ..api.node_client import Api
from ..api.query import literal, quote
from ..formats import meta_file
from ..storage.compaction_guard import CompactionGuard
from ..transfer.state import State
from . import archive_install, directories, record, service_files
from .archive_install import is_archive

SERVER_CONFIG = "server.conf"
"""In the backup directory, the configuration that a rollback gives the server instead of its saved one."""
CONFIG_MODE = 0o640
LOG_DIRECTORY = "/var/log/influxdb"
TRANSFER_WAIT = 3600
"""Seconds to wait for a transfer that was cancelled."""


def converge(params, check_mode, make_node=node_from):
    # type: (dict[str, t.Any], bool, t.Callable[..., t.Any]) -> dict[str, t.Any]
    """Return the result of influxdb_join. It shares the lock and the log of node_swap, so node_info waits for it."""
    store = Store(params["state_dir"], "")
    try:
        if not check_mode:
            make_dir(params["state_dir"])
            if not store.lock.take({"id": "join", "state": params["state"], "pid": os.getpid()}):
                message = "Another package change is running on this host"
                raise FleetError(message, remedy="wait for it to end", reason="running")
        return _reach_state(params, check_mode, make_node, store)
    except EnvironmentError as error:
        raise FleetError("The conversion failed: {0}".format(error), remedy="fix the cause and run again", reason="io")
    finally:
        store.lock.release()


def _reach_state(params, check_mode, make_node, store):
    # type: (dict[str, t.Any], bool, t.Callable[..., t.Any], Store) -> dict[str, t.Any]
    """Continue the recorded join, or begin one. Without a record, only the state data_node has anything to do."""
    state = params["state"]
    state_dir = params["state_dir"]
    join = record.load(state_dir)
    if not join:
        if state != "data_node":
            return {"changed": False, "phase": None, "seconds": None}
        join = _first_record(params["plan"], state_dir)

    old_package = join["old_packages"][0]
    binary = join["binary"] if is_archive(old_package) else None
    node_params = dict(join, package=old_package, rollback_package=None, binary=binary, state_dir=state_dir)
    conversion = Conversion(state_dir, join, make_node(node_params, store.log))
    if state == "prepared":
        return conversion.prepare(params["rollback"], check_mode)

    result = conversion.reach(state, check_mode)
    if state == "standalone" and params.get("username") and not check_mode:
        was_created = _create_first_administrator(join, params)
        if was_created:
            result["changed"] = True
    return result


def _first_record(plan, state_dir):
    # type: (t.Optional[dict[str, t.Any]], str) -> dict[str, t.Any]
    """Return the record with which a join begins, or fail before any change."""
    if not plan or not plan["old_packages"] or not SAFE_ID.match(plan["id"]):
        raise FleetError("A new join needs plan, with old_packages and an id that can name a directory", reason="input")
    described = directories.describe(plan)
    problems = directories.obstacles(described, [state_dir, plan["config_path"]])
    problems += _package_problems(plan)
    if problems:
        raise FleetError("The server cannot be converted: {0}".format("; ".join(problems)), reason="input")
    return dict(plan, phase=None, directories=described, gid=_group_id(plan["group"]), checksums={}, began=None)


def _package_problems(plan):
    # type: (dict[str, t.Any]) -> list[str]
    problems = []
    packages = [plan["package"]] + plan["old_packages"]
    for package in packages:
        if files.digest_of(package["path"]) != package["sha256"]:
            problems.append("{0} has another SHA-256".format(package["path"]))
    has_archive = any(is_archive(package) for package in packages)
    if has_archive and (not plan["binary"] or not is_archive(plan["package"])):
        problems.append("an archive needs the option binary, and only an archive can replace one")
    return problems


def _group_id(group):
    # type: (str) -> int
    if group.isdigit():
        return int(group)
    try:
        return grp.getgrnam(group).gr_gid
    except KeyError:
        raise FleetError("The group {0} does not exist".format(group), reason="input")


def _create_first_administrator(join, params):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    """Create the given user as administrator if the restored server requires a login and has no user.

    That happens if authentication was enabled after the join, and would let anyone create the administrator.
    Return whether the user was created.
    """
    metastore = meta_file.load(os.path.join(join["directories"]["meta_dir"]["path"], "meta.db"))
    if metastore["users"]:
        return False
    ready = join["rollback_ready"]
    base_url, _slash, _endpoint = ready["url"].rpartition("/")
    anonymous = Api(dict(ready, url=base_url, username=None, password=None))
    if not _requires_login(anonymous):
        return False
    template = u"CREATE USER {0} WITH PASSWORD {1} WITH ALL PRIVILEGES"
    anonymous.query(template.format(quote(params["username"]), literal(params["password"])))
    return True


def _requires_login(anonymous):
    # type: (Api) -> bool
    try:
        anonymous.query(u"SHOW USERS")
    except FleetError as error:
        if error.facts.get("reason") != "credentials":
            raise
        return True
    return False


class Conversion(object):
    """The steps of a join and of its rollback."""

    def __init__(self, state_dir, join, node):
        # type: (str, dict[str, t.Any], t.Any) -> None
        """join: the record, which the steps update. node: the service, the OSS package manager and the probes."""
        self._state_dir = state_dir
        self._join = join
        self._node = node
        self._backup = record.backup_dir(state_dir, join)
        self._old_names = [package["name"] for package in join["old_packages"]]
        self._is_to_archive = is_archive(join["package"])
        self._is_from_archive = is_archive(join["old_packages"][0])
        self._compaction_guard = CompactionGuard(node.service.name)
        self._conffiles = ConffileGuard(node.packages, os.path.join(self._backup, "packages"))

    def reach(self, state, check_mode):
        # type: (str, bool) -> dict[str, t.Any]
        """Perform the steps that lead from the recorded phase to a state, and return the module's result."""
        steps = self._steps(state)
        if not check_mode:
            if state == "data_node":
                # A transfer that waits for the data node can only end once the node is up.
                self._perform(steps)
                self._end_transfer()
            else:
                self._end_transfer()
                self._perform(steps)
        seconds = None
        if self._join["began"]:
            seconds = round(self._node.now() - self._join["began"], 3)
        return {"changed": bool(steps), "phase": self._join["phase"], "seconds": seconds}

    def prepare(self, rollback, check_mode):
        # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
        """Record the configuration that the server gets instead of its saved one, and how to reach both products."""
        join = self._join
        if join["phase"] not in record.INSTALLED:
            raise FleetError("The state prepared cannot follow the phase {0}".format(join["phase"]), reason="phase")
        path = os.path.join(self._backup, SERVER_CONFIG)
        config = to_bytes(rollback["config"] or "")
        changes = {
            "ready": rollback["ready"],
            "rollback_ready": rollback["rollback_ready"],
            "context": dict(join["context"], **rollback["context"]),
            "carried": bool(config),
        }
        is_changed = any(join.get(key) != value for key, value in changes.items())
        if config and not is_changed:
            is_changed = read_bytes(path) != config
        if is_changed and not check_mode:
            if config:
                # It can hold secrets that the saved file did not.
                files.write_file(io.BytesIO(config), path, (os.geteuid(), join["gid"], CONFIG_MODE))
            self._record(**changes)
        return {
            "changed": is_changed,
            "phase": join["phase"],
            "seconds": None,
            "config": path if config else record.saved_config(join),
        }

    def _steps(self, state):
        # type: (str) -> list[t.Callable[[], None]]
        """Return the steps to a state. Fail if it cannot follow the phase, or is a rollback that cannot succeed."""
        phase = self._join["phase"]
        is_running = self._node.service.state().running
        probe = self._probe()
        start_unless_ready = []
        if not is_running or not probe.passes(probe.request()):
            start_unless_ready.append(self._start)
        stop_if_running = []
        if is_running:
            stop_if_running.append(self._stop)

        steps_by_state = {
            "data_node": {
                None: [self._save_server, self._replace_server, self._start],
                record.REPLACING: [self._replace_server, self._start],
                record.STARTED: start_unless_ready,
                record.JOINED: start_unless_ready,
                record.LEAVING: [self._start, self._cancel_leaving],
            },
            "stopped": {
                record.STARTED: [self._begin_leaving, self._stop],
                record.JOINED: [self._begin_leaving, self._stop],
                record.LEAVING: stop_if_running,
            },
            "standalone": {
                record.REPLACING: [self._restore_server, self._start],
                record.LEAVING: [self._restore_server, self._start],
                record.RESTORING: [self._restore_server, self._start],
                record.RESTORED: start_unless_ready,
            },
            "verified": {
                record.STARTED: [self._finish],
                record.RESTORED: [self._finish],
                record.JOINED: [],
            },
        }  # type: dict[str, dict[t.Optional[str], t.Any]]
        steps_by_phase = steps_by_state[state]
        if phase not in steps_by_phase:
            raise FleetError("The state {0} cannot follow the phase {1}".format(state, phase), reason="phase")
        if state in ("stopped", "standalone"):
            self._require_intact_backup()
        return steps_by_phase[phase]

    def _require_intact_backup(self):
        # type: () -> None
        damaged = record.damaged(self._join)
        if damaged:
            message = "Rollback is unavailable. Missing or changed: {0}".format(name_list(damaged))
            raise FleetError(message, reason="rollback-removed")

    def _perform(self, steps):
        # type: (list[t.Callable[[], None]]) -> None
        """Run the steps. If any of them stops the service, hold the package manager's lock throughout."""
        node = self._node
        stops_service = any(step in steps for step in (self._replace_server, self._stop, self._restore_server))
        try:
            if stops_service:
                node.packages.lock.acquire(node.sleep)
                node.packages.restore_links()
            for step in steps:
                step()
        finally:
            node.service.release()
            node.packages.lock.release()

    def _end_transfer(self):
        # type: () -> None
        """Cancel the transfer of a killed run. If it outlived a rollback, it would write to the restored server."""
        transfer_state = State({"state_dir": self._state_dir, "data_nodes": []}, check_mode=False)
        if not transfer_state.cancel(TRANSFER_WAIT):
            message = "An earlier transfer is still running"
            raise FleetError(message, remedy="run again when it has ended", reason="running")

    def _record(self, **changes):
        # type: (t.Any) -> None
        """Update the record, and save it durably with all changes that were made to it before."""
        self._join.update(changes)
        record.save(self._state_dir, self._join)

    def _save_server(self):
        # type: () -> None
        """Put the packages and files that both directions need into the backup directory, while the server runs."""
        join = self._join
        node = self._node
        adopted = {"files": [], "directories": []}  # type: dict[str, t.Any]
        if self._is_to_archive:
            adopted = self._describe_installation()
        files.remove_entry(self._backup)
        make_dir(self._backup)
        files.copy_entry(join["config_src"], os.path.join(self._backup, record.NODE_CONFIG))
        self._conffiles.save(self._old_names)

        join["package"] = self._keep_package(join["package"])
        join["old_packages"] = [self._keep_package(package) for package in join["old_packages"]]
        other_files = [join["config_path"]] + adopted["files"]
        join["files"] = service_files.save(node, self._old_names[0], other_files, self._backup)
        join["parents"] = self._describe_parents(adopted["directories"])
        join["runtime"] = runtime.record([node.service.name], node.processes)
        join["config_file"] = links.resolve(join["config_path"])
        join["enabled"] = node.service.enabled()
        files.sync_tree(self._backup)
        self._record(phase=record.REPLACING, began=node.now())

    def _describe_installation(self):
        # type: () -> dict[str, t.Any]
        """Note the binaries that an archive replaces. Return the files and directories that the data node adopts."""
        old_package = "" if self._is_from_archive else self._old_names[0]
        installation = archive_install.describe(self._join["binary"], old_package, self._node.run_command)
        compacts_at_start = any(b"-compact-series-file" in read_bytes(path) for path in installation["files"])
        guard = self._compaction_guard
        self._join["binaries"] = installation["binaries"]
        self._join["adds_guard"] = compacts_at_start and not guard.is_loaded_by(guard.loader)
        runlevel_links = service_files.runlevel_links(self._node.service.name)
        return {"files": installation["files"] + runlevel_links, "directories": installation["directories"]}

    def _describe_parents(self, adopted_directories):
        # type: (list[str]) -> list[dict[str, t.Any]]
        """Return the ownership of the other directories that must survive the removal of a package."""
        paths = {os.path.dirname(directory["path"]) for directory in self._join["directories"].values()}
        paths.add(LOG_DIRECTORY)
        paths.update(adopted_directories)
        return [dict(files.ownership(path), below=False) for path in sorted(paths) if os.path.isdir(path)]

    def _keep_package(self, package):
        # type: (dict[str, t.Any]) -> dict[str, t.Any]
        """Return a package with its file copied to the backup directory. Later runs replace the staged files."""
        path = os.path.join(self._backup, os.path.basename(package["path"]))
        files.copy_entry(os.path.realpath(package["path"]), path)
        return dict(package, path=path)

    def _replace_server(self):
        # type: () -> None
        """Remove the server, move its directories aside, and install the data node. That is left stopped."""
        join = self._join
        self._stop()
        self._conffiles.begin(self._old_names)
        self._uninstall(join["old_packages"])
        if not join["checksums"]:
            checksums = {part: directories.checksum(directory) for part, directory in join["directories"].items()}
            self._record(checksums=checksums)
        for directory in join["directories"].values():
            directories.set_aside(directory)
        self._install([join["package"]], self._configure_data_node)
        self._record(phase=record.STARTED)

    def _configure_data_node(self):
        # type: () -> None
        """Give the data node its configuration, and the server's other files that the operator had edited."""
        join = self._join
        adopted = []
        for entry in join["files"]:
            # An archive brings no service files, so it adopts the unedited ones too.
            is_adopted = entry["edited"] or self._is_to_archive
            if is_adopted and entry["path"] != join["config_file"]:
                adopted.append(entry)
        service_files.restore(adopted)
        if join.get("adds_guard"):
            self._compaction_guard.install()
        service_files.make_parent(join["config_path"])
        node_config = os.path.join(self._backup, record.NODE_CONFIG)
        files.replace_file(node_config, join["config_path"], os.geteuid(), join["gid"], CONFIG_MODE)

    def _begin_leaving(self):
        # type: () -> None
        """Keep a copy of the data node's configuration, and record that a rollback has begun."""
        join = self._join
        if os.path.isfile(join["config_path"]):
            copy = os.path.join(self._backup, "last_" + record.NODE_CONFIG)
            files.mirror_entry(os.path.realpath(join["config_path"]), copy)
        # The rollback of an unfinished join is timed together with that join.
        began = self._node.now() if join["phase"] == record.JOINED else join["began"]
        self._record(phase=record.LEAVING, previous=join["phase"], began=began)

    def _cancel_leaving(self):
        # type: () -> None
        self._record(phase=self._join["previous"])

    def _restore_server(self):
        # type: () -> None
        """Remove the data node, move the saved directories back, and install the server. That is left stopped."""
        join = self._join
        if join["phase"] == record.LEAVING:
            join["restored"] = self._files_to_restore()
        self._record(phase=record.RESTORING)
        self._stop()
        self._uninstall([join["package"]])
        for directory in join["directories"].values():
            directories.restore(directory)
        self._record(checksums={})  # from here on, the server may start and change its files
        self._conffiles.begin(self._old_names)
        self._install(join["old_packages"], self._configure_server)
        self._conffiles.finish(self._old_names, True)
        self._record(phase=record.RESTORED)

    def _files_to_restore(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the server's files with the operator's edits since the join, and with a prepared configuration."""
        join = self._join
        config_paths = [join["config_path"], join["config_file"]]
        package = "" if self._is_to_archive else join["package"]["name"]
        directory = os.path.join(self._backup, "current")
        current = service_files.current(self._node, package, join["files"], config_paths, directory)
        files.sync_tree(self._backup)
        entries = []
        for entry in current:
            if join.get("carried") and entry["path"] == join["config_file"]:
                entries.append(dict(entry, copy=os.path.join(self._backup, SERVER_CONFIG)))
            else:
                entries.append(entry)
        return entries

    def _configure_server(self):
        # type: () -> None
        # Only a rollback that went through the phase LEAVING has a newer list than the saved one.
        service_files.restore(self._join.get("restored") or self._join["files"])
        if self._join.get("adds_guard"):
            self._compaction_guard.remove()

    def _finish(self):
        # type: () -> None
        if self._join["phase"] == record.STARTED:
            self._record(phase=record.JOINED)
        else:
            self._record(phase=record.ROLLED_BACK)

    def _binaries(self):
        # type: () -> archive_install.Binaries
        return archive_install.Binaries(self._join["binaries"], self._backup, self._node.run_command)

    def _uninstall(self, packages):
        # type: (list[dict[str, t.Any]]) -> None
        """Make sure that the product of these packages cannot start."""
        if self._is_from_archive:  # then both products are archives
            self._binaries().disable()
            return
        if not is_archive(packages[0]):
            self._remove_packages(packages)
            return
        # An archive has replaced a package. If that package is installed again, the binaries are its own.
        if not self._node.packages.installed(self._old_names[0]).version:
            self._binaries().delete()

    def _remove_packages(self, packages):
        # type: (list[dict[str, t.Any]]) -> None
        manager = self._node.packages
        names = [package["name"] for package in packages]
        try:
            manager.remove(names)
        except FleetError:
            # dpkg does not remove a package whose unpacking was interrupted.
            broken = [package for package in packages if not manager.installed(package["name"]).intact]
            if not broken:
                raise
            self._install_stopped(broken)
            manager.remove(names)

    def _install_stopped(self, packages):
        # type: (list[dict[str, t.Any]]) -> None
        """Install packages or an archive, and stop the service, which some packages start."""
        manager = self._binaries() if is_archive(packages[0]) else self._node.packages
        paths = [package["path"] for package in packages]
        manager.install(*paths)
        self._stop()

    def _install(self, packages, configure):
        # type: (list[dict[str, t.Any]], t.Callable[[], None]) -> None
        """Install and configure a product, with the directories, ownership and enabled state that the server had."""
        join = self._join
        node = self._node
        configure()  # in case of a reboot during the installation
        self._install_stopped(packages)
        configure()  # to undo what the package's scripts did
        service_files.remove_leftovers(join["files"])

        for directory in join["parents"]:  # empty ones are removed with their package
            directories.create(directory)
        for directory in join["directories"].values():
            files.restore_owner(directory)
        runtime.restore(join["runtime"], node.processes)

        # Removing a package disables or masks its unit, and installing one enables it.
        if join["enabled"] is not None:
            node.service.unmask()
            if join["enabled"]:
                node.service.enable()
            else:
                node.service.disable()

        if any(os.path.exists(path) for path in SELINUX):
            paths = [entry["path"] for entry in join["files"]]
            paths += [directory["path"] for directory in join["directories"].values()]
            node.run_command(["restorecon", "-R"] + paths)

    def _stop(self):
        # type: () -> None
        """Stop the service and keep it from starting. Fail if a process still listens on either product's port."""
        node = self._node
        node.service.hold()
        state = node.service.state()
        if state.running or state.restarting or state.pid:
            node.service.stop()
        process = node.processes.serving(node.old_probe.port) or node.processes.serving(node.probe.port)
        if process:
            message = "The service {0} is stopped, but process {1} still listens on its port"
            raise FleetError(message.format(node.service.name, process.pid), remedy="stop that process and run again")

    def _probe(self):
        # type: () -> t.Any
        """Return the readiness probe of the server once it is restored, and otherwise that of the data node."""
        return self._node.old_probe if self._join["phase"] == record.RESTORED else self._node.probe

    def _start(self):
        # type: () -> None
        """Start the service unless it runs, and wait until it is ready and stays up."""
        service = self._node.service
        service.extend_start_timeout()
        service.reload()
        start_command = None
        if not service.state().running:
            start_command = service.start()
        starting = Starting(self._node, start_command)
        try:
            starting.wait(self._probe(), lambda: None)
            starting.stay()
        except FleetError as error:
            # The log is not quoted: a data node may print its license key.
            raise FleetError(str(error), remedy="see the log of the service {0}".format(service.name), reason="start")
