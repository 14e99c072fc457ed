# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import json
import os
import shutil
import stat
import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result, run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import staging
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb import conffiles as deb_conffiles
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb import rebuild as deb_rebuild
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.rebuild import Debs
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

REAL = Debs()
WANTED = staging.Wanted("influxdb", "1.3.9", "amd64", None, False)
CONTROL = "Package: influxdb\nVersion: 1.3.9-1\nArchitecture: amd64\nMaintainer: nobody <n@localhost>\nDescription: test\n more\n"
# What dpkg-query -s prints, its own fields among the package's.
STATUS = """Package: influxdb
Status: install ok installed
Priority: extra
Maintainer: nobody <n@localhost>
Architecture: amd64
Version: 1.3.9-1
Config-Version: 1.3.9-1
Conffiles:
 /etc/influxdb/influxdb.conf 90dd2a4b8a4e4c5ab6e2a9a5f1a8e0ad
 /etc/logrotate.d/influxdb 90dd2a4b8a4e4c5ab6e2a9a5f1a8e0ad
Description: test
 more
"""
MADISON = """  influxdb | 1.6.7~rc0-1+b13 | http://mirror.example/debian bookworm/main amd64 Packages
  influxdb |    1.3.9-1 | http://mirror.example/influx stable/main amd64 Packages
  influxdb |    1.3.9-1 | http://mirror.example/influx stable/main Sources
"""

needs_dpkg = pytest.mark.skipif(run_command(["dpkg-deb", "--version"]).rc != 0, reason="needs dpkg-deb")


def write(path, content=b"x", mode=0o644):
    if not os.path.isdir(os.path.dirname(path)):
        os.makedirs(path.rpartition("/")[0])
    with open(path, "wb") as stream:
        stream.write(content)
    os.chmod(path, mode)


def build(folder, name="p.deb", control=CONTROL, program=b"program"):
    tree = os.path.join(str(folder), "tree")
    write(tree + "/DEBIAN/control", control.encode("ascii"))
    write(tree + "/usr/bin/influxd", program, 0o755)
    os.chmod(tree + "/DEBIAN", 0o755)
    path = os.path.join(str(folder), name)
    subprocess.check_output(["dpkg-deb", "-b", tree, path])
    shutil.rmtree(tree)
    return path


def digest(path):
    with open(path, "rb") as stream:
        return hashlib.sha256(stream.read()).hexdigest()


def content(path):
    with open(path) as stream:
        return stream.read()


def no_leftovers(dest):
    return [name for name in os.listdir(dest) if name.startswith(".")] == []


@needs_dpkg
def test_a_file_is_verified_copied_and_used_again(tmp_path):
    path, dest = build(tmp_path), str(tmp_path / "s" / "stage")
    wanted = WANTED._replace(sha256=digest(path))
    source = staging.File(path, REAL)
    predicted = staging.obtain([source], wanted, dest, REAL, check_mode=True)
    assert not os.path.exists(dest)
    result = staging.obtain([source], wanted, dest, REAL)
    assert (
        result
        == predicted
        == {
            "changed": True,
            "path": os.path.join(dest, "influxdb_1.3.9-1_amd64.deb"),
            "name": "influxdb",
            "version": "1.3.9-1",
            "arch": "amd64",
            "sha256": digest(path),
            "size": os.path.getsize(path),
            "source": "file",
        }
    )
    assert digest(result["path"]) == digest(path)
    assert stat.S_IMODE(os.stat(dest).st_mode) == 0o700
    assert no_leftovers(dest)
    os.unlink(path)
    assert staging.obtain([source], wanted, dest, REAL) == dict(result, changed=False)


@needs_dpkg
def test_content_is_read_once_and_not_at_all_where_a_digest_vouches_for_it(tmp_path, machine, monkeypatch):
    read, really = [], Debs.members
    monkeypatch.setattr(Debs, "members", lambda self, path: read.append(path) or really(self, path))
    staging.obtain([staging.Installed(Debs(machine, machine.root))], WANTED, str(tmp_path / "rebuilt"), Debs(machine))
    assert len(read) == 1
    path = build(tmp_path)
    source = staging.File(path, REAL)
    staging.obtain([source], WANTED._replace(sha256=digest(path)), str(tmp_path / "published"), REAL)
    assert len(read) == 1
    staging.obtain([source], WANTED, str(tmp_path / "unknown"), REAL)
    assert len(read) == 3


