# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A measurement that was deleted and written again keeps its new fields in the trial, and after the restart.

The tests of 1.12.4 and 2.x need the vendor's binaries in DBFLEET_BINARIES/VERSION.
"""

from __future__ import annotations

import getpass
import signal
import socket
import struct
import threading
from contextlib import closing

import pytest
from change import Change, Change2
from real_binaries import BINARIES, needs
from rewritten_fields import FIRST, SECOND, answers
from trial import Trial

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.clean_stop import GRACE, CleanStop
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.swap.swap_hooks import swap_hooks
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import control
from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.loopback.influxd2 import Influxd2

LOG = bytes(8) + struct.pack("<Q", 12) + b"\x0a\x0a\x0a\x01m\x12\x05\x0a\x01w\x10\x01"
"""What 1.11 and later log when a client deletes some measurement, and then writes the field w of m."""


def stop_cleanly(server):
    stop = CleanStop(procfs.process(server.process.pid), lambda: True)
    stop.interrupt()
    stop.await_exit()
    server.stop()
    assert not list(server.data_dir.rglob("fields.idxl"))


def require_trial(server, change, tmp_path):
    params = {name: spec.get("default") for name, spec in control.ARGUMENTS.items()} | change.params()
    params |= {"program": str(BINARIES / "2.9.1/influxd"), "config": str(server.config_file)}
    params |= {"process": server.process.pid, "state_dir": str(tmp_path / "state"), "run_id": "1"}
    params |= {"user": getpass.getuser(), "service": "dbfleet-test", "verify_files": False}
    result = control.trial(params, False)
    control.trial(params | {"state": "absent"}, False)
    assert (result["problem"], result["served"]["differences"]) == ("", [])


@pytest.fixture
def index():
    return "tsi1"


@pytest.mark.parametrize("log", [LOG, b""], ids=["logged", "only-in-memory"])
def test_the_trial_merges_the_log_of_its_clone_only(server, tmp_path, log):
    server.query("CREATE DATABASE db")
    server.write("db", "m v=1 1")
    server.restart()
    shard = server.data_dir / "db/autogen/1"
    earlier = (shard / "fields.idx").read_bytes()
    server.write("db", "m w=1 1")
    (shard / "fields.idx").write_bytes(earlier)
    (shard / "fields.idxl").write_bytes(log)

    trial = Trial(server, tmp_path / "state")
    served = trial.call(verify_files=False, user=getpass.getuser())["served"]
    trial.call(state="absent")
    assert (served["differences"], served["after"]["values"]) == ([], 2)
    assert [path.read_bytes() for path in sorted(shard.glob("fields*"))] == [earlier, log]


@needs("1.12.4", "1.8.10")
@pytest.mark.parametrize("following,is_killed", [("1.12.4", False), ("1.8.10", False), ("1.8.10", True)])
def test_version_1_answers_alike(server, tmp_path, following, is_killed):
    server.binary = BINARIES / "1.12.4/influxd"
    server.restart()
    server.query("CREATE DATABASE db")
    server.write("db", FIRST)
    server.flush()
    server.restart()
    server.query("DROP MEASUREMENT meter; DROP MEASUREMENT gone; DELETE FROM retyped", "db")
    server.write("db", SECOND)
    expected = answers(server, "db")
    storage = {"from_version": following, "to_version": "1.12.4", "index_version": "tsi1"}
    program = BINARIES / following / "influxd"

    trial = Trial(server, tmp_path / "state")
    result = trial.call(verify_files=False, storage=storage, program=str(program), user=getpass.getuser())
    trial.call(state="absent")
    assert (result["problem"], result["served"]["differences"]) == ("", [])

    server.stop(kill=is_killed)
    directories = Change(server, tmp_path / "backup").dirs
    hooks = swap_hooks({"service": "dbfleet-test", "storage": storage | directories}, str(tmp_path), None)
    assert hooks.downgrade_data(print) == is_killed
    server.binary = program
    server.start()
    assert all(expected)
    assert answers(server, "db") == expected


@needs("2.7.12", "2.9.1")
@pytest.mark.parametrize("is_flushed", [False, True])
def test_version_2_answers_alike_after_an_upgrade(tmp_path, is_flushed):
    with Influxd2(tmp_path / "influxd", "2.7.12") as server:
        with closing(server.client()) as client:
            influxdb2_api.create_policy(client, influxdb2_fixture.set_up(client), "db", "autogen")
        server.write("db", FIRST)
        if is_flushed:
            server.flush()
        server.query("DROP MEASUREMENT meter; DROP MEASUREMENT gone; DELETE FROM retyped", "db")
        server.write("db", SECOND)
        expected = answers(server, "db")
        change = Change2(server, tmp_path / "backup")
        assert change.check()["damage"] == []

        require_trial(server, change, tmp_path)

        server.binary = BINARIES / "2.9.1/influxd"
        stop_cleanly(server)
        change.restart()
        record = change.verify()
        change.conclude(record)
        assert record["differences"] == []
        assert all(expected)
        assert answers(server, "db") == expected
        server.write("db", 'gone v="another type" 4')


@needs("2.7.12", "2.9.1")
def test_a_client_that_returned_to_the_first_type_after_an_earlier_restart_keeps_it(tmp_path):
    with Influxd2(tmp_path / "influxd", "2.7.12") as server:
        with closing(server.client()) as client:
            influxdb2_api.create_policy(client, influxdb2_fixture.set_up(client), "db", "autogen")
        server.write("db", FIRST)
        server.restart()
        server.query("DELETE FROM retyped", "db")
        server.write("db", "retyped,client=a v=2i 2")
        server.restart()  # the server misreads its log, and accepts only floats again
        server.write("db", "retyped,client=b v=3.5 3")
        query = "SELECT v FROM retyped WHERE client='b'"
        expected = server.query(query, "db")

        stop_cleanly(server)
        server.binary = BINARIES / "2.9.1/influxd"
        server.start()
        assert expected
        assert server.query(query, "db") == expected
        server.write("db", "retyped,client=b v=4.5 4")


@needs("2.7.12", "2.9.1")
def test_fields_that_a_misread_log_has_left_only_in_memory_are_no_loss(tmp_path):
    with Influxd2(tmp_path / "influxd", "2.7.12") as server:
        with closing(server.client()) as client:
            influxdb2_api.create_policy(client, influxdb2_fixture.set_up(client), "db", "autogen")
        server.write("db", FIRST)
        server.query("DELETE FROM retyped", "db")
        server.write("db", "retyped v=2i 2")
        server.restart()
        server.query("DELETE FROM retyped", "db")  # truncates the log
        server.write("db", "later v=3 3")
        expected = server.query("SELECT count(v) FROM load", "db")
        require_trial(server, Change2(server, tmp_path / "backup"), tmp_path)

        stop_cleanly(server)
        server.start()
        assert expected
        assert server.query("SELECT count(v) FROM load", "db") == expected


@needs("2.7.12")
@pytest.mark.parametrize("deletes", [False, True])
def test_a_scraper_that_hangs_holds_up_the_stop_only_to_save_a_deletion(tmp_path, deletes):
    with Influxd2(tmp_path / "influxd", "2.7.12") as server, socket.create_server(("127.0.0.1", 0)) as target:
        with closing(server.client()) as client:
            organization = influxdb2_fixture.set_up(client)
            influxdb2_api.create_policy(client, organization, "db", "autogen")
            bucket = influxdb2_api.listing(client, "buckets")[0]["id"]
            scraper = {"name": "s", "type": "prometheus", "url": f"http://127.0.0.1:{target.getsockname()[1]}"}
            influxdb2_api.call(client, "POST", "scrapers", scraper | {"orgID": organization, "bucketID": bucket})
        server.write("db", FIRST)
        target.settimeout(120)
        scrape, _address = target.accept()
        paths = {"bolt_path": str(server.bolt_file), "data_dir": str(server.data_dir)}
        stop = CleanStop(
            procfs.process(server.process.pid), swap_hooks({"snapshot": paths}, "", None).has_unsaved_state
        )
        with scrape:
            target.close()
            if deletes:
                server.query("DROP MEASUREMENT gone", "db")
                threading.Timer(2 * GRACE, scrape.close).start()
            stop.interrupt()
            stop.await_exit()
            status = server.process.wait()
        assert not stop.has_timed_out
        if deletes:
            assert not list(server.data_dir.rglob("fields.idxl"))
        else:
            assert status == -signal.SIGTERM
