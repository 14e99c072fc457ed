# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The Host of a server in a container.

From the stop to the start, a placeholder stands for the container. The start creates a new one from a model: the
backup's description (_container/backup.py) or, for a return, that of the container before the restore. Only the start
edits the definition, and only its image. Its missing files are put back, and no others are touched.
In an undo, the container before the undone restore takes the place of the backup's.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os

from .. import _annotations as t  # noqa: F401
from .._backup import manifest as manifests
from .._backup.contents import followed
from .._backup.records import Manifest  # noqa: F401
from .._backup.verify import require_checksum
from .._container import images, losses, pinning, recreation
from .._container.backup import DESCRIPTION
from .._container.discovery import shared_state
from .._container.placeholder import HeldContainer
from .._container.plain import Plain
from .._container.products import PRODUCTS
from .._container.reference import parse
from .._container.service import EngineService, Processes, UnitService
from .._errors import FleetError, name_list, problem_of
from .._host import files, links
from .._host.binding import Binding
from .._host.mounts import Mounts
from .._host.store import make_dir, read_json, write_json
from .._host.undo_points import UNDO
from .._packages.lock import PackageLock
from .._packages.staging import require_disk_space
from .._runtime import current, view
from .._runtime.engine import image_of, pid_of, variables
from .._runtime.layout import is_below
from .._swap.control import SELINUX
from .._swap.journal import Store
from .._swap.node import node_from
from .._swap.places import free_suffix
from . import listing
from .host import Host, swap_options
from .moved_files import link_or_copy
from .record import Record
from .records import Installation  # noqa: F401
from .server_files import BackupFiles, RemovedContainer, ServerFiles, container_description
from .start_bar import Bar
from .variables import VariablePlace

MODEL = "next-container.json"
"""In the restore's workspace."""
EDITS = "edited-in-container"
"""There too, if the present container has edited files."""


def _definitions_locked():
    # type: () -> t.Any
    """Return a lock among the host's restores. One must not rely on a shared file that another has only lent."""
    directory = os.path.join(view.DIRECTORY, ".restores")  # no container can have this name
    make_dir(directory)
    return view.locked(directory)


class _Packages(object):
    """What the service of a container needs of its package manager."""

    def __init__(self):
        # type: () -> None
        self.lock = PackageLock()
        self.definition = None  # type: t.Any

    def pin(self):
        # type: () -> None
        """Do nothing: ContainerHost names the image."""


class _NextContainer(VariablePlace):
    """The variables of a plain container, in the model from which the next start creates it."""

    def __init__(self, workspace):
        # type: (str) -> None
        self._path = os.path.join(workspace, MODEL)

    def pending(self):
        # type: () -> dict[str, str]
        return variables(read_json(self._path)["container"])

    def give(self, variables, record):
        # type: (dict[str, str], Record) -> None
        model = read_json(self._path)
        merged = dict(self.pending(), **variables)
        model["container"]["Config"]["Env"] = [name + "=" + value for name, value in sorted(merged.items())]
        write_json(self._path, model, durable=True)


