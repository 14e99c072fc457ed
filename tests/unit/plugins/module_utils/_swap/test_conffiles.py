# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Configuration files across upgrade, rollback and the next update, with the real dpkg and rpm in a temporary root."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import io
import os
import re
import shutil

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result, run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import read_json, write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import installed, staging
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.conffiles import read_bytes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb import rebuild
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.manager import Dpkg
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.rebuild import Debs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.manager import Rpm
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.rebuild import Rpms
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.conffiles import ConffileGuard

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(os.geteuid() != 0, reason="needs root"),
    pytest.mark.skipif(run_command(["dpkg", "--version"]).rc != 0, reason="needs dpkg"),
    pytest.mark.skipif(run_command(["rpmbuild", "--version"]).rc != 0, reason="needs rpmbuild"),
]

NAMES = ["db"]
FILES = {
    "edited": "%config(noreplace)",
    "with space": "%config(noreplace)",
    "linked": "%config(noreplace)",
    "plain": "%config",
    "sub/deleted": "%config(missingok)",
    "unedited": "%config(noreplace)",
    "constant": "%config(noreplace)",
}
MINE = {"edited": "mine", "with space": "mine", "linked": "mine", "plain": "mine", "sub/deleted": None}
DEFAULTS = {"1.0": "old", "1.1": "old", "2.0": "new"}
"""The vendor's content by version; 1.1 is an update that changes no default."""
SPEC = """%define _binary_filedigest_algorithm 1
%define __os_install_post %nil
Name: db
Version: {0}
Release: 1
Summary: x
License: x
BuildArch: noarch
AutoReqProv: no
%description
x
%install
cp -a {1}/. %{{buildroot}}
%files
/opt/db
%ghost %config /etc/db/ghost
"""


def write(path, text):
    if not os.path.isdir(os.path.dirname(path)):
        os.makedirs(os.path.dirname(path))
    with io.open(path, "wb") as stream:
        stream.write(text.encode("ascii"))


def succeed(result):
    assert result.rc == 0, result


@pytest.fixture(scope="module")
def vendor(tmp_path_factory):
    built = {}
    for version, default in DEFAULTS.items():
        top = str(tmp_path_factory.mktemp("vendor"))
        tree = top + "/tree"
        write(tree + "/opt/db", version)
        for name in FILES:
            write(tree + "/etc/db/" + name, "constant" if name == "constant" else default)
        write(
            top + "/spec",
            SPEC.format(version, tree) + "".join('{1} "/etc/db/{0}"\n'.format(*one) for one in FILES.items()),
        )
        succeed(run_command(["rpmbuild", "-bb", "--define", "_topdir " + top, top + "/spec"], {"HOME": top}))
        write(
            tree + "/DEBIAN/control",
            "Package: db\nVersion: {0}-1\nArchitecture: all\nMaintainer: x\nDescription: x\n".format(version),
        )
        write(tree + "/DEBIAN/md5sums", hashlib.md5(version.encode("ascii")).hexdigest() + "  opt/db\n")
        write(tree + "/DEBIAN/conffiles", "".join("/etc/db/{0}\n".format(name) for name in FILES))
        succeed(run_command(["dpkg-deb", "-Zgzip", "-b", tree, top + "/db.deb"], {"SOURCE_DATE_EPOCH": "1500000000"}))
        built[version] = {"dpkg": top + "/db.deb", "rpm": "{0}/RPMS/noarch/db-{1}-1.noarch.rpm".format(top, version)}
    return built


