# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import description

ID = "a" * 64
RUNNING = {
    "Id": ID,
    "Name": "/db",
    "Config": {
        "Hostname": ID[:12],
        "Env": ["A=1"],
        "Labels": {"com.docker.compose.version": "1.29.2"},
        "Image": "influxdb",
    },
    "HostConfig": {
        "NetworkMode": "n",
        "PortBindings": {"8086/tcp": [{"HostIp": "", "HostPort": "8086"}]},
        "OomKillDisable": None,
    },
    "Mounts": [{"Type": "volume", "Name": "data", "Source": "/v/data", "Destination": "/data", "RW": True}],
    "NetworkSettings": {
        "Networks": {"n": {"Aliases": [ID[:12], "tsdb"], "IPAddress": "10.0.0.2", "MacAddress": "9e:00:00:00:00:01"}}
    },
    "HostnamePath": "/gone/hostname",
}


def changed(path, value, original=None):
    container = parent = copy.deepcopy(original or RUNNING)
    for key in path[:-1]:
        parent = parent[key]
    parent[path[-1]] = value
    return container


def differing(before, after):
    return description.differing(description.settings(before), description.settings(after), {}, {})


@pytest.mark.parametrize(
    "path,value,name",
    [
        (["Name"], "/other", "the name"),
        (["Mounts", 0, "Name"], "other", "the mount at /data"),
        (["Mounts", 0, "RW"], False, "the mount at /data"),
        (["HostConfig", "PortBindings", "8086/tcp", 0, "HostIp"], "127.0.0.1", "the published port 8086/tcp"),
        (["NetworkSettings", "Networks", "n", "Aliases"], [], "the aliases on n"),
        (["NetworkSettings", "Networks", "n", "IPAMConfig"], {"IPv4Address": "10.0.0.2"}, "the network n"),
        (["Config", "MacAddress"], "02:42:00:00:00:01", "the network n"),
        (["Config", "Env"], ["A="], "the variable A"),
        (["Config", "User"], "5", "the user"),
        (["Config", "Hostname"], "mine", "the host name"),
        (["Config", "Healthcheck"], {"Test": ["CMD", "true"]}, "the health check"),
        (["HostConfig", "Memory"], 5, "the setting Memory"),
        (["HostConfig", "Future"], {"Unknown": 1}, "the setting Future"),
    ],
)
def test_each_difference_has_a_name(path, value, name):
    assert differing(RUNNING, changed(path, value)) == [name]


@pytest.mark.parametrize(
    "path,value",
    [
        (["HostConfig", "OomKillDisable"], False),
        (["HostConfig", "RestartPolicy"], {"Name": "no", "MaximumRetryCount": 0}),
        (["HostConfig", "PortBindings", "8086/tcp", 0, "HostIp"], "0.0.0.0"),
        (["NetworkSettings", "Networks", "n"], {"Aliases": ["db", "tsdb", "tsdb"], "MacAddress": "9e:00:00:00:00:02"}),
        (["Config", "Env"], ["affinity:container==" + ID, "A=1"]),
        (["Config", "Labels"], None),
        (["Config", "Hostname"], "b" * 12),
        (["Config", "AttachStdout"], True),
    ],
)
def test_another_spelling_is_no_difference(path, value):
    assert differing(RUNNING, changed(path, value)) == []


def test_clients_spell_capabilities_differently():
    old, new = [changed(["HostConfig", "CapAdd"], names) for names in (["chown", "KILL"], ["CAP_KILL", "CAP_CHOWN"])]
    assert differing(old, new) == []


def test_a_directory_is_known_by_its_real_path(tmpdir):
    tmpdir.join("link").mksymlinkto(tmpdir.mkdir("real"))
    mounts = [
        {"Type": "bind", "Source": str(tmpdir / name), "Destination": "/data/", "RW": True}
        for name in ("link", "real", "other")
    ]
    link, real, other = [changed(["Mounts"], [mount]) for mount in mounts]
    assert (differing(link, real), differing(link, other)) == ([], ["the mount at /data"])


@pytest.mark.parametrize("after,expected", [("=2", []), ("=1", []), ("=3", ["the variable V"])])
def test_a_setting_may_follow_the_image(after, expected):
    old, new = [description.image_settings({"Config": {"Env": ["V=" + value]}}) for value in "12"]
    assert description.differing(old, {"the variable V": after}, old, new) == expected


@pytest.mark.parametrize("desired", ["", "9e:00:00:00:00:01"])
def test_docker_says_whether_a_mac_address_was_given(tmpdir, desired):
    stored = {"NetworkSettings": {"Networks": {"n": {"DesiredMacAddress": desired}}}}
    tmpdir.mkdir(ID).join("config.v2.json").write(json.dumps(stored))
    assert description.fixed_mac_address(changed(["HostnamePath"], str(tmpdir / ID / "hostname")), "n") == desired


def test_what_podman_decides_at_the_start_is_no_difference():
    command = "podman run -p 8086 --secret=s,type=env,target=S --ip 10.0.0.2 influxdb"
    created = changed(["Config", "CreateCommand"], command.split())
    created["OCIRuntime"] = "runc"
    started = changed(["Config", "Env"], ["A=1", "HOME=/root", "S=***"], created)
    started["HostConfig"]["PortBindings"]["8086/tcp"][0]["HostPort"] = "40000"
    started["Config"]["Annotations"] = {"com.docker.official-images.bashbrew.arch": "amd64"}
    started["HostConfig"]["Ulimits"] = [{"Name": "RLIMIT_NOFILE", "Soft": 1, "Hard": 1}]
    assert differing(created, started) == []
    with_limit = changed(
        ["Config", "CreateCommand"], started["Config"]["CreateCommand"] + ["--ulimit", "nofile=1"], started
    )
    assert differing(created, with_limit) == ["the setting Ulimits"]
    started["Config"]["CreateCommand"][-2] = "10.0.0.3"
    assert differing(created, started) == ["the option --ip"]


def test_only_what_cannot_be_secret_is_public():
    container = changed(
        ["Config"],
        {"Env": ["A=s3"], "Labels": {"a": "s3"}, "Cmd": ["s3"], "Healthcheck": {"Test": ["s3"]}, "New": "s3"},
    )
    public = [text for name, text in description.settings(container).items() if description.is_public(name)]
    assert "the volume data" in public and "s3" not in "".join(public)
