# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A simulated engine and container. No command reaches Docker or Podman."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import json

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.container import Container
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.engine import Engine

ID = "a" * 64
OLD, NEW = "influxdb:1.8.10", "influxdb:1.12.4"
NO_PID = 1 << 23
"""Above the kernel's highest process id."""
SERVER = procfs.Process(NO_PID, 1, 1.0, False)
FAILURE = Result(1, "", "it broke\n")


class Fake(object):
    def __init__(self, **attributes):
        vars(self).update(attributes)


def printing(text):
    return Result(0, text, "")


def image(id_, version, **config):
    config.setdefault("Env", ["INFLUXDB_VERSION=" + version])
    return {"Id": id_, "Config": config, "RootFS": {"Layers": [id_]}, "Size": 1}


def description(name="db", host_config=None, **config):
    """Return what inspect prints for a running container of the old image."""
    return {
        "Id": ID,
        "Name": "/" + name,
        "Image": "old",
        "Config": dict({"Image": OLD, "Env": ["INFLUXDB_VERSION=1.8.10"], "Labels": {}}, **config),
        "HostConfig": dict({"NetworkMode": "host"}, **(host_config or {})),
        "Mounts": [],
        "NetworkSettings": {},
        "State": {"Running": True, "Pid": NO_PID},
    }


def mount(source, target, is_writable=True, problem=""):
    return {"source": str(source), "target": target, "is_writable": is_writable, "problem": problem}


class SimulatedEngine(Engine):
    """objects: what inspect finds, by name. replies: a Result, or a function of the arguments, by a command's start.

    commands has all that were sent but inspect, and scripts their inputs.
    """

    def __init__(self, name="docker"):
        super(SimulatedEngine, self).__init__(name)
        self.environ = {"HOME": "/root"}
        old, new = image("old", "1.8.10"), image("new", "1.12.4")
        self.objects = {"old": old, OLD: old, "new": new, NEW: new}
        self.replies = {}
        self.commands = []
        self.scripts = []

    def attempt(self, arguments, environ=None, data=None):
        if arguments[1:3] == ["inspect", "--"]:
            if arguments[3] not in self.objects:
                return Result(1, "", "no such object")
            return printing(json.dumps([self.objects[arguments[3]]]))
        command = " ".join(arguments)
        self.commands.append(command)
        if data:
            self.scripts.append(data)
        for start, reply in self.replies.items():
            if command.startswith(start):
                return reply(arguments) if callable(reply) else reply
        if arguments[0] == "rm":
            self.objects.pop(arguments[-1], None)
        return printing("")

    def command(self, arguments):
        return ["ENGINE"] + arguments

    def socket(self):
        return "unix:///nonexistent"


class SimulatedContainer(Container):
    """The container db, with its view and its state directory in tmpdir. Set process to None to stop its server."""

    def __init__(self, tmpdir, engine="docker", described=None, **selection):
        defaults = {"name": "db", "engine": engine, "program": "influxd", "package": "influxdb", "unit": ""}
        defaults.update(bound=None, mounts=[], root=str(tmpdir.ensure_dir("view")), state_dir=str(tmpdir))
        super(SimulatedContainer, self).__init__(dict(defaults, **selection))
        tmpdir.ensure_dir("stage")
        self.engine = SimulatedEngine(engine)
        self.engine.objects["db"] = described or description()
        self.process = SERVER
        self.started_as = {"environ": {"PATH": "/bin"}, "args": ["influxd"], "account": [0, 0]}

    def server(self):
        return self.process

    def invocation(self):
        return copy.deepcopy(self.started_as)
