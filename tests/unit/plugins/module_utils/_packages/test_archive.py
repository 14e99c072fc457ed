# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Archive installs: reading, detection, staging and replacement of binaries."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import gzip
import io
import os
import tarfile

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _limits
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import files, procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.account import Account, account_for
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result, run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import installable, staging
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.archive import installation, tar_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.archive.manager import ArchiveManager

OLD, NEW = "1.8.10-c1.1.2", "1.8.11-c1.2.0"
HEAD = b"\x7fELF\x02\x01".ljust(18, b"\0") + b"\x3e\0"
NAMES = ("influx", "influxd", "influxd-ctl", "influxd-meta")
TOP = "./influxdb-cluster-" + NEW + "-1/"


def executable(version):
    return HEAD + "InfluxDB v{0} (git: x)".format(version).encode()


def run(argv, account=None):
    """A fake executable prints its own text; no package owns anything."""
    if argv[1] != "version" or not os.path.exists(argv[0]):
        return Result(1, "", "")
    with open(argv[0], "rb") as stream:
        return Result(0, stream.read()[20:].decode(), "")


def header(name, **attributes):
    member = tarfile.TarInfo(name)
    for key, value in attributes.items():
        setattr(member, key, value)
    return member


def pack(tmpdir, prefix=TOP, content=None, extra=(), names=NAMES):
    path, content = str(tmpdir.join("new.tar.gz")), content or executable(NEW)
    with tarfile.open(path, "w:gz") as archive:
        for name in names:
            archive.addfile(header(prefix + name, size=len(content)), io.BytesIO(content))
        for member in extra:
            archive.addfile(member)
    return path


class Host(object):
    """Old binaries in opt, and a link to the server in bin."""

    def __init__(self, tmpdir):
        self.opt, self.state = tmpdir.mkdir("opt"), str(tmpdir.mkdir("state"))
        for name in NAMES:
            self.opt.join(name).write_binary(executable(OLD))
            self.opt.join(name).chmod(0o750)
        self.binary = str(tmpdir.mkdir("bin").join("influxd"))
        os.symlink("../opt/influxd", self.binary)
        self.manager = ArchiveManager(self.binary, self.state, run)
        self.before = files.tree_listing(str(self.opt))

    def stage_rollback(self):
        archives, wanted = staging.wanted_here("influxdb-cluster", "1.1.2", run=run, binary=self.binary)
        return staging.obtain(
            [staging.Cache(archives), staging.Installed(archives)], wanted, self.state + "/stage", archives
        )

    def is_as_before(self):
        return files.tree_listing(str(self.opt)) == self.before and self.manager.installed("") == (OLD, True)

    def upgraded(self):
        return sorted(one.basename for one in self.opt.listdir() if one.read_binary() == executable(NEW))

    def detect(self, command, processes=(), package="influxdb-data", runner=run):
        names = {"package": package, "program": "influxd"}
        return installation.detect(names, {"exists": bool(command), "exec": command}, processes, self.state, runner)


@pytest.fixture(name="host")
def _host(tmpdir):
    return Host(tmpdir)


@pytest.mark.parametrize(
    "prefix, content, expected",
    [
        (TOP + "usr/bin/", HEAD, ("influxdb-cluster", NEW)),
        ("influxdb-1.8.10-1/", HEAD, ("influxdb", "1.8.10")),
        ("influxdb-data-1.9.6_c1.9.6-1/", HEAD, ("influxdb-data", "1.9.6-c1.9.6")),
        ("", HEAD + b"\0" * ((1 << 20) - 18) + b'main.version=v1.12.4\\"', ("influxdb", "1.12.4")),
    ],
    ids=["cluster", "static", "enterprise", "flat"],
)
def test_release_layouts(tmpdir, prefix, content, expected):
    found = tar_file.describe(pack(tmpdir, prefix, content))
    assert (found["name"], found["version"], found["arch"]) == expected + ("amd64",)


@pytest.mark.parametrize(
    "options, message",
    [
        ({"extra": [header("a/../../x")]}, "outside"),
        ({"extra": [header("/x")]}, "outside"),
        ({"extra": [header("a/b", type=tarfile.SYMTYPE, linkname="../../x")]}, "outside"),
        ({"extra": [header("a/b", type=tarfile.LNKTYPE, linkname="../x")]}, "outside"),
        ({"extra": [header("a", type=tarfile.FIFOTYPE)]}, "special file"),
        ({"extra": [header("other/influxd")]}, "more than once"),
        ({"names": ["influx"]}, "neither"),
        ({"content": b"\xcf\xfa\xed\xfe" * 9}, "not a Linux executable"),
        ({"prefix": ""}, "cannot be determined"),
        ({"content": executable("1.8.9")}, "reports version 1.8.9"),
        ({"content": HEAD}, "does not run"),
    ],
)
def test_a_bad_archive_changes_nothing(tmpdir, host, options, message):
    with pytest.raises(FleetError, match=message):
        host.manager.install(pack(tmpdir, **options))
    assert host.is_as_before()