@needs_dpkg
@pytest.mark.parametrize("name", ["influxdb_1.3.9-1_amd64.deb", "given.deb"])
@pytest.mark.parametrize("through", ["", "link"])
def test_a_file_that_lies_in_the_directory_is_not_copied(tmp_path, monkeypatch, name, through):
    (tmp_path / "stage").mkdir()
    path, dest = build(tmp_path / "stage", name), str(tmp_path / "stage")
    os.symlink(path, str(tmp_path / "link"))
    monkeypatch.setattr(staging, "require_disk_space", lambda _dest, needed: pytest.fail("room") if needed else None)
    source = staging.File(str(tmp_path / through) if through else path, REAL)
    result = staging.obtain([source], WANTED, dest, REAL)
    assert result["path"] == os.path.join(dest, "influxdb_1.3.9-1_amd64.deb")
    assert os.path.samefile(result["path"], path)
    assert no_leftovers(dest)
    assert staging.obtain([source], WANTED, dest, REAL) == dict(result, changed=False)


@needs_dpkg
@pytest.mark.parametrize("harm", ["digest", "note", "file", "other"])
def test_an_invalid_staged_package_is_replaced(tmp_path, harm):
    path, dest = build(tmp_path), str(tmp_path / "stage")
    source = staging.File(path, REAL)
    kept = staging.obtain([source], WANTED, dest, REAL)["path"]
    if harm == "digest":
        write(kept, b"damaged")
    elif harm == "file":
        os.unlink(kept)
    elif harm == "note":
        write(kept + ".json", b"{torn")
    else:
        write(kept + ".json", json.dumps(dict(json.loads(content(kept + ".json")), version="1.4.3-1")).encode("ascii"))
    assert staging.obtain([source], WANTED, dest, REAL)["changed"]
    assert digest(kept) == digest(path)


@needs_dpkg
def test_a_rebuilt_package_is_reused_despite_the_published_digest(tmp_path):
    dest = str(tmp_path)
    path = build(tmp_path, "influxdb_1.3.9-1_amd64.deb")
    record = {"name": "influxdb", "version": "1.3.9-1", "arch": "amd64", "sha256": digest(path), "source": "rebuilt"}
    write(path + ".json", json.dumps(record).encode("ascii"))
    assert staging.existing(dest, WANTED._replace(sha256="0" * 64))["path"] == path
    write(path + ".json", json.dumps(dict(record, source="file")).encode("ascii"))
    assert staging.existing(dest, WANTED._replace(sha256="0" * 64)) is None


@needs_dpkg
@pytest.mark.parametrize(
    "wanted, control",
    [
        (WANTED, CONTROL.replace("influxdb\n", "influxdb-data\n", 1)),
        (WANTED, CONTROL.replace("1.3.9-1", "1.3.90-1")),
        (WANTED, CONTROL.replace("amd64", "armhf")),
        (WANTED._replace(version="1.3.9-2"), CONTROL),
        (WANTED._replace(sha256="0" * 64), CONTROL),
    ],
)
def test_another_package_is_refused(tmp_path, wanted, control):
    path, dest = build(tmp_path, control=control), str(tmp_path / "stage")
    for check_mode in (True, False):
        with pytest.raises(FleetError) as caught:
            staging.obtain([staging.File(path, REAL)], wanted, dest, REAL, check_mode)
        assert caught.value.facts["reason"] == "no-rollback-package"
        assert path in caught.value.facts["tried"]["file"]
    assert not os.path.exists(dest)


