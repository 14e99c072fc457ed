# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a full backup takes of a container, and what a restore refuses."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container import backup, inspection, pinning, recreation
from ansible_collections.dbfleet.upgrade.plugins.module_utils._container.placeholder import HeldContainer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

DATA = "/srv/db/data"


class Engine(object):
    """Has these containers and nothing else. It can neither pull nor change anything."""

    def __init__(self, *containers):
        self.containers = lambda: list(containers)

    def inspect(self, _kind, name):
        return next((one for one in self.containers() if one["Name"] == name), {})


def described(name="db", source=DATA, policy="no", project="site", program="influxd"):
    return {
        "Id": name,
        "Name": name,
        "Args": [program],
        "State": {"Running": False},
        "Config": {"Labels": {"com.docker.compose.project": project}},
        "HostConfig": {"RestartPolicy": {"Name": policy}},
        "Mounts": [{"Type": "bind", "Source": source, "Destination": "/data", "RW": True}],
    }


def mount(source, target, is_writable=True):
    return {"source": str(source), "target": target, "is_writable": is_writable, "problem": ""}


def runtime(*containers, **selection):
    defaults = {"name": "db", "engine": "docker", "program": "influxd", "root": "/view", "unit": ""}
    selection.setdefault("mounts", [mount(DATA, "/data")])
    container = HeldContainer(dict(defaults, **selection))
    container.engine = Engine(*containers)
    return container


@pytest.mark.parametrize(
    "present",
    [
        described(),
        described("former"),
        described("dumper", policy="always", program="cron"),
        described("second", source="/srv/second", policy="always"),
    ],
)
def test_harmless_containers(present):
    recreation.require_replaceable(runtime(present), {"container": described()}, [DATA])


@pytest.mark.parametrize(
    ("present", "problem"),
    [
        (described(source="/srv/other"), "no longer has /srv/db/data at /data"),
        (dict(described(), Mounts=[]), "no longer has"),
        (described(project="other"), "another unit or Compose project"),
        (described("renamed", policy="always"), "renamed also has a server"),
    ],
)
def test_containers_in_the_way(present, problem):
    with pytest.raises(FleetError, match=problem):
        recreation.require_replaceable(runtime(present), {"container": described()}, [DATA])


def test_a_missing_source_must_be_in_the_backup():
    model = {"container": described(), "invocation": {"account": [1500, 1500]}}
    recreation.require_sources(model, [DATA + "/wal"])
    with pytest.raises(FleetError, match="1500:1500"):
        recreation.require_sources(model, [DATA + "2"])


def test_a_volumes_password_reaches_no_command():
    volume = {"Name": "dumps", "Driver": "local", "Options": {"type": "cifs", "o": "password=secret"}}
    with pytest.raises(FleetError, match="The volume dumps is missing"):
        recreation.provide_volumes(Engine(), {"volumes": [volume]})


@pytest.mark.parametrize(
    ("former", "restored"),
    [("influxdb:1.8-alpine", "influxdb:1.8.10-alpine"), ("influxdb:1.8.10@sha256:" + "a" * 64, "influxdb:1.8.10")],
)
def test_the_reference_needs_no_registry(former, restored):
    assert pinning.offline_reference(Engine(), {"reference": former, "version": "1.8.10", "id": "old"}) == restored


def test_the_mounts_and_files_of_a_backup(tmpdir, monkeypatch):
    monkeypatch.setattr(backup, "OF_THE_HOST", ("/proc",))  # tmpdir can be in /dev/shm
    tmpdir.join("compose.yml").write("env_file:\n  - ./db.vars\n")
    tmpdir.ensure("db.vars")
    tmpdir.ensure("large/file").write("x" * (2 << 20))
    mounts = [
        mount(tmpdir.ensure_dir("etc"), "/etc/db"),
        mount(tmpdir.ensure("key.pem"), "/etc/db/key.pem"),
        mount(tmpdir.ensure_dir("init"), "/init", is_writable=False),
        mount(tmpdir / "large", "/large", is_writable=False),
        mount(tmpdir.ensure_dir("logs"), "/logs"),
        mount("/", "/host", is_writable=False),
    ]
    container = runtime(mounts=mounts, configuration=["/etc/db"], files=[str(tmpdir / "compose.yml")])
    options = {"data": {"data": DATA}, "directory": "/backups", "state_dir": "/state", "configuration": []}
    options = backup.adapted(container, dict(options, supporting=["/view/etc/db/key.pem"]))
    assert options["configuration"] == [str(tmpdir / "etc")]
    assert set(options["supporting"]) == {str(tmpdir / name) for name in ("key.pem", "compose.yml", "db.vars", "init")}


def test_detection_names_an_unfinished_restore(tmpdir, monkeypatch):
    monkeypatch.setattr(inspection.os, "geteuid", lambda: 0)
    tmpdir.join("restore-unfinished.json").write('{"name": "first"}')
    with pytest.raises(FleetError, match="until the restore of the backup first is finished"):
        inspection.inspect({"state_dir": str(tmpdir)}, check_mode=False)
