# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Upgrade Cloudant Local by IBM's procedure: back up the configuration, uninstall, install, and configure.

Nothing is uninstalled until the preconditions hold and the backup is verified and gives CAST the same input as the live
files. After the uninstallation has started, the former configuration is read from the backup only.

A journal records the start and the end of each later step. A call with the same id resumes: it skips the finished steps
and repeats the interrupted one, an installation after uninstalling again. Another id is refused until then. Passwords,
cookie and secret are masked in errors and notes once they have been read.

There is no rollback, and the databases are neither backed up nor checked here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import pwd
import re
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import copies, execution
from .._host.files import digest_of
from .._host.job import Lock
from .._host.lock import private_dir
from .._host.run_state import installation
from .._host.store import read_json
from .cast_input import masked, secrets
from .host import (
    Host,  # noqa: F401
    check_installer,
    read,
)
from .node_types import BalancerNode, DatabaseNode

ARGUMENTS = {
    "kind": {"type": "str", "choices": ["db", "lb"], "required": True},
    "version": {"type": "str", "required": True},
    "installer": {"type": "path", "required": True},
    "id": {"type": "str", "required": True},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "cast_path": {"type": "path", "default": "/opt/cloudant/bin/cast"},
    "user": {"type": "str", "default": "cloudant"},
    "timeout": {"type": "int", "default": 1800},
}  # type: dict[str, dict[str, t.Any]]

KINDS = {"db": DatabaseNode, "lb": BalancerNode}  # type: dict[str, t.Any]
EXTRACTED = "/root/cloudant"
"""Where IBM's installer unpacks itself."""
UNINSTALLER = EXTRACTED + "/uninstall/uninstall.bin"
VERSION_FILE = EXTRACTED + "/version.txt"
PURGE = {"dpkg": ["dpkg", "--force-remove-reinstreq", "--purge"], "rpm": ["rpm", "-e"]}

# The steps, as the result and the journal name them. The backup is not in the journal.
BACK_UP = "keep"
UNINSTALL = "uninstall"
INSTALL = "install"
CONFIGURE = "configure"

# The states of a step in the journal.
BEGAN = "began"
ENDED = "ended"


