# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.account import Account
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result, run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import finish, wait_until
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import current, engine, launcher, view
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.layout import Layout

LAYOUT = Layout(
    [{"source": "/srv/db", "target": "/var/lib/db"}, {"source": "/ssd", "target": "/var/lib/db/wal"}], "/run/v"
)


@pytest.mark.parametrize(
    "inner,outer",
    [("/var/lib/db", "/srv/db"), ("/var/lib/db/wal/1", "/ssd/1"), ("/var/lib/db2", "/run/v/var/lib/db2"), ("-x", "-x")],
)
def test_paths_are_translated_in_both_directions(inner, outer):
    assert (LAYOUT.host_path(inner), LAYOUT.server_path(outer)) == (outer, inner)
    assert Layout().host_path(inner) == Layout().resolve(inner) == inner


def test_a_path_in_the_view_can_be_mounted():
    assert [LAYOUT.is_mounted(path) for path in ("/ssd/1", "/run/v/var/lib/db/x", "/run/v/etc")] == [True, True, False]


def test_the_environment_selects_the_runtime(monkeypatch):
    assert not current.runtime().selection
    monkeypatch.setenv(
        current.VARIABLE, current.encode({"name": "db", "engine": "docker", "mounts": [], "root": "/run/v"})
    )
    assert current.runtime().layout.host_path("/etc") == "/run/v/etc"


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")  # the view has a copy of /etc/passwd with its owner
def test_the_view_follows_the_container_and_never_writes_into_a_mount(tmpdir):
    etc, root, mounted = tmpdir.mkdir("etc"), str(tmpdir / "view"), tmpdir.mkdir("mounted")
    tmpdir.join("tls.pem").write("certificate")
    etc.join("a.ini").write("cert = {0}/tls.pem".format(tmpdir))
    etc.mkdir("d").join("b.ini").write("image")
    mounted.join("b.ini").write("mine")
    tmpdir.join("single").write("single")
    outer, inner = {"source": str(mounted), "target": str(etc / "d")}, {
        "source": str(tmpdir / "single"),
        "target": str(etc / "d/z.ini"),
    }
    for mounts, expected in (
        ([outer], ["mine", ""]),
        ([outer, inner], ["mine", "single"]),
        ([outer], ["mine", ""]),
        ([], ["image", ""]),
    ):
        view.refresh(Layout(mounts, root), os.getpid(), [str(etc)])
        assert [procfs.read_text(root + str(etc / "d" / name)) for name in ("b.ini", "z.ini")] == expected
        assert [one.read() for one in mounted.listdir()] == ["mine"]
    assert str(tmpdir / "tls.pem") in view.copies(root) and os.stat(root).st_mode & 0o77 == 0


@pytest.mark.parametrize("target", ["/etc/passwd", "../../../../../../../../etc/passwd"])
def test_a_link_in_a_container_does_not_lead_to_the_host(tmpdir, target):
    tmpdir.join("a.conf").mksymlinkto(target)
    assert view._files(str(tmpdir), "/a.conf") == []


def test_values_stay_text_in_a_script():
    value = "a'b\"$(false)\n`c` \\"
    text = launcher.script(["/elsewhere/printenv", "A"], {"A": value, "not;a name": "x", "PATH": "/none"})
    assert run_command(["sh"], data=text).out == value + "\n"


def test_a_test_server_ends_when_its_input_closes():
    client, mark = subprocess.Popen(["sh"], bufsize=0, stdin=subprocess.PIPE), "mark-{0}".format(os.getpid())
    process = launcher.Process(client, launcher.SUPERVISED.format(launcher.script(["sleep", "60"], {"M": mark})), mark)
    assert wait_until(lambda: procfs.command_line(process.pid) == ["sleep", "60"], 10)
    client.stdin.close()
    assert finish(process, 30) == -9


def answering(monkeypatch, *result):
    monkeypatch.setattr(engine, "run_command", lambda *_arguments: Result(*result))
    return engine.Engine("docker")


def test_an_engine_that_fails_is_not_a_missing_container(monkeypatch):
    assert answering(monkeypatch, 1, "[]", "Error: No such container: db").inspect("container", "db") == {}
    with pytest.raises(FleetError, match="cannot inspect"):
        answering(monkeypatch, 1, "[]", "dial unix: no such file or directory").inspect("container", "db")


def test_the_secrets_of_a_container_are_masked(monkeypatch):
    docker = answering(
        monkeypatch, 0, '[{"Config": {"Env": ["DB_PASS=admin", "ERL_FLAGS=-setcookie crumb", "A=b"]}}]', ""
    )
    docker.inspect("container", "db")
    assert docker.mask("admin crumb administrator b") == "*** *** administrator b"


def test_a_packaged_file_is_read_within_the_size_limit(tmpdir):
    def read(path, size):
        return current.runtime().packaged_text(
            str(tmpdir / "p"), path, lambda *_paths: tmpdir.ensure("p.unpacked/a.ini").write("x" * size)
        )

    assert (read("/a.ini", 2), read("/missing.ini", 2)) == ("xx", "")
    with pytest.raises(FleetError, match="4 MiB"):
        read("/a.ini", 5 << 20)
    assert not tmpdir.listdir()


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.parametrize("mode,owner", [(0o644, 0), (0o600, 1500)])
def test_a_clone_becomes_readable_without_a_change_to_the_live_file(tmpdir, mode, owner):
    live, linked = tmpdir / "live.tsm", tmpdir.mkdir("clone").mkdir("1") / "1.tsm"
    live.write("data")
    live.chmod(mode)
    linked.mklinkto(live)
    image = object.__new__(launcher.ImageLauncher)
    image.account = Account(1500, 1500, [])
    with image.handed_over(str(tmpdir / "clone")):
        assert (linked.read(), linked.stat().uid, linked.dirpath().stat().uid) == ("data", owner, 1500)
    assert (live.stat().uid, live.stat().mode & 0o777) == (0, mode)
