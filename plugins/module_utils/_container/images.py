# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages images for node_package. A small file, the record, stands for each where a package would be.

A new image is recorded only once it is on the node, runs the expected version, has the old image's ini files, and fits
into the container's definition. Its test start (entry_test.py) does not decide here: the verdict goes into the result.
The running image is also saved as an archive: neither a tag nor a stopped container keeps it from every prune.

A record has the image's name, version, id, digests and reference, and the account of its server. That of a change
within one version has the revision. That of the running image has own: the names of the container's own settings.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, name_list
from .._host import files
from .._host.binding import Binding
from .._host.store import make_dir, read_json, write_json
from .._packages.staging import require_disk_space
from .._runtime import view
from .._runtime.container import Container  # noqa: F401
from .._runtime.engine import (
    Engine,  # noqa: F401
    image_of,
)
from .._runtime.launcher import ENDING, script
from .._version_rules.influxdb import LAST_32_BIT_VERSION
from . import entry_test, ownership, plain, revisions, start_variables
from .definitions import definition_of
from .discovery import shared_state
from .logins import pull
from .products import run_in_image, version_of
from .reference import parse

ARCHIVE = ".tar"
"""Added to a record's path for the saved image."""


def _record_path(directory, name, version):
    # type: (str, str, str) -> str
    return os.path.join(directory, "{0}_{1}{2}".format(name, version, ENDING))


def unsaved_bytes(selection, image, version):
    # type: (dict[str, t.Any], dict[str, t.Any], str) -> int
    """Return the space that staging needs for the running image."""
    if "target_revision" in selection:
        version = revisions.label(version, selection["revision"])
    path = _record_path(os.path.join(selection["state_dir"], "stage"), selection["package"], version)
    return 0 if os.path.exists(path + ARCHIVE) else int(image["Size"])


def stage(container, options, check_mode):
    # type: (t.Any, dict[str, t.Any], bool) -> dict[str, t.Any]
    """Stage the option image or, without it, the version that a rollback needs. Return the result of node_package."""
    change = revisions.of_change(options["backup_id"] or "")
    revision = change.new if options["image"] else change.old
    name = options["name"]
    version = revisions.label(options["version"], revision)
    path = _record_path(options["dest"], name, version)
    package = {"name": name, "version": version, "arch": "", "source": "image", "path": path}

    earlier = read_json(path)
    is_running = _is_running(container, options["version"], revision)
    if not (earlier or options["image"] or is_running):
        problem = "The image of {name} {version} is not staged".format(name=name, version=version)
        raise FleetError(problem, reason="no-rollback-package")
    if check_mode:
        is_staged = bool(earlier and container.engine.inspect("image", earlier["id"]))
        return dict(package, changed=not is_staged)

    make_dir(options["dest"])
    result = dict(package)
    record = earlier
    if options["image"]:
        was_started_by_earlier_run = earlier and is_running
        if not was_started_by_earlier_run:
            record = _record_of_new_image(container, options["image"], options["version"], revision)
            result.update(_test_start(container, record, earlier, path))
    elif is_running:
        is_saved = bool(earlier) and os.path.exists(path + ARCHIVE)
        if not (is_saved and options["sources"] == ["cache"]):
            record = _save_running_image(container, path + ARCHIVE, earlier)
    record = dict(record, name=name, version=version)
    if revision:
        record["revision"] = revision

    write_json(path, record, durable=True)
    provide(container.engine, path)
    file_facts = {"sha256": files.digest_of(path), "size": os.path.getsize(path)}
    write_json(path + ".json", dict(package, **file_facts))  # every staged package has such a note
    content_digest = revisions.content_digest(container.engine.inspect("image", record["id"]))
    result["changed"] = record != earlier
    result["account"] = record["account"]
    result["image"] = record["reference"]
    result["digests"] = record["digests"] + [content_digest]
    result.update(file_facts)
    return result


