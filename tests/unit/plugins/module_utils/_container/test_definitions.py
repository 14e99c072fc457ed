# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container import (
    compose_files,
    discovery,
    images,
    mounts,
    plain,
    podman_create,
    run_options,
    surroundings,
    swap,
    unit,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._container.ownership import Ownership
from ansible_collections.dbfleet.upgrade.plugins.module_utils._container.reference import parse
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.layout import Layout

OLD, NEW, HEX = "influxdb:1.8.10", "influxdb:1.12.4", "a" * 64
IMAGE = {
    "Id": "old",
    "Config": {"Env": ["INFLUXDB_VERSION=1.8.10"], "Cmd": ["influxd"], "Entrypoint": ["/e.sh"], "Labels": {"v": "1"}},
}
DATA = {
    "Type": "volume",
    "Name": "p_data",
    "Source": "/var/lib/docker/volumes/p_data/_data",
    "Destination": "/data",
    "RW": True,
}


def container(**config):
    own = dict(IMAGE["Config"], Image=OLD, Hostname=HEX[:12], Env=["INFLUXDB_VERSION=1.8.10", "PW=a$b"])
    found = {
        "Id": HEX,
        "Name": "/db",
        "Config": dict(own, **config),
        "Mounts": [DATA],
        "State": {"Running": True, "Pid": 5},
    }
    return copy.deepcopy(dict(found, HostConfig={"NetworkMode": "bridge"}, NetworkSettings={}))


class Store(object):
    """An engine that knows objects by name."""

    def __init__(self, **objects):
        self.objects, self.calls, self.engine = objects, [], self
        self.call = self.attempt = lambda arguments, _environ=None: self.calls.append(arguments)

    def inspect(self, _kind, name):
        return self.objects.get(name, {})


@pytest.mark.parametrize(
    "text,version,is_moving",
    [
        ("influxdb", "", True),
        ("host:5000/influxdb:2.9-alpine", "", True),
        ("influxdb:2.9.1-alpine", "2.9.1", False),
        ("influxdb:prod-17", "", False),
        ("influxdb:2@sha256:" + HEX, "", False),
    ],
)
def test_references(text, version, is_moving):
    assert (str(parse(text)), parse(text).version, parse(text).is_moving) == (text, version, is_moving)


@pytest.mark.parametrize(
    "used,expected", [("registry.example/library/", "registry.example/library/"), ("someone/", "")]
)
def test_a_short_name_means_the_registry_in_use(used, expected):
    assert str(parse(NEW).spelled_like(parse(used + OLD))) == expected + NEW


@pytest.mark.parametrize(
    "text", ['image: "influxdb:@"  # was 1.8.10\r\n', "image: influxdb:${TAG:-@}", "# TAG=1.8.10\nTAG=@"]
)
def test_compose_edits_leave_comments_alone(text):
    assert set(compose_files.candidates(text.replace("@", "1.8.10"), OLD, NEW)) == {text.replace("@", "1.12.4")}


@pytest.mark.parametrize(
    "text",
    [
        "include: [none.yml, a/db.yml]",
        "include:\n  - path: ${PART}/db.yml",
        "include: ['${FILE}']",
        "include:\n- ${OTHER:-a}/db.yml # x",
    ],
)
def test_included_files_are_found(tmpdir, text):
    tmpdir.join("compose.yml").write(text + "\n# b.yml")
    tmpdir.join(".env").write("PART=a")
    expected = [str(tmpdir.ensure(name)) for name in ("compose.yml", "a/db.yml", ".env", "a/.env")]
    tmpdir.ensure("b.yml")
    assert compose_files.with_included(expected[:1], {"FILE": "a/db.yml"}) == expected


def test_variables_are_found_outside_comments_and_escapes():
    assert compose_files.variables_in("a: ${A:-${B}} $C $$D ${E?x} # $F") == set("ABCE")


def unit_of(tmpdir, text):
    tmpdir.join("db.container").write(text)
    runtime = Store()
    runtime.inspect = lambda *_arguments: {}
    runtime.server = lambda: None
    runtime.selection = {"state_dir": tmpdir.ensure_dir("stage").dirname, "program": "influxd"}
    return unit.Unit(runtime, container(), "db.service", [str(tmpdir / "db.container")], [])


