# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the kind of a container's definition."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .._runtime.engine import labels
from . import compose, plain, unit
from .compose_project import CONFIG_HASH, PODMAN_COMPOSE_LABEL
from .definition import (
    Definition,  # noqa: F401
    unsafe,
)


def definition_of(container):
    # type: (t.Any) -> Definition
    """Return what defines a container: a Compose project, a unit that creates it, or else the container itself.

    Raises FleetError if that cannot be changed safely.
    """
    described = container.described().container
    if CONFIG_HASH in labels(described) or PODMAN_COMPOSE_LABEL in labels(described):
        return compose.of(container, described)

    unit_name = container.selection["unit"]
    if unit_name:
        paths = unit.files_of(unit_name)
        text = "".join(procfs.read_text(path) for path in paths)
        if unit.CREATES.search(text):
            staged_references = [record["reference"] for record in container.staged()]
            return unit.Unit(container, described, unit_name, paths, staged_references)
        # A successor has the container's name, but another id.
        starts_by_name = container.engine.name + " start" in text and described["Id"] not in text
        if not starts_by_name:
            problem = "{0} starts the container in a way that cannot be changed safely".format(unit_name)
            raise unsafe(problem, plain.REMEDY)
    return plain.Plain(container, described, container.staged())
