# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the variables that the operator's start script gives Compose, for all modules of a run and for a rollback.

They can be secret, so they pass between modules in files that only root can read.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host import files
from .._host.binding import Binding
from .._host.store import make_dir, read_json, write_json


def run_file(view_root):
    # type: (str) -> str
    """Return the file with the variables of the last run. It is written in check mode too, and ends with the boot."""
    return view_root + ".variables"


def give(selection, variables):
    # type: (dict[str, t.Any], t.Optional[dict[str, str]]) -> None
    """Set the variables of a run. Without any, the saved ones apply."""
    if variables:
        make_dir(os.path.dirname(selection["root"]))
        write_json(run_file(selection["root"]), variables)
    else:
        files.remove_entry(run_file(selection["root"]))


def read(selection):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the variables of this run, or else the saved ones."""
    return read_json(run_file(selection["root"])) or read_json(Binding.of(selection).variables_path)


def save(selection):
    # type: (dict[str, t.Any]) -> None
    """Keep the variables in the state directory."""
    variables = read(selection)
    if variables:
        write_json(Binding.of(selection).variables_path, variables, durable=True)