class ContainerHost(Host):
    prefers_inside = False  # see base_of()

    def __init__(self, manifest, state_dir):
        # type: (Manifest, str) -> None
        selection = dict(manifest["server"]["container"]["selection"], state_dir=state_dir)
        self._bound = Binding.of(selection).read()
        selection["bound"] = self._bound.get("name")
        os.environ[current.VARIABLE] = current.encode(selection)  # for the probes and the product's hooks
        self.container = HeldContainer(selection)
        self.engine = self.container.engine
        self._unit = selection["unit"]
        self._workspace = Record(state_dir).workspace

        log = Store(state_dir, "").log
        packages = _Packages()  # type: t.Any
        service_class = UnitService if self._unit else EngineService
        name = self._unit or "container-" + self.container.name
        service = service_class(name, self.container, packages, log, prepare=lambda: lambda: None)
        node = node_from(swap_options(manifest, state_dir), log, (service, packages, Processes(self.container)))
        super(ContainerHost, self).__init__(manifest, node, state_dir)
        self._data = list(self.product.data.values())
        if not self._unit:
            self.start_bar = Bar()

    # The backup, in its own directory or in the workspace

    def _record_in(self, directory):
        # type: (str) -> str
        return self._package_in(directory)[: -len(images.ARCHIVE)]

    def _missing_files(self, directory):
        # type: (str) -> list[str]
        return [path for path in container_description(directory)["files"] if not os.path.exists(path)]

    # Inspection

    def current(self):
        # type: () -> Installation
        try:
            described = self.container.inspect()
        except FleetError as error:
            raise recreation.refusal(error.problem, "install and start " + self.engine.name)
        version = ""
        if described:
            variable = PRODUCTS[self.container.selection["program"]].version_variable
            version = variables(described).get(variable) or parse(image_of(described)).version
        response = self.node.old_probe.request()
        return {
            "package": self._package["name"] if described else "",
            "version": version,
            "running": bool(pid_of(described)),
            "serves": self.node.old_probe.passes(response),
            "served_version": response.version,
        }

    def observe(self, directories):
        # type: (list[str]) -> Installation
        self.prepare(self._workspace)  # the copying may have been long ago
        parents = [path for path, _entry in self._directories_above_data()]
        owners = [dict(files.ownership(path), below=False) for path in parents + directories if os.path.isdir(path)]
        former = self.current()
        former.update({"owners": owners, "model": {}})
        if former["package"]:
            described, image = self.container.described()
            former["model"] = dict(container_description(self._workspace), container=described, image=image)
            former["model"].update(reference=image_of(described), version=former["served_version"] or former["version"])
        self._set_model(former["model"])
        return former

    def _directories_above_data(self):
        # type: () -> t.Iterator[tuple[str, dict[str, t.Any]]]
        """Yield those within the mounts, which an upgrade may have given to another user."""
        for path, entry in listing.entries(self._workspace):
            if self.container.layout.mount_of(path) and any(is_below(os.path.dirname(top), path) for top in self._data):
                yield path, entry

    def server_files(self, backup):
        # type: (str) -> ServerFiles
        described = self.container.inspect()
        if not described:
            return RemovedContainer(BackupFiles(self.manifest, backup))
        found = ServerFiles(self.manifest, [])
        invocation = {"environ": variables(described), "args": described["Args"]}
        if self.container.server():
            invocation = self.container.invocation()
        found.variables = invocation["environ"]
        found.arguments = invocation["args"]
        return found

    def place_for_variables(self, backup):
        # type: (str) -> t.Optional[VariablePlace]
        if container_description(backup)["files"]:
            return None
        return _NextContainer(self._workspace)

    def untouched_files(self):
        # type: () -> list[str]
        definition = [
            followed(path, self.manifest["links"]) for path in container_description(self._workspace)["files"]
        ]
        return self.start_bar.files() + definition + [view.DIRECTORY]

    def added_files(self):
        # type: () -> list[str]
        return []

    def defines_service(self, path):
        # type: (str) -> bool
        """Return whether the backup's copy replaces a supporting path. Docker makes a directory for a missing source."""
        return os.path.isdir(path) and not os.listdir(path)

    def owner_of(self, entry):
        # type: (dict[str, t.Any]) -> tuple[int, int]
        """Return the numbers. The host's names mean nothing in an image."""
        return entry["uid"], entry["gid"]

    def base_of(self, place, works_inside):
        # type: (t.Any, bool) -> str
        """Return a base outside the mount: a volume is removed as a whole, and entry points change the owners in it."""
        mount = self.container.layout.mount_of(place.live)
        if not mount:
            return str(place.base)
        outside = mount["outside"] + place.live[len(mount["source"]) :].replace(os.sep, "+")
        is_volume = mount["outside"] != mount["source"]
        if Mounts().same(place.directory, os.path.dirname(outside)) or (is_volume and not works_inside):
            return str(outside)
        return str(place.base)

    # Before the stop

    def require_installable(self, directory):
        # type: (str) -> None
        for entry in manifests.entries(directory):
            if is_below(entry["path"], manifests.PACKAGE) and not entry["path"].endswith(images.ARCHIVE):
                require_checksum(directory, entry, files.digest_of(os.path.join(directory, entry["path"])))
        self._require_replaceable(container_description(directory))
        if not self._missing_files(directory) and not self._unit:  # those checks need files or a reload
            self._require_definition(directory)

    def prepare(self, workspace):
        # type: (str) -> None
        self._require_replaceable(container_description(workspace))
        self._provide()
        with _definitions_locked(), self._lent_files():
            self._require_definition(workspace)
        self._copy_edits()

    def _copy_edits(self):
        # type: () -> None
        """Copy the configuration that only the container has. Refuse it if a return would have to run without it."""
        copies = os.path.join(self._workspace, EDITS)
        files.remove_entry(copies)
        present = self.container.inspect()
        if not present:
            return
        remedy = "copy out what you need with {0} cp, stop and remove the container".format(self.engine.name)
        try:
            edited = losses.copy_edited_files(self.container, copies)
        except FleetError as error:
            raise recreation.refusal(error.problem, remedy)
        if not edited:
            files.remove_entry(copies)
        accepted = self.manifest["server"]["container"].get("edited", ())
        lost = [path for path in edited if path not in accepted]
        if lost and pid_of(present):
            problem = "Replacing {0} would lose the changes to {1}".format(self.container.name, name_list(lost))
            raise recreation.refusal(problem, remedy)

    def save_volatile_files(self):
        # type: () -> list[str]
        copies = os.path.join(self._workspace, EDITS)
        if not os.path.isdir(copies):
            return []
        base = Record(self.state_dir).base
        saved = base + free_suffix([base])
        files.sync_tree(copies)
        os.rename(copies, saved)
        return [saved]

    def _provide(self):
        # type: () -> None
        images.provide(self.engine, self._record_in(self._workspace))
        recreation.provide_volumes(self.engine, container_description(self._workspace))

    def _require_replaceable(self, model):
        # type: (dict[str, t.Any]) -> None
        if self._bound and self._bound["name"] != self.container.name:
            raise shared_state(self.state_dir, self._bound)
        recreation.require_replaceable(self.container, model, self._data)
        restored = self._data + self.manifest["configuration"] + self.manifest["supporting"]
        restored += self.manifest.get("placeholders", [])
        recreation.require_sources(model, restored + list(self.manifest["links"]))

    def _require_definition(self, directory):
        # type: (str) -> None
        model = container_description(directory)
        present = self.container.inspect()
        if present:
            model["references"] = [image_of(present)]
        if UNDO in self.manifest:  # the restore has left the definition as it was, apart from the image
            recreation.definition_like(self.container, model).edits(model["reference"])
            return
        record = read_json(self._record_in(directory))
        recreation.require_definition(self.container, model, record, os.path.join(directory, manifests.FILES))

    @contextlib.contextmanager
    def _lent_files(self):
        # type: () -> t.Iterator[None]
        """Put the missing files back for a check. If they stayed, the old image could start on the current data."""
        created = self._put_back_files()
        try:
            yield
        finally:
            for path in created:
                files.remove_file(path)
            self.node.service.reload()

    def _put_back_files(self):
        # type: () -> list[str]
        """Create the definition's missing files and the links to them, and return their paths."""
        created = []
        for path in self._missing_files(self._workspace):
            real = followed(path, self.manifest["links"])
            if not os.path.lexists(real):
                listing.make_directories(self._workspace, [os.path.dirname(real)])
                files.mirror_entry(os.path.join(self._workspace, manifests.FILES + real), real)
                files.sync_path(real)
                created.append(real)
            for link, target in sorted(self.manifest["links"].items()):
                if is_below(path, link) and not os.path.lexists(link):
                    links.make_dirs(os.path.dirname(link), 0o755)
                    os.symlink(target, link)
                    created.append(link)
        self.node.service.reload()
        return created

    def keep_package(self, former, workspace, note):
        # type: (Installation, str, t.Callable[[str], None]) -> str
        """Return the archive of the present image, or else its id. For a return, the placeholder keeps it on the node."""
        image = self.container.described().image
        if UNDO in self.manifest:
            return str(image["Id"])
        if image["Id"] == container_description(workspace)["image"]["Id"]:
            return self._package_in(workspace)
        archive = os.path.join(workspace, image["Id"].rpartition(":")[2] + images.ARCHIVE)
        try:
            if not os.path.exists(archive):
                require_disk_space(workspace, 2 * image["Size"])  # the server needs some too
                images.write_archive(self.engine, image, archive)
        except (FleetError, EnvironmentError) as error:
            note("the replaced image could not be saved, so a prune ends the undo: " + problem_of(error))
            return str(image["Id"])
        return archive

    def require_keepable(self, current):
        # type: (Installation) -> None
        """Do nothing: the engine keeps the image, even if there is no room for its archive."""

    def require_former(self, former, kept, directory):
        # type: (Installation, str, str) -> None
        model = former["model"]
        if not kept and not self.engine.inspect("image", model["image"]["Id"]):
            problem = "The restore cannot be undone without the image {0}, with the id {1}"
            remedy = "pull or load it, and run again"
            raise FleetError(problem.format(model["reference"], model["image"]["Id"]), remedy=remedy, reason="package")
        missing = [path for path in model["files"] if not os.path.exists(path)]
        if missing:
            raise recreation.refusal("The container's definition lacks " + name_list(missing), "put that back")
        self._require_replaceable(model)

    def provide_former(self, former, kept, workspace):
        # type: (Installation, str, str) -> None
        model = former["model"]
        if kept:
            link_or_copy(kept, self._package_in(workspace))
        image_id = model["image"]["Id"]
        write_json(self._record_in(workspace), {"id": image_id, "reference": model["reference"], "digests": [image_id]})
        write_json(os.path.join(workspace, manifests.PACKAGE, DESCRIPTION), model)

    # From the stop on

    def _set_model(self, model):
        # type: (dict[str, t.Any]) -> None
        write_json(os.path.join(self._workspace, MODEL), model, durable=True)

    def stop(self, served_until=lambda _moment: None):
        # type: (t.Callable[[float], None]) -> None
        self.node.packages.definition = Plain(self.container, {}, [])  # any container stops like a plain one
        self.control.hooks = self.product.stop_hooks()
        if self._unit or self.container.server():
            self.control.stop(served_until=served_until)
        self.start_bar.close()
        self.node.service.reload()

        self._provide()
        model = container_description(self._workspace)
        former = Record(self.state_dir).fields["former"]["model"]
        has_former_image = former and self.engine.inspect("image", former["container"]["Image"])
        image_id = (former if has_former_image else model)["container"]["Image"]
        self.container.hold(image_id, [volume["Name"] for volume in model["volumes"]])

    def install(self, workspace, former):
        # type: (str, Installation) -> None
        for path, entry in self._directories_above_data():
            if os.path.isdir(path):
                listing.give(links.resolve(path), self.owner_of(entry), entry["mode"])
        model = container_description(workspace)
        if former["model"]:  # a plain container's later settings exist nowhere else
            record = Record(self.state_dir)
            write_json(os.path.join(record.base + record.fields["suffix"], DESCRIPTION), former["model"]["container"])
            model["references"] = [former["model"]["reference"]]
        self._set_model(dict(model, is_backup=UNDO not in self.manifest))

    def reinstall(self, former):
        # type: (Installation) -> None
        record = Record(self.state_dir)
        files.remove_file(os.path.join(record.base + record.fields["suffix"], DESCRIPTION))  # the model has it
        self._set_model(dict(former["model"], references=[container_description(self._workspace)["reference"]]))

    def notes(self, aside):
        # type: (list[str]) -> t.Iterator[str]
        missing = self._missing_files(self._workspace)
        if missing:
            yield "{0} came from the backup, with any other services as they were then".format(name_list(missing))
        edited = self.manifest["server"]["container"].get("edited")
        if edited:
            yield "The new container lacks the edits of {0}, which no mount had".format(name_list(edited))
        for volume in container_description(self._workspace)["volumes"]:
            top = os.path.dirname(os.path.realpath(volume["Mountpoint"]))
            if volume["Driver"] == "local" and any(is_below(path, top) for path in aside):
                yield "For lack of space, the former data is in the volume " + volume["Name"] + ", and goes with it"

    def restore_service(self, former):
        # type: (Installation) -> None
        """Give the data the SELinux label of its mount. An engine skips a mount whose top has the right one."""
        if not any(os.path.exists(path) for path in SELINUX):
            return
        for path in self._data:
            source = self.container.layout.mount_of(path).get("source", path)
            self.node.run_command(["chcon", "-R", "--reference", source, path])

    def _define(self):
        # type: () -> None
        """Make the definition create the model's container, and free the name for it."""
        model = read_json(os.path.join(self._workspace, MODEL))
        if model.get("is_backup"):
            self._provide()
            reference = pinning.for_restore(self.engine, read_json(self._record_in(self._workspace)))
        else:
            reference = pinning.for_upgrade(self.engine, dict(model, id=model["container"]["Image"]))
        model["references"] = model.get("references", []) + [image_of(model["container"])]
        model["container"]["ImageName"] = reference
        self.container.model = model
        with _definitions_locked():
            created = self._put_back_files()
        if created and self._unit and self.container.selection["enabled"]:
            self.node.service.enable()
        definition = recreation.definition_like(self.container, model)
        if definition.files:
            definition.set_image(reference)
        self.node.packages.definition = definition
        self.container.release()

    def resume(self, former):
        # type: (Installation) -> None
        if not former["model"]:
            self.container.release()
        elif not pid_of(self.container.inspect()):
            self._define()
            if not former["running"]:
                self.node.packages.definition.replace()
        else:  # it was never stopped
            former = {"running": False}
        super(ContainerHost, self).resume(former)

    def start(self, probe, paths, on_progress):
        # type: (t.Any, list[str], t.Callable[[], None]) -> float
        self.node.packages.definition = Plain(self.container, {}, [])
        if not self.node.service.state().running:
            self._define()
        responded_at = super(ContainerHost, self).start(probe, [], on_progress)
        images.save_container(self.container)
        return responded_at