@needs_dpkg
@pytest.mark.parametrize("version", ["1.3.9", "1.3.9-1", "1:1.3.9-1"])
def test_a_version_is_named_in_any_of_three_ways(tmp_path, version):
    path = build(tmp_path, control=CONTROL.replace("1.3.9-1", "1:1.3.9-1"))
    record = staging.verify(path, WANTED._replace(version=version), REAL)
    assert REAL.file_name(record) == "influxdb_1%3a1.3.9-1_amd64.deb"


@needs_dpkg
def test_a_version_of_two_numbers_is_named_by_the_second(tmp_path):
    path = build(tmp_path, control=CONTROL.replace("1.3.9-1", "1.2.4-c1.2.5"))
    assert staging.verify(path, WANTED._replace(version="1.2.5"), REAL)["version"] == "1.2.4-c1.2.5"


@needs_dpkg
@pytest.mark.parametrize("control", [CONTROL, CONTROL.replace("amd64", "all")])
def test_content_that_ends_early_is_found(tmp_path, control):
    program = os.urandom(1 << 20)
    path = build(tmp_path, control=control, program=program)
    staging.verify(path, WANTED, REAL)
    assert REAL.members(path) == {"/usr/bin/influxd": hashlib.sha256(program).hexdigest()}
    with open(path, "rb+") as stream:
        stream.truncate(1 << 19)
    with pytest.raises(FleetError, match="read completely"):
        staging.verify(path, WANTED, REAL)


def test_an_invalid_package_is_refused(tmp_path):
    answer = Result(2, "", "dpkg-deb: error: 'x' is not a Debian format archive")
    with pytest.raises(FleetError, match="not a Debian format archive"):
        staging.verify("x", WANTED, Debs(lambda argv: answer))


@needs_dpkg
def test_the_cache_is_searched_for_the_right_one(tmp_path):
    cache, dest = tmp_path / "cache", str(tmp_path / "stage")
    cache.mkdir()
    build(cache, "influxdb_1.4.3-1_amd64.deb", CONTROL.replace("1.3.9", "1.4.3"))
    build(cache, "influxdb_1.3.9-1_amd64.deb")
    result = staging.obtain([staging.Cache(Debs(cache=str(cache)))], WANTED, dest, REAL)
    assert (result["source"], result["version"]) == ("cache", "1.3.9-1")
    with pytest.raises(FleetError) as caught:
        staging.obtain([staging.Cache(Debs(cache=str(cache)))], WANTED._replace(version="9"), dest, REAL)
    assert "influxdb 9" in caught.value.facts["tried"]["cache"]


class Apt(object):
    """apt-cache and apt-get download; the rest is real."""

    def __init__(self, package=None, madison=MADISON):
        self.package = package
        self.madison = madison
        self.downloads = []

    def __call__(self, argv):
        if argv[:2] == ["apt-cache", "madison"]:
            return Result(0, self.madison, "")
        if argv[0] != "sh":
            return run_command(argv)
        self.downloads.append(argv[-1])
        if self.package is None:
            return Result(100, "", "E: Failed to fetch")
        shutil.copy(self.package, os.path.join(argv[3], "influxdb_1.3.9-1_amd64.deb"))
        return Result(0, "", "")


@needs_dpkg
def test_the_repository_is_queried_the_exact_version(tmp_path):
    apt, dest = Apt(build(tmp_path)), str(tmp_path / "stage")
    predicted = staging.obtain([staging.Repository(Debs(apt))], WANTED, dest, Debs(apt), check_mode=True)
    assert (predicted["version"], predicted["source"], apt.downloads) == ("1.3.9-1", "repository", [])
    assert not os.path.exists(dest)
    result = staging.obtain([staging.Repository(Debs(apt))], WANTED, dest, Debs(apt))
    assert (result["path"], apt.downloads) == (predicted["path"], ["influxdb=1.3.9-1"])
    assert no_leftovers(dest)


