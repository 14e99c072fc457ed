# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages images for node_package. A small file stands for each, where a package would be.

The running image is also saved as an archive: neither a tag nor a stopped container keeps it from every prune.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._errors import FleetError, name_list
from .._host import files
from .._host.store import make_dir, read_json, write_json
from .._packages.staging import require_disk_space
from .._runtime import view
from .._runtime.container import SAVED
from .._runtime.engine import image_of
from .._runtime.launcher import ENDING, script
from . import entry_test, ownership, plain, revisions, start_variables
from .definitions import definition_of
from .discovery import BINDING, shared_state
from .logins import pull
from .products import in_image, version_of
from .reference import parse

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARCHIVE = ".tar"
SAVED_VIEW = "stage/view"


def _record_path(directory, name, version):
    # type: (str, str, str) -> str
    return os.path.join(directory, "{0}_{1}{2}".format(name, version, ENDING))


def unsaved_bytes(selection, image, version):
    # type: (Dict[str, Any], Dict[str, Any], str) -> int
    """Return the space that staging needs for the running image."""
    if "target_revision" in selection:
        version = revisions.label(version, selection["revision"])
    path = _record_path(os.path.join(selection["state_dir"], "stage"), selection["package"], version)
    return 0 if os.path.exists(path + ARCHIVE) else int(image["Size"])


def stage(container, options, check_mode):
    # type: (Any, Dict[str, Any], bool) -> Dict[str, Any]
    """Return the result of node_package: for its option image, or else for the version that a rollback needs."""
    old_revision, new_revision = revisions.of_change(options["backup_id"] or "")
    revision = new_revision if options["image"] else old_revision
    names = {"name": options["name"], "version": revisions.label(options["version"], revision)}
    path = _record_path(options["dest"], options["name"], names["version"])
    result = dict(names, arch="", source="image", path=path)

    earlier = read_json(path)
    running_image = container.described()[1]
    is_running = version_of(container.engine, running_image, container.selection["program"]) == options["version"]
    is_running = is_running and revision in ("", revisions.revision_of(running_image))
    if not (earlier or options["image"] or is_running):
        raise FleetError("The image of {name} {version} is not staged".format(**names), reason="no-rollback-package")
    if check_mode:
        return dict(result, changed=not (earlier and container.engine.inspect("image", earlier["id"])))

    make_dir(options["dest"])
    record = earlier
    if options["image"]:
        if not (earlier and is_running):  # otherwise an interrupted run has started it
            record = _new(container, options["image"], options["version"], revision)
            result.update(_test(container, record, earlier, path))
    elif is_running:
        is_saved = bool(earlier) and os.path.exists(path + ARCHIVE)
        if not (is_saved and options["sources"] == ["cache"]):
            record = _current(container, path + ARCHIVE, earlier)
    record = dict(record, **names)
    if revision:
        record["revision"] = revision

    write_json(path, record, durable=True)
    provide(container.engine, path)
    file_facts = {"sha256": files.digest_of(path), "size": os.path.getsize(path)}
    write_json(path + ".json", dict(names, arch="", source="image", path=path, **file_facts))
    digests = record["digests"] + [revisions.content_digest(container.engine.inspect("image", record["id"]))]
    return dict(
        result,
        changed=record != earlier,
        account=record["account"],
        image=record["reference"],
        digests=digests,
        **file_facts
    )


def _test(container, record, earlier, path):
    # type: (Any, Dict[str, Any], Dict[str, Any], str) -> Dict[str, Any]
    """Test the start of a new image, and return the results. The record gets the account that its server really has."""
    if earlier.get("id") == record["id"] and not container.server():  # the interrupted run has tested it
        record["account"] = earlier["account"]
        return {}
    image = container.engine.inspect("image", record["id"])
    verdict, record["account"] = entry_test.run(container, image, record["account"], path)
    unwritable = ownership.unwritable(container.layout, container.invocation()["account"], record["account"])
    return dict({"start_problem": "", "unwritable": unwritable}, **verdict)


def _identity(image):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """An image that was loaded from a file has only its id."""
    digests = [parse(name).digest for name in image.get("RepoDigests") or ()]
    return {"id": image["Id"], "digests": digests + ["sha256:" + image["Id"].rpartition(":")[2]]}


def _obtain(engine, source, revision):
    # type: (Any, str, str) -> Dict[str, Any]
    """Pull an image, and describe it. One that is on the node serves if no registry has it. revision: the planned one, or ""."""
    image = {}  # type: Dict[str, Any]
    if revision:  # detection has pulled it
        image = engine.inspect("image", source)
    cause = "it is not on the node"
    if not image:
        if not source.startswith("localhost/"):
            cause = engine.error_of(pull(engine, source))
        image = engine.inspect("image", source)
    if not image:
        remedy = "correct fleet_package; or, as root on the node, log in to the registry or load the image"
        raise FleetError("{0} cannot be pulled: {1}".format(source, cause), remedy=remedy)
    if revision not in ("", revisions.revision_of(image)):
        raise FleetError("{0} has changed since the plan was made".format(source), remedy="run again")
    return dict(image)


