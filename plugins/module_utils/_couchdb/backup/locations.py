# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the data and the configuration of the running CouchDB node, by its ini files and its process."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ... import _annotations as t  # noqa: F401
from ..._backup.named_files import Setting
from ..._errors import FleetError
from ..._host import procfs
from ..._runtime.current import runtime
from ..._runtime.layout import is_below
from ..api.api import api_version
from ..config import erlang, ini, live_file

TERM_FILES = ("-ssl_dist_optfile", "-config")
"""The flags whose files have Erlang terms."""
QUOTED_PATH = re.compile(r'(?:\{\s*(\w*file)\s*,\s*"|"(?=/))([^"]+)"')
"""In an Erlang term, with the name of its option if that is one for a file."""
ERLANG_COMMENT = re.compile(r"(?m)(^|\s)%.*")
PACKAGED = re.compile(r"(bin|erts-[^/]+|lib|releases|share)(/|$)")
"""The package's own directories in the server's root."""


class Installation(object):
    """The node that runs with the configuration directory etc. root is a path of the server; others are the host's."""

    def __init__(self, etc, version):
        # type: (str, str) -> None
        self._layout = runtime().layout
        self._etc = etc
        self.pid = _server_pid(self._layout.server_path(etc))
        self.arguments = erlang.command_line(self.pid)
        self.environ = procfs.try_inspect(self.pid, "environ", procfs.variables) or {}
        self.root = os.path.normpath(procfs.flag_value(self.arguments, "root"))
        self.ini_files = erlang.ini_files(etc, self.arguments)
        texts = [live_file.read(path) for path in self.ini_files]
        self.settings = ini.effective(texts, api_version({"version": version}))

    def _on_host(self, path):
        # type: (str) -> str
        """Return the host's path for one in the configuration. The server runs in its root."""
        return self._layout.host_path(os.path.normpath(os.path.join(self.root, path)))

    def locations(self):
        # type: () -> dict[str, t.Any]
        """Return the options data, configuration and supporting of node_backup, and some settings."""
        data = self._data()
        taken = list(data.values())
        configuration = []
        supporting = []
        for path in self._configuration():
            if _is_inside(path, taken):
                continue
            if self._layout.is_mounted(path):
                configuration.append(path)
                taken.append(path)
            elif os.path.isfile(path):  # the image or its entry point supplies it
                supporting.append(path)
        log_file = self.settings.get(("log", "file"))
        return {
            "data": data,
            "configuration": configuration,
            "supporting": sorted(set(supporting)),
            "bind_address": self.settings.get(("chttpd", "bind_address")),
            "port": self.settings.get(("chttpd", "port")),
            "log_file": self._on_host(log_file) if log_file else "",
        }

    def _data(self):
        # type: () -> dict[str, str]
        database_dir = self._on_host(self.settings.get(("couchdb", "database_dir")) or ".")
        index_dir = self._on_host(self.settings.get(("couchdb", "view_index_dir")) or ".")
        self._require_in_use(database_dir)
        data = {"database": database_dir}
        if _is_inside(database_dir, [index_dir]) and not _is_inside(index_dir, [database_dir]):
            index_dir = os.path.join(index_dir, ".shards")
        # Even a missing directory is listed, because a restore must not leave newer indexes in it.
        if not _is_inside(index_dir, [database_dir]) and self._layout.is_mounted(index_dir):
            data["index"] = index_dir
        return data

    def _require_in_use(self, database_dir):
        # type: (str) -> None
        """Raise FleetError unless the server has a database of this directory open. It never closes _dbs."""
        if not self._layout.is_mounted(database_dir):
            problem = "The container has no volume for {0}".format(self._layout.server_path(database_dir))
            raise FleetError(problem, remedy="move the data to a volume")
        for path in runtime().descriptors(self.pid).values():
            if path.endswith(".couch") and _is_inside(path, [database_dir]):
                return
        raise FleetError(
            "The server does not use {0}, which is the database_dir in {1}".format(database_dir, self._etc),
            remedy="set cloudant_db_etc_dir to the directory of its ini files, or undo edits since its start",
        )

    def _configuration(self):
        # type: () -> list[str]
        """Return the configuration's files and directories, each after those that may contain it."""
        etc = self._layout.server_path(self._etc)
        paths = [etc]
        paths += sorted(mount["target"] for mount in self._layout.mounts if is_below(mount["target"], etc))
        paths += erlang.ini_sources(self.arguments)
        paths += [self._layout.server_path(path) for path in self.ini_files]
        paths.append(self._args_file())
        if "-setcookie" not in self.arguments:
            home = procfs.flag_value(self.arguments, "home")
            paths += [os.path.join(home, name) for name in (".erlang.cookie", ".config/erlang/.erlang.cookie")]
        host_paths = [self._on_host(path) for path in paths]
        return [path for path in host_paths if os.path.exists(path)]

    def named(self):
        # type: () -> list[Setting]
        """Return the settings and Erlang's arguments, with the paths within them and within the files that they include."""
        values = [("[{0}] {1}".format(*place), value) for place, value in sorted(self.settings.items()) if value]
        values += zip(self.arguments, self.arguments[1:])
        values += self._included_arguments()
        for name, value in values:  # the list grows
            if name in TERM_FILES:
                text = ERLANG_COMMENT.sub("", procfs.read_text(self._on_host(value)))
            else:
                text = value
            for option, path in QUOTED_PATH.findall(text):
                # The name file says less than that of its setting, which may be a log.
                values.append((option if option not in ("", "file") else name + " file", path))
        return [Setting(name, value.strip('"'), self.root) for name, value in values if not self._is_packaged(value)]

    def _included_arguments(self):
        # type: () -> list[tuple[str, str]]
        """Return each -args_file in vm.args and below. The process shows only their content."""
        paths = [self._args_file()]
        for path in paths:  # the list grows
            words = erlang.next_arguments(procfs.read_text(self._on_host(path)), {})
            for flag, value in zip(words, words[1:]):
                if flag == "-args_file" and value not in paths:
                    paths.append(value)  # pylint: disable=modified-iterating-list
        return [("-args_file", path) for path in paths[1:]]

    def _args_file(self):
        # type: () -> str
        return self.environ.get("COUCHDB_ARGS_FILE") or os.path.join(self._layout.server_path(self._etc), "vm.args")

    def _is_packaged(self, value):
        # type: (str) -> bool
        path = os.path.normpath(os.path.join(self.root, value))
        return bool(PACKAGED.match(os.path.relpath(path, self.root)))


def named_settings(options):
    # type: (dict[str, t.Any]) -> list[Setting]
    """Return the settings for the options of node_backup."""
    return Installation(options["server"]["etc_dir"], options["version"]).named()


def _server_pid(etc):
    # type: (str) -> int
    """Return the oldest CouchDB that has a configuration directory. Other products run on Erlang too."""
    for process in runtime().processes(erlang.PROGRAM):
        arguments = process["args"]
        sources = erlang.ini_sources(arguments) + ["etc"]
        root = procfs.flag_value(arguments, "root")
        is_couchdb = os.path.basename(procfs.flag_value(arguments, "boot")) == "couchdb"
        if is_couchdb and any(_is_inside(os.path.join(root, source), [etc]) for source in sources):
            return int(process["pid"])
    problem = "No CouchDB runs with the configuration in {0}".format(etc)
    raise FleetError(problem, remedy="start it, or set cloudant_db_etc_dir to the directory of its ini files")


def _is_inside(path, directories):
    # type: (str, list[str]) -> bool
    real_path = os.path.realpath(path)
    return any(is_below(real_path, os.path.realpath(directory)) for directory in directories)