@pytest.mark.parametrize(
    "apt, why",
    [
        (Apt(madison=""), "no version"),
        (Apt(madison=MADISON.replace("1.3.9", "1.3.90")), "1.3.90-1"),
        (Apt(), "Failed to fetch"),
    ],
)
def test_repository_errors(tmp_path, apt, why):
    with pytest.raises(FleetError) as caught:
        staging.obtain([staging.Repository(Debs(apt))], WANTED, str(tmp_path / "stage"), Debs(apt))
    assert why in caught.value.facts["tried"]["repository"]
    assert not os.path.exists(str(tmp_path / "stage")) or no_leftovers(str(tmp_path / "stage"))


class Dpkg(object):
    """A machine below root with one package installed; packages are built by the real dpkg-deb."""

    def __init__(self, root, status="install ok installed"):
        self.root = str(root)
        self.status = status
        self.control = "/var/lib/dpkg/info/influxdb.postinst\n"
        self.listed = "/.\n/etc\n/etc/influxdb\n/etc/influxdb/influxdb.conf\n/etc/logrotate.d\n/etc/logrotate.d/influxdb\n/lib\n/lib/unit\n"
        self.listed += "/usr\n/usr/bin\n/usr/bin/influxd\n/usr/bin/same\n/usr/bin/link\n/usr/bin/pg_config\n"
        self.listed += (
            "diverted by other to: /usr/bin/pg_config.real\n/usr/share\n/usr/share/doc\n/usr/share/doc/influxdb\n"
        )
        for path in ("/etc/influxdb/influxdb.conf", "/usr/lib/unit", "/usr/bin/pg_config", "/usr/bin/pg_config.real"):
            write(self.root + path, path.encode("ascii"))
        write(self.root + "/etc/influxdb/influxdb.conf", b"mine", 0o640)
        write(self.root + "/usr/bin/influxd", b"program", 0o755)
        os.link(self.root + "/usr/bin/influxd", self.root + "/usr/bin/same")
        os.symlink("influxd", self.root + "/usr/bin/link")
        os.symlink("usr/lib", self.root + "/lib")
        write(self.root + "/var/lib/dpkg/info/influxdb.postinst", b"#!/bin/sh\nexit 0\n", 0o755)
        os.makedirs(self.root + "/etc/logrotate.d")
        os.makedirs(self.root + "/usr/share/doc")

    def __call__(self, argv):
        if argv[0] == "dpkg-deb":
            return run_command(argv)
        conffiles = " /etc/influxdb/influxdb.conf 0\n /etc/logrotate.d/influxdb 0\n"
        out = {
            "-W": "{0}\n1.3.9-1\namd64\n{1}\n".format(self.status, conffiles),
            "-L": self.listed,
            "-s": STATUS,
            "--control-path": self.control,
        }[argv[1]]
        return Result(0, out, "")

    def source(self):
        return staging.Installed(Debs(self, self.root))


@pytest.fixture
def machine(tmp_path):
    return Dpkg(tmp_path / "root")


@needs_dpkg
def test_the_installed_files_become_a_package_again(tmp_path, machine):
    dest = str(tmp_path / "b" / "backup")
    predicted = staging.obtain([machine.source()], WANTED, dest, Debs(machine), check_mode=True)
    assert (predicted["source"], predicted["version"], predicted["sha256"]) == ("rebuilt", "1.3.9-1", None)
    assert not os.path.exists(os.path.dirname(dest))
    result = staging.obtain([machine.source()], WANTED, dest, Debs(machine))
    assert (result["path"], result["sha256"]) == (predicted["path"], digest(predicted["path"]))
    assert no_leftovers(dest)
    out = str(tmp_path / "out")
    subprocess.check_output(["dpkg-deb", "-R", result["path"], out])
    assert digest(out + "/usr/bin/influxd") == digest(machine.root + "/usr/bin/influxd")
    assert content(out + "/usr/bin/pg_config") == "/usr/bin/pg_config.real"
    assert os.stat(out + "/usr/bin/same").st_ino == os.stat(out + "/usr/bin/influxd").st_ino
    assert os.readlink(out + "/usr/bin/link") == "influxd"
    assert not os.path.islink(out + "/lib")
    assert os.path.isfile(out + "/lib/unit")
    assert stat.S_IMODE(os.stat(out + "/etc/influxdb/influxdb.conf").st_mode) == 0o640
    assert content(out + "/etc/influxdb/influxdb.conf") == "mine\n"
    assert content(out + "/DEBIAN/conffiles") == "/etc/influxdb/influxdb.conf\n/etc/logrotate.d/influxdb\n"
    assert stat.S_IMODE(os.stat(out + "/DEBIAN/postinst").st_mode) == 0o755