@pytest.mark.parametrize("name, size, limit", [("x", (8 << 30) - 1, "8 GiB"), ("influxdb.conf", 5 << 20, "4 MiB")])
def test_an_oversized_member_is_refused_by_its_header(tmpdir, name, size, limit):
    path = str(tmpdir.join("large.tar.gz"))
    with gzip.open(path, "wb") as stream:
        stream.write(header(name, size=size).tobuf())
    with pytest.raises(FleetError, match=limit):
        tar_file.describe(path)


@pytest.mark.parametrize("limit", [_limits.FILES, _limits.METADATA, _limits.PACKAGE])
def test_the_other_limits_apply(tmpdir, monkeypatch, limit):
    monkeypatch.setattr(limit, "maximum", 3)
    with pytest.raises(FleetError, match=limit.text):
        tar_file.describe(pack(tmpdir))


def test_truncation_is_found_at_every_length(tmpdir):
    path = pack(tmpdir)
    whole = tmpdir.join("new.tar.gz").read_binary()
    for length in range(len(whole)):
        tmpdir.join("new.tar.gz").write_binary(whole[:length])
        with pytest.raises(FleetError, match="truncated"):
            tar_file.describe(path)


def test_upgrade_and_rollback_touch_only_the_binaries_of_this_node(tmpdir, host):
    old = host.stage_rollback()
    host.manager.install(pack(tmpdir, names=NAMES + ("influx_inspect",)))
    assert host.upgraded() == ["influx", "influxd"] and os.path.islink(host.binary)
    assert host.stage_rollback() == dict(old, changed=False)
    host.manager.install(old["path"])
    assert host.is_as_before()


@pytest.mark.parametrize("resume", [True, False])
@pytest.mark.parametrize("step", range(5))
def test_an_interrupted_installation_is_resumed_or_rolled_back(tmpdir, host, monkeypatch, step, resume):
    old, new, remaining = host.stage_rollback(), pack(tmpdir), [None] * step
    with monkeypatch.context() as patch, pytest.raises(IndexError):
        patch.setattr(files, "sync_path", lambda _path: remaining.pop())
        host.manager.install(new)
    assert host.manager.installed("") in ((OLD, False), (NEW, False))
    host.manager.install(new if resume else old["path"])
    assert host.upgraded() == ["influx", "influxd"] if resume else host.is_as_before()


def test_the_binary_is_found_by_unit_process_or_staged_record(tmpdir, host):
    wrapper = tmpdir.join("influxd")
    wrapper.write("#!/bin/sh\nexec the real server binary")
    process = {"service": True, "args": ["./influxd"], "exe": host.binary}
    assert host.detect(host.binary + " -config x")["upstream"] == OLD
    assert host.detect(str(wrapper), [process])["binary"] == host.binary
    assert host.detect(str(wrapper), [dict(process, service=False)]) == {}
    host.stage_rollback()
    assert host.detect(str(wrapper))["binary"] == host.detect(None)["binary"] == host.binary


def test_other_products_and_packaged_files_are_left_alone(host):
    def packaged(argv):
        if argv[0] == "dpkg-query":
            return run(argv)._replace(rc=0, out="influxdb: " + argv[-1])
        return run(argv)

    assert host.detect(host.binary, package="influxdb") == {}
    assert host.detect(host.binary, runner=packaged) == {}
    assert list(installation.binaries(host.binary, packaged)) == ["influxd"]


def test_a_mounted_binary_cannot_be_replaced(tmpdir, host):
    real = os.path.realpath(host.binary)
    tmpdir.join("mounts").write("1 2 0:1 / {0} rw - ext4 /dev/sda rw\n".format(real))
    found = installable.describe({"name": "influxdb", "binary": host.binary}, [], run, str(tmpdir.join("mounts")))
    assert found["fixed"] == [{"path": real, "why": "mounted"}]


def test_the_binary_runs_as_the_user_of_the_service(tmpdir, host):
    accounts = []

    def recording(argv, account=None):
        accounts.extend([account] if argv[1] == "version" else [])
        return run(argv)

    service = {"exec": host.binary, "user": "54321", "group": "54322"}
    installation.detect({"package": "influxdb-data", "program": "influxd"}, service, [], host.state, recording)
    manager = ArchiveManager(host.binary, host.state, recording, service)
    manager.install(pack(tmpdir))
    manager.installed("")
    assert accounts == [(54321, 54322, [])] * 3


def test_without_a_service_the_process_decides(host, monkeypatch):
    processes = [{"exe": "/other/influxd", "user": "root"}, {"exe": os.path.realpath(host.binary), "user": "54321"}]
    monkeypatch.setattr(procfs, "find", lambda _program: processes)
    assert account_for(host.binary) == (54321, 54321, [])


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_the_owner_is_the_last_resort_and_privileges_are_dropped(host):
    os.chown(host.binary, 54321, 0)
    assert account_for(host.binary, {"user": "no-such-user", "exec": host.binary}) == (54321, 54321, [])
    assert account_for(host.binary, {"user": None, "exec": host.binary + " run"}).uid == 0
    assert run_command(["sh", "-c", "id -u; id -G"], account=Account(54321, 54322, [7])).out.split() == [
        "54321",
        "54322",
        "7",
    ]


@pytest.mark.parametrize("package", ["influxdb", "influxdb2"])
def test_a_data_node_is_no_standalone_server_of_either_major_version(host, package):
    assert host.detect(host.binary)["installed"]
    assert host.detect(host.binary, package=package) == {}
