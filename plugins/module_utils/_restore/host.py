# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""All that a restore does to the service and the package. The other files here handle only paths on the host."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._backup.manifest import PACKAGE
from .._backup.records import Manifest  # noqa: F401
from .._errors import FleetError, problem_of
from .._host import files, links, service
from .._host.paths import list_dir, os_path
from .._host.store import replace
from .._influxdb.trial import raw_request
from .._packages import staging
from .._packages.package_manager import Installed
from .._swap import runtime
from .._swap.control import Control
from .._swap.journal import Store
from .._swap.node import node_from
from .._swap.request import Node  # noqa: F401
from .._swap.service_state import is_persistent, ownerships, restore_enablement
from .._swap.starting import Starting
from . import listing, obstacles
from .moved_files import link_or_copy
from .products.product import Product
from .products.registry import PRODUCTS
from .records import Installation  # noqa: F401
from .relocation import with_own_probes
from .server_files import ServerFiles
from .start_bar import (
    Bar,  # noqa: F401
    ScriptBar,
    UnitBar,
)
from .variables import (
    OfUnit,
    VariablePlace,  # noqa: F401
)

REQUEST_SECONDS = 30


def swap_options(manifest, state_dir):
    # type: (Manifest, str) -> dict[str, t.Any]
    """Return the options of node_swap from which node_from() builds the access to a backup's server."""
    if not manifest["package"]:
        raise FleetError(
            "The backup has no package", remedy="restore it by hand, as docs/restore_by_hand.md says", reason="package"
        )
    package = {"path": manifest["package"][0]}
    options = {"package": package, "rollback_package": None, "rollback_ready": None, "state_dir": state_dir}
    return dict(manifest["server"], skip_sleep=True, **options)


def host_for(manifest, state_dir):
    # type: (Manifest, str) -> Host
    return Host(manifest, node_from(swap_options(manifest, state_dir), Store(state_dir, "").log), state_dir)


