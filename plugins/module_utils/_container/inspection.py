# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the result of node_container."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import time

from .._errors import FleetError
from .._host import files
from .._host.run_state import wait_for_swap
from .._host.store import make_dir, read_json
from .._runtime import view
from .._runtime.container import Container
from .._runtime.engine import image_of, labels, name_of, pid_of
from .._runtime.launcher import ENDING, ImageLauncher
from . import addresses, comparison, discovery, losses, mounts, revisions, start_variables, surroundings, unit
from .compose_project import LABEL
from .definitions import definition_of
from .images import ARCHIVE, SAVED_VIEW, provide, unsaved_bytes
from .manager import defined_version
from .products import PRODUCTS, package_name, version_of
from .reference import parse

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def inspect(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    if os.geteuid():
        raise FleetError("The module does not run as root, and cannot inspect containers", remedy="set become: true")
    wait_for_swap(params["state_dir"], params["wait"], time.sleep)
    engine, described, program, others = discovery.find(params["name"] or None, params["programs"], params["state_dir"])
    result = surroundings.network(described, others, PRODUCTS[program].port)
    container = _select(engine, described, program, params["state_dir"])
    if params["survey"]:
        start_variables.give(container.selection, params["variables"])
    image = container.described()[1]
    if not check_mode:
        _load_if_pruned(container, image)
    version = version_of(engine, image, program)
    container.selection.update(package=package_name(program, version), version=version, image=image["Id"], files=[])
    container.selection["was_down"] = not container.server()
    result["running"] = version
    _add_definition(container, params, result)

    result.update(edited=[], changing={})
    if params["survey"] and container.server():
        result["edited"] = losses.edited_files(container, described, image)
        result["changing"] = losses.erlang_identity(container, described)
    result["unsaved_bytes"] = 0
    is_replaced = revisions.compare(container, image, version, params, check_mode)
    if is_replaced:
        result["unsaved_bytes"] = unsaved_bytes(container.selection, image, version)

    _add_surroundings(container, described, others, result)
    result.update(account=container.invocation()["account"], command=ImageLauncher(container).prefix())
    return dict(result, selection=container.selection, changed=False)


def _load_if_pruned(container, image):
    # type: (Container, Dict[str, Any]) -> None
    """Load the saved images if a stopped server's image is gone. A prune removes it while it has no container."""
    if container.server() or container.engine.inspect("image", image["Id"]):
        return
    for archive in glob.glob(os.path.join(container.selection["state_dir"], "stage", "*" + ENDING + ARCHIVE)):
        provide(container.engine, archive[: -len(ARCHIVE)])


def _add_surroundings(container, described, others, result):
    # type: (Container, Dict[str, Any], List[Dict[str, Any]], Dict[str, Any]) -> None
    """Add what a new container means for its neighbors and clients, and who else updates it."""
    engine, selection = container.engine, container.selection
    selection["updaters"] = surroundings.updaters(described, others)
    result["dependents"] = surroundings.dependents(described, others)
    result["moving_address"] = addresses.survey(engine, described, others, selection["files"])
    selection["moving_networks"] = result["moving_address"]["networks"]
    result["stranded_udp_ports"] = addresses.stranded_udp_ports(engine, described, selection["files"])
    result.update(surroundings.for_clients(container, described))


def _select(engine, described, program, state_dir):
    # type: (Any, Dict[str, Any], str, str) -> Container
    """A stopped unit does not show which container it starts."""
    name, bound = name_of(described), read_json(os.path.join(state_dir, discovery.BINDING))
    started_by = "" if LABEL + "config-hash" in labels(described) else unit.find(described)
    started_by = started_by or ("" if pid_of(described) else bound.get("unit", ""))
    container = Container(
        {
            "engine": engine.name,
            "name": name,
            "bound": bound.get("name"),
            "program": program,
            "configuration": PRODUCTS[program].configuration,
            "mounts": mounts.describe(engine, described),
            "root": os.path.join(view.DIRECTORY, name),
            "state_dir": state_dir,
            "unit": started_by,
            "enabled": surroundings.starts_at_boot(engine.name, described, started_by),
        }
    )
    if not (container.server() or container.saved()):
        remedy = (
            "start it. If it fails since its image was changed, see {0} logs, and return to the image that last served"
        )
        raise FleetError(
            "No server runs in the container " + name, remedy=remedy.format(engine.name), reason="service-not-running"
        )
    if not os.path.isdir(container.layout.root) and container.saved():
        make_dir(view.DIRECTORY)
        files.mirror_entry(os.path.join(state_dir, SAVED_VIEW), container.layout.root)
    return container


def _add_definition(container, params, result):
    # type: (Container, Dict[str, Any], Dict[str, Any]) -> None
    """Add what the definition names and would create, or the obstacle that prevents knowing it."""
    result.update(obstacle="", reference="", edits=[], image_variables=[])
    result.update(pending=[], pending_others=[], pending_defaults=[], pending_variables=[], not_compared="")
    try:
        _read_definition(container, params, result)
    except FleetError as error:
        result["obstacle"] = str(error)


def _read_definition(container, params, result):
    # type: (Container, Dict[str, Any], Dict[str, Any]) -> None
    definition = definition_of(container)
    result["reference"], version = definition.reference(), defined_version(definition)
    container.selection.update(files=definition.files, version=version or result["running"])
    if not params["survey"]:
        return
    differences = comparison.compare(definition)
    if not version:  # only a registry knows it
        differences.vital.append(comparison.IMAGE)
        differences.values[comparison.IMAGE] = "{0} -> {1}".format(image_of(definition.described), result["reference"])
    _add_differences(definition, differences, result)
    container.selection["expected"] = differences.acceptable + definition.follows_image()
    if params["image"]:
        result["edits"] = sorted(definition.edits(str(parse(params["image"]).spelled_like(parse(result["reference"])))))
    result["image_variables"] = definition.image_variables()


def _add_differences(definition, differences, result):
    # type: (Any, comparison.Differences, Dict[str, Any]) -> None
    names = differences.vital + differences.acceptable
    variables = {}  # type: Dict[str, List[str]]
    if names:  # it calls Compose once for each variable
        variables = definition.variables_behind(names)
    result["pending"] = differences.texts(differences.vital, variables)
    result["pending_others"] = differences.texts(differences.acceptable, variables)
    result["pending_defaults"] = differences.harmless
    result["pending_variables"] = sorted({variable for behind in variables.values() for variable in behind})
    result["not_compared"] = differences.gap
