# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The options of a filter that applies one of several functions by its name."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
description:
  - Remains for playbooks that already call it. The roles do not use it, and it gets no new functions.
options:
  _input:
    description: The first argument of the function.
    type: raw
    required: true
  function:
    description: Name of the function. Any further arguments are passed to it.
    type: str
    required: true
"""
