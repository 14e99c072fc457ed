# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import json
import os
import subprocess
import sys

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import (
    FleetError,
    error_in,
    execute_operation,
    problem_of,
    without_secrets,
)

MODULE = """
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError, run_module
def execute(params, check_mode):
    if not params["facts"]:
        raise FleetError("Refused " + params["password"], reason="credentials")
    return params["facts"]
run_module(execute, {"password": {"no_log": True}, "facts": {"type": "dict"}})
"""


def output_of(**arguments):
    process = subprocess.Popen([sys.executable, "-c", MODULE], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    return process.communicate(json.dumps({"ANSIBLE_MODULE_ARGS": dict(arguments, _ansible_verbosity=4)}).encode())[
        0
    ].decode()


@pytest.mark.parametrize("password", ["admin", "telegraf_production", "1"])
def test_a_password_does_not_alter_facts(password):
    facts = {
        "names": {"errors": ["admin", "telegraf_production"]},
        "count": 1,
        "differences": ['User "admin": 1 value'],
    }
    result = json.loads(output_of(password=password, facts=facts))
    assert {key: result[key] for key in facts} == facts


@pytest.mark.parametrize("password", ["admin", "couchdb", "access_log", "1234"])
def test_names_survive_a_failure_and_data_is_never_a_message(password):
    names = {
        "nodes": ["couchdb@db1", "n1:couchdb@db1", "db:1234"],
        "user": "admin",
        "path": "/opt/couchdb/access_log",
        "count": 1234,
    }
    query = "SELECT admin + 1234 INTO couchdb FROM access_log"
    data = {"metadata": {"queries": {"access_log": [query]}}, "databases": {"access_log": {"query": query}}}
    data["usage"] = {"uses": [{"refusal": query}]}
    for result in (dict(names, failed=True), dict(names, **data)):
        masked = without_secrets(result, {"password": password}, {password})
        assert password not in json.dumps(masked.pop("invocation"))
        assert masked == result
    nested = without_secrets({"databases": {"a": {"error": "bad " + password}}}, {}, {password})
    assert nested["databases"] == {"a": {"error": "bad ********"}}


def test_a_failure_prints_no_password():
    result = json.loads(output_of(password="hunter2"))
    result.pop("_ansible_new_secrets", None)  # ansible-core 2.22 tells the controller what to mask
    assert "hunter2" not in json.dumps(result) and "deprecations" not in result
    assert (result["msg"], result["failed"]) == ("Refused ********.", True)


def test_the_invocation_has_no_secret_anywhere():
    params = {"nodes": [{"url": "http://a:1234@db", "password": 1234}], "port": 80, "verify": True}
    nodes = [{"url": "http://a:********@db", "password": "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"}]
    assert without_secrets({}, params, {"1234"})["invocation"]["module_args"] == dict(params, nodes=nodes)


@pytest.mark.parametrize(
    ("secret", "result", "expected"),
    [
        ("admin", {"msg": "an administrator, p=admin"}, {"msg": "an administrator, p=********"}),
        ("1", {"msg": "1.8.1 refuses '1'"}, {"msg": "1.8.1 refuses '********'"}),
        ("pw", {"msg": "u%3Apw a\\npw"}, {"msg": "u%3A******** a\\n********"}),
        (u"long s\xe9cret", {"nodes": [{"error": u"xlong s\xe9cretx"}]}, {"nodes": [{"error": "x********x"}]}),
        ("pw", {"failures": {"_design/a": "Refused pw"}}, {"failures": {"_design/a": "Refused ********"}}),
        ("pw", {"service": {"objection": "Refused pw"}}, {"service": {"objection": "Refused ********"}}),
        ("pw", {"a": {"b": "No pw", "b_parts": {}}}, {"a": {"b": "No ********", "b_parts": {}}}),
        ("pw", {"metadata": ["pw. What to do: x"]}, {"metadata": ["pw. What to do: x"]}),
        ("admin", {"urls": ["http://admin:admin@db"]}, {"urls": ["http://admin:********@db"]}),
        (
            "server",
            {"failed": True, "reason": "server", "stderr": "server"},
            {"failed": True, "reason": "server", "stderr": "********"},
        ),
    ],
)
def test_where_secrets_are_masked(secret, result, expected):
    masked = without_secrets(result, {"password": secret}, {secret})
    assert masked.pop("invocation") == {"module_args": {"password": "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"}}
    assert masked == expected


def test_the_fields_of_an_error_cross_a_result_whatever_they_quote():
    error = FleetError("No database 'a. What to do: b'", "one", "create it")
    received = error_in(json.loads(json.dumps(error.fields())))
    assert (problem_of(received), received.expected, received.remedy) == (
        "No database 'a. What to do: b'",
        "one",
        "create it",
    )


def test_a_replaced_message_does_not_keep_the_fields():
    error = error_in(dict(FleetError("Slow", remedy="wait").fields(), msg="Timed out."))
    assert (error.problem, error.remedy) == ("Timed out", "")


@pytest.mark.parametrize("key", ["msg", "obstacle"])
def test_the_fields_of_an_error_are_masked(key):
    result = without_secrets(FleetError("Bad s3cret", "no s3cret", "change s3cret").fields(key), {}, ["s3cret"])
    assert "s3cret" not in json.dumps(result)
    assert error_in(result, key=key).remedy == "change ********"


def failed_copy(source, target):
    error = OSError(errno.ENOSPC, "", source)
    error.filename2 = target
    return error


@pytest.mark.parametrize(
    ("error", "message"),
    [
        (IOError(errno.ENOSPC, "", "/proc/1/file"), "The disk at /proc is full"),
        (failed_copy("/source", "/proc/target"), "The disk at /proc is full"),
        (failed_copy("/source", "/proc/self/fd/7/target"), "The disk at /sys is full"),
        (OSError(errno.EDQUOT, ""), "The disk at /sys is full"),
        (OSError(errno.EIO, "another error"), "another error"),
    ],
)
def test_an_operation_names_the_disk_that_is_full(error, message):
    def execute(_params, _check_mode):
        raise error

    with pytest.raises((FleetError, OSError), match=message):
        execute_operation(
            execute, {"state_dir": "/sys/dbfleet", "config": "/", "service": "influxdb", "period": 1}, False
        )


@pytest.mark.parametrize(("uid", "raised"), [(1000, FleetError), (0, OSError)])
def test_only_an_ordinary_user_is_told_to_become_root(monkeypatch, uid, raised):
    def execute(_params, _check_mode):
        raise OSError(errno.EACCES, "Permission denied", "/var/lib/dbfleet")

    monkeypatch.setattr(os, "geteuid", lambda: uid)
    with pytest.raises(raised, match="/var/lib/dbfleet") as caught:
        execute_operation(execute, {}, False)
    assert ("become: true" in str(caught.value)) == bool(uid)
