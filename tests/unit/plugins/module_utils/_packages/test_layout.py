# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changed packaged paths and the package manager's lock, with the real dpkg and rpm in a temporary root."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os
import shutil

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import lock, staging
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.manager import Dpkg
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.rebuild import Debs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.layout import LinkGuard, is_kept
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.manager import Rpm
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.rebuild import Rpms
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_conffiles as base

pytestmark = base.pytestmark
LINK, DATA = "/opt/db/data", "/opt/db/store"


@pytest.fixture(scope="module")
def vendor(tmp_path_factory):
    built = {}
    for version in ("1.0", "2.0"):
        top = str(tmp_path_factory.mktemp("vendor"))
        tree, regular = top + "/tree", ["opt/db/lib/server-" + version, "opt/db/data.txt"]
        for path in regular:
            base.write(tree + "/" + path, version)
        os.mkdir(tree + DATA)
        os.symlink("store", tree + LINK)
        os.symlink("lib/server-" + version, tree + "/opt/db/server")
        base.write(top + "/spec", base.SPEC.format(version, tree))
        base.succeed(run_command(["rpmbuild", "-bb", "--define", "_topdir " + top, top + "/spec"], {"HOME": top}))
        control = "Package: db\nVersion: {0}-1\nArchitecture: all\nMaintainer: x\nDescription: x\n"
        base.write(tree + "/DEBIAN/control", control.format(version))
        base.write(
            tree + "/DEBIAN/md5sums",
            "".join(hashlib.md5(version.encode()).hexdigest() + "  " + one + "\n" for one in regular),
        )
        base.succeed(run_command(["dpkg-deb", "-Zgzip", "-b", tree, top + "/db.deb"]))
        built[version] = {"dpkg": top + "/db.deb", "rpm": "{0}/RPMS/noarch/db-{1}-1.noarch.rpm".format(top, version)}
    return built


class Host(base.Host):
    def __init__(self, kind, root, vendor):  # pylint: disable=super-init-not-called
        self.kind, self.root, self.state, self.admin = kind, root, root + "/state", root + "/var/lib/dpkg"
        self.vendor = {version: paths[kind] for version, paths in vendor.items()}
        base.write(self.admin + "/status", "")
        for path in (self.admin + "/info", self.admin + "/updates", self.state):
            os.mkdir(path)
        self.archives = (Debs if kind == "dpkg" else Rpms)(self.run, root)
        self.restart()
        self.update("1.0")

    def restart(self):
        self.manager = (
            Dpkg(self.change, None, self.run, self.admin + "/info")
            if self.kind == "dpkg"
            else Rpm(self.change, None, self.run)
        )
        self.manager.root, self.manager.links = self.root, LinkGuard(
            self.manager, self.state + "/links.json", self.root
        )

    def run(self, argv, data=None):
        if argv[0] == "dpkg-divert":
            return run_command(argv[:1] + ["--admindir", self.admin, "--instdir", self.root] + argv[1:])
        if argv[0] == "env":
            return run_command(argv[:3] + ["--root", self.root, "--log", os.devnull] + argv[3:], data=data)
        return super(Host, self).run(argv)

    def move(self, path, disk="disk"):
        """Move a directory to another disk, and leave a link."""
        shutil.move(os.path.realpath(self.root + path), self.root + "/" + disk)
        if os.path.islink(self.root + path):
            os.unlink(self.root + path)
        os.symlink("../../" + disk, self.root + path)

    def unlink(self, path):
        """Replace a link with its directory."""
        os.unlink(self.root + path)
        os.rename(self.root + DATA, self.root + path)

    def read(self, name):
        with open(self.root + name) as stream:
            return stream.read()

    def assert_intact(self, version):
        assert [self.read(path) for path in (LINK + "/points", "/opt/db/server", "/opt/db/data.txt")] == [
            "mine",
            version,
            version,
        ]
        assert not [name for name in os.listdir(self.root + "/opt/db") if "dbfleet" in name]
        assert not os.path.exists(self.state + "/links.json") and not self.run(["dpkg-divert", "--list"]).out


@pytest.fixture(params=["dpkg", "rpm"])
def host(request, tmp_path, vendor):
    made = Host(request.param, str(tmp_path), vendor)
    base.write(made.root + DATA + "/points", "mine")
    return made


@pytest.mark.parametrize(
    "change,path", [(Host.move, LINK), (Host.move, DATA), (Host.move, "/opt/db/lib"), (Host.unlink, LINK)]
)
@pytest.mark.slow
def test_a_changed_path_survives_upgrades_and_a_rebuilt_package(host, change, path):
    assert host.manager.changed_paths("db") == []
    change(host, path)
    target, rebuilt = os.path.realpath(host.root + path), host.rebuild()["path"]
    new = host.stage(staging.File(host.vendor["2.0"], host.archives), "2.0")["path"]
    for package, version in ((new, "2.0"), (rebuilt, "1.0"), (new, "2.0")):
        host.manager.install(package)
        host.assert_intact(version)
        assert os.path.realpath(host.root + path) == target


@pytest.mark.parametrize("path", [LINK, DATA])
def test_a_link_survives_the_change_to_a_package_of_another_name(host, path):
    host.move(path)
    host.manager.remove(["db"])
    host.restart()
    host.update("2.0")
    host.assert_intact("2.0")


def test_a_rollback_keeps_the_link_of_today(host):
    host.move(LINK)
    rebuilt = host.rebuild()["path"]
    host.update("2.0")
    host.move(LINK, "larger")
    host.manager.install(rebuilt)
    host.assert_intact("1.0")


def test_a_link_survives_a_kill(host):
    host.move(LINK)
    host.manager.links.restore = lambda: None
    host.update("2.0")
    assert host.kind == "rpm" or host.read(LINK + "/points") == "mine"
    host.restart()
    host.manager.restore_links()
    host.assert_intact("2.0")


def test_a_file_in_place_of_a_link_is_found_and_not_kept(host):
    os.unlink(host.root + "/opt/db/server")
    base.write(host.root + "/opt/db/server", "mine")
    assert [(one.path, is_kept(one)) for one in host.manager.changed_paths("db")] == [("/opt/db/server", False)]


def test_only_our_commands_pass_the_lock(host):
    held = (
        lock.of_dpkg(host.admin) if host.kind == "dpkg" else lock.PackageLock("", host.root + "/var/lib/rpm/.rpm.lock")
    )
    other = [host.kind, "-r" if host.kind == "dpkg" else "-e", "db"]
    host.manager.lock = held
    held.acquire()
    for version in ("2.0", "1.0"):
        assert host.manager.locked(host.run(other).err)
        host.update(version)
    held.release()
    base.succeed(host.run(other))
