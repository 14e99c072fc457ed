# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import pwd

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server.rehearsal import (
    isolating_environment,
    rehearse,
)

ME = pwd.getpwuid(os.getuid()).pw_name

SERVER = u"""#!/bin/sh
test "$1" != config || {{ . "$3"; printf "$printed"; exit; }}
test "$1" = -config || exit 2
. "$2"
echo "$INFLUXDB_HTTP_BIND_ADDRESS $INFLUXDB_DATA_DIR $INFLUXDB_STATED" > {seen}
test -z "$problem" || {{ echo "run: $problem" >&2; exit 1; }}
test -n "$mute" || echo "Listening for signals"
exec sleep 30
"""


@pytest.fixture
def try_it(tmp_path):
    """A server that is a script, and its configuration a part of it."""
    program, seen, config = [str(tmp_path / name) for name in ("influxd", "seen", "influxdb.conf")]
    with io.open(program, "w", encoding="utf-8") as target:
        target.write(SERVER.format(seen=seen))
    os.chmod(program, 0o755)

    def run(text, **changes):
        with io.open(config, "w", encoding="utf-8") as target:
            target.write(text)
        params = {
            "program": program,
            "config": config,
            "staged_config": None,
            "service": "influxdb",
            "user": ME,
            "package": None,
        }
        params.update({"environment_files": [], "timeout": 5}, **changes)
        result = rehearse(params, {"INFLUXDB_STATED": "yes"})
        with io.open(seen, encoding="utf-8") as source:
            address, folder, stated = source.read().split()
        assert (address, stated) == ("127.0.0.1:0", "yes") and not os.path.exists(folder)
        return result

    return run


def test_a_started_server_is_stopped_and_removed(try_it):
    found = try_it(u"")
    assert (found["starts"], found["problem"]) == (True, "") and found["seconds"] < 5


def test_a_missing_staged_configuration_is_named(try_it, tmp_path):
    with pytest.raises(FleetError, match=r"There is no file .*/typo\.conf"):
        try_it(u"", staged_config=str(tmp_path / "typo.conf"))


def test_addresses_that_cannot_be_read_do_not_pass(try_it):
    found = try_it(u'test "$1" != config || exit 3')
    assert (found["starts"], "influxd config fails with exit code 3" in found["problem"]) == (False, True)


def test_the_startup_error_is_reported(try_it):
    found = try_it(u"problem='open server: open service: stat /usr/share/types.db: no such file'")
    assert (found["starts"], found["problem"]) == (
        False,
        "run: open server: open service: stat /usr/share/types.db: no such file",
    )


@pytest.mark.parametrize(
    ("address", "problem"), [("127.0.0.1", ""), ("", ""), ("192.0.2.1", "TCP port 8086 cannot be opened on 192.0.2.1")]
)
def test_a_bind_address_must_exist_on_the_host(try_it, address, problem):
    assert try_it(u"printed='[http]\nbind-address = {0}:8086'".format(address))["problem"].partition(": ")[0] == problem


@pytest.mark.parametrize(
    ("enabled", "is_writable", "starts"), [("true", True, True), ("true", False, False), ("false", False, True)]
)
def test_the_socket_must_have_a_writable_directory(try_it, tmp_path, enabled, is_writable, starts):
    parent = str(tmp_path) if is_writable else "/proc/sys/kernel"  # not even root can write there
    found = try_it(
        u"printed='[http]\nunix-socket-enabled = {0}\nbind-socket = {1}/gone/db.sock'".format(enabled, parent)
    )
    assert (found["starts"], parent + "/gone/db.sock cannot be created" in found["problem"]) == (starts, not starts)


def test_startup_timeout(try_it):
    assert try_it(u"mute=1", timeout=1)["problem"] == "it was not up after 1 seconds"


def test_a_staged_configuration_takes_precedence(try_it, tmp_path):
    staged = tmp_path / "staged"
    staged.write_bytes(b"problem=staged")
    assert try_it(u"", staged_config=str(staged))["problem"] == "run: staged"


def test_a_deprecated_setting_is_reported(try_it):
    found = try_it(u"echo 'run: deprecated config option [cluster] replaced with [coordinator]'")
    assert found["starts"] and found["deprecated"].startswith("run: deprecated config option [cluster]")
    assert try_it(u"echo 'a deprecated thing'")["deprecated"] == ""


def test_the_binary_of_a_package_is_tried_and_nothing_of_it_stays(try_it, tmp_path):
    tree, package = tmp_path / "tree", str(tmp_path / "new.deb")
    (tree / "DEBIAN").mkdir(parents=True)
    (tree / "DEBIAN" / "control").write_bytes(
        b"Package: x\nVersion: 1\nArchitecture: all\nMaintainer: x <x@x>\nDescription: x\n"
    )
    (tree / "bin").mkdir()
    (tree / "bin" / "influxd").write_bytes(SERVER.format(seen=tmp_path / "seen").encode("utf-8"))
    (tree / "bin" / "influxd").chmod(0o755)
    assert run_command(["dpkg-deb", "--root-owner-group", "-b", str(tree), package]).rc == 0
    os.mkdir(package + ".unpacked")  # what a run left that was killed
    assert try_it(u"problem=new", package=package, program="/bin/influxd")["problem"] == "run: new"
    assert not os.path.exists(package + ".unpacked")
    with pytest.raises(FleetError, match="cannot be unpacked"):
        try_it(u"", package=str(tmp_path / "seen"))


def test_unknown_user(try_it):
    with pytest.raises(FleetError) as caught:
        try_it(u"", user="no such user")
    assert "no user no such user" in str(caught.value)


def test_all_configured_addresses_are_overridden():
    found = isolating_environment("/x")
    for name in ("", "HTTP_", "ADMIN_", "GRAPHITE_0_", "GRAPHITE_19_", "UDP_3_", "COLLECTD_", "OPENTSDB_0_"):
        assert found["INFLUXDB_{0}BIND_ADDRESS".format(name)] == "127.0.0.1:0"
