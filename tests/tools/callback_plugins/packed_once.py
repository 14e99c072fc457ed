# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Share the AnsiballZ cache and the collection's bytecode among a test's playbook runs.

Ansible keeps neither. With few nodes, a fifth of a run goes to packing modules, and over a second to compiling.
"""

from __future__ import annotations

import atexit
import gc
import os
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import CodeType
from typing import Any

from ansible import constants
from ansible.plugins.callback import CallbackBase
from ansible.utils.collection_loader._collection_finder import _AnsibleCollectionPkgLoaderBase as CollectionLoader

DOCUMENTATION = """
name: packed_once
type: aggregate
short_description: Share packed modules between runs
description: Links the AnsiballZ cache directory to E(DBFLEET_PACKED).
"""

compile_module = CollectionLoader.get_code


def cached_code(loader: CollectionLoader, name: str) -> CodeType | None:
    """Return a module's code from __pycache__, as for any other package."""
    path = loader.get_filename(name) or ""
    if not path.endswith(".py"):  # a package without a file
        return compile_module(loader, name)
    return SourceFileLoader(name, path).get_code(name)


class CallbackModule(CallbackBase):
    """Links the cache directory before Ansible creates it. Ansible removes only the link on exit."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "packed_once"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        Path(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache").symlink_to(os.environ["DBFLEET_PACKED"])
        CollectionLoader.get_code = cached_code
        # Most workers then exit before their first garbage collection, which would copy the pages shared with the parent.
        gc.set_threshold(50_000)
        atexit.register(gc.freeze)
        # Polling for results every millisecond, the default, takes a tenth of a core from the nodes.
        constants.DEFAULT_INTERNAL_POLL_INTERVAL = 0.01
