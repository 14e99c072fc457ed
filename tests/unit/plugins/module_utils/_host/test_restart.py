# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import restart

COMMAND = "{{ path=/usr/bin/influxd ; argv[]=/usr/bin/influxd {0} ; ignore_errors=no ; start_time=[n/a] ; pid=7 }}"
UNIT = {
    "LoadState": "loaded",
    "UnitFileState": "enabled",
    "NeedDaemonReload": "no",
    "ExecStart": COMMAND.format("-config /etc/influxdb/influxdb.conf $INFLUXD_OPTS"),
    "User": "influxdb",
    "Group": "influxdb",
    "LimitNOFILE": "65536",
}
PROCESS = {"pid": 7, "exe": "/usr/bin/influxd", "user": "influxdb", "group": "influxdb", "started": 1000.0}
ARGS = ["/usr/bin/influxd", "-config", "/etc/influxdb/influxdb.conf"]


@pytest.fixture
def proc(tmp_path):
    return Proc(tmp_path)


class Proc(object):
    def __init__(self, folder):
        self.folder = str(folder)
        os.mkdir(os.path.join(self.folder, "7"))
        self.put("7/cmdline", "\0".join(ARGS) + "\0")
        self.put("7/environ", "PATH=/usr/bin\0LANG=C\0")
        self.put("7/limits", "Limit   Soft Limit   Hard Limit   Units\nMax open files            65536                65536     files\n")

    def put(self, name, text):
        path = os.path.join(self.folder, name)
        with io.open(path, "w", encoding="utf-8") as target:
            target.write(u"{0}".format(text))
        return path

    def differs(self, unit=None, files=(), process=None):
        return restart.differences(dict(UNIT, **(unit or {})), list(files), dict(PROCESS, **(process or {})), self.folder)


def test_a_service_that_would_start_as_it_runs(proc):
    assert proc.differs() == []


@pytest.mark.parametrize(
    ("unit", "words"),
    [
        ({"ExecStart": COMMAND.format("-config /etc/influxdb/prod.conf")}, "would start with -config /etc/influxdb/prod.conf"),
        ({"ExecStart": COMMAND.format("")}, "would start with no arguments"),
        ({"ExecStart": COMMAND.format("-config /etc/influxdb/influxdb.conf -password hush")}, "-password ***"),
        ({"User": "tsdb"}, "runs as user influxdb, and would start as tsdb"),
        ({"Group": "tsdb"}, "runs as group influxdb, and would start as tsdb"),
        ({"LimitNOFILE": "1024"}, "limit is 65536, and would be 1024"),
        ({"NeedDaemonReload": "yes"}, "daemon-reload"),
        ({"Environment": "INFLUXDB_DATA_DIR=/srv \"INFLUXDB_X=a b\""}, "INFLUXDB_DATA_DIR, INFLUXDB_X would change"),
    ],
)
def test_unit_changes_since_the_start(proc, unit, words):
    [found] = proc.differs(unit)
    assert words in found and "hush" not in found and "/srv" not in found


@pytest.mark.parametrize(
    "unit",
    [
        {"User": "", "Group": ""},
        {"LimitNOFILE": "infinity"},
        {"ExecStart": "{ path=/usr/lib/start.sh ; argv[]=/usr/lib/start.sh ; ignore_errors=no }"},  # calls it in its own way
    ],
)
def test_equivalent_settings_are_not_differences(proc, unit):
    assert proc.differs(unit) == []


def test_a_binary_that_is_a_script_runs_as_an_argument_of_its_interpreter(proc):
    proc.put("7/cmdline", "\0".join(["/usr/bin/python3"] + ARGS) + "\0")
    assert proc.differs() == []
    assert proc.differs({"ExecStart": COMMAND.format("")}) != []


def test_environment_files_are_read_as_systemd_does(proc):
    opts = proc.put("opts", "# INFLUXD_OPTS=-x\nINFLUXD_OPTS=\"-pidfile /run/i.pid\"\nINFLUXDB_HTTP_AUTH_ENABLED='true'\n")
    proc.put("7/cmdline", "\0".join(ARGS + ["-pidfile", "/run/i.pid"]) + "\0")
    proc.put("7/environ", "INFLUXD_OPTS=-pidfile /run/i.pid\0INFLUXDB_HTTP_AUTH_ENABLED=true\0")
    assert proc.differs(files=[opts]) == []
    proc.put("7/environ", "INFLUXD_OPTS=-pidfile /run/i.pid\0")
    assert proc.differs(files=[opts]) == ["INFLUXDB_HTTP_AUTH_ENABLED would become true"]


def test_a_configuration_that_was_changed_since_the_start(proc):
    path = proc.put("influxdb.conf", "new")
    proc.put("7/cmdline", "\0".join(["/usr/bin/influxd", "-config", path]) + "\0")
    unit = {"ExecStart": COMMAND.format("-config " + path)}
    changed = os.stat(path).st_mtime
    assert proc.differs(unit, process={"started": changed - 60}) == ["{0} was changed since".format(path)]
    assert proc.differs(unit, process={"started": changed}) == []


def test_start_blockers(tmp_path):
    assert restart.start_blockers({"LoadState": "masked"}) == ["its unit is masked"]
    assert restart.start_blockers(dict(UNIT, UnitFileState="masked-runtime"), str(tmp_path)) == [
        "its unit is masked",
        "its start command /usr/bin/influxd does not exist or is not executable",
    ]
