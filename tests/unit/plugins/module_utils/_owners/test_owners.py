# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import subprocess
import sys

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result, run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._owners import handback, survey
from ansible_collections.dbfleet.upgrade.plugins.module_utils._owners.hold import Hold
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.manager import Rpm
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.policy import Policy

DEB = {
    "manager": "dpkg",
    "installed": True,
    "name": "influxdb",
    "version": "1.8.10-1",
    "status": "install ok installed",
}
RPM = dict(DEB, manager="rpm", status="installed")
SERVICE = {"name": "influxdb", "exists": True, "environment_files": [], "unit_files": []}
SYSTEM = dict.fromkeys(
    ["/run/systemd/system/x", "/usr/sbin/cron", "/proc/stat", "/etc/debian_version", "/usr/bin/puppet"], ""
)
CONFIG = "/etc/influxdb/influxdb.conf"
DISABLED = "/var/cache/puppet/state/agent_disabled.lock"
VERSIONLOCK = {"/etc/dnf/plugins/versionlock.conf": "[main]\nenabled = 1\nlocklist = /locks\n", "/usr/bin/dnf": ""}


def put(root, *groups):
    for path, text in [item for group in groups for item in group.items()]:
        path = str(root) + path
        if not os.path.isdir(os.path.dirname(path)):
            os.makedirs(os.path.dirname(path))
        with open(path, "wb") as stream:
            stream.write(text if isinstance(text, bytes) else text.encode())
        os.chmod(path, 0o755)


def unit(name, text="[Timer]"):
    return {"/lib/systemd/system/" + name: text, "/etc/systemd/system/a.target.wants/" + name: ""}


def cron(command, name="job"):
    return {"/etc/cron.d/" + name: "*/5 * * * * root " + command}


def monit(check):
    return {
        "/proc/7/cmdline": "/usr/bin/monit\0-c\0/etc/monitrc\0",
        "/etc/monitrc": "include /m/*",
        "/m/a": "check process a\n" + check,
    }


def pin(version, priority, name="db"):
    return {
        "/etc/apt/preferences.d/"
        + name: "Package: influx*\nPin: version {0}\nPin-Priority: {1}\n".format(version, priority)
    }


def no_output(_argv):
    return Result(0, "", "")


PUPPET = unit("puppet.service", "ExecStart=/usr/bin/puppet agent --no-daemonize")


@pytest.mark.parametrize(
    ("files", "name"),
    [
        ([PUPPET], "Puppet"),
        ([PUPPET, {"/etc/systemd/system/puppet.service": ""}], ""),
        ([PUPPET, {DISABLED: "retired"}], ""),
        ([PUPPET, {DISABLED: "dbfleet"}], "Puppet"),
        ([{"/lib/systemd/system/puppet.service": "ExecStart=/usr/bin/puppet agent"}], ""),
        ([cron("puppet agent -t --noop")], ""),
        ([cron("sleep 9; A=1 flock /run/l cinc-client >/dev/null 2>&1")], "Chef"),
        ([cron("chef-client", "job.disabled")], ""),
        ([cron("/usr/bin/chef-client")], ""),
        ([cron("gzip chef-client")], ""),
        ([{"/var/spool/cron/crontabs/root": "@hourly cf-agent\n#@daily chef-client"}], "CFEngine"),
        (
            [unit("a.timer"), {"/lib/systemd/system/a.service": "ExecStart=/a", "/a": "ansible-pull -U x"}],
            "ansible-pull",
        ),
        ([{"/proc/7/cmdline": "python3\0/usr/bin/salt-minion\0"}], "Salt"),
        ([{"/proc/7/cmdline": "salt-minion\0", "/proc/7/status": "NSpid:\t7\t1\n"}], ""),
        ([{CONFIG: b"# \xff\xc3\xbc\n# Ansible managed"}], "Ansible"),
        ([{CONFIG: "# This file is managed by Puppet"}], "Puppet"),
        ([{CONFIG: "# No longer managed by Puppet"}], ""),
        ([monit('start program = "/bin/systemctl start influxdb"')], "monit"),
        ([monit('start program = "/etc/init.d/influxdb start"\nmode passive')], ""),
        ([monit('start program = "/bin/systemctl start influxdb-relay"')], ""),
        ([cron("curl -f localhost || systemctl restart influxdb")], "restart job"),
        ([cron("cron-apt"), {"/etc/cron-apt/action.d/3": "dist-upgrade -d -y"}], ""),
        ([cron("cron-apt"), {"/etc/cron-apt/action.d/3": "dist-upgrade -y"}], "cron-apt"),
        ([{"/etc/cron.daily/up": "apt-get update && apt-get upgrade -y"}], "scheduled apt upgrade"),
        ([cron("apt-get -s upgrade")], ""),
        ([pin("1.8*", 1001)], "apt pin"),
        ([pin("1.8*", 1001, "db.bak")], ""),
    ],
)
def test_only_enabled_owners_are_found(tmp_path, files, name):
    put(tmp_path, SYSTEM, *files)
    assert (
        ", ".join(one["name"] for one in survey.describe(DEB, SERVICE, [], no_output, str(tmp_path))["found"]) == name
    )


