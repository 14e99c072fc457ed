# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Share the AnsiballZ cache among a test's playbook runs.

Ansible discards it after each run, and with few nodes a fifth of a run goes to packing modules.
"""

from __future__ import annotations

import atexit
import gc
import os
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
name: packed_once
type: aggregate
short_description: Share packed modules between runs
description: Links the AnsiballZ cache directory to E(DBFLEET_PACKED).
"""


class CallbackModule(CallbackBase):
    """Links the cache directory before Ansible creates it. Ansible removes only the link on exit."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "packed_once"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        Path(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache").symlink_to(os.environ["DBFLEET_PACKED"])
        # Most workers then exit before their first garbage collection, which would copy the pages shared with the parent.
        gc.set_threshold(50_000)
        atexit.register(gc.freeze)
        # Polling for results every millisecond, the default, takes a tenth of a core from the nodes.
        constants.DEFAULT_INTERNAL_POLL_INTERVAL = 0.01
