# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import json
import os
import shutil
import socket
import subprocess
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._haproxy import unloaded
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import next_start
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.observer import Observer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.rule import Difference


class Server(object):
    """A real process with its own program and configuration file."""

    def __init__(self, directory):
        self.program = os.path.join(directory, "sleep")
        self.config = os.path.join(directory, "conf")
        shutil.copy("/bin/sleep", self.program)
        self.edit()
        self.start()

    def stop(self):
        self.process.kill()
        self.process.wait()

    def start(self):
        time.sleep(0.05)
        self.process = subprocess.Popen([self.program, "60"])
        time.sleep(0.1)

    def edit(self):
        with open(self.config, "w") as stream:
            stream.write("a = 1")
        os.utime(self.config, (1, 1))  # as a copy that keeps its time

    def pending(self, differences=(), has_peers=False, sightings=None, **observed):
        pid = self.process.pid

        class Fixed(Observer):
            def __init__(self, params, _baseline):
                self.params = params
                self.service = {"unit_files": [], "scripts": [], "environment_files": []}
                self.processes = [{"pid": pid}]

            def observe(self):
                return dict(observed, errors=[])

            def pending_differences(self, now):
                if isinstance(differences, FleetError):
                    raise differences
                return list(differences)

        last_restart = {"sightings": sightings or {}, "record": self.config + ".restarted"}
        params = {"config": self.config, "has_peers": has_peers, "last_restart": last_restart}
        return next_start.pending(Fixed, params, False)


@pytest.fixture
def server(tmp_path_factory, monkeypatch):
    monkeypatch.setattr(next_start.staleness, "TEMPORARY", ("/memfd:",))  # the test's own directory is temporary
    running = Server(str(tmp_path_factory.mktemp("server")))
    yield running
    running.stop()


def test_an_unchanged_server_needs_no_restart(server):
    result = server.pending()
    assert (result["reasons"], result["findings"], result["is_complete"]) == ([], [], True)


def test_an_edited_file_and_a_replaced_program_are_reasons(server):
    server.edit()
    shutil.copy("/bin/sleep", server.program + ".new")
    os.rename(server.program + ".new", server.program)
    expected = ["Changed since the start: " + server.config, "Replaced since the start: " + server.program]
    assert server.pending()["reasons"] == expected


@pytest.mark.parametrize(
    ("difference", "has_peers", "ids"),
    [
        (("settings", "[http] max-row-limit", "0", "9"), False, []),
        (("settings", "[http] auth-enabled", "false", "true"), False, []),
        (("settings", "[http] auth-enabled", "true", "false"), False, ["access-settings"]),
        (("settings", "[data] wal-dir", "/a", "/b"), False, ["data-hidden"]),
        (("settings", "engine-path", "/a", "/b"), False, ["data-hidden"]),
        (("settings", "[couchdb] database_dir", "/a", "/b"), True, ["data-hidden"]),
        (("settings", "vm.args -name", "a@x", "b@x"), False, ["data-hidden"]),
        (("settings", "vm.args -name", "a@x", "b@x"), True, ["restart-isolates"]),
        (("listeners", "TCP port 8088", "127.0.0.1", "::"), False, ["access-network"]),
        (("listeners", "TCP port 8088", "::", None), False, []),
        (("anonymous", "a query", "refused", "allowed"), False, ["access-anonymous"]),
    ],
)
def test_only_a_harmful_difference_is_refused(server, difference, has_peers, ids):
    result = server.pending([Difference(*difference)], has_peers)
    assert [finding["id"] for finding in result["findings"]] == ids
    assert result["announced"] == [{"kind": difference[0], "name": difference[1]}]
    assert bool(result["reasons"]) == (difference[0] == "settings")


@pytest.mark.parametrize(
    ("setting", "ids"), [("[meta] dir", ["data-hidden", "jobs-stopped"]), ("[data] dir", ["data-hidden"])]
)
def test_jobs_that_stop_with_their_metadata_need_their_own_decision(server, setting, ids):
    result = server.pending([Difference("settings", setting, "/a", "/b")], jobs={"continuous query hourly": "runs"})
    assert [finding["id"] for finding in result["findings"]] == ids


