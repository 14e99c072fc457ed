# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controllers for tests of locks: one that renews them quickly, and one in another PID namespace."""

from __future__ import annotations

import re
from functools import cache

import simulated
from conftest import CORE, WORKER

NEW_CONTAINER = ["unshare", "--pid", "--fork", "--mount-proc"]


def with_quick_renewals(installed):
    keeper = next(installed.folder.glob("**/_ansible/keeper.py"))
    keeper.write_text(re.sub(r"(?m)^(INTERVAL|PULSE) = .*", r"\1 = 2", keeper.read_text()))
    return installed


installation = cache(lambda: with_quick_renewals(simulated.install(CORE, f"locks-{WORKER}")))