ALLOWED = 'Unattended-Upgrade::Origins-Pattern {"origin=Influx*,site=repo.invalid";};'


@pytest.mark.skipif(not os.path.exists("/usr/bin/apt-cache"), reason="needs apt")
@pytest.mark.parametrize(
    ("config", "files", "version"),
    [
        (ALLOWED, {}, "1.12.4-1"),
        ('Unattended-Upgrade::Allowed-Origins {"InfluxDB:${distro_codename}";};', {}, "1.12.4-1"),
        ('Unattended-Upgrade::Origins-Pattern {"origin=Debian";};', {}, None),
        (ALLOWED + 'Unattended-Upgrade::Package-Blacklist {"influx";};', {}, None),
        (ALLOWED + 'APT::Periodic::Unattended-Upgrade "0";', {}, None),
        (ALLOWED, {"/etc/systemd/system/apt-daily-upgrade.timer": ""}, None),
        (ALLOWED, pin("1.11*", 900), "1.11.8-1"),
        (ALLOWED, pin("1.8*", 900), None),
        (ALLOWED, pin("1.7*", 1001), None),
        (ALLOWED + 'Unattended-Upgrade::Allow-downgrade "true";', pin("1.7*", 1001), "1.7.0-1"),
    ],
)
def test_the_unattended_version_follows_apt(tmp_path, config, files, version):
    stanza, lists = "Package: influxdb\nArchitecture: all\nVersion: {0}\n", "/var/lib/apt/lists/repo.invalid_._"
    apt = {
        "/apt.conf": 'Dir "{0}"; APT::Periodic::Unattended-Upgrade "1"; {1}\n'.format(tmp_path, config),
        "/etc/os-release": "ID=debian\nVERSION_CODENAME=bookworm",
        "/etc/apt/sources.list": "deb [trusted=yes] http://repo.invalid/ ./\n",
        lists + "Release": "Origin: InfluxDB\nSuite: bookworm\n",
        lists + "Packages": "\n".join(stanza.format(one) for one in ("1.7.0-1", "1.11.8-1", "1.12.4-1")),
        "/var/lib/dpkg/status": stanza.format("1.8.10-1") + "Status: install ok installed\n",
        "/var/cache/apt/x": "",
        "/usr/bin/unattended-upgrade": "",
    }
    put(tmp_path, SYSTEM, unit("apt-daily-upgrade.timer"), apt, files)

    def update(package):
        environ = {"APT_CONFIG": str(tmp_path / "apt.conf")}
        return survey.describe(package, SERVICE, [], lambda argv: run_command(argv, environ), str(tmp_path))["update"]

    assert (update(DEB) or {}).get("version") == version
    assert update(dict(DEB, status="hold ok installed")) is None


