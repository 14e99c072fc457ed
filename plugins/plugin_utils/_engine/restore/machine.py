# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore says if another machine has written the backup."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._restore.records import OldSetting, remedy_for
from ..._records import Finding
from ..._report.formatting import names
from .scope import Restore

SETTINGS_SHOWN = 20


def has_other_names(node: Restore) -> bool:
    return not node.found.get("machine", {}).get("has_names", True)


def _settings(node: Restore, is_fatal: bool) -> list[OldSetting]:
    settings = node.found.get("files", {}).get("old_settings", ())
    return [setting for setting in settings if bool(setting["change"]) == is_fatal]


def _places(settings: list[OldSetting]) -> str:
    return names([setting["place"] for setting in settings], SETTINGS_SHOWN)


def expected(node: Restore) -> Iterator[Finding]:
    if has_other_names(node):
        manifest = node.found["manifest"]
        message = f"The backup is of another machine: {manifest['host']}"
        if manifest["hostname"] != manifest["host"]:
            message += f", with the host name {manifest['hostname']}"
        remedy = "if that machine may come back, keep its server from starting, unless this is a drill"
        yield node.finding("restore-replaces", "warning", message, remedy, kind="machine")
    if own_backup := node.found.get("own_backup"):
        message = f"fleet_backup_host selects a backup of {node.source}, but this host has a newer one of its own, {own_backup}"
        yield node.finding("backup-foreign", "blocker", message, "to restore that one, unset fleet_backup_host")
    if fatal := _settings(node, is_fatal=True):
        message = f"The server cannot start on this machine with these settings of the backup: {_places(fatal)}"
        if node.found["current"]["running"] and len(node.members) == 1:  # it would return to the running server
            remedy = "stop the service, and run again. The restore then waits for you to change them"
            yield node.finding("settings-foreign", "error", message, remedy)
        else:
            remedy = (
                f"the run puts the files in place, and stops before the start. Then {remedy_for(fatal)}, and run again"
            )
            yield node.finding("settings-foreign", "blocker", message, remedy)


def follow_up(node: Restore) -> list[str]:
    if not node.result:  # the run that has restored the node has said this
        return []
    steps = []
    if settings := _settings(node, is_fatal=False):
        steps.append(f"Review the settings that name the old machine: {_places(settings)}.")
    if node.wants_drill or not has_other_names(node):
        return steps
    erlang_name = node.server.get("node", "")
    if node.found["manifest"]["hostname"].partition(".")[0] in erlang_name:
        steps.append(f"Keep the Erlang name {erlang_name}. Under another, the server does not find its databases.")
    if not node.is_rebuild:
        step = "Point the clients at this machine, and take a backup."
    elif node.source != node.host.name:
        step = f"Remove {node.source} from the inventory, and take a backup of the whole cluster."
    else:
        step = "Take a backup of the whole cluster."
    if node.full_backup_host:
        step += " Then unset fleet_backup_host."
    return [*steps, step]
