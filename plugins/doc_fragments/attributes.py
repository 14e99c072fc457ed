# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Attributes that many modules share."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options: {}
attributes:
  diff_mode:
    support: none
    description: Does not return a diff.
"""

    READ_ONLY = r"""
options: {}
attributes:
  check_mode:
    support: full
    description: Read-only, so it runs normally in check mode.
  diff_mode:
    support: none
    description: Changes nothing.
"""
