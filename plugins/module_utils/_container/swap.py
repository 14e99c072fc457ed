# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets a swap change a container."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.store import read_json
from .._runtime.container import Container  # noqa: F401
from .._runtime.layout import Layout  # noqa: F401
from .images import save_container
from .manager import ImageManager
from .ownership import Ownership
from .service import EngineService, Processes, UnitService


def adapted(container, parameters):
    # type: (t.Any, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the options of node_swap for a container. Raises FleetError if its old image is not staged.

    They lack what guards against package scripts, so a package on the host stays untouched. Of the directories and
    files, only the mounted ones remain.
    """
    if not parameters["rollback_package"]:  # its record has the former owner of the data
        problem = "A container is not changed without its old image"
        raise FleetError(problem, remedy="resolve rollback-none instead of accepting it")
    layout = container.layout
    options = dict(parameters)
    options["service"] = "container-" + container.name
    options["stop_first"] = False
    options["preserve"] = []
    options["folders"] = _in_writable_mounts(layout, parameters["folders"])
    if parameters["storage"]:
        options["storage"] = dict(parameters["storage"], compaction_guard=False)
    for key in ("files", "rollback_files"):
        options[key] = [entry for entry in parameters[key] if layout.is_mounted(entry["dest"])]
    return options


def _in_writable_mounts(layout, directories):
    # type: (Layout, list[str]) -> list[str]
    """Return the host paths of the directories that lie in writable mounts. Each may be the host's or the server's."""
    paths = []
    for directory in directories:
        path = directory if layout.mount_of(directory) else layout.host_path(directory)
        if layout.mount_of(path).get("is_writable"):
            paths.append(path)
    return paths


def parts(container, parameters, log):
    # type: (t.Any, dict[str, t.Any], t.Any) -> tuple[t.Any, ImageManager, Processes]
    """Return the service, the package manager and the processes."""
    new_path = parameters["package"]["path"] if parameters["package"] else ""
    packages = ImageManager(container, parameters["id"], new_path, parameters["rollback_package"]["path"])
    prepare = functools.partial(_prepare_owner_change, container, packages, parameters)
    return _parts(container, parameters, packages, log, prepare)


def for_restart(container, parameters, log):
    # type: (t.Any, dict[str, t.Any], t.Any) -> tuple[dict[str, t.Any], tuple[t.Any, ImageManager, Processes]]
    """Return the options of node_swap and the result of parts() for a restart, which has no staged image."""
    options = dict(parameters, service="container-" + container.name)
    if parameters["storage"]:
        options["storage"] = dict(parameters["storage"], compaction_guard=False)
    packages = ImageManager(container, parameters["id"], "", "")

    def prepare():
        # type: () -> t.Callable[[], None]
        save_container(container)  # with which a later run finds it, if it is stopped or gone by then
        return lambda: None

    return options, _parts(container, options, packages, log, prepare)


def _parts(container, parameters, packages, log, prepare):
    # type: (t.Any, dict[str, t.Any], ImageManager, t.Any, t.Any) -> tuple[t.Any, ImageManager, Processes]
    unit = container.selection["unit"]
    service_class = UnitService if unit else EngineService
    service = service_class(unit or parameters["service"], container, packages, log, prepare)
    return service, packages, Processes(container)


def _prepare_owner_change(container, packages, parameters):
    # type: (Container, ImageManager, dict[str, t.Any]) -> t.Callable[[], None]
    """Return the function that gives the data to the user of the defined image.

    It runs before every start, also after a restored snapshot and after a failed rollback.
    """
    defined_id = packages.definition.image().get("Id")
    old = read_json(parameters["rollback_package"]["path"])
    defined_records = [record for record in container.staged() if record["id"] == defined_id]
    directories = parameters["folders"]
    if container.has_fixed_user():  # every image then runs as the same account
        directories = []
    owners_path = os.path.join(parameters["state_dir"], "backup", parameters["id"], "owners.json")
    ownership = Ownership(container.layout, directories, owners_path)
    if not defined_records or defined_id == old["id"]:
        return ownership.give_back
    new_account = defined_records[0]["account"]
    ownership.prepare(old["account"], new_account)
    return functools.partial(ownership.give, old["account"], new_account)
