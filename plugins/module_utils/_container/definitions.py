# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the kind of a container's definition."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type


from .._host import procfs
from .._runtime.engine import labels
from . import compose, plain, unit
from .compose_project import LABEL
from .definition import unsafe

try:
    from typing import Any  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def definition_of(container):
    # type: (Any) -> Any
    """An image that Compose has built passes on its project and service labels, but no hash."""
    described, name = container.described()[0], container.selection["unit"]
    if {LABEL + "config-hash", "io.podman.compose.project"}.intersection(labels(described)):
        return compose.of(container, described)
    paths = unit.files_of(name) if name else []
    text = "".join(procfs.read_text(path) for path in paths)
    if unit.CREATES.search(text):
        return unit.Unit(container, described, name, paths, [one["reference"] for one in container.staged()])
    if name and (described["Id"] in text or container.engine.name + " start" not in text):
        raise unsafe("{0} starts the container in a way that cannot be changed safely".format(name), plain.REMEDY)
    return plain.Plain(container, described, container.staged())
