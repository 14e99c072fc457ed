# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Upgrade Cloudant Local by IBM's procedure, preserving the configuration.

A journal records each step. An interrupted step is undone and repeated. After the uninstallation has started, the
configuration is read from the backup only.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import pwd
import re
import time

from .._couchdb.config import config
from .._errors import FleetError
from .._host import copies, execution
from .._host.files import digest_of
from .._host.job import Lock
from .._host.lock import private_dir
from .._host.run_state import installation
from .._host.store import read_json
from .host import check_installer, read
from .node_types import BalancerNode, DatabaseNode

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)

    from .host import Host  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = {
    "kind": {"type": "str", "choices": ["db", "lb"], "required": True},
    "version": {"type": "str", "required": True},
    "installer": {"type": "path", "required": True},
    "id": {"type": "str", "required": True},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "cast_path": {"type": "path", "default": "/opt/cloudant/bin/cast"},
    "user": {"type": "str", "default": "cloudant"},
    "timeout": {"type": "int", "default": 1800},
}  # type: Dict[str, Dict[str, Any]]

KINDS = {"db": DatabaseNode, "lb": BalancerNode}  # type: Dict[str, Any]
EXTRACTED = "/root/cloudant"
UNINSTALLER = EXTRACTED + "/uninstall/uninstall.bin"
VERSION_FILE = EXTRACTED + "/version.txt"
PURGE = {"dpkg": ["dpkg", "--force-remove-reinstreq", "--purge"], "rpm": ["rpm", "-e"]}
BEGAN, ENDED = "began", "ended"


