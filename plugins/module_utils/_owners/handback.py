# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements node_handback: reports what a change did to the package and the settings, and holds the package.

The state "recorded" saves a baseline before the change. The other state compares the node with it, and then removes it.
The baseline stays on the node, so that a resumed run also reports what the interrupted one changed. It has digests of
the settings, never their values. A hold that fails is reported as hold_error, and does not fail the call.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import store
from .._host.command import run_command
from .._host.files import remove_file
from .._packages import installed
from .._packages.deb.policy import pins
from .._packages.queries import read_only_manager
from .._packages.rpm.policy import Policy
from . import settings
from .hold import Hold

BASELINE = "handback.json"


def execute(params, check_mode, run=run_command, root=""):
    # type: (dict[str, t.Any], bool, t.Callable[..., t.Any], str) -> dict[str, t.Any]
    """Return the module's result. root prefixes the node's paths in tests."""
    path = os.path.join(params["state_dir"], BASELINE)
    baseline = store.read_json(path)
    earlier_names = [name for name in baseline.get("packages", ()) if name not in params["packages"]]
    names = params["packages"] + earlier_names
    package = _first_installed(names, run, root)

    if params["state"] == "recorded":
        observation = _observe(params, package, run, root)
        changed = not _is_still_valid(baseline, observation, params["keep"]) and observation != baseline
        if changed and not check_mode:
            store.write_json(path, observation)
        return {"changed": changed}

    result = _hold(package, names, params["hold"], check_mode, run, root)
    observation = _observe(baseline or params, package, run, root)
    # Without a baseline, nothing counts as changed.
    handback = _differences(baseline or observation, observation)
    for definition in _kept_definitions(baseline or observation, observation):
        # Cloudant Local's balancer, for one, runs the unit of the distribution's haproxy.
        if installed.owner_of(definition, package["manager"], run) in (None, package["name"]):
            handback["files"].append({"path": definition, "change": "kept", "set": [], "unset": []})
    handback["held"] = result.pop("held")
    handback["pins"] = _pins(package, run, root)
    result["handback"] = handback
    if baseline and not params["keep"]:
        result["changed"] = True
        if not check_mode:
            remove_file(path)
    return result


def _first_installed(names, run, root):
    # type: (list[str], t.Callable[..., t.Any], str) -> dict[str, t.Any]
    """Describe the first of the packages that is installed, or else the first of all."""
    packages = [installed.package(name, run, root) for name in names]
    for package in packages:
        if package["installed"]:
            return package
    return packages[0]


def _is_still_valid(baseline, observation, is_unfinished):
    # type: (dict[str, t.Any], dict[str, t.Any], bool) -> bool
    """Return whether the baseline is that of the same change, which is unfinished or has changed the version."""
    if baseline.get("id") != observation["id"]:
        return False
    return is_unfinished or baseline["version"] != observation["version"]


def _observe(scope, package, run, root):
    # type: (dict[str, t.Any], dict[str, t.Any], t.Callable[..., t.Any], str) -> dict[str, t.Any]
    """Return the node's package and settings in the format of the baseline.

    scope is the module's parameters or an earlier baseline. unedited lists the files that have their package's content.
    """
    files = settings.files([scope["service"]] + scope["packages"], scope["files"], root)
    manager = read_only_manager(package["manager"] == "rpm", run)
    unedited = []  # type: list[str]
    if package["installed"]:
        unedited += [path for path in files if manager.brought(package["name"], root + path)]
    unedited += [conffile["path"] for conffile in package["conffiles"] if conffile["modified"] is False]
    return {
        "id": scope["id"],
        "service": scope["service"],
        "packages": scope["packages"],
        "files": scope["files"],
        "package": package["name"] if package["installed"] else None,
        "version": package["version"],
        "settings": {path: settings.digests(root + path) for path in files},
        "unedited": unedited,
    }


def _differences(before, now):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return the present package and version, the package that it replaces, and the changes of files."""
    files = []
    for change in settings.changes(before["settings"], now["settings"]):
        # No other tool manages a file that only ever had its package's content.
        if _is_edited(change["path"], before) or _is_edited(change["path"], now):
            files.append(change)
    replaces = before["package"] if before["package"] != now["package"] else None
    return {"package": now["package"], "version": now["version"], "replaces": replaces, "files": files}


def _kept_definitions(before, now):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the units and init scripts that have outlasted a change of the package, and are not the new package's."""
    if not now["package"] or (before["package"], before["version"]) == (now["package"], now["version"]):
        return []
    kept = []
    for path, digests in sorted(now["settings"].items()):
        is_definition = path.endswith(".service") or path.startswith("/etc/init.d/")
        if is_definition and _is_edited(path, now) and digests == before["settings"].get(path):
            kept.append(path)
    return kept


def _is_edited(path, observation):
    # type: (str, dict[str, t.Any]) -> bool
    """Return whether a file existed, with other content than its package's."""
    return path in observation["settings"] and path not in observation["unedited"]


def _hold(package, names, is_requested, check_mode, run, root):
    # type: (dict[str, t.Any], list[str], bool, bool, t.Callable[..., t.Any], str) -> dict[str, t.Any]
    """Hold the package if that is due. Return changed and held, and after a failure hold_error."""
    hold = Hold(package, root)
    if hold.is_set():
        return {"changed": False, "held": True}
    if not is_requested:
        # An earlier run's versionlock entry follows the version unasked, as the holds of apt and zypper do.
        has_own_entry = package["installed"] and hold.own_entries(names)
        if not has_own_entry:
            return {"changed": False, "held": False}
    try:
        if not package["installed"]:
            raise FleetError("{0} is not installed".format(" or ".join(names)))
        if not check_mode:
            hold.set(names, run, time.sleep)
    except (FleetError, EnvironmentError) as error:
        return {"changed": False, "held": False, "hold_error": str(error)}
    return {"changed": True, "held": True}


def _pins(package, run, root):
    # type: (dict[str, t.Any], t.Callable[..., t.Any], str) -> list[str]
    """Return how apt's preferences or the versionlock plugin oppose the installed version."""
    if not package["installed"]:
        return []
    if package["manager"] == "rpm":
        return Policy(run, root).locks(package["name"], package["version"], package["arch"])
    return pins(package, run)
