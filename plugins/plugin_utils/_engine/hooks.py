# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the user's hook files, and applies their results to a node's outcome."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Sequence
from pathlib import Path

from ...module_utils._errors import FleetError, name_list
from ...module_utils._evidence import unknown
from ...module_utils._host.files import digest_of
from .._ansible.invocation import command_line
from .._records import Facts, Finding, HostVars
from .._records.change import Outcome
from .._records.run import HostSettings
from .hook_includes import includes_of
from .settings import requested

_SUCCESS = ("done", "nothing", "waiting")


def hook_files(hosts: Sequence[str], hostvars: HostVars) -> dict[str, dict[str, str]]:
    """Return the absolute path of each hook, by host and hook name. Hosts without hooks are left out."""
    # In an imported playbook, playbook_dir is the collection's directory.
    playbook_dirs = [Path(playbook).parent for playbook in command_line().playbooks]
    files_by_host = {}
    for host in hosts:
        hooks = configured(requested(host, hostvars))
        if not hooks:
            continue
        inventory_dir = Path(hostvars[host].get("inventory_dir") or "")
        directories = [*playbook_dirs, Path(), inventory_dir]
        files_by_host[host] = {name: _find(name, file, directories) for name, file in hooks.items()}
    return files_by_host


def configured(settings: HostSettings) -> dict[str, str]:
    """Return the hooks in a host's settings, as the user wrote them."""
    hooks = settings.get("hooks") or {}
    return {name: str(file) for name, file in hooks.items() if file}


def _find(name: str, file: str, directories: Sequence[Path]) -> str:
    """Return a hook's file in the first directory that has it. Raises FleetError if it is missing or unreadable."""
    searched = []
    for directory in directories:
        candidate = (directory / Path(file).expanduser()).absolute()
        if candidate.is_file():
            if not os.access(candidate, os.R_OK):
                raise FleetError(f"fleet_hook_{name} cannot be read", f"permission to read {candidate}")
            return str(candidate)
        if str(candidate) not in searched:
            searched.append(str(candidate))
    raise FleetError(f"fleet_hook_{name} was not found", f"a task file at {' or '.join(searched)}")


def _files_of(facts: Facts) -> dict[str, str]:
    files = dict(facts.get("fleet_hook_files") or {})
    if facts.get("fleet_preflight_tasks"):
        files["preflight"] = facts["fleet_preflight_tasks"]
    return files


def review_blockers(facts: Facts) -> list[Finding]:
    """Return the blocker for what a host's hooks include, and a saved plan cannot approve."""
    unseen = []
    for name, file in _files_of(facts).items():
        try:
            unseen += [f"{included} in the {name} hook" for included in includes_of(Path(file)).unseen]
        except OSError:
            unseen.append(f"the {name} hook")
    if not unseen:
        return []
    cause = f"no readable file was found for {name_list(unseen)}"
    remedy = "name each file and role without a variable, and make it readable; or review those files by other means"
    return [unknown("hook-unchecked", "whether the hooks change after the plan's review", cause, remedy, unseen)]


def hook_digests(facts: Facts) -> dict[str, str]:
    """Return the SHA-256 of each of a host's hooks with the files that it includes, by hook name."""
    digests = {}
    for name, file in _files_of(facts).items():
        try:
            digests[name] = _digest_with_includes(file)
        except OSError:
            # A plan without a digest, as earlier releases saved it, approves any content.
            digests[name] = "unreadable"
    return digests


def _digest_with_includes(file: str) -> str:
    """Return a digest of contents only, because the jobs of a pipeline can have different directories."""
    own_digest = digest_of(file)
    included = [digest_of(str(path)) for path in includes_of(Path(file)).files]
    if not included:
        return own_digest
    return hashlib.sha256(" ".join([own_digest, *included]).encode()).hexdigest()


def succeeded(outcome: Outcome) -> bool:
    """Return whether an outcome is a success."""
    return outcome.get("status") in _SUCCESS


def after_hook_failure(outcome: Outcome, hook: str, reason: str) -> Outcome:
    """Return the outcome after a hook failed. An earlier failure keeps its status."""
    if not outcome or succeeded(outcome):
        return {**outcome, "status": "failed", "phase": hook, "reason": reason}
    return {**outcome, "reason": f"{outcome.get('reason', '')} {reason}".strip()}


def hooks_finished(outcome: Outcome, failed: Sequence[str]) -> bool:
    """Return whether the next run has no hook to repeat on this node."""
    if "always" in failed:
        return False
    return succeeded(outcome) or outcome["status"] == "rolled_back"


def is_lost_in_hooks(facts: Facts) -> bool:
    """Return whether a node's success was recorded, but the hooks that follow it never ended. They may undo its drain."""
    if not facts.get("fleet_hook_files") or facts.get("fleet_hooks_finished"):
        return False
    are_due = facts.get("fleet_entered") or facts.get("fleet_hooks_pending")
    return bool(are_due) and succeeded(facts.get("fleet_outcome") or {})