class Host(object):
    """Has version 1.0 with the user's changes."""

    def __init__(self, kind, root, vendor):
        self.kind, self.root, self.etc, self.state = kind, root, root + "/etc/db/", root + "/state"
        self.vendor = {version: paths[kind] for version, paths in vendor.items()}
        write(root + "/var/lib/dpkg/status", "")
        for name in ("info", "updates"):
            os.mkdir(root + "/var/lib/dpkg/" + name)
        self.archives = (Debs if kind == "dpkg" else Rpms)(self.run, root)
        self.manager = (Dpkg if kind == "dpkg" else Rpm)(self.change, lambda _seconds: None, self.run)
        self.records = self.manager.conffiles(root)
        self.manager.conffiles = lambda: self.records
        self.update("1.0")
        for name in ("edited", "with space", "plain", "target"):
            write(self.etc + name, "mine")
        os.unlink(self.etc + "linked")
        os.symlink("target", self.etc + "linked")
        shutil.rmtree(self.etc + "sub")

    def run(self, argv):
        if not argv[0].startswith(self.kind):
            return Result(127, "", "")
        options = {
            "dpkg": ["--root", self.root, "--log", self.root + "/log"],
            "dpkg-query": ["--admindir", self.root + "/var/lib/dpkg"],
            "rpm": ["--root", self.root, "--dbpath", "/var/lib/rpm"],
        }
        result = run_command(argv[:1] + options.get(argv[0], []) + argv[1:])
        return result._replace(out=result.out.replace(self.root, ""))

    def change(self, argv):
        assert "--justdb" not in argv
        result = self.run(argv)
        return result.rc, result.out + result.err

    def update(self, version):
        self.manager.install(self.vendor[version])

    def stage(self, source, version):
        return staging.obtain(
            [source], staging.Wanted("db", version + "-1", "all", None, False), self.state + "/stage", self.archives
        )

    def rebuild(self):
        return self.stage(staging.Installed(self.archives), "1.0")

    def rebuild_tainting(self):
        """Stage what earlier versions of the collection staged."""
        self.stage(staging.File(self.vendor["2.0"], self.archives), "2.0")
        records, pack, field = self.archives.conffiles, rpm_file.pack_header, rebuild.REBUILT_FIELD
        records.substitutes, rebuild.REBUILT_FIELD = lambda *_arguments: {}, ""
        rpm_file.pack_header = lambda header: pack({tag: value for tag, value in header.items() if tag != "BUILDHOST"})
        try:
            path = self.rebuild()["path"]
        finally:
            rpm_file.pack_header, rebuild.REBUILT_FIELD = pack, field
            del records.substitutes
        write_json(
            path + ".json",
            {key: value for key, value in read_json(path + ".json").items() if key != staging.KEEPS_EDITS},
        )
        return path

    def taint(self):
        package = self.rebuild_tainting()
        self.update("2.0")
        self.manager.install(package)

    def guard(self):
        """A new one for each call, as after an interruption."""
        return ConffileGuard(self.manager, self.state + "/backup/id/swap")

    def upgrade(self, displace=False):
        self.guard().save(NAMES)
        self.guard().begin(NAMES)
        if displace:
            self.manager.remove(NAMES)
        else:
            self.update("2.0")
        self.guard().finish(NAMES, rollback=False)

    def rollback(self, package):
        self.guard().begin(NAMES)
        self.manager.install(package)
        self.guard().protect(NAMES, lambda paths: self.manager.install(*paths))
        self.guard().finish(NAMES, rollback=True)

    def read(self, name):
        return read_bytes(self.etc + name).decode("ascii") if os.path.exists(self.etc + name) else None

    def contents(self):
        return {name: self.read(name) for name in FILES}

    def unprotected(self):
        return sorted(
            os.path.basename(path)
            for path in installed.unprotected_conffiles([], self.state, self.run, self.root).get("db", [])
        )


@pytest.fixture(params=["dpkg", "rpm"])
def host(request, tmp_path, vendor):
    return Host(request.param, str(tmp_path), vendor)


@pytest.mark.parametrize("displace", [False, True])
@pytest.mark.parametrize("source", ["rebuilt", "tainting", "vendor"])
def test_edits_stay_protected_after_a_rollback(host, source, displace):
    before = host.contents()
    package = {
        "rebuilt": lambda: host.rebuild()["path"],
        "tainting": host.rebuild_tainting,
        "vendor": lambda: host.vendor["1.0"],
    }[source]()
    host.upgrade(displace)
    host.rollback(package)
    assert (host.contents(), host.unprotected()) == (before, [])
    host.update("1.1")
    assert [host.read(name) for name in ("edited", "with space", "linked")] == ["mine"] * 3
    assert os.readlink(host.etc + "linked") == "target"
    assert "mine" in (host.read("plain"), host.read("plain.rpmsave"))
    host.update("2.0")
    assert host.read("edited") == "mine"
    assert source == "tainting" or (host.read("unedited"), host.read("sub/deleted")) == ("new", None)


@pytest.mark.parametrize("host", ["dpkg"], indirect=True)
def test_only_dpkg_writes_to_its_database(host):
    package = host.rebuild_tainting()
    database, change, left = host.root + "/var/lib/dpkg", host.change, []

    def watched(argv):
        assert left[-1:] in ([], [state()])
        result = change(argv)
        left.append(state())
        return result

    def state():
        return sorted(
            (top, name, os.stat(os.path.join(top, name)).st_mtime)
            for top, _below, names in os.walk(database)
            for name in names
        )

    host.manager._install = watched
    host.upgrade()
    host.rollback(package)
    assert (len(left), left[-1]) == (3, state())


def test_an_upgrade_replaces_only_unedited_files(host):
    host.upgrade()
    assert host.contents() == dict(MINE, unedited="new", constant="constant")