@needs_dpkg
@pytest.mark.parametrize(
    "known, lost, why",
    [(True, "/srv/gone", None), (True, "/usr/bin/influxd", "/usr/bin/influxd"), (False, "/srv/gone", "/srv/gone")],
)
def test_a_directory_that_was_moved_away_is_no_lost_file(tmp_path, machine, known, lost, why):
    machine.listed += "/srv\n/srv/gone\n"
    os.makedirs(machine.root + "/srv/gone")
    if known:
        write(
            machine.root + "/var/lib/dpkg/info/influxdb.md5sums", b"90dd2a4b8a4e4c5ab6e2a9a5f1a8e0ad  usr/bin/influxd\n"
        )
        machine.control += "/var/lib/dpkg/info/influxdb.md5sums\n"
    (os.rmdir if os.path.isdir(machine.root + lost) else os.unlink)(machine.root + lost)
    if why is None:
        assert staging.obtain([machine.source()], WANTED, str(tmp_path / "d"), Debs(machine))["source"] == "rebuilt"
    else:
        with pytest.raises(FleetError) as caught:
            staging.obtain([machine.source()], WANTED, str(tmp_path / "d"), Debs(machine))
        assert "missing: " + why in str(caught.value)


@needs_dpkg
@pytest.mark.parametrize("hidden", ["/var/lib/influxdb/.gitkeep", "/var/log/influxdb/README", "/etc/influxdb/.keepdir"])
def test_a_package_is_rebuilt_without_what_a_mount_hides(tmp_path, machine, hidden):
    machine.listed += hidden + "\n"
    assert staging.obtain([machine.source()], WANTED, str(tmp_path / "d"), Debs(machine))["source"] == "rebuilt"


@needs_dpkg
def test_owners_are_kept(tmp_path, machine):
    if os.geteuid() != 0:
        pytest.skip("needs root")
    os.chown(machine.root + "/etc/influxdb/influxdb.conf", 4321, 1234)
    result = staging.obtain([machine.source()], WANTED, str(tmp_path / "d"), Debs(machine))
    shown = run_command(["dpkg-deb", "-c", result["path"]]).out
    assert [
        line for line in shown.splitlines() if "4321/1234" in line and line.endswith("./etc/influxdb/influxdb.conf")
    ]


@pytest.mark.parametrize(
    "change, why",
    [
        (lambda machine: os.unlink(machine.root + "/usr/bin/influxd"), "missing: /usr/bin/influxd"),
        (lambda machine: setattr(machine, "status", "install ok half-configured"), "half-configured"),
        (lambda machine: setattr(machine, "status", "unknown ok not-installed"), "not-installed"),
    ],
)
def test_rebuild_errors(tmp_path, machine, change, why):
    change(machine)
    for check_mode in (True, False):
        with pytest.raises(FleetError) as caught:
            staging.obtain([machine.source()], WANTED, str(tmp_path / "d"), Debs(machine), check_mode)
        assert why in caught.value.facts["tried"]["installed"]
    assert not os.path.exists(str(tmp_path / "d"))


@pytest.mark.parametrize("variant", evidence.spoiled({"listed": "/usr/bin/influxd\n"}), ids=str)
def test_a_package_without_a_list_of_files_is_not_rebuilt(tmp_path, machine, variant):
    """It would be empty, so a rollback would remove the binaries."""
    machine.listed = variant.sources.get("listed", "Package 'influxdb' does not contain any files (!)\n")
    for check_mode in (True, False):
        with pytest.raises(FleetError, match="lists no file"):
            staging.obtain([machine.source()], WANTED, str(tmp_path / "d"), Debs(machine), check_mode)


