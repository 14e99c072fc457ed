# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells the images of one version apart: a rebuild, another variant, or a digest.

An image's revision is the start of a digest of its content. A change between two revisions is planned and recorded like
one between two revisions of a package, with the id PATH-VERSION_REVISION-VERSION_REVISION.

The image's id cannot serve. It is the digest of the configuration in Podman and in Docker's classic store, but that of
the manifest in the containerd store. An image that was loaded from a file has no other digest.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import json
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._runtime.container import Container  # noqa: F401
from .._runtime.engine import image_of
from . import logins
from .definitions import definition_of
from .reference import NOT_PULLED, parse

SETTINGS = ("Cmd", "Entrypoint", "Env", "ExposedPorts", "Labels", "StopSignal", "User", "Volumes", "WorkingDir")
"""Those that every engine and store shows alike. Podman drops the health check of an image in the OCI format."""
LENGTH = 12
_CHANGE = re.compile(r"\w+-[^-_]+_([^-]+)-[^-_]+_([^-]+)\Z")

Change = collections.namedtuple("Change", ["old", "new"])
"""The revisions before and after a change. Both are "" for a change of version."""


def content_digest(image):
    # type: (dict[str, t.Any]) -> str
    """Return a digest of an image's layers and settings."""
    content = {name: image["Config"].get(name) or None for name in SETTINGS}
    content["layers"] = image["RootFS"]["Layers"]
    return "sha256:" + hashlib.sha256(json.dumps(content, sort_keys=True).encode("ascii")).hexdigest()


def revision_of(image):
    # type: (dict[str, t.Any]) -> str
    return content_digest(image).partition(":")[2][:LENGTH]


def of_change(change_id):
    # type: (str) -> Change
    """Return the revisions in a change's id."""
    match = _CHANGE.match(change_id)
    if not match:
        return Change(old="", new="")
    return Change(old=match.group(1), new=match.group(2))


def label(version, revision):
    # type: (str, str) -> str
    """Return the version that stands for an image in a swap."""
    return "{0}+image.{1}".format(version, revision) if revision else version


def source_of(reference, described):
    # type: (str, dict[str, t.Any]) -> str
    """Return the reference to pull. A short name means the repository that is in use."""
    return str(parse(reference).spelled_like(parse(image_of(described))))


def compare(container, image, version, params, check_mode):
    # type: (Container, dict[str, t.Any], str, dict[str, t.Any], bool) -> bool
    """Return whether the requested image would replace the container's image of a version. params: node_container's.

    Adds revision to the selection and, if the requested image has the same version, target_revision. An image of that
    version that is not on the node counts as another one.
    """
    selection = container.selection
    if container.server():
        selection["revision"] = revision_of(image)
    else:  # the description of a stopped unit's container can be from before its change
        selection["revision"] = revision_of(_defined_image(container) or image)
    if not params["image"]:
        return False
    target_version = parse(params["image"]).version or params["version"]
    if target_version != version:
        return True

    may_pull = params["pull"] and not check_mode
    target = _target_image(container, params["image"], image, may_pull)
    selection["target_revision"] = revision_of(target) if target else NOT_PULLED
    return bool(selection["target_revision"] != revision_of(image))


def _target_image(container, requested, running_image, may_pull):
    # type: (Container, str, dict[str, t.Any], bool) -> dict[str, t.Any]
    """Describe the image that a reference names, after a pull if that is allowed; {} if it is not on the node."""
    engine = container.engine
    described = container.described().container
    source = source_of(requested, described)
    target = engine.inspect("image", source)
    if not target and source == image_of(described):  # only the name was removed
        return running_image
    if target and revision_of(target) == revision_of(running_image):
        # A pull could move the tag that the definition names, so the running image is not looked up in the registry.
        return target
    if may_pull and not source.startswith("localhost/"):
        logins.pull(engine, source)  # staging reports a failure
        return engine.inspect("image", source)
    return target


def _defined_image(container):
    # type: (Container) -> dict[str, t.Any]
    """Return the image of the next start; {} if it is not on the node, or the definition cannot be read."""
    try:
        return dict(definition_of(container).image())
    except FleetError:
        return {}
