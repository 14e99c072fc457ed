# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets Python keep the collection's bytecode on the controller. Ansible's own loader compiles all files again for every run."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location
from pathlib import Path

_PACKAGE = "ansible_collections.dbfleet.upgrade.plugins."


class Finder:
    """Loads the collection's files as ordinary Python modules. Packages and redirects are left to Ansible."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: object = None) -> ModuleSpec | None:
        for directory in path if path and name.startswith(_PACKAGE) else ():
            file = Path(directory, f"{name.rpartition('.')[2]}.py")
            if file.is_file():
                return spec_from_file_location(name, file)
        return None


def install() -> None:
    """Precede Ansible's finder, but not an earlier one, such as that of ansible-test."""
    for position, finder in enumerate(sys.meta_path):
        if type(finder).__module__.startswith("ansible.utils.collection_loader"):
            sys.meta_path.insert(position, Finder())
            return
