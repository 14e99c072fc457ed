# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Findings about the image that is to replace a container's.

In preflight, only the two references are compared, which gives at most a warning. After staging, fleet_new_package has
the results of the image's test start, which runs without the data. A start that fails or could not be tested is a
blocker, as are a failing health check and mounts that the new user cannot write to. An image that would start the
server differently is an error. Nothing here calls a module.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Sequence

from ...module_utils._container.reference import parse
from ...module_utils._evidence import not_checked, unknown
from ...module_utils._runtime.layout import Layout
from .._records import Finding, Result
from .._records.packages import ImageDifference
from .._records.run import RunSettings
from .._steps.scope import flag
from .checks import finding, some
from .fleet import Fleet
from .product import StartNeeds

ONLY_READ = ("/etc/", "/usr/", "/docker-entrypoint")
"""Mounts at these paths in the container need not be writable."""


def comparison_options(fleet: Fleet) -> Result:
    """Return the options with which node_container compares the running image with another one of its version."""
    if not fleet.image or fleet.direction != "upgrade":
        return {}
    settings: RunSettings = fleet.run.variables.get("fleet_settings") or {}
    is_plan_only = flag(settings.get("plan_only", False))
    return {"version": fleet.target_version, "pull": not is_plan_only}


def variant_findings(running: str, target: str) -> list[Finding]:
    """Return the warning that the target is another kind of image. Both are references."""
    old = parse(running)
    new = parse(target)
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
    """Return whether a reference says which variant it is. A bare digest and a tag of the user's own do not."""
    reference = parse(text)
    if reference.digest and not reference.tag:
        return False
    return not reference.has_own_tag


def _same_variant(running: str, target: str) -> str:
    """Return the target's version in the running variant, or "" if the target has that or the tags do not show it."""
    old = parse(running)
    new = parse(target)
    if old.variant == new.variant or not old.shares_repository(new):
        return ""
    if not new.version or not _shows_variant(running):
        return ""
    suffix = f"-{old.variant}" if old.variant else ""
    return f"{new.repository}:{new.version}{suffix}"


def access_remedy(fleet: Fleet, problem: str) -> str:
    """Return what to do about a file that the new image's user cannot open, or ""."""
    account = fleet.new_package.get("account")
    is_new_user = account and account != fleet.runtime["account"]
    if not is_new_user or "permission" not in problem.lower():
        return ""
    uid, gid = fleet.new_package["account"]
    paths = " ".join(_mounted_paths_in(problem, fleet.layout)) or "FILE"
    return f"the new image runs as {uid}:{gid}. Give it access on the host, as with chown {uid} {paths}"


def _mounted_paths_in(message: str, layout: Layout) -> list[str]:
    """Return the host's paths of the mounted files that a message names, by their paths on either side."""
    host_paths = []
    for path in re.findall(r"/[\w./@+-]*\w", message):
        host_path = path if layout.mount_of(path) else layout.host_path(path)
        if layout.mount_of(host_path) and host_path not in host_paths:
            host_paths.append(host_path)
    return host_paths


def start_findings(fleet: Fleet) -> Iterator[Finding]:
    """Yield the findings of the staged image's test start."""
    staged = fleet.new_package
    if problem := staged.get("start_problem"):
        remedy = "correct the container's settings; apply that with the running image"
        if staged["name"] == "influxdb2":
            remedy = (
                "if a TOML or JSON file names the paths, set INFLUXD_BOLT_PATH and INFLUXD_ENGINE_PATH too."
                f" Otherwise {remedy}"
            )
        message = f"The entry point of {fleet.image} does not start the server (tested without its data): {problem}"
        yield finding(
            "image-start",
            "blocker",
            message,
            access_remedy(fleet, problem) or remedy,
            subjects=[str(fleet.image)],
        )

    if cause := staged.get("start_unchecked"):
        question = f"whether {fleet.image} starts the server on the same data"
        remedy = (
            "check that the image has the same paths and user as the running one, best on a copy of this host;"
            " then add image-unchecked to fleet_accept"
        )
        yield unknown("image-unchecked", question, cause, remedy, subjects=[str(fleet.image)])

    if differences := staged.get("differences"):
        yield _layout_finding(str(fleet.image), differences)

    if error := staged.get("health_problem"):
        remedy = (
            "change the health check to a command that both images have, and apply that with the running image;"
            " or add health-failed to fleet_accept, and correct it afterwards"
        )
        if same_variant := _same_variant(fleet.runtime["reference"], str(fleet.image)):
            remedy = f"give {same_variant}, the variant that runs now; or {remedy}"
        message = f"The container's health check fails with {fleet.image}: {error}"
        yield finding("health-failed", "blocker", message, remedy, subjects=[str(fleet.image)])

    if error := staged.get("health_unchecked"):
        cause = f"it fails on a test server without data and network ({error}), and the running image does no better"
        yield not_checked("the container's health check before the stop", cause)


def _layout_finding(image: str, differences: Sequence[ImageDifference]) -> Finding:
    """Return the error for an image that starts the server differently. Variables may be able to make up for that."""
    details = "; ".join("{what}: {new} in place of {running}".format(**difference) for difference in differences)
    remedy = "choose an image that is built like the running one"
    if all(difference["variable"] for difference in differences):
        settings = " ".join("{variable}={running}".format(**difference) for difference in differences)
        remedy = f"give the container the variables {settings}, and apply that with the running image; or {remedy}"
    else:
        remedy += "; or state these in the container's own settings, and apply that with the running image"
    return finding("image-layout", "error", f"{image} would not start the server as it runs now ({details})", remedy)


def owner_findings(fleet: Fleet, kept: StartNeeds) -> list[Finding]:
    """Return the blocker for mounts that the new user cannot write to.

    kept lists the server's own files. They get the new owner, so their mounts do not count.
    """
    staged = fleet.new_package
    layout = fleet.layout
    own_paths = (*kept.get("write", ()), *kept.get("read", ()), kept.get("key", ""))
    own_mounts = {layout.mount_of(path).get("source") for path in own_paths}
    other_mounts = [path for path in staged.get("unwritable", ()) if path not in own_mounts]
    unwritable = [path for path in other_mounts if not layout.server_path(path).startswith(ONLY_READ)]
    if not unwritable:
        return []
    owner = "{}:{}".format(*staged["account"])
    message = (
        f"{fleet.image} runs as {owner},"
        f" so logs, backups and commands in the container could not write to {some(unwritable)}"
    )
    command = f"chown -R {owner} {shlex.join(unwritable)}"
    remedy = f"run {command}; or, if nothing writes there, add container-owner to fleet_accept"
    return [finding("container-owner", "blocker", message, remedy, subjects=unwritable)]
