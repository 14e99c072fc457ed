# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs couchdb_info in the task's process where possible."""

from __future__ import annotations

from ansible_collections.dbfleet.upgrade.plugins.filter import cloudant_to_new_cluster
from ansible_collections.dbfleet.upgrade.plugins.modules import couchdb_info
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._deprecated.dispatch import load
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._in_process import ApiAction

# This is a migration's first action. What it imports is inherited by all later task processes.
load(cloudant_to_new_cluster.FUNCTIONS)


class ActionModule(ApiAction):
    module = couchdb_info