class Installation(object):
    """options: those of the module. now() is the time of day (epoch)."""

    def __init__(self, options, host, now=time.time):
        # type: (Dict[str, Any], Host, Callable[[], float]) -> None
        self._options = options
        self._host = host
        self._now = now
        self._directory = os.path.join(options["state_dir"], "backup", options["id"], "cloudant")
        self._path = os.path.join(options["state_dir"], "installer.json")
        self._node = KINDS[options["kind"]](options, host, self._directory)
        self._journal = {}  # type: Dict[str, Any]
        self._done = []  # type: List[str]
        self._notes = []  # type: List[str]
        self._hidden = []  # type: List[str]

    def ensure(self, check_mode=False):
        # type: (bool) -> Dict[str, Any]
        if check_mode:
            return self._explained(self._planned)
        private_dir(self._options["state_dir"])
        lock = Lock(os.path.join(self._options["state_dir"], "installer.lock"))
        if not lock.take({"pid": os.getpid(), "id": self._options["id"]}, self._options["timeout"], self._host.sleep):
            raise FleetError(
                "Another installation runs on this node: {0}".format(lock.holder()),
                "that it ends within {0} s".format(self._options["timeout"]),
                "wait for it",
                reason="busy",
            )
        try:
            return self._explained(self._run)
        finally:
            lock.release()

    # What is left to do

    def _planned(self):
        # type: () -> Dict[str, Any]
        if self._is_left():
            self._check()
            steps = self._journal["steps"]
            self._done = [name for name in ("keep", "uninstall", "install", "configure") if steps.get(name) != ENDED]
            self._done = self._done[1:] if self._begun() else self._done
        return self._result()

    def _run(self):
        # type: () -> Dict[str, Any]
        self._host.wait_for_former()
        if self._is_left():
            self._check()
            self._keep()
            self._step("uninstall", self._uninstall)
            self._step("install", self._install)
            self._step("configure", self._configure)
        return self._result()

    def _is_left(self):
        # type: () -> bool
        """Return whether work remains. Fail if the upgrade can neither start nor resume."""
        self._journal = self._read_journal()
        if self._begun():
            return True
        package, release = self._host.package(self._node.package), self._release()
        if package["installed"]:
            self._journal["former"] = release or package["upstream"]
            self._refuse_older(self._journal["former"])
            return bool(self._journal["former"] != self._options["version"])
        if not copies.read(self._directory):
            raise FleetError(
                "The package {0} is not installed, and {1} holds no backup to resume from".format(
                    self._node.package, self._directory
                ),
                "a node with Cloudant Local",
                "correct kind, or id if an installation under another one was interrupted",
                reason="package",
            )
        self._journal["steps"]["uninstall"] = BEGAN
        return True

    def _read_journal(self):
        # type: () -> Dict[str, Any]
        wanted, begun = self._options["id"], installation(self._options["state_dir"])
        if begun is None or begun["finished"]:
            return {"id": wanted, "former": None, "steps": {}, "stopped_at": None, "downtime": None, "links": []}
        saved = read_json(self._path)
        if saved["id"] != wanted:
            raise FleetError(
                "The installation {0} of this node was interrupted".format(saved["id"]),
                "that it finishes before {0} begins".format(wanted),
                "run with id={0}".format(saved["id"]),
                reason="unfinished",
                stopped=saved["steps"].get("install") != ENDED,
            )
        return saved

    def _refuse_older(self, release):
        # type: (str) -> None
        wanted = self._options["version"]
        if _parts(release) > _parts(wanted):
            raise FleetError(
                "Version {0} is installed, and {1} is older".format(release, wanted),
                "a newer version; downgrades are not supported",
                "correct version",
                reason="package",
            )

    def _release(self):
        # type: () -> Optional[str]
        """Return the version in version.txt, which holds "1.1.0" or "cloudant-1.1.0-984"."""
        path = self._host.path(VERSION_FILE)
        found = re.search(r"\d+(\.\d+)+", read(path)) if os.path.isfile(path) else None
        return found.group() if found else None

    def _begun(self):
        # type: () -> bool
        return "uninstall" in self._journal["steps"]

    # Steps

    def _check(self):
        # type: () -> None
        """Check the preconditions."""
        if self._begun():
            self._verify()
        other = KINDS["lb" if self._options["kind"] == "db" else "db"].package
        if self._host.package(other)["installed"]:
            raise FleetError(
                "The package {0} is installed too".format(other),
                "one kind of node: CAST uninstalls both",
                "upgrade a node that is both by hand",
                reason="package",
            )
        if _uid(self._options["user"]) == 0:
            raise FleetError("user is root", "the user of the database server", "correct user", reason="processes")
        self._hidden = config.secrets(self._node.cast_input(self._begun()))
        if self._journal["steps"].get("install") != ENDED:
            check_installer(self._options["installer"])

    def _verify(self):
        # type: () -> None
        if not copies.read(self._directory):
            raise FleetError(
                "There is no backup in {0}".format(self._directory), "the configuration of the node", "put them back"
            )
        copies.verify(self._directory)

    def _keep(self):
        # type: () -> None
        """Back up the configuration, setting aside an outdated backup."""
        if self._begun():
            return
        paths = [self._host.path(path) for path in self._node.paths]
        if not _are_current(self._directory, paths):
            if os.path.exists(self._directory):
                self._host.rename(self._directory, "{0}.{1:d}".format(self._directory, int(self._now())))
            self._host.keep(paths, self._directory)
            self._done.append("keep")
        self._verify()
        if self._node.cast_input(True) != self._node.cast_input(False):
            raise FleetError(
                "The configuration backup in {0} is incomplete".format(self._directory),
                "regular files for passwords, cookie and servers",
                "replace the symbolic links with files",
                reason="config",
            )
        self._journal["links"] = [link for path in paths for link in _links(path)]

    def _step(self, name, action):
        # type: (str, Callable[[bool], None]) -> None
        """Run an unfinished step. action receives whether this is a retry."""
        steps = self._journal["steps"]
        again = steps.get(name) == BEGAN
        if steps.get(name) == ENDED:
            return
        if name == "uninstall" and self._journal["stopped_at"] is None:
            self._journal["stopped_at"] = self._now()
        self._mark(name, BEGAN)
        action(again)
        if name == "install":
            self._journal["downtime"] = round(max(0.0, self._now() - self._journal["stopped_at"]), 3)
        self._mark(name, ENDED)
        self._done.append(name)

    def _mark(self, name, state):
        # type: (str, str) -> None
        self._journal["steps"][name] = state
        self._host.write(self._path, json.dumps(self._journal, sort_keys=True))

    def _uninstall(self, again):
        # type: (bool) -> None
        """Remove the product and stop its processes. If CAST was interrupted, the package manager finishes."""
        name = self._node.package
        if again:
            self._repair()
        package = self._host.package(name)
        if package["installed"]:
            argv = [self._options["cast_path"], "system", "uninstall"]
            removed = again and self._host.execute(argv).rc == 0
            if not removed:
                self._node.command(PURGE[package["manager"]] + [name] if again else argv)
        if self._host.package(name)["installed"]:
            raise FleetError(
                "{0} is still installed".format(name), "that it is gone", "uninstall it by hand", reason="command"
            )
        if os.path.exists(self._host.path(UNINSTALLER)):
            if not again:
                self._node.command([UNINSTALLER])
            else:
                self._host.execute([UNINSTALLER])
        self._end_processes()

    def _repair(self):
        # type: () -> None
        """Finish an interrupted dpkg run, which would block other operations."""
        if self._host.package(self._node.package)["manager"] == "dpkg":
            self._host.execute(["dpkg", "--configure", "-a"])

    def _end_processes(self):
        # type: () -> None
        left = self._host.end(self._options["user"]) if self._options["kind"] == "db" else []
        if left:
            raise FleetError(
                "Processes of {0} do not end: {1}".format(self._options["user"], ", ".join(str(pid) for pid in left)),
                "none: the new version could not start beside them",
                "kill them, or reboot the node",
                reason="processes",
            )

    def _install(self, again):
        # type: (bool) -> None
        if again:
            self._uninstall(again)
        self._move_leftovers()
        self._host.make_executable(self._options["installer"])
        with execution.runnable(self._options["installer"]) as installer:
            self._node.command([installer, "--", "-s"])
        if self._release() != self._options["version"]:
            raise FleetError(
                "The installer brought {0}".format(self._release() or "no " + VERSION_FILE),
                self._options["version"],
                "use the installer of that version",
                reason="installer",
            )
        cast_input = os.path.join(self._options["state_dir"], "installer.yaml")
        try:
            self._host.write(cast_input, json.dumps(self._node.cast_input(True)))
            self._node.command(
                [self._options["cast_path"], "system", "install"] + list(self._node.install) + ["-c", cast_input]
            )
        finally:
            self._host.remove(cast_input)

    def _move_leftovers(self):
        # type: () -> None
        """Move an earlier installer's files aside, because the installer refuses to overwrite them."""
        path = self._host.path(EXTRACTED)
        if os.path.exists(path):
            aside = "{0}.{1:d}".format(EXTRACTED, int(self._now()))
            self._host.rename(path, self._host.path(aside))
            self._notes.append("leftover files in {0} were moved to {1}".format(EXTRACTED, aside))

    def _configure(self, again):
        # type: (bool) -> None
        self._notes.extend(self._node.configure(again, self._journal["links"]))

    # Results

    def _result(self):
        # type: () -> Dict[str, Any]
        return {
            "changed": bool(self._done),
            "version": self._options["version"],
            "former": self._journal["former"],
            "kept": self._directory,
            "steps": self._done,
            "notes": [config.masked(note, self._hidden) for note in self._notes],
            "downtime": self._journal["downtime"],
        }

    def _explained(self, action):
        # type: (Callable[[], Dict[str, Any]]) -> Dict[str, Any]
        try:
            return action()
        except (FleetError, EnvironmentError) as error:
            raise self._explanation(error)

    def _explanation(self, error):
        # type: (Exception) -> FleetError
        """Return the error with resume instructions and masked secrets."""
        steps = self._journal.get("steps", {})
        begun = "uninstall" in steps
        going_on = (
            " Running it again resumes; the configuration is kept in {0}".format(self._directory) if begun else ""
        )
        facts = {"stopped": begun and steps.get("install") != ENDED}  # type: Dict[str, Any]
        facts["reason"] = "copies" if isinstance(error, FleetError) else "system"
        facts.update(
            getattr(error, "facts", {}), changed=begun or bool(self._done), steps=self._done, kept=self._directory
        )
        return FleetError(config.masked(str(error), self._hidden) + going_on, **facts)


def _are_current(directory, paths):
    # type: (str, List[str]) -> bool
    """Return whether the backup matches the current files."""
    kept = copies.read(directory).get("files", [])
    present = [found for path in paths for found in copies.regular_files(path)]
    return bool(kept) and [(entry["path"], entry["sha256"]) for entry in kept] == [
        (path, digest_of(path)) for path in present
    ]


def _links(directory):
    # type: (str) -> List[List[str]]
    """List the symbolic links in a directory, which the backup omits."""
    found = [os.path.join(base, name) for base, folders, files in os.walk(directory) for name in folders + files]
    return [[path, os.readlink(path)] for path in sorted(found) if os.path.islink(path)]


def _parts(release):
    # type: (str) -> List[int]
    return [int(number) for number in re.findall(r"\d+", release)]


def _uid(user):
    # type: (str) -> Optional[int]
    try:
        return pwd.getpwnam(user).pw_uid
    except KeyError:
        return None
