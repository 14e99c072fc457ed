# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prepares trial servers of the new version and of the running one, each on a fresh clone.

All use the same directory, so the previous server must have stopped.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ... import _annotations as t  # noqa: F401
from ..._host.files import remove_entry
from ..._host.paths import path_text
from ..._host.store import make_dir
from ..conversion.conversion import Conversion
from ..snapshot import snapshot
from . import clone, field_log
from .server import Server, Server2

Prepared = collections.namedtuple("Prepared", ["server", "dirs", "converted"])
"""A server that is not started.

dirs: the cloned parts, in the live server's layout. converted: the argument of that name for Builder.finish.
"""


class ServerFactory(object):
    """params: the options of influxdb_trial. storage: the directory for the clones. memory_limit: in bytes."""

    def __init__(self, params, storage, memory_limit):
        # type: (dict[str, t.Any], str, int) -> None
        self._params = params
        self._running_params = dict(params, conversion=None, earlier_bolt=None, downgrade_to=None)
        self._running_params["config"] = params["running_config"] or params["config"]
        self._storage = storage
        self._home = os.path.join(storage, "server")
        self._memory_limit = memory_limit
        self._live_dirs = snapshot.directories(params)
        self._source = self._live_dirs

    def freeze(self, unneeded):
        # type: (set[str]) -> None
        """Take a snapshot of the live files, without some shards, from which all further clones are made."""
        remove_entry(self._home)
        directory = os.path.join(self._storage, "frozen")
        remove_entry(directory)
        self._source = self._live_dirs
        make_dir(directory)
        frozen = {part: os.path.join(directory, part) for part in self._live_dirs}
        self._clone(frozen, self._running_params, unneeded)
        self._source = frozen

    def running_version(self, binary):
        # type: (str) -> Server
        """Return a server with the configuration and the data of the live one."""
        server_class = Server2 if self._params["bolt_path"] else Server
        server = server_class(binary, self._running_params, self._home, self._memory_limit)
        self._clone(server.dirs, self._running_params, unneeded=())
        field_log.merge_logs(server.dirs)
        return server

    def new_version(self, binary, service_limits=None, unneeded=(), around_wal=None, adds_unlogged=False):
        # type: (str, t.Any, t.Any, t.Any, bool) -> Prepared
        """Return a server whose data is converted or downgraded as the real change would do.

        unneeded and around_wal are for clone.clone(), and adds_unlogged is for field_log.merge_logs().
        """
        params = self._params
        server_class = Server2 if params["bolt_path"] or params["conversion"] else Server
        server = server_class(binary, params, self._home, self._memory_limit, service_limits)  # type: t.Any
        dirs = server.v1_dirs if params["conversion"] else server.dirs
        self._clone(dirs, params, unneeded, around_wal)
        if params["conversion"]:
            names = self._convert(server, binary)
            return Prepared(server, dirs, converted=(server.dirs, names))
        field_log.merge_logs(dirs, adds_unlogged)
        clone.downgrade(self._live_dirs, dirs, params, os.path.dirname(binary))
        return Prepared(server, dirs, converted=None)

    def _clone(self, dirs, params, unneeded, around_wal=None):
        # type: (dict[str, str], dict[str, t.Any], t.Any, t.Any) -> None
        clone.clone(self._source, dirs, unneeded, around_wal)
        if "bolt" in dirs:
            clone.clone_bolt(self._source["bolt"], dirs["bolt"], params)

    def _convert(self, server, binary):
        # type: (t.Any, str) -> dict[str, str]
        """Convert a server's clone of 1.x to 2.x, and return the new name of each DATABASE/POLICY."""
        # Each round converts afresh, and must find nothing of the previous one.
        records = os.path.join(self._storage, "conversion")
        remove_entry(records)
        make_dir(records)
        setup = dict(self._params["conversion"], program=binary, token=self._params["token"], user=self._params["user"])
        setup.update(options_of(server.v1_dirs))
        conversion = Conversion(server.dirs, setup, records)
        conversion.perform(lambda _note: None)
        return conversion.names()


def options_of(dirs):
    # type: (dict[str, str]) -> dict[str, str]
    """Return the module options that name some parts."""
    return {snapshot.option(part): path_text(path) for part, path in dirs.items()}
