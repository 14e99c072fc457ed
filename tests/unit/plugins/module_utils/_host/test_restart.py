# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import sentences_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import restart, unit_start
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result

COMMAND = "{{ path=/usr/bin/influxd ; argv[]=/usr/bin/influxd {0} ; ignore_errors=no ; start_time=[n/a] ; pid=7 }}"
LAUNCHER = "{ path=/start.sh ; argv[]=/start.sh ; ignore_errors=no }"
UNIT = {
    "Id": "db.service",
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
        self.root, self.folder = str(folder), str(folder / "proc")
        os.makedirs(os.path.join(self.folder, "7"))
        self.put("7/cmdline", "\0".join(ARGS) + "\0")
        self.put("7/environ", "PATH=/usr/bin\0LANG=C\0")
        self.put(
            "7/limits",
            "Limit   Soft Limit   Hard Limit   Units\nMax open files            65536                65536     files\n",
        )

    def put(self, name, text):
        path = os.path.join(self.folder, name)
        with io.open(path, "w", encoding="utf-8") as target:
            target.write(u"{0}".format(text))
        return path

    def differs(self, unit=None, files=(), process=None):
        shown = dict(listed(dict(UNIT, **(unit or {}))), EnvironmentFiles=[path[len(self.root) :] for path in files])
        text = "".join("{0}={1}\n".format(key, value) for key in shown for value in shown[key])
        return sentences_of(
            restart.differences(shown, dict(PROCESS, **(process or {})), lambda _argv: Result(0, text, ""), self.root)
        )


def listed(unit):
    return {key: [value] for key, value in unit.items() if value}


def test_a_service_that_would_start_as_it_runs(proc):
    assert proc.differs() == []


@pytest.mark.parametrize(
    ("unit", "words"),
    [
        (
            {"ExecStart": COMMAND.format("-config /etc/influxdb/prod.conf")},
            "would start with -config /etc/influxdb/prod.conf",
        ),
        ({"ExecStart": COMMAND.format("")}, "would start with no arguments"),
        ({"ExecStart": COMMAND.format("-config /etc/influxdb/influxdb.conf -password hush")}, "-password ***"),
        ({"User": "tsdb"}, "runs as user influxdb, and would start as tsdb"),
        ({"Group": "tsdb"}, "runs as group influxdb, and would start as tsdb"),
        ({"LimitNOFILE": "1024"}, "limit is 65536, and would be 1024"),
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
        {
            "ExecStart": "{ path=/usr/lib/start.sh ; argv[]=/usr/lib/start.sh ; ignore_errors=no }"
        },  # calls it in its own way
    ],
)
def test_equivalent_settings_are_not_differences(proc, unit):
    assert proc.differs(unit) == []


def test_a_binary_that_is_a_script_runs_as_an_argument_of_its_interpreter(proc):
    proc.put("7/cmdline", "\0".join(["/usr/bin/python3"] + ARGS) + "\0")
    assert proc.differs() == []
    assert proc.differs({"ExecStart": COMMAND.format("")}) != []


def test_environment_files_are_read_as_systemd_does(proc):
    opts = proc.put(
        "opts", "# INFLUXD_OPTS=-x\nINFLUXD_OPTS=\"-pidfile /run/i.pid\"\nINFLUXDB_HTTP_AUTH_ENABLED='true'\n"
    )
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


def blockers(shown, root=""):
    return unit_start.blockers(shown, lambda argv: Result(0, "LoadState=" + argv[2].partition(".")[0], ""), root)


@pytest.mark.parametrize(
    ("unit", "expected"),
    [
        ({"LoadState": "bad-setting"}, "its unit is invalid"),
        ({"ExecStartPre": LAUNCHER}, "its start command /start.sh does not exist or is not executable"),
        ({"ExecStartPost": "+/none x"}, "its start command /none does not exist or is not executable"),
        ({"WorkingDirectory": "/none"}, "its working directory /none does not exist"),
        ({"Requires": "-.mount loaded.service masked.service"}, "it requires masked.service, which is masked"),
    ],
)
def test_units_that_cannot_start(unit, expected):
    assert blockers(listed(unit)) == [expected]


@pytest.mark.parametrize(
    ("namespace", "expected"), [("host", ["it runs without ProtectSystem of its unit"]), ("own", [])]
)
def test_a_sandbox_that_was_loaded_after_the_start(proc, namespace, expected):
    for pid, name in (("1", "host"), ("7", namespace)):
        os.makedirs(os.path.join(proc.folder, pid, "ns"))
        os.symlink(name, os.path.join(proc.folder, pid, "ns", "mnt"))
    assert proc.differs({"ProtectSystem": "strict", "ProtectHome": "no"}, [proc.put("default", "")]) == expected


def test_start_blockers(tmp_path):
    assert blockers({"LoadState": ["masked"]}) == ["its unit is masked"]
    assert blockers(listed(dict(UNIT, UnitFileState="masked-runtime")), str(tmp_path)) == [
        "its unit is masked",
        "its start command /usr/bin/influxd does not exist or is not executable",
    ]
    assert blockers({"EnvironmentFiles": ["/none (ignore_errors=no)"]}) == ["its environment file /none does not exist"]


@pytest.mark.parametrize(
    "unit",
    [
        {"ExecStart": "{ path=sh ; argv[]=sh -c x ; pid=1 }"},
        {"ExecStart": "{ path=/bin/sh ; argv[]=another-name ; pid=1 }"},
        {"ExecStart": LAUNCHER, "RootDirectory": "/srv"},
        {"EnvironmentFiles": "/none (ignore_errors=yes)"},
        {"ExecStartPre": "-/none", "ExecStartPost": LAUNCHER.replace("=no", "=yes"), "WorkingDirectory": "!/none"},
    ],
)
def test_units_that_can_start(unit):
    assert blockers(listed(unit)) == []


@pytest.mark.parametrize(
    ("running", "is_edited", "expected"),
    [("a=1,b=2", True, []), ("x:a=1", True, []), ("other", False, []), ("a=10", True, ["GODEBUG would change"])],
)
def test_a_launcher_may_change_a_variable(proc, running, is_edited, expected):
    path = proc.put("default", "GODEBUG=a=1\nexport GOGC=50\n")
    proc.put("7/environ", "GODEBUG=" + running)
    assert (
        proc.differs({"ExecStart": LAUNCHER}, [path], {"started": os.path.getctime(path) + (-1 if is_edited else 1)})
        == expected
    )


def test_a_launcher_may_drop_privileges_and_raise_the_limit(proc):
    assert proc.differs({"ExecStart": LAUNCHER, "User": "root", "LimitNOFILE": "1024"}) == []


@pytest.mark.parametrize("flag", ["-pidfile\0", "--bolt-path=", "-couch_ini\0"])
def test_files_that_the_server_writes(proc, flag):
    proc.put("7/cmdline", "influxd\0" + flag + proc.put("written", ""))
    assert proc.differs({"ExecStart": LAUNCHER}) == []


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("# a comment", []),
        ("PrivateTmp=false", ["PrivateTmp in its unit may change with systemctl daemon-reload"]),
        ("Environment=A=1", ["A would change"]),
        ("User=", ["it runs as user influxdb, and would start as root"]),
    ],
)
def test_a_unit_that_was_not_reloaded(proc, line, expected):
    proc.put(
        "unit",
        "[Service]\nUser=influxdb\nPrivateTmp=true\nExecStart={0} $INFLUXD_OPTS\n{1}\n".format(" ".join(ARGS), line),
    )
    assert proc.differs({"NeedDaemonReload": "yes", "FragmentPath": "/proc/unit", "PrivateTmp": "yes"}) == expected


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.parametrize(
    "mode,user,is_denied", [(0o744, "nobody", True), (0o755, "nobody", False), (0o744, "root", False)]
)
def test_the_units_user_must_be_able_to_execute_its_command(tmpdir, mode, user, is_denied):
    tmpdir.ensure("usr/bin/influxd").chmod(mode)
    found = unit_start.denied(listed(dict(UNIT, User=user)), {"pid": 7, "user": user}, str(tmpdir))
    assert found == (["its user nobody cannot execute /usr/bin/influxd"] if is_denied else [])


def test_start_commands_leave_out_those_that_may_fail():
    optional = "{ path=/bin/rm ; argv[]=/bin/rm /lock ; ignore_errors=yes }"
    shown = "ExecStartPre={0}\nExecStartPre={1}\nExecStart={2}\nExecStartPost=\n".format(
        optional, LAUNCHER, COMMAND.format("-config /c")
    )
    assert unit_start.start_commands("db", lambda _argv: Result(0, shown, "")) == [
        ["/start.sh"],
        ["/usr/bin/influxd", "-config", "/c"],
    ]
