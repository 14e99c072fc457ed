# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The option of the bundles, which run several operations in one call."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  calls:
    description: The operations and their arguments, as JSON. The format may change in any version.
    type: str
    required: true
attributes:
  check_mode:
    support: full
    description: All calls run in check mode.
  diff_mode:
    support: none
    description: Returns no diff of its own.
"""
