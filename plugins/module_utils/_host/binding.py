# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names the files that bind a state directory to one container of each product.

The first container that is bound has the plain names. For the container of another product, they end in -PRODUCT.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._product_names import concerns, product_of
from .store import read_json


class Binding(object):
    """The files of a product's container, which need not exist. Without a product, those of the first container.

    path: the container's selection. It outlasts a cleanup.
    saved_path: the container and its server as they last ran. A stopped container may not exist.
    view_path: the copy of its configuration files.
    variables_path: the variables that its start script gives Compose.
    edits_path: the digest of each file of its unit in which only the image was changed.
    """

    def __init__(self, state_dir, product):
        # type: (str, str) -> None
        first = read_json(os.path.join(state_dir, "container.json"))
        suffix = "" if concerns(first.get("program"), product) else "-" + product
        stage = os.path.join(state_dir, "stage")
        self.path = os.path.join(state_dir, "container{0}.json".format(suffix))
        self.saved_path = os.path.join(stage, "container{0}.json".format(suffix))
        self.view_path = os.path.join(stage, "view" + suffix)
        self.variables_path = os.path.join(stage, "variables{0}.json".format(suffix))
        self.edits_path = os.path.join(stage, "edits{0}.json".format(suffix))

    @classmethod
    def of(cls, selection):
        # type: (dict[str, t.Any]) -> Binding
        """Return the files of a container. selection: that result of node_container."""
        return cls(selection["state_dir"], product_of(selection["program"]))

    def staged_paths(self):
        # type: () -> list[str]
        return [self.saved_path, self.view_path, self.variables_path, self.edits_path]

    def read(self):
        # type: () -> dict[str, t.Any]
        """Return the selection of the bound container, or {}."""
        return read_json(self.path)
