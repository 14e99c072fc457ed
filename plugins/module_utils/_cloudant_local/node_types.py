# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What differs between Cloudant Local's two kinds of node: CAST's input, and how the configuration is restored.

CAST writes a new configuration. Afterwards, the files and links that are gone are put back from the backup.

A database node is refused if CAST would give it another Erlang name. It gets its former local.ini merged into the new
one, must have its former name and cookie, and must report maintenance mode. Other lines of vm.args are only reported.
A load balancer gets its former haproxy.cfg back, but only if the new HAProxy accepts it.

Whether the node has rejoined its cluster, or serves, is not seen here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os

from .. import _annotations as t
from .._couchdb.config import config
from .._couchdb.node.flag import CastFlag
from .._errors import FleetError
from .._haproxy.validation import script_environment
from .._host import copies
from .._host.error_output import failure_text
from .cast_input import balancer_node, database_node
from .host import (
    Host,  # noqa: F401
    Owner,
    owner_of,
    read,
)

Links = t.List[t.List[str]]

ETC = "/opt/cloudant/etc"
LOCAL_INI = ETC + "/local.ini"
VM_ARGS = ETC + "/vm.args"
HAPROXY = "/etc/haproxy"
HAPROXY_CFG = HAPROXY + "/haproxy.cfg"
START_LIMIT = 60
"""Attempts, a second apart, to query a restarted server."""
QUOTED_LINES = 10
"""How much of the end of a command's output an error quotes."""


class _Node(object):
    """The base of both kinds. backup is the directory with the former configuration.

    A subclass has cast_input(from_backup), and configure(is_retry, links), in which links has the path and the target
    of each former symbolic link.
    """

    package = ""
    config_directories = ()  # type: tuple[str, ...]
    install_options = ()  # type: tuple[str, ...]

    def __init__(self, options, host, backup):
        # type: (dict[str, t.Any], Host, str) -> None
        self._options = options
        self._host = host
        self._backup = backup

    def command(self, argv):
        # type: (list[str]) -> None
        """Run a command, and fail unless it exits with 0."""
        result = self._host.execute(argv)
        if result.rc != 0:
            raise FleetError(
                "{0} exited with {1}: {2}".format(" ".join(argv), result.rc, _last_lines(result.out + result.err)),
                "exit code 0",
                "see its full output in {0}".format(self._host.log.path),
                reason="command",
            )

    def _locate(self, path, from_backup=False):
        # type: (str, bool) -> str
        """Return where a configuration file is on the host, or where its backup is."""
        on_host = self._host.path(path)
        if from_backup:
            return os.path.join(self._backup, on_host.lstrip("/"))
        return on_host

    def _read(self, path, from_backup=False):
        # type: (str, bool) -> str
        """Return the text of a configuration file or of its backup. Fail unless it is a regular file."""
        location = self._locate(path, from_backup)
        if not os.path.isfile(location) or os.path.islink(location):
            raise FleetError(
                "There is no file {0}".format(location),
                "the node's configuration in a regular file",
                "put it there",
                reason="config",
            )
        return read(location)

    def _restore_missing(self, directory, links):
        # type: (str, Links) -> bool
        """Restore the missing files and links in a directory. Return whether there were any."""
        prefix = self._host.path(directory) + "/"
        missing_files = self._missing_files(prefix)
        for entry in missing_files:
            content = self._content_to_restore(entry["path"], os.path.join(self._backup, entry["copy"]))
            owner = Owner(entry["uid"], entry["gid"], mode=int(entry["mode"], 8))
            self._host.write(entry["path"], content, owner)
        missing_links = []
        for path, target in links:
            if path.startswith(prefix) and not os.path.lexists(path):
                missing_links.append((path, target))
        for path, target in missing_links:
            self._host.link(target, path)
        return bool(missing_files or missing_links)

    def _missing_files(self, prefix):
        # type: (str) -> list[dict[str, t.Any]]
        """Return the backup's entries below a prefix whose files are gone, except those of the former package."""
        missing = []
        for entry in copies.read(self._backup)["files"]:
            path = entry["path"]
            if os.path.lexists(path) or not path.startswith(prefix):
                continue
            if not self._is_packaged(path[len(prefix) :]):
                missing.append(entry)
        return missing

    def _is_packaged(self, name):
        # type: (str) -> bool
        """Return whether a file, named relative to its configuration directory, belongs to the package."""
        return False

    def _content_to_restore(self, path, backup_path):
        # type: (str, str) -> t.Any
        with open(backup_path, "rb") as stream:
            return stream.read()

    def _restart(self):
        # type: () -> None
        self.command([self._options["cast_path"], "node", "restart"])


