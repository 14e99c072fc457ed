# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the result of node_container."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import files
from .._host.binding import Binding
from .._host.run_state import refuse_during_restore, wait_for_swap
from .._host.store import make_dir
from .._product_names import product_of
from .._runtime import view
from .._runtime.container import Container
from .._runtime.engine import (
    Engine,  # noqa: F401
    image_of,
    labels,
    name_of,
    pid_of,
)
from .._runtime.launcher import ImageLauncher
from . import addresses, comparison, discovery, losses, mounts, revisions, start_variables, surroundings, unit
from .compose_project import CONFIG_HASH
from .definition import Definition  # noqa: F401
from .definitions import definition_of
from .images import ARCHIVE, provide, unsaved_bytes
from .manager import defined_version
from .products import PRODUCTS, package_name, version_of
from .reference import parse


def inspect(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Find and describe a server's container. The result's selection directs the other modules to it."""
    if os.geteuid() != 0:
        raise FleetError("The module does not run as root, and cannot inspect containers", remedy="set become: true")
    refuse_during_restore(params["state_dir"])
    wait_for_swap(params["state_dir"], params["wait"], time.sleep)
    engine, described, program, others = discovery.find(params["name"] or None, params["programs"], params["state_dir"])
    result = surroundings.network(described, others, PRODUCTS[program].port)
    container = _select(engine, described, program, params["state_dir"])
    if params["survey"]:
        start_variables.give(container.selection, params["variables"])
    image = container.described().image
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
    result["account"] = container.invocation()["account"]
    result["command"] = ImageLauncher(container).prefix()
    return dict(result, selection=container.selection, changed=False)


def _load_if_pruned(container, image):
    # type: (Container, dict[str, t.Any]) -> None
    """Load the saved images if a stopped server's image is gone. A prune removes it while it has no container."""
    if container.server() or container.engine.inspect("image", image["Id"]):
        return
    for record_path in container.staged_paths():
        if os.path.exists(record_path + ARCHIVE):
            provide(container.engine, record_path)


def _add_surroundings(container, described, others, result):
    # type: (Container, dict[str, t.Any], list[dict[str, t.Any]], dict[str, t.Any]) -> None
    """Add what a new container means for its neighbors and clients, and who else updates it."""
    engine = container.engine
    selection = container.selection
    selection["updaters"] = surroundings.updaters(described, others)
    result["dependents"] = surroundings.dependents(described, others)
    result["moving_address"] = addresses.survey(engine, described, others, selection["files"])
    selection["moving_networks"] = result["moving_address"]["networks"]
    result["stranded_udp_ports"] = addresses.stranded_udp_ports(engine, described, selection["files"])
    result.update(surroundings.for_clients(container, described))


def _select(engine, described, program, state_dir):
    # type: (Engine, dict[str, t.Any], str, str) -> Container
    """Return the runtime of a container. Raises FleetError if its server is down and nothing was saved about it."""
    name = name_of(described)
    binding = Binding(state_dir, product_of(program))
    bound = binding.read()
    unit_name = _starting_unit(described, bound)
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
            "unit": unit_name,
            "enabled": surroundings.starts_at_boot(engine.name, described, unit_name),
        }
    )
    if not (container.server() or container.saved()):
        problem = "No server runs in the container " + name
        remedy = (
            "start it. If it fails since its image was changed, see {0} logs, and return to the image that last served"
        )
        raise FleetError(problem, remedy=remedy.format(engine.name), reason="service-not-running", program=program)
    if not os.path.isdir(container.layout.root) and container.saved():  # the view ends with the boot
        make_dir(view.DIRECTORY)
        files.mirror_entry(binding.view_path, container.layout.root)
    return container


def _starting_unit(described, bound):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> str
    """Return the unit that starts a container, or "". None is searched for a container of Compose."""
    if CONFIG_HASH not in labels(described):
        unit_name = unit.find(described)
        if unit_name:
            return unit_name
    if pid_of(described):
        return ""
    # A stopped unit does not show which container it starts.
    return bound.get("unit", "")


def _add_definition(container, params, result):
    # type: (Container, dict[str, t.Any], dict[str, t.Any]) -> None
    """Add what the definition names and would create, or the obstacle that prevents knowing it."""
    result.update(obstacle="", reference="", edits=[], image_variables=[], is_kept=False, changes_image=False)
    result.update(pending=[], pending_others=[], pending_defaults=[], pending_variables=[], not_compared="")
    try:
        _read_definition(container, params, result)
    except FleetError as error:
        result.update(error.fields("obstacle"))


def _read_definition(container, params, result):
    # type: (Container, dict[str, t.Any], dict[str, t.Any]) -> None
    """Add what the definition names and, with the option survey, what it would create. Raises FleetError."""
    definition = definition_of(container)
    reference = definition.reference()
    version = defined_version(definition)
    result["reference"] = reference
    container.selection.update(files=definition.files, version=version or result["running"])
    if not params["survey"]:
        return
    differences = comparison.compare(definition)
    if not version:  # only a registry knows it
        differences.vital.append(comparison.IMAGE)
        differences.values[comparison.IMAGE] = "{0} -> {1}".format(image_of(definition.described), reference)
    _add_differences(definition, differences, result)
    container.selection["expected"] = differences.acceptable + definition.follows_image()
    _add_restart(container, definition, differences, result)
    if params["image"]:
        target = parse(params["image"]).spelled_like(parse(reference))
        result["edits"] = sorted(definition.edits(str(target)))
    result["image_variables"] = definition.image_variables()


def _add_restart(container, definition, differences, result):
    # type: (Container, Definition, comparison.Differences, dict[str, t.Any]) -> None
    """Add whether a restart would keep the container and its image."""
    if differences.acceptable:
        container.selection["outdated_id"] = definition.described["Id"]
    result["is_kept"] = definition.keeps_container() and not differences.acceptable
    may_pull_another = definition.pulls and not parse(definition.reference()).is_fixed
    result["changes_image"] = may_pull_another or definition.image().get("Id") != container.selection["image"]


def _add_differences(definition, differences, result):
    # type: (Definition, comparison.Differences, dict[str, t.Any]) -> None
    """Add the differences by their weight, and the variables that may be behind them."""
    names = differences.vital + differences.acceptable
    variables = {}  # type: dict[str, list[str]]
    if names:  # it calls Compose once for each variable
        variables = definition.variables_behind(names)
    result["pending"] = differences.texts(differences.vital, variables)
    result["pending_others"] = differences.texts(differences.acceptable, variables)
    result["pending_defaults"] = differences.harmless
    all_variables = set()  # type: set[str]
    for variables_of_setting in variables.values():
        all_variables.update(variables_of_setting)
    result["pending_variables"] = sorted(all_variables)
    result["not_compared"] = differences.gap
