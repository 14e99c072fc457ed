# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Findings about the image that is to replace a container's: from its reference in the plan, and from its test after staging."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Sequence

from ...module_utils._container.reference import parse
from ...module_utils._evidence import not_checked, unknown
from .._records import Facts, Finding, Result
from .._steps.scope import flag
from .checks import finding, some
from .fleet import Fleet
from .product import StartNeeds

ONLY_READ = ("/etc/", "/usr/", "/docker-entrypoint")


def comparison_options(fleet: Fleet) -> Result:
    """Return the options with which node_container compares the running image with another one of its version."""
    if not fleet.image or fleet.direction != "upgrade":
        return {}
    settings = fleet.run.variables.get("fleet_settings") or {}
    return {"version": fleet.target_version, "pull": not flag(settings.get("plan_only", False))}


def variant_findings(running: str, target: str) -> list[Finding]:
    """Return the warning that the target is another kind of image. Both are references."""
    old, new = parse(running), parse(target)
    if not old.shares_repository(new):
        change = f"The repository changes from {old.repository} to {new.repository}"
    elif old.variant != new.variant and _shows_variant(running) and _shows_variant(target):
        change = f"The variant changes from {old.variant or 'the default one'} to {new.variant or 'the default one'}"
    else:
        return []
    message = f"{change} ({running} to {target}), so the image can have other tools, paths and users"
    remedy = "check the scripts that run in the container. Staging tests the start and the health check"
    if same_variant := _same_variant(running, target):
        remedy = f"give {same_variant} to keep the variant; or {remedy}"
    return [finding("image-variant", "warning", message, remedy)]


def _shows_variant(text: str) -> bool:
    reference = parse(text)
    is_only_digest = reference.digest and not reference.tag
    return not (is_only_digest or reference.has_own_tag)


def _same_variant(running: str, target: str) -> str:
    """Return the target's version in the running variant, or "" if the target has that or the tags do not show it."""
    old, new = parse(running), parse(target)
    if old.variant == new.variant or not (old.shares_repository(new) and new.version and _shows_variant(running)):
        return ""
    return f"{new.repository}:{new.version}" + (f"-{old.variant}" if old.variant else "")


def access_remedy(fleet: Fleet, problem: str) -> str:
    """Return what to do about a file that the new image's user cannot open, or ""."""
    account = fleet.new_package.get("account")
    if not account or account == fleet.runtime["account"] or "permission" not in problem.lower():
        return ""
    layout = fleet.layout
    host_paths = []
    for path in re.findall(r"/[\w./@+-]*\w", problem):
        host_path = path if layout.mount_of(path) else layout.host_path(path)
        if layout.mount_of(host_path) and host_path not in host_paths:
            host_paths.append(host_path)
    uid, gid = account
    return f"the new image runs as {uid}:{gid}. Give it access on the host, as with chown {uid} {' '.join(host_paths) or 'FILE'}"


def start_findings(fleet: Fleet) -> Iterator[Finding]:
    """Yield the findings of the staged image's test start."""
    staged = fleet.new_package
    if problem := staged.get("start_problem"):
        remedy = "correct the container's settings; apply that with the running image"
        if staged["name"] == "influxdb2":
            remedy = f"if a TOML or JSON file names the paths, set INFLUXD_BOLT_PATH and INFLUXD_ENGINE_PATH too. Otherwise {remedy}"
        message = f"The entry point of {fleet.image} does not start the server (tested without its data): {problem}"
        yield finding("image-start", "blocker", message, access_remedy(fleet, problem) or remedy)

    if cause := staged.get("start_unchecked"):
        question = f"whether {fleet.image} starts the server on the same data"
        remedy = (
            "check that the image has the same paths and user as the running one, best on a copy of this host;"
            " then add image-unchecked to fleet_accept"
        )
        yield unknown("image-unchecked", question, cause, remedy)

    if differences := staged.get("differences"):
        yield _layout_finding(str(fleet.image), differences)

    if error := staged.get("health_problem"):
        remedy = (
            "change the health check to a command that both images have, and apply that with the running image;"
            " or add health-failed to fleet_accept, and correct it afterwards"
        )
        if same_variant := _same_variant(fleet.runtime["reference"], str(fleet.image)):
            remedy = f"give {same_variant}, the variant that runs now; or {remedy}"
        yield finding(
            "health-failed", "blocker", f"The container's health check fails with {fleet.image}: {error}", remedy
        )

    if error := staged.get("health_unchecked"):
        cause = f"it fails on a test server without data and network ({error}), and the running image does no better"
        yield not_checked("the container's health check before the stop", cause)


def _layout_finding(image: str, differences: Sequence[Facts]) -> Finding:
    named = "; ".join("{what}: {new} in place of {running}".format(**difference) for difference in differences)
    remedy = "choose an image that is built like the running one"
    if all(difference["variable"] for difference in differences):
        settings = " ".join("{variable}={running}".format(**difference) for difference in differences)
        remedy = f"give the container the variables {settings}, and apply that with the running image; or {remedy}"
    else:
        remedy += "; or state these in the container's own settings, and apply that with the running image"
    return finding("image-layout", "error", f"{image} would not start the server as it runs now ({named})", remedy)


def owner_findings(fleet: Fleet, kept: StartNeeds) -> list[Finding]:
    """Return the finding about mounts that the new user cannot write to. kept: the server's own files, which get the new owner."""
    staged, layout = fleet.new_package, fleet.layout
    own_paths = (*kept.get("write", ()), *kept.get("read", ()), kept.get("key", ""))
    own_mounts = {layout.mount_of(path).get("source") for path in own_paths}
    others = [
        path
        for path in staged.get("unwritable", ())
        if path not in own_mounts and not layout.server_path(path).startswith(ONLY_READ)
    ]
    if not others:
        return []
    owner = "{}:{}".format(*staged["account"])
    message = f"{fleet.image} runs as {owner}, so logs, backups and commands in the container could not write to {some(others)}"
    remedy = (
        f"run chown -R {owner} {shlex.join(others)}; or, if nothing writes there, add container-owner to fleet_accept"
    )
    return [finding("container-owner", "blocker", message, remedy)]