class DatabaseNode(_Node):
    """A database node. It keeps its identity and starts in maintenance mode."""

    package = "cloudant-dbnode"
    config_directories = (ETC,)  # type: tuple[str, ...]
    install_options = ("--maintenance", "-db")  # type: tuple[str, ...]

    def cast_input(self, from_backup):
        # type: (bool) -> dict[str, t.Any]
        """Return dbnode.yaml. Fail if CAST would change the node's identity."""
        settings = self._settings(from_backup)
        vm_args = self._read(VM_ARGS, from_backup)
        self._check_name(vm_args)
        return database_node(settings, _cookie(vm_args))

    def configure(self, is_retry, links):
        # type: (bool, Links) -> list[str]
        """Restore the configuration, restart if needed, and return notes for the report."""
        has_restored_files = self._restore_missing(ETC, links)
        has_changed_settings = self._carry_over_settings()
        notes = self._compare_vm_args()
        # An interrupted attempt may have changed the files without the restart.
        if has_restored_files or has_changed_settings or is_retry:
            self._restart()
        self._require_maintenance()
        return notes

    def _settings(self, from_backup, kinds=("default", "local")):
        # type: (bool, t.Iterable[str]) -> dict[tuple[str, str], str]
        """Return the effective settings of some kinds of ini file."""
        self._read(LOCAL_INI, from_backup)  # fails unless it exists
        paths = config.ini_files(self._locate(ETC, from_backup), kinds)
        return config.chain([read(path) for path in paths], first_wins=True)

    def _check_name(self, vm_args):
        # type: (str) -> None
        """Fail unless the node has the Erlang name that CAST will give it."""
        next_name = "cloudant@" + self._host.hostname()
        name = config.argument(vm_args, "-name")
        if name != next_name:
            shown_name = name or "without -name in vm.args"
            raise FleetError(
                "The Erlang node is {0}, and 'hostname -f' makes it {1}".format(shown_name, next_name),
                "the same name, or the node would rejoin as a new, empty member",
                "correct the host's name, in /etc/hosts or DNS; a node with another name has to be upgraded by hand",
                reason="name",
            )

    def _is_packaged(self, name):
        # type: (str) -> bool
        return name == "default.ini" or name.startswith("default.d/")

    def _content_to_restore(self, path, backup_path):
        # type: (str, str) -> t.Any
        """Return a file's former content. One in local.d must not take the node out of maintenance mode."""
        directory_name = os.path.basename(os.path.dirname(path))
        if directory_name == "local.d" and path.endswith(".ini"):
            return config.in_maintenance(read(backup_path))
        return super(DatabaseNode, self)._content_to_restore(path, backup_path)

    def _carry_over_settings(self):
        # type: () -> bool
        """Merge the former local.ini into CAST's, and set every maintenance flag. Return whether a file changed."""
        former_settings = self._settings(from_backup=True)
        new_defaults = self._settings(from_backup=False, kinds=["default"])
        new_local_ini = self._read(LOCAL_INI)
        former_local_ini = self._read(LOCAL_INI, from_backup=True)
        merged = config.carried_over(new_local_ini, former_local_ini, (former_settings, new_defaults))

        wanted_texts = {self._locate(LOCAL_INI): merged}
        for path in glob.glob(self._locate(ETC + "/local.d/*.ini")):
            wanted_texts[path] = config.in_maintenance(read(path))
        changed_paths = sorted(path for path, text in wanted_texts.items() if text != read(path))
        for path in changed_paths:
            self._host.write(path, wanted_texts[path], owner_of(path))
        return bool(changed_paths)

    def _compare_vm_args(self):
        # type: () -> list[str]
        """Fail if the name or the cookie has changed. Return a note for each other line that is lost."""
        new = self._read(VM_ARGS)
        former = self._read(VM_ARGS, from_backup=True)
        changed_options = []
        for option in config.IDENTITY_OPTIONS:
            if config.argument(new, option) != config.argument(former, option):
                changed_options.append(option)
        if changed_options:
            raise FleetError(
                "CAST has given the node another {0}; it is in maintenance".format(" and ".join(changed_options)),
                "the value in {0}".format(self._locate(VM_ARGS, from_backup=True)),
                "correct {0}".format(self._locate(VM_ARGS)),
                reason="identity",
            )
        return ["vm.args had also: " + line for line in config.lost_arguments(new, former)]

    def _require_maintenance(self):
        # type: () -> None
        if self._wait_for_flag() != "IN":
            raise FleetError(
                "The node is out of maintenance, and may serve stale data",
                "maintenance mode until it has caught up",
                "take it out of service at once: {0} node maintenance --true".format(self._options["cast_path"]),
                reason="maintenance",
            )

    def _wait_for_flag(self):
        # type: () -> t.Optional[str]
        """Return IN or OUT as soon as CAST reports either. Raise its error if the last attempt fails too."""
        flag = CastFlag(self._options["cast_path"], self._host.execute)
        for _attempt in range(START_LIMIT - 1):
            try:
                return flag.read()["cast"]
            except FleetError:
                self._host.sleep(1)
        return flag.read()["cast"]