@pytest.mark.parametrize(
    ("files", "command"),
    [
        ([unit("dnf-automatic.timer"), {"/etc/dnf/automatic.conf": "apply_updates = no"}], ""),
        (
            [unit("dnf-automatic-install.timer"), {"/etc/dnf/automatic.conf": "upgrade_type=security"}],
            "dnf -C -q check-update --security",
        ),
        ([{"/etc/yum/yum-cron.conf": "apply_updates = yes"}], ""),
        (
            [{"/etc/yum/yum-cron.conf": "apply_updates=1\nexclude=a", "/var/lock/subsys/yum-cron": ""}],
            "yum -C -q check-update --exclude=a",
        ),
        ([cron("yum -y update >/dev/null 2>&1")], "yum -C -q check-update"),
        ([cron("yum -y update openssl")], ""),
    ],
)
def test_the_rpm_cache_is_read_only_for_an_enabled_updater(tmp_path, files, command):
    put(tmp_path, SYSTEM, *files)
    calls = []
    survey.describe(RPM, SERVICE, [], lambda argv: calls.extend(argv[2:-1]) or no_output(argv), str(tmp_path))
    assert " ".join(calls) == command


def execute(root, state, installed, check_mode=False, owner="", **params):
    """Run the module on an rpm node. installed is NAME=VERSION. owner: the package that has every file."""
    name, version = installed.split("=")

    def run(argv):
        if "-qf" in argv:
            return Result(int(not owner), owner or "file is not owned by any package", "")
        return Result(127 if argv[0] != "rpm" else int(argv[-1] != name), version + "\nx86_64\n", "")

    defaults = {
        "id": "a",
        "packages": ["influxdb2", "influxdb"],
        "service": "influxdb",
        "files": [],
        "keep": False,
        "hold": False,
    }
    return handback.execute(dict(defaults, state=state, state_dir=str(root), **params), check_mode, run, str(root))


def test_a_resumed_run_reports_the_whole_change_without_values(tmp_path):
    put(tmp_path, {CONFIG: "[http]\na = 1\nb = hunter2\nc = 1", "/etc/default/influxdb": "A=1"})
    execute(tmp_path, "recorded", "influxdb=1.8.10-1")
    assert "hunter" not in (tmp_path / handback.BASELINE).read_text()
    put(
        tmp_path,
        {
            CONFIG: "[http]\n a=1\nb = hunter3",
            "/etc/default/influxdb": "# note\nA=1",
            "/etc/influxdb/config.yml": "d: 1",
        },
    )
    assert not execute(tmp_path, "recorded", "influxdb2=2.7.12-1")["changed"]
    found = execute(tmp_path, "returned", "influxdb2=2.7.12-1")["handback"]
    assert (found["package"], found["version"], found["replaces"]) == ("influxdb2", "2.7.12-1", "influxdb")
    files = [(one["change"], one["set"], one["unset"]) for one in found["files"]]
    assert files == [("created", ["d"], []), ("edited", ["http.b"], ["http.c"])]
    assert "hunter" not in json.dumps(found)
    assert not execute(tmp_path, "returned", "influxdb2=2.7.12-1")["changed"]


@pytest.mark.parametrize(
    ("version", "is_packaged", "owner", "changes"),
    [
        ("2", False, "", ["kept"]),
        ("2", False, "influxdb", ["kept"]),
        ("2", False, "units", []),
        ("2", True, "", []),
        ("1", False, "", []),
    ],
)
def test_a_unit_that_outlasts_its_package_is_handed_back(tmp_path, monkeypatch, version, is_packaged, owner, changes):
    unit = "/lib/systemd/system/influxdb.service"
    monkeypatch.setattr(Rpm, "brought", lambda _self, _name, _path: is_packaged)
    put(tmp_path, {unit: "[Service]\nNice=1"})
    execute(tmp_path, "recorded", "influxdb=1", files=[unit])
    files = execute(tmp_path, "returned", "influxdb=" + version, owner=owner)["handback"]["files"]
    assert [one["change"] for one in files] == changes


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ('[Service]\nEnvironment=A=1 "B=2 C=3"\nNice=1', ["Environment=A", "Environment=B", "Service.Nice"]),
        ("[couchdb]\nmaintenance_mode = false\nuuid = 1", ["couchdb.uuid"]),
    ],
)
def test_settings_are_named_as_a_tool_must_set_them(tmp_path, text, names):
    execute(tmp_path, "recorded", "influxdb=1")
    put(tmp_path, {CONFIG: text})
    assert execute(tmp_path, "returned", "influxdb=2")["handback"]["files"][0]["set"] == names