def test_turning_https_off_needs_one_decision(server):
    differences = [Difference("settings", "[http] https-enabled", "true", "false")]
    differences.append(Difference("tls", "TCP port 8086", "on", "off"))
    assert [finding["id"] for finding in server.pending(differences)["findings"]] == ["access-unencrypted"]


@pytest.mark.parametrize(("address", "ids"), [("127.0.0.1", ["restart-fails"]), ("127.0.0.2", [])])
def test_a_new_port_must_be_free(server, address, ids):
    other = socket.socket()
    try:
        other.bind(("127.0.0.1", 0))
        other.listen(1)
        opened = Difference("listeners", "TCP port {0}".format(other.getsockname()[1]), None, address)
        assert [finding["id"] for finding in server.pending([opened])["findings"]] == ids
    finally:
        other.close()


def test_settings_that_cannot_be_compared_are_no_pass(server):
    result = server.pending(FleetError("no answer"))
    assert ([finding["id"] for finding in result["findings"]], result["is_complete"]) == (["service-unchecked"], False)


def test_unreadable_libraries_are_no_pass(server, monkeypatch):
    def deny(_pid, _name, _reader):
        raise OSError(errno.EACCES, "Permission denied")

    monkeypatch.setattr(next_start.staleness.procfs, "inspect", deny)
    server.edit()
    result = server.pending()
    assert [finding["id"] for finding in result["findings"]] == ["service-unchecked"]
    assert (result["reasons"], result["is_complete"]) == (["Changed since the start: " + server.config], False)


def test_a_file_without_a_readable_change_time_is_no_pass(server):
    os.remove(server.config)
    os.symlink(server.config, server.config)
    assert not server.pending()["is_complete"]


def test_a_file_from_the_future_is_a_reason_for_one_restart(server, monkeypatch):
    clock = time.time
    monkeypatch.setattr(time, "time", lambda: clock() - 3600)
    reasons = ["Changed since the start: " + server.config]
    first = json.loads(json.dumps(server.pending()))
    assert first["reasons"] == reasons
    assert server.pending(sightings=first["sightings"])["reasons"] == reasons  # the run ended before the stop

    server.stop()
    server.start()
    second = server.pending(sightings=first["sightings"])
    assert (second["reasons"], second["sightings"]) == ([], first["sightings"])
    server.edit()
    assert server.pending(sightings=first["sightings"])["reasons"] == reasons


def test_a_file_that_each_start_writes_again_is_a_reason_for_one_restart(server):
    server.edit()
    sightings = server.pending()["sightings"]
    server.stop()
    server.start()
    server.edit()
    open(server.config + ".restarted", "w").close()
    assert server.pending(sightings=sightings)["reasons"] == []

    server.stop()
    server.start()  # somebody else's start, which may have read another content
    server.edit()
    assert server.pending(sightings=sightings)["reasons"] == ["Changed since the start: " + server.config]


def test_the_addresses_and_certificates_of_haproxy():
    text = "frontend a\n bind :80,127.0.0.1:81\n bind ipv6@:80\n bind lb.test:443 ssl crt /etc/a.pem"
    sections = unloaded.sections_of(text)
    assert unloaded.bound_addresses(sections) == {80: ["0.0.0.0", "::"], 81: ["127.0.0.1"]}
    assert unloaded.tls_files(sections) == ["/etc/a.pem"]


def test_an_edit_of_the_operators_drop_in_counts_whatever_its_name():
    directory = "/etc/systemd/system/influxdb.service.d/"
    theirs = [directory + "dbfleet-limits.conf", "/etc/systemd/system/dbfleet-influxdb.service"]

    class Server(object):
        def __init__(self):
            self.service = {
                "unit_files": theirs + [directory + "dbfleet-start.conf", directory + "zz-dbfleet-drill.conf"],
                "scripts": [],
                "environment_files": ["/etc/default/influxdb.dbfleet"],
            }

    assert next_start._unit_files(Server()) == theirs
