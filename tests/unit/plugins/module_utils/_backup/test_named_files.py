# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which of the paths in a server's settings its backup gets."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import named_files
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.layout import Layout


@pytest.fixture
def top(tmpdir):
    for name in ("ca.pem", "types/a.db", "logs/db.log", "run/db.pid", "engine/data/file", "store/backups/file"):
        tmpdir.ensure(name)
    for number in range(named_files.MAX_ENTRIES):
        tmpdir.ensure("many/{0}".format(number))
    with open(str(tmpdir.ensure("large/file")), "wb") as large:
        large.truncate(5 << 20)
    os.mkfifo(str(tmpdir / "pipe"))
    tmpdir.join("loop").mksymlinkto("loop")
    tmpdir.join("stdout").mksymlinkto("/dev/stdout")
    return tmpdir


def collect(top, read_settings):
    options = {"data": {"data": str(top / "engine/data")}, "configuration": [], "supporting": []}
    options.update(directory=str(top / "store/backups"), state_dir="/state")
    return named_files.with_named_files(options, read_settings)


def outcome(top, name, value):
    setting = named_files.Setting(name, value.replace("TOP", str(top)), str(top))
    found = collect(top, lambda _options: [setting])
    described = ["copy " + path for path in found["supporting"]] + ["place " + path for path in found["placeholders"]]
    described += [file["reason"] for file in found["left_out"]]
    return ", ".join(described).replace(str(top), "TOP")


@pytest.mark.parametrize(
    ("name", "value", "expected"),
    [
        ("[subscriber] ca-certs", "TOP/ca.pem", "copy TOP/ca.pem"),
        ("[subscriber] ca-certs", "ca.pem", "copy TOP/ca.pem"),
        ("[future] anything", "TOP/ca.pem", "copy TOP/ca.pem"),
        ("[[collectd]] 1: typesdb", "TOP/types", "copy TOP/types"),
        ("[log] file", "TOP/logs/db.log", "place TOP/logs/db.log"),
        ("[http] access-log-path", "TOP/logs/later.log", "place TOP/logs"),
        ("pid-file", "TOP/run/db.pid", "place TOP/run"),
        ("[smoosh] state_dir", "TOP/large", "place TOP/large"),
        ("[ssl] cacert_file", "TOP/gone.pem", "it does not exist"),
        ("assets-path", "TOP/large", "it is larger than 4 MiB"),
        ("vault-capath", "TOP/many", "it has more than 200 entries"),
        ("assets-path", "TOP/store", "it holds the backups or the state directory"),
        ("tls-key", "TOP/pipe", "TOP/pipe is a pipe, a socket or a device"),
        ("tls-key", "TOP/loop", "it cannot be read: Too many levels of symbolic links"),
        ("[http] access-log-path", "/dev/null", ""),
        ("[http] access-log-path", "TOP/stdout", ""),
        ("engine-path", "TOP/engine", ""),
        ("[data] dir", "TOP/engine/data", ""),
        ("[vhosts] example.com", "TOP/types", ""),
        ("[monitor] store-database", "ca.pem", ""),
        ("[chttpd_auth] authentication_redirect", "/_utils/session.html", ""),
        ("[service] api_key", "/c2VjcmV0+/x==", ""),
        ("[couchdb] use_cfile", "true", ""),
    ],
)
def test_a_setting(top, name, value, expected):
    assert outcome(top, name, value) == expected


def test_a_container_gets_only_mounted_files(top, monkeypatch):
    layout = Layout([{"source": str(top), "target": "/etc/db"}], root="/view")
    monkeypatch.setattr(named_files.runtime(), "layout", layout)
    assert outcome(top, "tls-cert", "/etc/db/ca.pem") == "copy TOP/ca.pem"
    assert outcome(top, "typesdb", "/usr/share/types.db") == ""


def test_unreadable_settings_do_not_prevent_the_backup(top):
    def fail(_options):
        raise FleetError("influxd cannot print its settings")

    [left_out] = collect(top, fail)["left_out"]
    assert left_out["reason"] == "they cannot be read: influxd cannot print its settings"
