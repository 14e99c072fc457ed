# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Applies the verdict rule (module_utils/_verdict.py) to the outcome of a node."""

from __future__ import annotations

from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import coverage, objection

__all__ = ["coverage", "objection"]