def _new(container, given, version, revision):
    # type: (Any, str, str, str) -> Dict[str, Any]
    """Return the record of a new image, once it is on the node and the definition can take it."""
    engine, definition = container.engine, definition_of(container)
    described, current = container.described()
    written = parse(definition.reference())
    source = revisions.source_of(given, described)
    image = _obtain(engine, source, revision)
    actual = version_of(engine, image, container.selection["program"], trusted=False)
    if actual != version:
        raise FleetError(
            "The image {0} has version {1}".format(source, actual),
            version,
            "correct fleet_package or fleet_target_version",
        )
    _require_configuration(container, image, source)
    reference = parse(given).spelled_like(written)
    if written.digest and not reference.digest and image.get("RepoDigests"):
        reference = reference._replace(digest=_identity(image)["digests"][0])
    definition.rehearse(str(reference))
    return dict(_identity(image), reference=str(reference), account=_account(container, image, current))


def _require_configuration(container, image, source):
    # type: (Any, Dict[str, Any], str) -> None
    """CouchDB would start without an ini file that was built into the old image."""
    needed = [path for path in view.copies(container.layout.root) if path.endswith(".ini")]
    listed = in_image(container.engine, image, script(["ls"] + needed, {})).out.splitlines() if needed else []
    missing = [path for path in needed if path not in listed]
    if missing:
        raise FleetError(
            "The image {0} lacks {1}".format(source, name_list(missing)), remedy="build them into it, or mount them"
        )


def _account(container, image, current):
    # type: (Any, Dict[str, Any], Dict[str, Any]) -> List[int]
    """Return the account that an image declares. An entry point that starts as root may choose another, which its test shows."""
    user = container.own_user()
    if container.has_fixed_user() or not (user or image["Config"].get("User") or current["Config"].get("User")):
        return list(container.invocation()["account"])
    result = in_image(container.engine, image, "id -u; id -g", user)
    if result.rc:
        raise FleetError(
            "The new image lacks the container's user: " + container.engine.error_of(result),
            remedy="give it as a number",
        )
    return [int(word) for word in result.out.split()]


def _current(container, archive, earlier):
    # type: (Any, str, Dict[str, Any]) -> Dict[str, Any]
    save_container(container)
    (described, image), definition = container.described(), definition_of(container)
    is_known = earlier.get("id") == image["Id"]
    if not (is_known and os.path.exists(archive)):
        require_disk_space(os.path.dirname(archive), image["Size"])
        files.discard_new(archive)
        container.engine.call(["save", "--output", archive + files.NEW, image["Id"]])
        files.sync_path(archive + files.NEW)
        os.rename(archive + files.NEW, archive)
    reference = earlier["reference"] if is_known else image_of(described)
    reference = definition.reference() if definition.image().get("Id") == image["Id"] else reference
    return dict(
        _identity(image),
        reference=reference,
        account=container.invocation()["account"],
        own=plain.own_names(described, image),
    )


def save_container(container):
    # type: (Any) -> None
    """Save what is gone once the server has stopped, or the host has restarted."""
    if not container.server():
        return
    state_dir, (described, image) = container.selection["state_dir"], container.described()
    with view.locked(os.path.dirname(os.path.join(state_dir, SAVED))):
        bound = read_json(os.path.join(state_dir, BINDING))
        if bound.get("name") not in (
            container.selection["bound"],
            container.name,
        ):  # by another inventory host of this run
            raise shared_state(state_dir, bound)
        files.mirror_entry(container.layout.root, os.path.join(state_dir, SAVED_VIEW))
        write_json(
            os.path.join(state_dir, SAVED),
            {"container": described, "image": image, "invocation": container.invocation()},
            True,
        )
        write_json(os.path.join(state_dir, BINDING), dict(container.selection, format=1), durable=True)
        start_variables.save(container.selection)


def provide(engine, path):
    # type: (Any, str) -> None
    """Bring a staged image back after a prune."""
    record = read_json(path)
    if engine.inspect("image", record["id"]):
        return
    if os.path.exists(path + ARCHIVE):
        engine.call(["load", "--input", path + ARCHIVE])
    else:
        pull(engine, str(parse(record["reference"])._replace(tag="", digest=record["digests"][0])))
    if not engine.inspect("image", record["id"]):
        raise FleetError(
            "The staged image {0} was removed from the node".format(record["reference"]), remedy="pull or load it again"
        )