@pytest.mark.parametrize(
    "text",
    [
        "Description=influxdb:1.8.10\n#Image=influxdb:1.7.0\nImage=influxdb:@\nVolume=influxdb:/data\nContainerName=influxdb\n",
        "ExecStartPre=docker pull influxdb:@\nExecStart=docker run --name influxdb -u influxdb:influxdb \\\n  'influxdb:@'\n",
        "Environment=TAG=@\nExecStart=docker run --name db influxdb:${TAG}\n",
    ],
)
def test_a_unit_changes_only_its_image(tmpdir, text):
    unit_of(tmpdir, text.replace("@", "1.8.10")).set_image(NEW)
    assert tmpdir.join("db.container").read() == text.replace("@", "1.12.4")


def test_only_the_edits_of_others_make_a_script_unknown(tmpdir, monkeypatch):
    monkeypatch.setattr(unit.procfs, "process", lambda pid: pid and unit.procfs.Process(pid, 0, 1.0, False))
    definition = unit_of(tmpdir, "docker run --name db " + OLD)
    definition.files.append(str(tmpdir.ensure("dbfleet-start.conf")))
    definition.set_image(NEW)
    assert definition._edited_since_start(container()) == []
    tmpdir.join("db.container").write(" -x", "a")
    assert definition._edited_since_start(container()) == definition.files[:1]


@pytest.mark.parametrize(
    "text", ["\nImage=db.image", "\nImage=influxdb:1.8.10\nExecStartPre=podman run influxdb:1.7.0"]
)
def test_a_unit_without_one_clear_image_is_refused(tmpdir, text):
    with pytest.raises(FleetError, match="write only"):
        unit_of(tmpdir, text).edits(NEW)


def test_a_successor_gets_none_of_the_old_defaults():
    own = plain.own_config(container(), IMAGE)
    assert {key: value for key, value in own.items() if value} == {"Image": OLD, "Env": ["PW=a$b"]}
    assert plain.own_config(container(Entrypoint=["tini"]), IMAGE)["Cmd"] == ["influxd"]


def test_a_rollback_keeps_a_setting_that_is_the_new_default():
    mine, image = container(User="influxdb"), {"Config": dict(IMAGE["Config"], User="influxdb")}
    assert plain.differences(mine, IMAGE, mine, image) == plain.differences(container(), IMAGE, mine, image) == []
    assert plain.own_config(mine, image, plain.own_names(mine, IMAGE))["User"] == "influxdb"


def test_what_a_successor_lacks_is_named():
    other = dict(
        container(Env=IMAGE["Config"]["Env"]), Mounts=[dict(DATA, Name="empty")], HostConfig={"NetworkMode": "host"}
    )
    assert plain.differences(container(), IMAGE, other, IMAGE) == [
        "the mount at /data",
        "the network mode",
        "the variable PW",
    ]


USAGE = """
  -d, --detach   x
  -t, --tty   x
      --read-only   x
  -e, --env stringArray   x
  -v, --volume stringArray   x
      --name string   x
"""


def test_podman_gets_no_secret_on_its_command_line():
    recorded = "podman container run -dte PW=a$b --name influxdb --read-only=True --env-file=gone -v./d:/data:Z -v /x influxdb -e x"
    model = container(CreateCommand=recorded.split())
    model["Mounts"] = [{"Source": "/srv/d", "Destination": "/data"}, {"Name": HEX, "Source": "/v", "Destination": "/x"}]
    engine, calls = Store(), []
    engine.call = lambda arguments, environ=None: calls.append((" ".join(arguments), environ)) or USAGE
    podman_create.create(engine, podman_create.command_like(engine, model, plain.own_config(model, IMAGE), "next", NEW))
    expected = (
        "create --name next --tty --read-only=True --volume /srv/d:/data:Z --env PW --volume={0}:/x {1} -e x".format(
            HEX, NEW
        )
    )
    assert calls[-1] == (expected, {"PW": "a$b"})


def test_an_unknown_short_option_is_refused():
    with pytest.raises(FleetError, match="option -Y"):
        run_options.parse(["docker", "run", "-dY", OLD], USAGE)


