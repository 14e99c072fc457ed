# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preserves what package scripts overwrite: unit, init script, environment files, enablement and directory owners.

InfluxDB's scripts replace and enable the unit, and chown /var/lib/influxdb to influxdb. A customized service would then start empty or
fail, also after a rollback.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import files as tools
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import runtime

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)

    from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.backup import Backup  # noqa: F401
    from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.request import Node, Request  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass


def _is_persistent(path):
    # type: (str) -> bool
    """Return whether a file survives a reboot. A killed run's own drop-ins are below /run."""
    return os.path.isfile(path) and not os.path.islink(path) and not path.startswith("/run/")


class ServiceState(object):
    """A service's state: recorded before any change, and restored after each installation."""

    def __init__(self, request, node, copies):
        # type: (Request, Node, Backup) -> None
        self.request = request
        self.node = node
        self.copies = copies

    def facts(self, package):
        # type: (str) -> Dict[str, Any]
        """Return the state to record. package is the installed package's name."""
        files = [path for path in self.node.service.files() if _is_persistent(path)]
        directories = [os.path.realpath(path) for path in self.request.folders if os.path.isdir(path)]
        above = {os.path.dirname(path) for path in directories} - set(directories)
        return {
            "enabled": self.node.service.enabled(),
            "service": [{"path": path, "stays": self._stays(path, package)} for path in files],
            "runtime": runtime.record([self.node.service.name, package], self.node.processes),
            "folders": [dict(tools.ownership(path), below=False) for path in sorted(above)]
            + [dict(tools.ownership(path), below=True) for path in directories],
        }

    def _stays(self, path, package):
        # type: (str, str) -> bool
        """Return whether a service file must be preserved: it was edited, or keep_unit is set."""
        return self.request.keep_unit or not self.node.packages.brought(package, path)

    def restore(self, back):
        # type: (bool) -> List[str]
        """Undo the installation's changes and return the affected paths. back is true in a rollback."""
        before = self.copies.before()
        changed = self.copies.restore_service_files(include_packaged=back)
        changed += [entry["path"] for entry in before.get("folders", []) if tools.restore_owner(entry)]
        changed += runtime.restore(before.get("runtime", []), self.node.processes)
        if before.get("enabled") is False and self.node.service.enabled():
            self.node.service.disable()
        return changed
