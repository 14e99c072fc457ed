# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""CAST input and configuration restore for Cloudant Local's database and load balancer nodes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os

from .._couchdb.config import config
from .._couchdb.node.flag import CastFlag
from .._errors import FleetError
from .._haproxy.validation import script_environment
from .._host import copies
from .._host.error_output import failure_text
from .host import owner_of, read

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)

    from .host import Host  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ETC = "/opt/cloudant/etc"
HAPROXY = "/etc/haproxy"
START_LIMIT = 60
"""Seconds to wait for a restarted server."""


class _Node(object):
    """kept is the backup directory."""

    package = ""
    paths = ()  # type: Tuple[str, ...]
    install = ()  # type: Tuple[str, ...]

    def __init__(self, options, host, kept):
        # type: (Dict[str, Any], Host, str) -> None
        self._options = options
        self._host = host
        self._kept = kept

    def command(self, argv):
        # type: (List[str]) -> None
        result = self._host.execute(argv)
        if result.rc != 0:
            raise FleetError(
                "{0} exited with {1}: {2}".format(" ".join(argv), result.rc, _last_lines(result.out + result.err)),
                "exit code 0",
                "see its full output in {0}".format(self._host.log.path),
                reason="command",
            )

    def _place(self, path, kept):
        # type: (str, bool) -> str
        """Return the path of a configuration file or of its backup."""
        path = self._host.path(path)
        return os.path.join(self._kept, path.lstrip("/")) if kept else path

    def _text(self, path, kept):
        # type: (str, bool) -> str
        place = self._place(path, kept)
        if not os.path.isfile(place) or os.path.islink(place):
            raise FleetError(
                "There is no file {0}".format(place),
                "the node's configuration in a regular file",
                "put it there",
                reason="config",
            )
        return read(place)

    def _restore(self, directory, links):
        # type: (str, List[List[str]]) -> bool
        """Restore missing files and links in a directory. Return whether there were any."""
        below = self._host.path(directory) + "/"
        gone = [entry for entry in copies.read(self._kept)["files"] if not os.path.lexists(entry["path"])]
        gone = [entry for entry in gone if entry["path"].startswith(below)]
        files = [entry for entry in gone if not self._is_packaged(entry["path"][len(below) :])]
        for entry in files:
            content = self._content(entry["path"], os.path.join(self._kept, entry["copy"]))
            self._host.write(entry["path"], content, (entry["uid"], entry["gid"], int(entry["mode"], 8)))
        lost = [link for link in links if link[0].startswith(below) and not os.path.lexists(link[0])]
        for path, target in lost:
            self._host.link(target, path)
        return bool(files or lost)

    def _is_packaged(self, name):
        # type: (str) -> bool
        """Return whether the file belongs to the package."""
        return False

    def _content(self, path, copy):
        # type: (str, str) -> Any
        with open(copy, "rb") as stream:
            return stream.read()

    def _restart(self):
        # type: () -> None
        self.command([self._options["cast_path"], "node", "restart"])


