# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore must know of each product, beyond the manifest."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os

from .._host import change_record, files
from .._host.paths import matches, os_path, path_text
from .._host.procfs import read_text
from .._influxdb.conversion.last_writer import TRAILING_COMMENT
from .._influxdb.server.settings import tables
from .._influxdb.snapshot.parts import refuse_empty_shard
from .._influxdb.storage.compaction_guard import CompactionGuard
from .._influxdb.swap.swap_hooks import StorageHooks, Version2Hooks
from .._influxdb.v2.queues import with_queues
from .._runtime.layout import is_below
from .._swap.hooks import Hooks
from .._version_rules.influxdb import V2_PREFIX

try:
    from typing import Any, Callable, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)

    from .._swap.request import Node  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

V2_CONFIG = "/etc/influxdb/config.toml"
V2_ENVIRONMENT = "/etc/default/influxdb2"
DEBCONF_QUESTION = "couchdb/mode"
GUARD_NOTE = (
    "The start script's compaction of series files can corrupt a tsi1 index, so {0} now skips it"
    " (docs/influxdb_indexes.md)"
)
SEARCH_UNITS = ("couchdb-nouveau.service", "clouseau.service")
INI_PATTERNS = ("default.d/*.ini", "default.d/.*.ini", "local.d/*.ini", "local.d/.*.ini")


class Product(object):
    """A product without peculiarities."""

    packages = ()  # type: Tuple[str, ...]
    """Its packages, which conflict with each other."""

    def __init__(self, manifest, node, state_dir):
        # type: (Dict[str, Any], Node, str) -> None
        self.manifest = manifest
        self.node = node
        self.state_dir = state_dir
        self.data = {part: os_path(path) for part, path in manifest["data"].items()}

    def ignores_strangers(self, directory):
        # type: (str) -> bool
        """Return whether the server starts with a lost+found in a directory of its data."""
        return True

    def refuse_empty_mount(self, directory):
        # type: (str) -> None
        """Raise FleetError if the server cannot have an empty directory there, which the backup lacks."""

    def superseded_data(self):
        # type: () -> List[str]
        """Return the data that a later version keeps in other places."""
        return []

    def added_files(self):
        # type: () -> List[str]
        """Return the files that an upgrade may have added."""
        return []

    def stop_hooks(self):
        # type: () -> Hooks
        """Return the hooks for stopping the current server."""
        return Hooks()

    def answers(self):
        # type: () -> Dict[str, str]
        """Return the current debconf answers that installing() overrides."""
        return {}

    @contextlib.contextmanager
    def installing(self, answers):
        # type: (Dict[str, str]) -> Iterator[None]
        """Surround an installation. answers: an earlier result of answers()."""
        yield

    def configure_service(self, note):
        # type: (Callable[[str], None]) -> None
        """Adapt the service to the restored version and data."""

    def restart_companions(self, note):
        # type: (Callable[[str], None]) -> None
        """Restart the other services that have files of the replaced data open."""


class CouchDB(Product):
    """In any mode but none, the Debian package's scripts insist on answers, and create databases."""

    def configure_service(self, note):
        # type: (Callable[[str], None]) -> None
        self._remove_dangling_ini_links(note)
        self.restart_companions(note)

    def restart_companions(self, note):
        # type: (Callable[[str], None]) -> None
        """Restart the search services that run here. Their open indexes may have moved aside with the data."""
        if not self.manifest["server"].get("has_search"):
            return
        for unit in SEARCH_UNITS:
            if self.node.run_command(["systemctl", "is-active", "--quiet", unit]).rc:
                continue
            if self.node.run_command(["systemctl", "restart", unit]).rc:
                note("{0} could not be restarted: see systemctl status {0}".format(unit))
            else:
                note("{0} was restarted".format(unit))

    def _remove_dangling_ini_links(self, note):
        # type: (Callable[[str], None]) -> None
        """Remove the links to nothing that CouchDB takes for ini files, such as an editor's lock in the backup."""
        ini_paths = []  # type: List[str]
        for directory in self.manifest["configuration"]:
            for pattern in INI_PATTERNS:
                ini_paths += matches(os_path(directory), pattern)
        for path in ini_paths:
            if os.path.islink(path) and not os.path.exists(path):
                files.remove_file(path)
                note("{0} was not restored: CouchDB does not start with that dangling link".format(path_text(path)))

    def answers(self):
        # type: () -> Dict[str, str]
        reply = self.node.run_command(["debconf-communicate"], data="GET {0}\n".format(DEBCONF_QUESTION))
        code, _space, mode = reply.out.strip().partition(" ")
        if code != "0":
            return {}
        return {DEBCONF_QUESTION: mode}

    @contextlib.contextmanager
    def installing(self, answers):
        # type: (Dict[str, str]) -> Iterator[None]
        self._answer({DEBCONF_QUESTION: "none"})
        try:
            yield
        finally:
            self._answer(answers)

    def _answer(self, answers):
        # type: (Dict[str, str]) -> None
        for question, value in answers.items():
            self.node.run_command(["debconf-set-selections"], data="couchdb {0} select {1}\n".format(question, value))


