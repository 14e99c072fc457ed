# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the files that users name on the controller."""

from __future__ import annotations

import os

from .._ansible.invocation import command_line


def find_file(name: str, playbook_dir: str = "") -> str:
    """Return an absolute path, searching the working directory, then the playbook's directory and its files/.

    A file that exists nowhere resolves to the working directory.
    """
    name = os.path.expanduser(name)
    # Inside an imported playbook, playbook_dir is the collection's, so the playbooks on the command line come first.
    playbooks = [path for path in command_line().playbooks if os.path.isfile(path)]
    directories = [os.path.dirname(os.path.abspath(path)) for path in playbooks]
    if playbook_dir:
        directories.append(playbook_dir)

    candidates = [name]
    for directory in directories:
        candidates.append(os.path.join(directory, name))
        candidates.append(os.path.join(directory, "files", name))
    for candidate in candidates:
        if os.path.exists(candidate):
            return os.path.abspath(candidate)
    return os.path.abspath(name)