class DatabaseNode(_Node):
    """A database node. It keeps its identity and starts in maintenance mode."""

    package = "cloudant-dbnode"
    paths = (ETC,)  # type: Tuple[str, ...]
    install = ("--maintenance", "-db")  # type: Tuple[str, ...]

    def cast_input(self, kept):
        # type: (bool) -> Dict[str, Any]
        """Return dbnode.yaml. Fail if CAST would change the node's identity."""
        return config.database_node(self._chain(kept), self._identity(kept))

    def configure(self, again, links):
        # type: (bool, List[List[str]]) -> List[str]
        """Restore the configuration and return notes."""
        changed = self._restore(ETC, links)
        changed = self._carry_settings() or changed
        notes = self._compare_arguments()
        if changed or again:
            self._restart()
        self._expect_maintenance()
        return notes

    def _chain(self, kept, kinds=("default", "local")):
        # type: (bool, Any) -> Dict[Any, str]
        """Return the effective settings. local.ini must exist."""
        self._text(ETC + "/local.ini", kept)
        return config.chain((read(path) for path in config.ini_files(self._place(ETC, kept), kinds)), first_wins=True)

    def _identity(self, kept):
        # type: (bool) -> str
        """Return the cookie. Raises FleetError where the node has none, or not the name that CAST will give it."""
        text, wanted = self._text(ETC + "/vm.args", kept), "cloudant@" + self._host.hostname()
        name, cookie = config.argument(text, "-name"), config.argument(text, "-setcookie")
        if name != wanted:
            raise FleetError(
                "The Erlang node is {0}, and 'hostname -f' makes it {1}".format(
                    name or "without -name in vm.args", wanted
                ),
                "the same name, or the node would rejoin as a new, empty member",
                "correct the host's name, in /etc/hosts or DNS; a node with another name has to be upgraded by hand",
                reason="name",
            )
        if cookie is None:
            raise FleetError(
                "vm.args has no -setcookie",
                "the cookie of the cluster: without it the node cannot rejoin",
                "set it",
                reason="credentials",
            )
        return cookie

    def _is_packaged(self, name):
        # type: (str) -> bool
        return name == "default.ini" or name.startswith("default.d/")

    def _content(self, path, copy):
        # type: (str, str) -> Any
        if path.endswith(".ini") and os.path.basename(os.path.dirname(path)) == "local.d":
            return config.in_maintenance(read(copy))
        return super(DatabaseNode, self)._content(path, copy)

    def _carry_settings(self):
        # type: () -> bool
        local = ETC + "/local.ini"
        defaults = self._chain(True), self._chain(False, ["default"])
        carried = {
            self._place(local, False): config.carried_over(self._text(local, False), self._text(local, True), defaults)
        }
        for path in glob.glob(self._place(ETC + "/local.d/*.ini", False)):
            carried[path] = config.in_maintenance(read(path))
        changed = sorted(path for path in carried if carried[path] != read(path))
        for path in changed:
            self._host.write(path, carried[path], owner_of(path))
        return bool(changed)

    def _compare_arguments(self):
        # type: () -> List[str]
        path = ETC + "/vm.args"
        new, kept = self._text(path, False), self._text(path, True)
        other = [
            option
            for option in ("-name", "-setcookie")
            if config.argument(new, option) != config.argument(kept, option)
        ]
        if other:
            raise FleetError(
                "CAST has given the node another {0}; it is in maintenance".format(" and ".join(other)),
                "the value in {0}".format(self._place(path, True)),
                "correct {0}".format(self._place(path, False)),
                reason="identity",
            )
        return ["vm.args had also: " + line for line in config.lost_arguments(new, kept)]

    def _expect_maintenance(self):
        # type: () -> None
        flag = CastFlag(self._options["cast_path"], self._host.execute)
        found = None
        for attempt in range(START_LIMIT):
            try:
                found = flag.read()["cast"]
                break
            except FleetError:
                if attempt == START_LIMIT - 1:
                    raise
            self._host.sleep(1)
        if found != "IN":
            raise FleetError(
                "The node is out of maintenance, and may serve stale data",
                "maintenance mode until it has caught up",
                "take it out of service at once: {0} node maintenance --true".format(self._options["cast_path"]),
                reason="maintenance",
            )


class BalancerNode(_Node):
    """A load balancer node. It gets the haproxy.cfg back that it had."""

    package = "cloudant-lbnode"
    paths = (HAPROXY, ETC)
    install = ("-lb",)

    def cast_input(self, kept):
        # type: (bool) -> Dict[str, Any]
        """Return lbnode.yaml."""
        return config.balancer_node(self._text(HAPROXY + "/haproxy.cfg", kept))

    def configure(self, again, links):
        # type: (bool, List[List[str]]) -> List[str]
        """Restore the saved haproxy.cfg if HAProxy accepts it, and return notes for the report.

        CAST's stays beside. One that is neither, when this is done again, is what a person made of it, and stays.
        """
        path = HAPROXY + "/haproxy.cfg"
        place, former = self._place(path, False), self._place(path, True)
        beside = "{0}.cast-{1}".format(place, self._options["version"])
        changed = self._restore(HAPROXY, links)
        corrected = again and os.path.exists(beside) and read(beside) != read(place)
        if read(place) != read(former) and not corrected:
            self._host.write(beside, read(place), owner_of(place))
            self._check(former)
            self._host.write(place, read(former), owner_of(former))
            changed = True
        if changed or again:
            self._restart()
        return ["CAST's haproxy.cfg is saved as {0}".format(beside)] if os.path.exists(beside) else []

    def _check(self, path):
        # type: (str) -> None
        result = self._host.query(["haproxy", "-c", "-f", path], script_environment("haproxy", self._host.path("")))
        if result.rc != 0:
            raise FleetError(
                "HAProxy rejects {0}, and runs with CAST's configuration: {1}".format(path, failure_text(result)),
                "a configuration that the new version can be started with",
                "correct {0}; later runs keep it".format(self._place(HAPROXY + "/haproxy.cfg", False)),
                reason="haproxy",
            )


def _last_lines(text):
    # type: (str) -> str
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    return "; ".join(lines[-10:]) or "nothing"