def test_a_rollback_leaves_no_substitutes_behind(host):
    before, package = set(os.listdir(host.etc)), host.rebuild()["path"]
    host.upgrade()
    host.rollback(package)
    assert set(os.listdir(host.etc)) - {"sub"} == before


def test_a_manual_rollback_keeps_edits_marked(host):
    write(host.etc + "ghost", "generated")
    before, package = host.contents(), host.rebuild()["path"]
    host.upgrade()
    host.manager.install(package)
    assert (host.contents(), host.unprotected(), host.read("ghost")) == (before, [], "generated")
    host.update("2.0")
    assert [host.read(name) for name in ("edited", "linked", "sub/deleted", "unedited")] == [
        "mine",
        "mine",
        None,
        "new",
    ]


def test_changes_after_staging_and_after_the_upgrade_are_respected(host):
    package = host.rebuild()["path"]
    write(host.etc + "edited", "old")
    host.upgrade()
    write(host.etc + "unedited", "later")
    host.rollback(package)
    assert (host.read("edited"), host.read("unedited")) == ("old", "later")
    host.update("2.0")
    assert host.read("unedited") == "later"


def test_rollback_of_an_upgrade_by_an_earlier_version(host):
    package = host.rebuild_tainting()
    host.update("2.0")
    assert not host.rebuild()["changed"]
    host.rollback(package)
    assert host.unprotected() == []
    assert "/etc/db/constant" not in [one.path for one in host.records.edited("db", host.state + "/stage")]
    host.update("1.1")
    assert (host.read("edited"), host.read("linked")) == ("mine", "mine")


def test_a_tainted_record_is_reported_and_a_blank_line_protects_a_file(host):
    host.taint()
    reported = set(host.unprotected())
    assert reported - {"linked"} == {"edited", "plain", "unedited", "with space"}
    write(host.etc + "edited", "mine\n")
    assert "edited" not in host.unprotected()
    host.update("1.1")
    assert (host.read("edited"), host.read("with space"), host.unprotected()) == ("mine\n", "old", [])
    assert ("linked" in reported) == (host.read("linked") != "mine")  # dpkg and rpm differ


@pytest.mark.parametrize("host", ["rpm"], indirect=True)
def test_another_spelling_protects_a_link(host):
    host.taint()
    os.unlink(host.etc + "linked")
    os.symlink("./target", host.etc + "linked")
    assert "linked" not in host.unprotected()
    host.update("1.1")
    assert host.read("linked") == "mine"


def test_a_tainted_node_keeps_its_configuration_in_both_directions(host):
    host.taint()
    package = host.rebuild()["path"]
    host.upgrade()
    assert [host.read(name) for name in ("edited", "linked", "plain")] == ["mine"] * 3
    host.rollback(package)
    host.update("1.1")
    assert host.read("edited") == "mine"


def test_a_tainting_package_is_rebuilt_once_unless_a_swap_depends_on_it(host):
    host.rebuild_tainting()
    assert host.unprotected() == []
    write_json(host.state + "/swap.json", {"finished": False})
    assert not host.rebuild()["changed"]
    write_json(host.state + "/swap.json", {"finished": True, "outcome": "restored"})
    assert [host.rebuild()["changed"], host.rebuild()["changed"]] == [True, False]


@pytest.mark.parametrize("host", ["dpkg"], indirect=True)
class TestDpkg(object):
    def test_md5sums_identifies_the_edited_files(self, host):
        lines = ["{0}  {1}\n".format(one.digest, one.path[1:]) for one in host.records.listed("db")]
        with open(host.root + "/var/lib/dpkg/info/db.md5sums", "wb") as md5sums:
            md5sums.write("".join(lines).encode("utf-8"))
            md5sums.write(b"0" * 32 + b"  usr/share/db/not-utf8-\xfc\n")
        host.taint()
        assert host.unprotected() == ["edited", "plain", "with space"]

    def test_an_obsolete_file_is_not_packed(self, host):
        status = host.root + "/var/lib/dpkg/status"
        write(status, re.sub(r"( /etc/db/edited \w+)", r"\1 obsolete", read_bytes(status).decode("ascii")))
        assert "/etc/db/edited" not in host.archives.members(host.rebuild()["path"])

    def test_a_record_that_an_earlier_rollback_restored_is_not_reported(self, host):
        host.manager.install(host.rebuild()["path"])
        status, listed = host.root + "/var/lib/dpkg/status", host.root + "/var/lib/dpkg/info/db.conffiles"
        write(status, read_bytes(status).decode("ascii").replace(rebuild.REBUILT_FIELD, ""))
        os.utime(listed, (1500000000, 1500000000))
        assert host.unprotected() == []
