# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The results of the operations for load balancers."""

from __future__ import annotations

from typing import TypedDict

from . import Facts, ModuleResult


class ConfigValidation(ModuleResult, total=False):
    """The result of haproxy_config_info."""

    valid: bool
    error: str
    edited: Facts  # {} unless a file is newer than the running HAProxy


class HttpInfo(ModuleResult, total=False):
    """The result of http_info."""

    status: int  # -1 without a response
    reason: str


class WatchedOutage(TypedDict):
    started: float
    seconds: float | None  # None if it has not ended
    error: str


class HttpWatch(ModuleResult, total=False):
    """The result of http_watch with the state stopped."""

    url: str
    finished: bool  # False if its process was killed
    requests: int
    failures: int
    slowest: float  # seconds
    away: float  # the seconds of all outages that have ended
    outages: list[WatchedOutage]
