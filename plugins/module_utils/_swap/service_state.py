# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a service stands on beside its program and its configuration, and what scripts of packages change unasked: unit, init script and
environment files, whether it is enabled, and who owns its folders.

InfluxDB's, for one, copy their unit over the one that is there, enable it, and give /var/lib/influxdb to the user influxdb, whoever runs
the server. A service that was told otherwise would come up empty, or not at all, and so would the old release on the way back.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import files as tools
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import runtime

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)

    from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.backup import Copies  # noqa: F401
    from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.request import Node, Request  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass


def _is_lasting(path):
    # type: (str) -> bool
    """What is below /run is gone with the next boot; a killed run's own drop-ins are there."""
    return os.path.isfile(path) and not os.path.islink(path) and not path.startswith("/run/")


class Footing(object):
    """Of one service: noted before any change, and put right after each installation, before the service starts on it."""

    def __init__(self, request, node, copies):
        # type: (Request, Node, Copies) -> None
        self.request = request
        self.node = node
        self.copies = copies

    def facts(self, package):
        # type: (str) -> Dict[str, Any]
        """What is to be noted; package: the name of the one that is installed."""
        files = [path for path in self.node.service.files() if _is_lasting(path)]
        folders = [os.path.realpath(path) for path in self.request.folders if os.path.isdir(path)]
        above = {os.path.dirname(path) for path in folders} - set(folders)
        return {
            "enabled": self.node.service.enabled(),
            "service": [{"path": path, "stays": self._stays(path, package)} for path in files],
            "runtime": runtime.record([self.node.service.name, package], self.node.processes),
            "folders": [dict(tools.ownership(path), below=False) for path in sorted(above)]
            + [dict(tools.ownership(path), below=True) for path in folders],
        }

    def _stays(self, path, package):
        # type: (str, str) -> bool
        """A unit that is as its package brought it may be replaced by the next one's, unless that is not wanted."""
        return self.request.keep_unit or not self.node.packages.brought(package, path)

    def put_right(self, back):
        # type: (bool) -> List[str]
        """Undo what the installation did to it, and say what that was. back: the old release is the one that is to start."""
        before = self.copies.before()
        changed = self.copies.put_service_back(all_of_it=back)
        changed += [entry["path"] for entry in before.get("folders", []) if tools.own_again(entry)]
        changed += runtime.restore(before.get("runtime", []), self.node.processes)
        if before.get("enabled") is False and self.node.service.enabled():
            self.node.service.disable()
        return changed