class BalancerNode(_Node):
    """A load balancer node. It gets the haproxy.cfg back that it had."""

    package = "cloudant-lbnode"
    config_directories = (HAPROXY, ETC)
    install_options = ("-lb",)

    def cast_input(self, from_backup):
        # type: (bool) -> dict[str, t.Any]
        """Return lbnode.yaml."""
        return balancer_node(self._read(HAPROXY_CFG, from_backup))

    def configure(self, is_retry, links):
        # type: (bool, Links) -> list[str]
        """Restore the former haproxy.cfg if HAProxy accepts it, restart if needed, and return notes for the report.

        CAST's file is saved beside it.
        """
        current = self._locate(HAPROXY_CFG)
        former = self._locate(HAPROXY_CFG, from_backup=True)
        saved_from_cast = "{0}.cast-{1}".format(current, self._options["version"])
        changed = self._restore_missing(HAPROXY, links)
        # In a retry, a file that is neither CAST's nor the former one has been corrected by an operator, and stays.
        was_replaced = is_retry and os.path.exists(saved_from_cast) and read(saved_from_cast) != read(current)
        if read(current) != read(former) and not was_replaced:
            self._host.write(saved_from_cast, read(current), owner_of(current))
            self._validate(former)
            self._host.write(current, read(former), owner_of(former))
            changed = True
        if changed or is_retry:
            self._restart()
        if os.path.exists(saved_from_cast):
            return ["CAST's haproxy.cfg is saved as {0}".format(saved_from_cast)]
        return []

    def _validate(self, path):
        # type: (str) -> None
        """Fail unless the installed HAProxy accepts a configuration file."""
        environment = script_environment("haproxy", self._host.path(""))
        result = self._host.query(["haproxy", "-c", "-f", path], environment)
        if result.rc != 0:
            raise FleetError(
                "HAProxy rejects {0}, and runs with CAST's configuration: {1}".format(path, failure_text(result)),
                "a configuration that the new version can be started with",
                "correct {0}; later runs keep it".format(self._locate(HAPROXY_CFG)),
                reason="haproxy",
            )


def _cookie(vm_args):
    # type: (str) -> str
    """Return the Erlang cookie. Fail if there is none."""
    cookie = config.argument(vm_args, "-setcookie")
    if cookie is None:
        raise FleetError(
            "vm.args has no -setcookie",
            "the cookie of the cluster: without it the node cannot rejoin",
            "set it",
            reason="credentials",
        )
    return cookie


def _last_lines(text):
    # type: (str) -> str
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    return "; ".join(lines[-QUOTED_LINES:]) or "nothing"
