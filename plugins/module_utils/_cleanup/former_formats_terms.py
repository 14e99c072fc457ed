# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the controller's messages share with former_formats.py, whose imports every run would otherwise compile."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

NAME = "00-dbfleet-rollback.ini"
KIND = "setting"
ADVICE = "It keeps the weak password hashing of CouchDB 3.3 for a rollback. To end that, run cleanup on all members"
NEEDED = "{0} may run or roll back to CouchDB 3.3 or earlier. Upgrade all members, and run cleanup on them together"
