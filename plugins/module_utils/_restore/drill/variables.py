# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a server further environment variables, which override its configuration file and its own variables.

A unit gets a drop-in. A container that nothing else defines is created with them. An init script, a Compose file and a
unit that creates a container have no such place: their owner's next command would start the server without them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

from ansible.module_utils.common.text.converters import to_bytes

from ..._host import files, links, service
from ..._host.procfs import read_text
from .. import listing
from ..outlook.server_files import container_description
from .senders import MARK

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)

    from ..record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

MARK_VARIABLE = "DBFLEET_DRILL"
DROP_IN = """# This server is a drill copy, and sends nothing to others. See docs/drill.md of dbfleet.upgrade.
[Service]
EnvironmentFile={0}
"""


def place_for(host, backup):
    # type: (Any, str) -> Any
    """Return the place for a server's variables, or None. host: the restore's Host. backup: the path of a copy."""
    if host.manifest["server"].get("container"):
        if container_description(backup)["files"]:
            return None
        return OfContainer(host)
    if isinstance(host.node.service, service.Sysv):
        return None
    return _of_unit(host.manifest)


def _of_unit(manifest):
    # type: (Dict[str, Any]) -> OfUnit
    return OfUnit(service.DROP_INS.format("/etc", service.unit_name(manifest["server"]["service"])))


def tidy(manifest):
    # type: (Dict[str, Any]) -> None
    """Remove what a restore has left of an earlier drill. The saved configuration has it, for an undo."""
    if manifest["server"].get("service") and not manifest["server"].get("container"):
        _of_unit(manifest).tidy()


class OfContainer(object):
    def __init__(self, host):
        # type: (Any) -> None
        self._host = host

    def has(self, variables):
        # type: (Dict[str, str]) -> bool
        current = self._host.next_variables()
        return all(current.get(name) == value for name, value in variables.items())

    def give(self, variables, record):
        # type: (Dict[str, str], Record) -> None
        self._host.add_variables(variables)


class OfUnit(object):
    """directory: that of the unit's drop-ins. Only an environment file overrides the unit's other ones, if it is the last."""

    def __init__(self, directory):
        # type: (str) -> None
        self._directory = directory
        self._drop_in = os.path.join(directory, "zz-" + MARK + ".conf")
        self._environment = os.path.join(directory, "zz-" + MARK + ".env")

    def _texts(self, variables):
        # type: (Dict[str, str]) -> List[Any]
        assignments = "".join("{0}={1}\n".format(*variable) for variable in sorted(variables.items()))
        return [(self._environment, assignments), (self._drop_in, DROP_IN.format(self._environment.replace("%", "%%")))]

    def has(self, variables):
        # type: (Dict[str, str]) -> bool
        return all(read_text(path) == text for path, text in self._texts(variables))

    def give(self, variables, record):
        # type: (Dict[str, str], Record) -> None
        # As saved paths, they get their former state back in a return after a failure, and in an undo.
        unsaved = [path for path in (self._drop_in, self._environment) if not listing.is_covered(path, record["saved"])]
        record.save(saved=record["saved"] + unsaved)
        links.make_dirs(self._directory, 0o755)
        for path, text in self._texts(variables):
            files.write_file(io.BytesIO(to_bytes(text)), path, (-1, -1, 0o644))
        files.sync_path(self._directory)
        files.sync_path(os.path.dirname(self._directory))

    def tidy(self):
        # type: () -> None
        """Remove the environment file of a drill whose drop-in a restore has removed."""
        if os.path.exists(self._environment) and not os.path.exists(self._drop_in):
            files.remove_file(self._environment)