def _is_running(container, version, revision):
    # type: (Container, str, str) -> bool
    """Return whether the container's image has a version and, unless it is empty, a revision."""
    image = container.described().image
    if version_of(container.engine, image, container.selection["program"]) != version:
        return False
    return revision in ("", revisions.revision_of(image))


def _test_start(container, record, earlier, path):
    # type: (Container, dict[str, t.Any], dict[str, t.Any], str) -> dict[str, t.Any]
    """Test the start of a new image, and return the results. The record gets the account that its server really has."""
    if earlier.get("id") == record["id"] and not container.server():  # the interrupted run has tested it
        record["account"] = earlier["account"]
        return {}
    image = container.engine.inspect("image", record["id"])
    verdict, account = entry_test.run(container, image, record["account"], path)
    record["account"] = account
    unwritable = ownership.unwritable(container.layout, container.invocation()["account"], account)
    return dict({"start_problem": "", "unwritable": unwritable}, **verdict)


def _digests(image):
    # type: (dict[str, t.Any]) -> list[str]
    """Return an image's digests in registries, and then its id. An image that was loaded from a file has only that."""
    digests = [parse(name).digest for name in image.get("RepoDigests") or ()]
    return digests + ["sha256:" + image["Id"].rpartition(":")[2]]


def _obtain(engine, source, revision):
    # type: (Engine, str, str) -> dict[str, t.Any]
    """Pull an image, and describe it. If the pull fails, one on the node serves. revision: the planned one, or ""."""
    image = {}  # type: dict[str, t.Any]
    if revision:  # detection has pulled it
        image = engine.inspect("image", source)
    cause = "it is not on the node"
    if not image:
        if not source.startswith("localhost/"):
            cause = engine.error_of(pull(engine, source))
        image = engine.inspect("image", source)
    if not image:
        raise FleetError("{0} cannot be pulled: {1}".format(source, cause), remedy=_pull_remedy(source, cause))
    if revision not in ("", revisions.revision_of(image)):
        raise FleetError("{0} has changed since the plan was made".format(source), remedy="run again")
    return dict(image)


def _record_of_new_image(container, requested, version, revision):
    # type: (Container, str, str, str) -> dict[str, t.Any]
    """Return the record of a new image, once it is on the node and the definition can take it."""
    definition = definition_of(container)
    described, running_image = container.described()
    defined = parse(definition.reference())
    source = revisions.source_of(requested, described)
    image = _obtain(container.engine, source, revision)
    actual_version = version_of(container.engine, image, container.selection["program"], trust_variable=False)
    if actual_version != version:
        problem = "The image {0} has version {1}".format(source, actual_version)
        raise FleetError(problem, expected=version, remedy="correct fleet_package or fleet_target_version")
    _require_ini_files(container, image, source)

    reference = parse(requested).spelled_like(defined)
    if defined.digest and not reference.digest and image.get("RepoDigests"):  # a definition with a digest keeps one
        reference = reference._replace(digest=_digests(image)[0])
    definition.rehearse(str(reference))
    return {
        "id": image["Id"],
        "digests": _digests(image),
        "reference": str(reference),
        "account": _declared_account(container, image, running_image),
    }


def _require_ini_files(container, image, source):
    # type: (Container, dict[str, t.Any], str) -> None
    """Raise FleetError if an image lacks an ini file that the container has without a mount."""
    # CouchDB would start without a file that was built into the old image.
    needed = [path for path in view.copies(container.layout.root) if path.endswith(".ini")]
    if not needed:
        return
    present = run_in_image(container.engine, image, script(["ls"] + needed, {})).out.splitlines()
    missing = [path for path in needed if path not in present]
    if missing:
        problem = "The image {0} lacks {1}".format(source, name_list(missing))
        raise FleetError(problem, remedy="build them into it, or mount them")