@pytest.mark.parametrize(
    "name,options,source,problem",
    [
        ("v", {}, DATA["Source"], ""),
        (HEX, {}, DATA["Source"], "the anon"),
        ("v", {"type": "nfs"}, DATA["Source"], "the nfs "),
        ("v", {"type": "none", "o": "bind", "device": "/share/d"}, "/share/d", "a mount "),
    ],
)
def test_mounts_that_do_not_last(monkeypatch, name, options, source, problem):
    monkeypatch.setattr(mounts.procfs, "mounts", lambda: {"/": "ext4", "/share": "cifs"})
    found = mounts.describe(Store(**{name: {"Options": options}}), dict(container(), Mounts=[dict(DATA, Name=name)]))[0]
    assert (found["source"], found["problem"][:8]) == (os.path.realpath(source), problem) and "volumes" not in found[
        "outside"
    ]


@pytest.mark.parametrize(
    "labels,args,count",
    [({}, [], 1), ({}, ["--label-enable"], 0), ({surroundings.WATCHTOWER + "enable": "false"}, [], 0)],
)
def test_watchtower_counts_unless_it_skips_the_container(labels, args, count):
    assert (
        len(surroundings.updaters(container(Labels=labels), [dict(container(Image="a/watchtower"), Args=args)]))
        == count
    )


@pytest.mark.parametrize(
    "group,user,words", [("kubepods.slice", "own", "Kubernetes"), ("user.slice", "other", "rootless")]
)
def test_other_systems_are_refused_by_name(monkeypatch, group, user, words):
    monkeypatch.setattr(discovery, "_engines", lambda *_arguments: [])
    monkeypatch.setattr(discovery, "pids_named", lambda _program: [5])
    monkeypatch.setattr(discovery, "_is_contained_server", lambda *_arguments: True)
    monkeypatch.setattr(discovery, "namespace", lambda pid, _kind="": "own" if pid == "self" else user)
    monkeypatch.setattr(discovery.procfs, "units", lambda _pid: [group])
    with pytest.raises(FleetError, match=words):
        discovery.find(None, ["influxd"], "/none")


@pytest.mark.skipif(os.geteuid(), reason="needs root")
def test_owners_return_also_after_a_repeated_change(tmpdir):
    data, outside = tmpdir.mkdir("mount").mkdir("data"), tmpdir.ensure("outside")
    data.join("link").mksymlinkto(outside)
    data.ensure("odd").chown(7, 8)
    ownership = Ownership(Layout([{"source": data.dirname}]), [str(data)], str(tmpdir / "owners.json"))
    for name in ("first", "later"):
        data.ensure(name)
        ownership.give([0, 0], [1500, 1500])
    assert [one.stat().uid for one in (data, data / "odd", data / "later", outside)] == [1500, 1500, 1500, 0]
    ownership.give_back()
    assert [one.stat().uid for one in (data, data / "odd", data / "later", data.dirpath())] == [0, 7, 0, 0]


@pytest.mark.parametrize(
    "name,text",
    [
        ("container.json", '{"name": "other", "program": "influxd", "engine": "docker", "mounts": []}'),
        ("stage/a.deb.json", '{"name": "influxdb2", "source": "file"}'),
    ],
)
def test_the_state_of_another_server_is_refused(monkeypatch, tmpdir, name, text):
    engine = Store()
    engine.name, engine.containers = "docker", lambda: [dict(container(), State={"Running": False})]
    monkeypatch.setattr(discovery, "_engines", lambda *_arguments: [engine])
    assert discovery.find("db", ["influxd"], str(tmpdir))[2] == "influxd"
    tmpdir.ensure("stage/a.deb")
    tmpdir.join(name).write(text)
    with pytest.raises(FleetError, match="its own fleet_state_dir"):
        discovery.find("db", ["influxd"], str(tmpdir))


def test_a_swap_without_the_old_image_is_refused():
    with pytest.raises(FleetError, match="without its old image"):
        swap.adapted(Store(), {"rollback_package": None})


def test_the_running_image_needs_space_until_it_is_saved(tmpdir):
    selection = {"state_dir": str(tmpdir), "package": "influxdb"}
    tmpdir.ensure("stage/influxdb_1.7.11.image.tar")
    assert [images.unsaved_bytes(selection, {"Size": 300}, version) for version in ("1.8.10", "1.7.11")] == [300, 0]
