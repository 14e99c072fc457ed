# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets a swap change a container."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import os

from .._errors import FleetError
from .._host.store import read_json
from .manager import ImageManager
from .ownership import Ownership
from .service import EngineService, Processes, UnitService

try:
    from typing import Any, Callable, Dict, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def adapted(container, parameters):
    # type: (Any, Dict[str, Any]) -> Dict[str, Any]
    """Return the options of node_swap without what guards against package scripts. A package on the host stays untouched."""
    if not parameters["rollback_package"]:  # its record has the former owner of the data
        raise FleetError(
            "A container is not changed without its old image", remedy="resolve rollback-none instead of accepting it"
        )
    layout = container.layout
    folders = [path if layout.mount_of(path) else layout.host_path(path) for path in parameters["folders"]]
    return dict(
        parameters,
        service="container-" + container.name,
        stop_first=False,
        preserve=[],
        folders=[path for path in folders if layout.mount_of(path).get("is_writable")],
        storage=parameters["storage"] and dict(parameters["storage"], compaction_guard=False),
        **{
            key: [one for one in parameters[key] if layout.is_mounted(one["dest"])]
            for key in ("files", "rollback_files")
        }
    )


def parts(container, parameters, log):
    # type: (Any, Dict[str, Any], Any) -> Tuple[Any, Any, Any]
    """Return the service, the package manager and the processes."""
    new_path = parameters["package"]["path"] if parameters["package"] else ""
    packages = ImageManager(container, parameters["id"], new_path, parameters["rollback_package"]["path"])
    record = os.path.join(parameters["state_dir"], "backup", parameters["id"], "owners.json")

    def owner_change():
        # type: () -> Callable[[], None]
        """Every start gets it, also after a restored snapshot and after a failed rollback."""
        image, old = packages.definition.image().get("Id"), read_json(parameters["rollback_package"]["path"])
        new = [one for one in container.staged() if one["id"] == image != old["id"]]
        ownership = Ownership(container.layout, [] if container.has_fixed_user() else parameters["folders"], record)
        if not new:
            return ownership.give_back
        ownership.prepare(old["account"], new[0]["account"])
        return functools.partial(ownership.give, old["account"], new[0]["account"])

    unit = container.selection["unit"]
    service = (UnitService if unit else EngineService)(
        unit or parameters["service"], container, packages, log, owner_change
    )
    return service, packages, Processes(container)