class InfluxDB2(Product):
    packages = ("influxdb", "influxdb2")

    def ignores_strangers(self, directory):
        # type: (str) -> bool
        """The server takes every directory in its data directory for a database."""
        return not is_below(directory, self.data["data"])

    def refuse_empty_mount(self, directory):
        # type: (str) -> None
        refuse_empty_shard(directory, self.data["data"])

    def parts_of_2x(self):
        # type: () -> Dict[str, str]
        return self.data

    def stop_hooks(self):
        # type: () -> Hooks
        parts = self.parts_of_2x()
        if not parts or not os.path.isfile(parts["bolt"]):
            return Hooks()
        return Version2Hooks(parts["bolt"], parts["data"])


class InfluxDB(InfluxDB2):
    """1.x, which 2.x may have replaced since the backup. Its data would stand in the way of another conversion."""

    def _has_2x(self):
        # type: () -> bool
        return self.node.packages.installed("influxdb2").version.startswith(V2_PREFIX)

    def parts_of_2x(self):
        # type: () -> Dict[str, str]
        """Return them according to the record of the conversion, the packaged configuration file, or the default."""
        for change in reversed(change_record.read(self.state_dir)["changes"]):
            if "moved" in change and change_record.has_new_copy(change["moved"]):
                return {part: os_path(path) for part, path in change["moved"]["new"].items()}
        if not self._has_2x():
            return {}
        _name, values = tables(TRAILING_COMMENT.sub("", read_text(V2_CONFIG)))[0]
        settings = {key: os_path(value.strip("'")) for key, value in values.items()}
        default = os.path.dirname(self.data["data"])
        bolt = settings.get("bolt-path") or os.path.join(default, "influxd.bolt")
        sqlite = settings.get("sqlite-path") or os.path.join(os.path.dirname(bolt), "influxd.sqlite")
        engine = settings.get("engine-path") or os.path.join(default, "engine")
        return {
            "bolt": bolt,
            "sqlite": sqlite,
            "data": os.path.join(engine, "data"),
            "wal": os.path.join(engine, "wal"),
        }

    def superseded_data(self):
        # type: () -> List[str]
        paths = with_queues(self.parts_of_2x()).values()
        return sorted(os.path.realpath(path) for path in paths if os.path.isabs(path) and os.path.exists(path))

    def added_files(self):
        # type: () -> List[str]
        paths = [CompactionGuard(self.node.service.name).functions]
        if self._has_2x():
            paths += [V2_CONFIG, V2_ENVIRONMENT]
        return paths

    def configure_service(self, note):
        # type: (Callable[[str], None]) -> None
        guard = CompactionGuard(self.node.service.name)
        if guard.is_loaded_by(guard.loader):  # as at the backup
            guard.install()
            return
        storage = {
            "data_dir": self.manifest["data"]["data"],
            "wal_dir": self.manifest["data"]["wal"],
            "from_version": self.manifest["version"],
            "to_version": self.manifest["version"],
            "index_version": "inmem",  # so only the shards decide
            "compaction_guard": self.manifest["server"].get("compaction_guard", True),
        }
        hooks = StorageHooks(storage, guard, "", self.node.run_command)
        hooks.configure_service(lambda _fragment: note(GUARD_NOTE.format(guard.functions)))


class ContainedInfluxDB(InfluxDB2):
    """1.x in a container, which is never converted and has no compaction guard."""

    def parts_of_2x(self):
        # type: () -> Dict[str, str]
        return {}


IN_CONTAINERS = {"influxdb": ContainedInfluxDB, "influxdb2": InfluxDB2, "couchdb": Product}
PRODUCTS = {"influxdb": InfluxDB, "influxdb2": InfluxDB2, "couchdb": CouchDB}