class Installation(object):
    """options: those of the module. now() is the time of day (epoch).

    The journal has id, former (the version before), steps (the state of each), stopped_at, downtime, and links (path
    and target of the symbolic links in the configuration).
    """

    def __init__(self, options, host, now=time.time):
        # type: (dict[str, t.Any], Host, t.Callable[[], float]) -> None
        self._options = options
        self._host = host
        self._now = now
        self._backup = os.path.join(options["state_dir"], "backup", options["id"], "cloudant")
        self._journal_path = os.path.join(options["state_dir"], "installer.json")
        self._node = KINDS[options["kind"]](options, host, self._backup)
        self._journal = {}  # type: dict[str, t.Any]
        self._steps_of_this_call = []  # type: list[str]
        self._notes = []  # type: list[str]
        self._secrets = []  # type: list[str]

    def ensure(self, check_mode=False):
        # type: (bool) -> dict[str, t.Any]
        """Start or resume the upgrade under the installer's lock, and return the module's result."""
        if check_mode:
            return self._with_explained_errors(self._plan)
        state_dir = self._options["state_dir"]
        timeout = self._options["timeout"]
        private_dir(state_dir)
        lock = Lock(os.path.join(state_dir, "installer.lock"))
        holder = {"pid": os.getpid(), "id": self._options["id"]}
        if not lock.take(holder, timeout, self._host.sleep):
            raise FleetError(
                "Another installation runs on this node: {0}".format(lock.holder()),
                "that it ends within {0} s".format(timeout),
                "wait for it",
                reason="busy",
            )
        try:
            return self._with_explained_errors(self._run)
        finally:
            lock.release()

    def _plan(self):
        # type: () -> dict[str, t.Any]
        """Return the result for check mode, with the steps that are left."""
        if self._load_progress():
            self._check_preconditions()
            steps = [step for step in (UNINSTALL, INSTALL, CONFIGURE) if not self._has_ended(step)]
            if not self._has_begun():
                steps.insert(0, BACK_UP)
            self._steps_of_this_call = steps
        return self._result()

    def _run(self):
        # type: () -> dict[str, t.Any]
        self._host.wait_for_former()
        if self._load_progress():
            self._check_preconditions()
            if not self._has_begun():
                self._back_up()
            self._run_step(UNINSTALL, self._uninstall)
            self._run_step(INSTALL, self._install)
            self._run_step(CONFIGURE, self._configure)
        return self._result()

    # What is left to do

    def _load_progress(self):
        # type: () -> bool
        """Set the journal, and return whether work remains. Fail if the upgrade can neither start nor resume."""
        self._journal = self._read_journal()
        if self._has_begun():
            return True
        package = self._host.package(self._node.package)
        extracted_version = self._extracted_version()
        if package["installed"]:
            former = extracted_version or package["upstream"]
            self._journal["former"] = former
            self._refuse_downgrade(former)
            return former != self._options["version"]
        if not copies.read(self._backup):
            problem = "The package {0} is not installed, and {1} holds no backup to resume from"
            raise FleetError(
                problem.format(self._node.package, self._backup),
                "a node with Cloudant Local",
                "correct kind, or id if an installation under another one was interrupted",
                reason="package",
            )
        # A backup without the package counts as an interrupted uninstallation, although no journal says so.
        self._journal["steps"][UNINSTALL] = BEGAN
        return True

    def _read_journal(self):
        # type: () -> dict[str, t.Any]
        """Return the journal of an unfinished installation, or a new one. Fail if the unfinished one has another id."""
        own_id = self._options["id"]
        latest = installation(self._options["state_dir"])
        if latest is None or latest["finished"]:
            return {"id": own_id, "former": None, "steps": {}, "stopped_at": None, "downtime": None, "links": []}
        journal = read_json(self._journal_path)
        if journal["id"] != own_id:
            raise FleetError(
                "The installation {0} of this node was interrupted".format(journal["id"]),
                "that it finishes before {0} begins".format(own_id),
                "run with id={0}".format(journal["id"]),
                reason="unfinished",
                stopped=journal["steps"].get(INSTALL) != ENDED,
            )
        return journal

    def _refuse_downgrade(self, installed_version):
        # type: (str) -> None
        wanted = self._options["version"]
        if _version_numbers(installed_version) > _version_numbers(wanted):
            raise FleetError(
                "Version {0} is installed, and {1} is older".format(installed_version, wanted),
                "a newer version; downgrades are not supported",
                "correct version",
                reason="package",
            )

    def _extracted_version(self):
        # type: () -> t.Optional[str]
        """Return the version in version.txt, which holds "1.1.0" or "cloudant-1.1.0-984", or None."""
        path = self._host.path(VERSION_FILE)
        if not os.path.isfile(path):
            return None
        version = re.search(r"\d+(\.\d+)+", read(path))
        return version.group() if version else None

    def _has_begun(self):
        # type: () -> bool
        """Return whether the uninstallation has started."""
        return UNINSTALL in self._journal["steps"]

    def _has_ended(self, step):
        # type: (str) -> bool
        return self._journal["steps"].get(step) == ENDED

    # Before the uninstallation

    def _check_preconditions(self):
        # type: () -> None
        """Fail if a remaining step cannot work. Remember the secrets in CAST's input."""
        if self._has_begun():
            self._verify_backup()
        other_kind = "lb" if self._options["kind"] == "db" else "db"
        other_package = KINDS[other_kind].package
        if self._host.package(other_package)["installed"]:
            raise FleetError(
                "The package {0} is installed too".format(other_package),
                "one kind of node: CAST uninstalls both",
                "upgrade a node that is both by hand",
                reason="package",
            )
        # On a database node, the uninstallation ends all processes of this user.
        if _is_root(self._options["user"]):
            raise FleetError("user is root", "the user of the database server", "correct user", reason="processes")
        self._secrets = secrets(self._node.cast_input(from_backup=self._has_begun()))
        if not self._has_ended(INSTALL):
            check_installer(self._options["installer"])

    def _verify_backup(self):
        # type: () -> None
        if not copies.read(self._backup):
            raise FleetError(
                "There is no backup in {0}".format(self._backup), "the configuration of the node", "put them back"
            )
        copies.verify(self._backup)

    def _back_up(self):
        # type: () -> None
        """Back up the configuration, setting aside an outdated backup. Fail unless it gives CAST the same input."""
        directories = [self._host.path(directory) for directory in self._node.config_directories]
        if not _is_current(self._backup, directories):
            if os.path.exists(self._backup):
                self._host.rename(self._backup, self._with_timestamp(self._backup))
            self._host.keep(directories, self._backup)
            self._steps_of_this_call.append(BACK_UP)
        self._verify_backup()
        if self._node.cast_input(from_backup=True) != self._node.cast_input(from_backup=False):
            raise FleetError(
                "The configuration backup in {0} is incomplete".format(self._backup),
                "regular files for passwords, cookie and servers",
                "replace the symbolic links with files",
                reason="config",
            )
        links = []  # type: list[list[str]]
        for directory in directories:
            links += _links(directory)
        self._journal["links"] = links

    def _with_timestamp(self, path):
        # type: (str) -> str
        return "{0}.{1:d}".format(path, int(self._now()))

    # The steps in the journal

    def _run_step(self, step, action):
        # type: (str, t.Callable[[bool], None]) -> None
        """Run a step unless it has ended. action receives whether this is a retry."""
        if self._has_ended(step):
            return
        is_retry = self._journal["steps"].get(step) == BEGAN
        # The downtime lasts from the first start of the uninstallation to the end of the installation.
        if step == UNINSTALL and self._journal["stopped_at"] is None:
            self._journal["stopped_at"] = self._now()
        self._record(step, BEGAN)
        action(is_retry)
        if step == INSTALL:
            downtime = self._now() - self._journal["stopped_at"]
            self._journal["downtime"] = round(max(0.0, downtime), 3)
        self._record(step, ENDED)
        self._steps_of_this_call.append(step)

    def _record(self, step, state):
        # type: (str, str) -> None
        """Set the state of a step, and save the journal."""
        self._journal["steps"][step] = state
        self._host.write(self._journal_path, json.dumps(self._journal, sort_keys=True))

    def _uninstall(self, is_retry):
        # type: (bool) -> None
        """Remove the product, run the uninstaller of its former installer, and end its processes."""
        if is_retry:
            self._finish_interrupted_dpkg()
        self._remove_package(is_retry)
        if os.path.exists(self._host.path(UNINSTALLER)):
            if is_retry:  # an interrupted uninstaller need not succeed again
                self._host.execute([UNINSTALLER])
            else:
                self._node.command([UNINSTALLER])
        if self._options["kind"] == "db":
            self._end_processes()

    def _finish_interrupted_dpkg(self):
        # type: () -> None
        # An interrupted dpkg run would block other operations.
        if self._host.package(self._node.package)["manager"] == "dpkg":
            self._host.execute(["dpkg", "--configure", "-a"])

    def _remove_package(self, is_retry):
        # type: (bool) -> None
        """Uninstall with CAST. If that fails after an interruption, the package manager finishes."""
        name = self._node.package
        package = self._host.package(name)
        if package["installed"]:
            cast_uninstall = [self._options["cast_path"], "system", "uninstall"]
            if is_retry:
                result = self._host.execute(cast_uninstall)
                if result.rc != 0:
                    self._node.command(PURGE[package["manager"]] + [name])
            else:
                self._node.command(cast_uninstall)
        if self._host.package(name)["installed"]:
            raise FleetError(
                "{0} is still installed".format(name), "that it is gone", "uninstall it by hand", reason="command"
            )

    def _end_processes(self):
        # type: () -> None
        user = self._options["user"]
        survivors = self._host.end(user)
        if survivors:
            raise FleetError(
                "Processes of {0} do not end: {1}".format(user, ", ".join(str(pid) for pid in survivors)),
                "none: the new version could not start beside them",
                "kill them, or reboot the node",
                reason="processes",
            )

    def _install(self, is_retry):
        # type: (bool) -> None
        """Run IBM's installer, and install the node with CAST. A retry first removes what is half installed."""
        if is_retry:
            self._uninstall(is_retry=True)
        self._move_leftovers()
        self._run_installer()
        self._install_with_cast()

    def _move_leftovers(self):
        # type: () -> None
        """Move an earlier installer's files aside, because the installer refuses to overwrite them."""
        path = self._host.path(EXTRACTED)
        if os.path.exists(path):
            aside = self._with_timestamp(EXTRACTED)
            self._host.rename(path, self._host.path(aside))
            self._notes.append("leftover files in {0} were moved to {1}".format(EXTRACTED, aside))

    def _run_installer(self):
        # type: () -> None
        """Run the installer in its silent mode, and fail unless it brings the wanted version."""
        self._host.make_executable(self._options["installer"])
        with execution.runnable(self._options["installer"]) as installer:
            self._node.command([installer, "--", "-s"])
        version = self._extracted_version()
        if version != self._options["version"]:
            raise FleetError(
                "The installer brought {0}".format(version or "no " + VERSION_FILE),
                self._options["version"],
                "use the installer of that version",
                reason="installer",
            )

    def _install_with_cast(self):
        # type: () -> None
        input_path = os.path.join(self._options["state_dir"], "installer.yaml")
        argv = [self._options["cast_path"], "system", "install"]
        argv += self._node.install_options
        argv += ["-c", input_path]
        try:
            self._host.write(input_path, json.dumps(self._node.cast_input(from_backup=True)))  # JSON is valid YAML
            self._node.command(argv)
        finally:
            self._host.remove(input_path)  # it holds secrets

    def _configure(self, is_retry):
        # type: (bool) -> None
        self._notes.extend(self._node.configure(is_retry, self._journal["links"]))

    # Results

    def _result(self):
        # type: () -> dict[str, t.Any]
        return {
            "changed": bool(self._steps_of_this_call),
            "version": self._options["version"],
            "former": self._journal["former"],
            "kept": self._backup,
            "steps": self._steps_of_this_call,
            "notes": [masked(note, self._secrets) for note in self._notes],
            "downtime": self._journal["downtime"],
        }

    def _with_explained_errors(self, action):
        # type: (t.Callable[[], dict[str, t.Any]]) -> dict[str, t.Any]
        try:
            return action()
        except (FleetError, EnvironmentError) as error:
            raise self._explained(error)

    def _explained(self, error):
        # type: (Exception) -> FleetError
        """Return the error with masked secrets, the node's state, and how to resume."""
        has_begun = UNINSTALL in self._journal.get("steps", {})  # the error may be that of reading the journal
        message = masked(str(error), self._secrets)
        if has_begun:
            message += " Running it again resumes; the configuration is kept in {0}".format(self._backup)
        facts = {"stopped": has_begun and not self._has_ended(INSTALL)}  # type: dict[str, t.Any]
        if isinstance(error, FleetError):
            facts["reason"] = "copies"  # for the errors about the backup, which have no reason of their own
            facts.update(error.facts)
        else:
            facts["reason"] = "system"
        facts["changed"] = has_begun or bool(self._steps_of_this_call)
        facts["steps"] = self._steps_of_this_call
        facts["kept"] = self._backup
        return FleetError(message, **facts)


def _is_current(backup, directories):
    # type: (str, list[str]) -> bool
    """Return whether a backup has exactly the regular files that the directories have now, and at least one."""
    entries = copies.read(backup).get("files", [])
    paths = []  # type: list[str]
    for directory in directories:
        paths += copies.regular_files(directory)
    if not entries:
        return False
    in_backup = [(entry["path"], entry["sha256"]) for entry in entries]
    on_disk = [(path, digest_of(path)) for path in paths]
    return in_backup == on_disk


def _links(directory):
    # type: (str) -> list[list[str]]
    """List path and target of the symbolic links in a directory, which the backup omits."""
    paths = []  # type: list[str]
    for parent, subdirectories, files in os.walk(directory):
        paths += [os.path.join(parent, name) for name in subdirectories + files]
    return [[path, os.readlink(path)] for path in sorted(paths) if os.path.islink(path)]


def _version_numbers(version):
    # type: (str) -> list[int]
    return [int(number) for number in re.findall(r"\d+", version)]


def _is_root(user):
    # type: (str) -> bool
    try:
        return pwd.getpwnam(user).pw_uid == 0
    except KeyError:
        return False
