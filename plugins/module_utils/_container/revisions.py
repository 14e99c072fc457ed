# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells the images of one version apart: a rebuild, another variant, or a digest.

An image's revision is the start of a digest of its content. A change between two revisions is planned and recorded like one between
two revisions of a package, with the id PATH-VERSION_REVISION-VERSION_REVISION.

The image's id cannot serve. It is the digest of the configuration in Podman and in Docker's classic store, but that of the manifest
in the containerd store. An image that was loaded from a file has no other digest.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import json
import re

from .._errors import FleetError
from .._runtime.engine import image_of
from . import logins
from .definitions import definition_of
from .reference import NOT_PULLED, parse

try:
    from typing import Any, Dict, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SETTINGS = ("Cmd", "Entrypoint", "Env", "ExposedPorts", "Labels", "StopSignal", "User", "Volumes", "WorkingDir")
"""Those that every engine and store shows alike. Podman drops the health check of an image in the OCI format."""
LENGTH = 12
_CHANGE = re.compile(r"\w+-[^-_]+_([^-]+)-[^-_]+_([^-]+)\Z")


def content_digest(image):
    # type: (Dict[str, Any]) -> str
    """Return a digest of an image's layers and settings."""
    content = {name: image["Config"].get(name) or None for name in SETTINGS}
    content["layers"] = image["RootFS"]["Layers"]
    return "sha256:" + hashlib.sha256(json.dumps(content, sort_keys=True).encode("ascii")).hexdigest()


def revision_of(image):
    # type: (Dict[str, Any]) -> str
    return content_digest(image).partition(":")[2][:LENGTH]


def of_change(change_id):
    # type: (str) -> Tuple[str, str]
    """Return the revisions before and after a change. They are empty for a change of version."""
    match = _CHANGE.match(change_id)
    return (match.group(1), match.group(2)) if match else ("", "")


def label(version, revision):
    # type: (str, str) -> str
    """Return the version that stands for an image in a swap."""
    return "{0}+image.{1}".format(version, revision) if revision else version


def source_of(reference, described):
    # type: (str, Dict[str, Any]) -> str
    """Return the reference to pull. A short name means the repository that is in use."""
    return str(parse(reference).spelled_like(parse(image_of(described))))


def compare(container, image, version, params, check_mode):
    # type: (Any, Dict[str, Any], str, Dict[str, Any], bool) -> bool
    """Return whether the requested image would replace the container's, which has a version. params: those of node_container.

    Adds revision to the selection and, if the requested image has the same version, target_revision.
    """
    selection = container.selection
    selection["revision"] = revision_of(image if container.server() else _defined_image(container) or image)
    if not params["image"]:
        return False
    if (parse(params["image"]).version or params["version"]) != version:
        return True

    engine, described = container.engine, container.described()[0]
    source = source_of(params["image"], described)
    target = engine.inspect("image", source)
    if not target and source == image_of(described):  # only the name was removed
        target = image
    is_running = bool(target) and revision_of(target) == revision_of(image)
    # A pull could move the tag that the definition names, so the running image is not looked up in the registry.
    if params["pull"] and not (check_mode or is_running or source.startswith("localhost/")):
        logins.pull(engine, source)  # staging reports a failure
        target = engine.inspect("image", source)
    selection["target_revision"] = revision_of(target) if target else NOT_PULLED
    return bool(selection["target_revision"] != revision_of(image))


def _defined_image(container):
    # type: (Any) -> Dict[str, Any]
    """Return the image of the next start, or {}. The description of a stopped unit's container can be from before its change."""
    try:
        return dict(definition_of(container).image())
    except FleetError:
        return {}