def test_only_our_versionlock_entry_moves_unasked(tmp_path):
    put(tmp_path, VERSIONLOCK, {"/locks": "influxdb-0:1.7.0-1.*\ninfluxdb2-cli-0:2-1.*"})
    assert execute(tmp_path, "returned", "influxdb=1.8.10-1")["handback"]["pins"]
    results = [execute(tmp_path, "returned", "influxdb=1.8.10-1", check, hold=True) for check in (True, False, False)]
    assert [one["changed"] for one in results] == [True, True, False]
    assert not Policy(no_output, str(tmp_path)).locks("influxdb", "1.12.4-1", "x86_64")
    assert execute(tmp_path, "returned", "influxdb2=2.7.12-1")["handback"]["held"]
    assert (tmp_path / "locks").read_text().splitlines()[::2] == ["influxdb2-cli-0:2-1.*", "influxdb2-0:2.7.12-1.*"]


def test_a_hold_waits_for_dpkg():
    results = [Result(0, "", ""), Result(2, "", "dpkg frontend lock was locked by another process")]
    Hold(DEB).set([], lambda _argv, data: results.pop(), lambda _seconds: None)
    assert not results


def test_a_file_that_the_package_brought_is_not_handed_back(tmp_path, monkeypatch):
    monkeypatch.setattr(Rpm, "brought", lambda _self, _name, path: path.endswith("packaged.yml"))
    execute(tmp_path, "recorded", "influxdb=1.8.10-1")
    put(tmp_path, {CONFIG: "a = 1", "/etc/influxdb/packaged.yml": "d: 1"})
    assert [one["path"] for one in execute(tmp_path, "returned", "influxdb=1.12.4-1")["handback"]["files"]] == [CONFIG]


@pytest.mark.parametrize(
    ("package", "path"), [(DEB, "/var/lib/dpkg/lock-frontend"), (DEB, "/var/lib/dpkg/lock"), (RPM, "/rpm.lock")]
)
def test_the_holder_of_the_package_lock_is_named(tmp_path, package, path):
    put(tmp_path, SYSTEM, {path: ""})
    lock = str(tmp_path) + path

    def holder():
        return survey.describe(package, SERVICE, [], lambda _argv: Result(0, lock, ""), str(tmp_path))["package_lock"]

    script = "import fcntl, sys; f = open(sys.argv[1], 'w'); fcntl.lockf(f, fcntl.LOCK_EX); print(1); sys.stdout.flush(); sys.stdin.read()"
    process = subprocess.Popen([sys.executable, "-c", script, lock], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    try:
        process.stdout.readline()
        assert "(process {0}, {1})".format(process.pid, lock) in holder()
    finally:
        process.communicate()
    assert holder() == ""


@pytest.mark.parametrize(
    ("locks", "is_set"),
    [("solvable_name: influx*\n", True), ("solvable_name: influxdb\nversion: > 2\n", False), ("", False)],
)
def test_a_zypper_lock_holds_unless_it_has_a_version(tmpdir, locks, is_set):
    put(tmpdir, {"/usr/bin/zypper": "", "/etc/zypp/locks": locks})
    hold = Hold(RPM, str(tmpdir))
    assert (hold.tool, hold.is_set()) == ("zypper", is_set)