def _declared_account(container, image, running_image):
    # type: (Container, dict[str, t.Any], dict[str, t.Any]) -> list[int]
    """Return the [uid, gid] that a container of an image is to have, or the server's if the image does not decide it.

    An entry point that starts as root may choose another account, which the test start shows.
    """
    user = container.own_user()
    has_any_user = user or image["Config"].get("User") or running_image["Config"].get("User")
    if container.has_fixed_user() or not has_any_user:
        return list(container.invocation()["account"])
    result = run_in_image(container.engine, image, "id -u; id -g", user)
    if result.rc:
        problem = "The new image lacks the container's user: " + container.engine.error_of(result)
        raise FleetError(problem, remedy="give it as a number")
    return [int(word) for word in result.out.split()]


def _save_running_image(container, archive, earlier):
    # type: (Container, str, dict[str, t.Any]) -> dict[str, t.Any]
    """Save the container and its image, and return the image's record. An archive of the same image stays."""
    save_container(container)
    described, image = container.described()
    definition = definition_of(container)
    is_recorded = earlier.get("id") == image["Id"]
    if not (is_recorded and os.path.exists(archive)):
        write_archive(container.engine, image, archive)

    if definition.image().get("Id") == image["Id"]:
        reference = definition.reference()
    elif is_recorded:
        reference = earlier["reference"]
    else:
        reference = image_of(described)
    return {
        "id": image["Id"],
        "digests": _digests(image),
        "reference": reference,
        "account": container.invocation()["account"],
        "own": plain.own_names(described, image),
    }


def write_archive(engine, image, archive):
    # type: (Engine, dict[str, t.Any], str) -> None
    """Save an image to a file, which gets its name only once it is complete and on disk."""
    require_disk_space(os.path.dirname(archive), image["Size"])
    files.discard_new(archive)
    unfinished = archive + files.NEW
    engine.call(["save", "--output", unfinished, image["Id"]])
    files.sync_path(unfinished)
    os.rename(unfinished, archive)


def save_container(container):
    # type: (Container) -> None
    """Save what is gone once the server has stopped, or the host has restarted. If it is down, save nothing.

    This binds the state directory to the container. Raises FleetError if it belongs to another one of the product.
    """
    if not container.server():
        return
    state_dir = container.selection["state_dir"]
    stage_dir = os.path.join(state_dir, "stage")
    described, image = container.described()
    make_dir(stage_dir)
    with view.locked(stage_dir):
        # Another inventory host of this run may have bound the directory since detection.
        binding = Binding.of(container.selection)
        bound = binding.read()
        if bound.get("name") not in (container.selection["bound"], container.name):
            raise shared_state(state_dir, bound)
        saved = {"container": described, "image": image, "invocation": container.invocation()}
        # The selection comes first, because it shows whose the other files are.
        write_json(binding.path, dict(container.selection, format=1), durable=True)
        files.mirror_entry(container.layout.root, binding.view_path)
        write_json(binding.saved_path, saved, durable=True)
        start_variables.save(container.selection)


def provide(engine, path):
    # type: (Engine, str) -> None
    """Make sure that the node has the image of a record. After a prune, load its archive or else pull its digest."""
    record = read_json(path)
    if engine.inspect("image", record["id"]):
        return
    if os.path.exists(path + ARCHIVE):
        engine.call(["load", "--input", path + ARCHIVE])
    else:
        by_digest = parse(record["reference"])._replace(tag="", digest=record["digests"][0])
        pull(engine, str(by_digest))
    if not engine.inspect("image", record["id"]):
        problem = "The staged image {0} was removed from the node".format(record["reference"])
        raise FleetError(problem, remedy="pull or load it again")


def _pull_remedy(source, cause):
    # type: (str, str) -> str
    """Return what to do about an image that cannot be pulled. cause: the error of Docker or Podman."""
    if not re.search("no matching manifest|no match for platform|no image found in", cause):
        return "correct fleet_package; or, as root on the node, log in to the registry or load the image"
    if "influxdb" in source and re.search(r"\b(arm|386)\b", cause):
        return (
            "InfluxData publishes no 32-bit image after {0}."
            " Stay on that version, or move the server to a 64-bit operating system first"
        ).format(LAST_32_BIT_VERSION)
    return "give an image that is built for the node's architecture"
