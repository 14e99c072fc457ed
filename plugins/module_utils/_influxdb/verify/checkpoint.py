# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the controller's checkpoint shares with job.py, whose imports every run would otherwise compile."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

EARLIER_RUN = "checkpoint:"
"""Begins the option resume if an interrupted run left that state."""