def test_a_held_package_can_be_rebuilt(tmp_path, machine):
    machine.status = "hold ok installed"
    assert (
        staging.obtain([machine.source()], WANTED, str(tmp_path / "d"), Debs(machine), check_mode=True)["source"]
        == "rebuilt"
    )


def test_another_installed_version_is_no_source(tmp_path, machine):
    with pytest.raises(FleetError) as caught:
        staging.obtain([machine.source()], WANTED._replace(version="1.4.3"), str(tmp_path / "d"), Debs(machine))
    assert "1.3.9-1 for amd64 is installed" in caught.value.facts["tried"]["installed"]


@needs_dpkg
def test_a_binary_that_changes_meanwhile_is_detected_and_nothing_stays(tmp_path, machine):
    dest = str(tmp_path / "d")

    def run(argv):
        answer = machine(argv)
        if argv[:2] == ["dpkg-deb", "-Znone"]:
            write(machine.root + "/usr/bin/influxd", b"another", 0o755)
        return answer

    with pytest.raises(FleetError) as caught:
        staging.obtain([staging.Installed(Debs(run, machine.root))], WANTED, dest, Debs(run))
    assert "differs from what is installed" in caught.value.facts["tried"]["installed"]
    assert os.listdir(dest) == []


@needs_dpkg
def test_leftovers_of_a_killed_run_are_removed(tmp_path, machine):
    dest = str(tmp_path / "d")
    write(dest + "/.package-abc/tree/x")
    staging.obtain([machine.source()], WANTED, dest, Debs(machine))
    assert no_leftovers(dest)


def test_unsupported_file_types_are_reported(tmp_path):
    os.mkfifo(str(tmp_path / "pipe"))
    with pytest.raises(FleetError, match="pipe is neither"):
        deb_rebuild.copy_tree([("/pipe", str(tmp_path / "pipe"))], str(tmp_path / "tree"))


@pytest.mark.parametrize("installed", ["amd64", "all"])
def test_architecture_defaults_to_that_of_the_node(installed):
    answers = {"dpkg": "amd64\n", "dpkg-query": "install ok installed\n1.3.9-1\n{0}\n\n".format(installed)}
    found = staging.wanted_here(
        "influxdb", "1.4.3", run=lambda argv: Result(0 if argv[0] in answers else 127, answers.get(argv[0], ""), "")
    )
    assert isinstance(found[0], Debs) and found[1].arch == "amd64"


def test_control_fields():
    assert deb_rebuild.control_fields(STATUS) == (
        "Package: influxdb\nPriority: extra\nMaintainer: nobody <n@localhost>\nArchitecture: amd64\nVersion: 1.3.9-1\n"
        "Description: test\n more\n"
    )


def test_listed_files_follow_diversions():
    text = "/.\n/bin/sh\npackage diverts others to: /bin/sh.distrib\n/usr/bin/pg_config\n"
    text += "diverted by postgresql-common to: /usr/bin/pg_config.libpq-dev\n/x\nlocally diverted to: /y\n"
    assert deb_conffiles.listed_files(text) == [
        ("/bin/sh", "/bin/sh"),
        ("/usr/bin/pg_config", "/usr/bin/pg_config.libpq-dev"),
        ("/x", "/y"),
    ]


def test_disk_space_is_required(tmp_path):
    staging.require_disk_space(str(tmp_path), 1)
    with pytest.raises(FleetError, match="free for"):
        staging.require_disk_space(str(tmp_path), 1 << 62)


def test_all_reasons_are_reported(tmp_path):
    sources = [
        staging.File(None, None),
        staging.Cache(Debs(cache=str(tmp_path))),
        staging.Repository(Debs(Apt(madison=""))),
    ]
    with pytest.raises(FleetError) as caught:
        staging.obtain(sources, WANTED, str(tmp_path / "d"), None)
    assert list(caught.value.facts["tried"]) == ["file", "cache", "repository"]
    for reason in caught.value.facts["tried"].values():
        assert reason in str(caught.value)
