# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs influxdb_legacy_fingerprint, and adds its deprecated result."""

from __future__ import annotations

from ansible.plugins.action.normal import ActionModule as NormalAction

from ..plugin_utils._ansible.skipped_alias import SkippedAlias


class ActionModule(SkippedAlias, NormalAction):
    pass