class Host(object):
    """A server from a deb, an rpm or an archive. former is always the result of observe() from before the stop."""

    prefers_inside = True
    """Whether a mount point's lost+found is the first choice. There, no data is copied during the downtime."""

    def __init__(self, manifest, node, state_dir):
        # type: (Manifest, Node, str) -> None
        node = with_own_probes(node, manifest)
        self.manifest = manifest
        self.node = node
        self.state_dir = state_dir
        self.product = PRODUCTS.get(manifest["product"], Product)(manifest, node, state_dir)
        self.control = Control(node)
        self._package = manifest["server"]["package"]
        self._binary = manifest["server"].get("binary")
        self._drop_ins = service.DROP_INS.format("/etc", service.unit_name(node.service.name))
        self._owners = {}  # type: dict[tuple[int, int], tuple[int, int]]
        self.start_bar = UnitBar(self._drop_ins)  # type: Bar
        if isinstance(node.service, service.Sysv):
            self.start_bar = ScriptBar("/etc/init.d/" + node.service.name)

    # Inspection

    def _rivals(self, name):
        # type: (str) -> list[str]
        """Return the packages that must go before one is installed."""
        if self._binary:
            return []
        return [other for other in self.product.packages if other != name]

    def _installed_name(self):
        # type: () -> str
        name = self._package["name"]
        installed = [other for other in [name] + self._rivals(name) if self.node.packages.installed(other).version]
        return installed[0] if installed else ""

    def current(self):
        # type: () -> Installation
        """Return what is installed, and whether it runs and responds."""
        name = self._installed_name()
        is_running = bool(self.node.service.state().running)
        response = self.node.old_probe.request()
        return {
            "package": name,
            "version": self.node.packages.installed(name).version if name else "",
            "running": is_running,
            "serves": is_running and self.node.old_probe.passes(response),
            "served_version": response.version,
        }

    def process(self):
        # type: () -> list[int]
        """Return what identifies the server's process, or [] if there is none."""
        process = self.control.server_process(self.node.service.state())
        if not process:
            return []
        return [process.pid, process.ticks]

    def observe(self, directories):
        # type: (list[str]) -> Installation
        """Return current(), and what package scripts overwrite. directories: those of the data."""
        former = self.current()
        former.update({"answers": self.product.answers(), "enabled": None, "runtime": [], "owners": [], "logs": []})
        if not former["package"]:
            return former
        name = self.node.service.name
        former["enabled"] = self.node.service.enabled()
        former["runtime"] = runtime.record([name], self.node.processes)
        former["owners"] = ownerships([path for path in directories if os.path.isdir(path)])
        if os.path.isdir("/var/log/" + name):
            former["logs"] = [dict(files.ownership("/var/log/" + name), below=True)]
        return former

    def server_files(self, backup):
        # type: (str) -> ServerFiles
        """Return the files of the server that the node has now. backup: the path of the backup, or of its copy."""
        return ServerFiles(self.manifest, self.service_files() + self.added_files())

    def place_for_variables(self, backup):
        # type: (str) -> t.Optional[VariablePlace]
        if isinstance(self.node.service, service.Sysv):
            return None
        return OfUnit(self._drop_ins)

    def release_hold(self):
        # type: () -> None
        """Remove what a restore has left of an earlier drill. The saved configuration has it, for an undo."""
        OfUnit(self._drop_ins).tidy()

    def save_volatile_files(self):
        # type: () -> list[str]
        """Save the files that stop() destroys, and return the directories with the copies."""
        return []

    def service_files(self):
        # type: () -> list[str]
        """Return the files that define the service now."""
        return [os.path.realpath(path) for path in self.node.service.files() if is_persistent(path)]

    def untouched_files(self):
        # type: () -> list[str]
        """Return the paths that the restore of the configuration must leave alone."""
        return list(self.start_bar.files())

    def base_of(self, place, works_inside):
        # type: (t.Any, bool) -> str
        """Return a place's BASE (see survey.py)."""
        return str(place.base)

    def notes(self, aside):
        # type: (list[str]) -> t.Iterable[str]
        """Return further messages for the user, once these paths have the former files."""
        return []

    def added_files(self):
        # type: () -> list[str]
        """Return the files that go unless the backup has them. A later drop-in could lead the server to other data."""
        names = [
            name for name in list_dir(self._drop_ins) if name.endswith(".conf") and name != service.TIMEOUT_DROP_IN
        ]
        paths = [os.path.join(self._drop_ins, name) for name in names]
        unit = self._drop_ins[: -len(".d")]
        is_alias = os.path.islink(unit) and os.readlink(unit) != os.devnull
        if not is_alias:
            paths.append(unit)
        unlinked = [path for path in paths if path not in self.manifest["links"]]
        return unlinked + self.product.added_files()

    def defines_service(self, path):
        # type: (str) -> bool
        """Return whether a file is the service's own or the installed package's, and so goes with the version."""
        stem = os.path.splitext(self.node.service.name)[0]
        own = [self._drop_ins, "/etc/init.d/" + stem]
        for directory in ("/etc/default/", "/etc/sysconfig/"):
            own += [directory + stem, directory + self._package["name"]]
        if os.path.basename(path) == stem + ".service" or listing.is_covered(path, own):
            return True
        name = self._installed_name()
        return bool(name) and os.path.isfile(path) and self.node.packages.brought(name, path)

    def owner_of(self, entry):
        # type: (dict[str, t.Any]) -> tuple[int, int]
        """Return the current uid and gid of an entry's owner. A reinstalled package may have chosen others."""
        numbers = (entry["uid"], entry["gid"])
        if numbers not in self._owners:
            self._owners[numbers] = listing.owner_of(entry)
        return self._owners[numbers]

    # Packages

    def _package_in(self, directory):
        # type: (str) -> str
        return os.path.join(directory, PACKAGE, os_path(self.manifest["package"][0]))

    def require_installable(self, directory):
        # type: (str) -> None
        """Raise FleetError unless the package in the backup, or in a copy of it, can be installed."""
        rivals = self._rivals(self._package["name"])
        obstacles.refuse(self._package_in(directory), self._binary, rivals, self.node.run_command)

    def prepare(self, workspace):
        # type: (str) -> None
        """Check the copied package and configuration, before the data is copied."""
        self.require_installable(workspace)

    def keep_package(self, former, workspace, note):
        # type: (Installation, str, t.Callable[[str], None]) -> str
        """Return the path of the installed version's package, for a return or an undo, or "" if there is none."""
        if self._is_backups_package(former):
            return self._package_in(workspace)
        try:
            return self._obtain(former, check_mode=False)
        except (FleetError, EnvironmentError) as error:
            note("the replaced version could not be saved: " + problem_of(error))
            return ""

    def require_keepable(self, current):
        # type: (Installation) -> None
        """Raise FleetError if keep_package() would fail. Read-only."""
        if not self._is_backups_package(current):
            self._obtain(current, check_mode=True)

    def _is_backups_package(self, server):
        # type: (Installation) -> bool
        return (server["package"], server["version"]) == (self._package["name"], self._package["version"])

    def _obtain(self, server, check_mode):
        # type: (Installation, bool) -> str
        """Return the path of a server's staged package, which may come from the cache or from the installed files."""
        packages, wanted = staging.wanted_here(server["package"], server["version"], binary=self._binary)
        sources = [staging.Cache(packages), staging.Installed(packages)]
        stage = os.path.join(self.state_dir, "stage")
        return str(staging.obtain(sources, wanted, stage, packages, check_mode)["path"])

    def require_former(self, former, kept, directory):
        # type: (Installation, str, str) -> None
        """Raise FleetError unless an undo can install the former version. kept: its file in directory, or ""."""
        try:
            if kept:
                packages, wanted = staging.wanted_here(former["package"], former["version"], binary=self._binary)
                staging.verify(kept, wanted, packages)
            path = kept or self._obtain(former, check_mode=True)
        except FleetError as error:
            problem = "The restore cannot be undone without the package {package} {version}".format(**former)
            if kept:
                problem += ": " + error.problem
            remedy = "copy its file to the directory {0}, as the only one there, and run again".format(directory)
            raise FleetError(problem, remedy=remedy, reason="package")
        if os.path.exists(path):  # otherwise it is yet to be staged
            obstacles.refuse(path, self._binary, self._rivals(former["package"]), self.node.run_command)

    def provide_former(self, former, kept, workspace):
        # type: (Installation, str, str) -> None
        """Put the former version into an undo's workspace, where a backup's package would be."""
        link_or_copy(kept or self._obtain(former, check_mode=False), self._package_in(workspace))

    def install(self, workspace, former):
        # type: (str, Installation) -> None
        """Install the backup's version, unless it has just served and is complete."""
        path = self._package_in(workspace)
        is_installed = self.node.packages.installed(self._package["name"]) == Installed(self._package["version"], True)
        has_served = former["serves"] and former["version"] == self._package["version"]
        if not is_installed or not has_served or not self._is_complete():
            self._install(self._package["name"], path, former)

    def _is_complete(self):
        # type: () -> bool
        """Return whether the installed package has its files. A server keeps running without them."""
        packages, _wanted = staging.wanted_here(self._package["name"], self._package["version"], binary=self._binary)
        try:
            return bool(list(packages.files(self._package["name"])))
        except FleetError:
            return False

    def reinstall(self, former):
        # type: (Installation) -> None
        """Install the version from before the restore."""
        if self.node.packages.installed(former["package"]) != Installed(former["version"], True):
            self._install(former["package"], former["package_path"], former)

    def _install(self, name, path, former):
        # type: (str, str, Installation) -> None
        if self._binary and not os.path.exists(self._binary):
            _write_placeholder(links.resolve(self._binary))
        self.start_bar.close()
        self.node.packages.restore_links()
        try:
            with self.product.installing(former["answers"]):
                self.node.packages.remove(self._rivals(name))
                self.node.packages.install(path)
        except FleetError as error:
            raise error.with_facts(**dict(error.facts, reason="package"))
        finally:
            self.control.stop_again()
            self.start_bar.close()

    def restore_service(self, former):
        # type: (Installation) -> None
        """Undo what package scripts did to the service, apart from its files."""
        self.start_bar.close()
        self.node.service.reload()
        is_known = former["enabled"] is not None  # a rebuilt host had no unit
        restore_enablement(self.node.service, dict(former) if is_known else self.manifest["server"])
        runtime.restore(former["runtime"], self.node.processes)
        for directory in former["logs"]:
            files.restore_owner(directory)

    # The service

    def stop(self, served_until=lambda _moment: None):
        # type: (t.Callable[[float], None]) -> None
        """Stop the server, whatever its state, and keep it from starting until start(). served_until: see Control."""
        self.control.hooks = self.product.stop_hooks()
        self.control.stop(served_until=served_until)
        self.start_bar.close()
        self.node.service.reload()

    def resume(self, former):
        # type: (Installation) -> None
        """Undo stop() for a server that did not respond before, so that no response can be awaited."""
        self.start_bar.open()
        self.node.service.reload()
        if former["running"]:
            self.control.start()

    def start(self, probe, paths, on_progress):
        # type: (t.Any, list[str], t.Callable[[], None]) -> float
        """Start the server unless it runs, require that it stays up, and return when it first responded.

        paths: those that were replaced.
        """
        manager = self.node.service
        self.start_bar.open()
        manager.extend_start_timeout()
        manager.reload()
        try:
            manager.require_executables()
            if manager.state().running:
                starting = Starting(self.node, job=None)
            else:
                self.control.relabel(paths)
                starting = self.control.start()
            starting.wait(probe, lambda: None, on_progress)
            responded_at = self.node.now()
            starting.stay()
        except FleetError as error:
            manager.reset_start_timeout(0.0)
            raise error.with_facts(**dict(error.facts, reason="start"))
        return float(responded_at)

    def send(self, method, path, **request):
        # type: (str, str, t.Any) -> t.Any
        probe = self.node.probe
        return raw_request.send_through(lambda: probe.connection(REQUEST_SECONDS), probe.url, method, path, **request)

    def stays_up(self):
        # type: () -> bool
        """Return whether the service has started and keeps its process, whether or not it responds."""
        try:
            Starting(self.node, job=None).stay()
        except FleetError:
            return False
        return bool(self.node.service.state().running)


def _write_placeholder(binary):
    # type: (str) -> None
    """Give an archive's installation something to replace."""
    links.make_dirs(os.path.dirname(binary), 0o755)
    replace(binary, b"#!/bin/sh\nexit 1\n")
    os.chmod(binary, 0o755)
