# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What node_info reports of a server in a container."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _node_info
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import restart

OPTIONS = {"package": "influxdb", "program": "influxd", "environment_prefix": "INFLUXDB_", "survey": False}


class Container(object):
    def __init__(self, variables=None, args=(), pids=(7, 8)):
        self.variables, self.args, self.pids = variables or {}, list(args), pids
        self.layout = self
        self.selection = {"package": "influxdb", "version": "1.8.10", "enabled": True, "files": ["/compose.yml"]}
        self.selection["updaters"] = [["Watchtower", "a label"]]

    def host_path(self, path):
        return "/volume" + path

    def processes(self, _program):
        return [{"pid": pid, "started": 100} for pid in self.pids]

    def service(self, _name):
        return {"active": True}

    def next_variables(self, *_arguments):
        return self.variables

    def invocation(self):
        return {"args": self.args}


def product(monkeypatch, container, **names):
    monkeypatch.setattr(_node_info, "runtime", lambda: container)
    monkeypatch.setattr(restart, "is_newer", lambda _path, _started: True)
    return _node_info._describe_product(dict(OPTIONS, **names), OPTIONS, "systemd", None, "")


def test_the_image_is_the_package_and_the_first_process_is_the_service(monkeypatch):
    described = product(monkeypatch, Container({"INFLUXDB_DATA_DIR": "/data", "PATH": "/bin"}))
    assert described["package"]["installed"]
    assert described["processes"] == [{"pid": 7, "started": 100, "service": True, "unit": None}]
    assert described["service"]["unit_files"] == ["/compose.yml"]
    assert described["environment"] == {"INFLUXDB_DATA_DIR": "/data"}
    assert described["managed_by"] == {"found": [{"kind": "images", "name": "Watchtower", "source": "a label"}]}
    assert not product(monkeypatch, Container(), package="influxdb2")["package"]["installed"]


@pytest.mark.parametrize(
    "container,paths",
    [
        (Container(), ["/volume/etc/influxdb/influxdb.conf"]),
        (Container({"INFLUXDB_CONFIG_PATH": "/a.conf"}, ["-config", "/b.conf"]), ["/volume/a.conf", "/volume/b.conf"]),
        (Container(pids=()), []),
    ],
)
def test_a_configuration_that_was_edited_since_the_start_is_named(monkeypatch, container, paths):
    differs = product(monkeypatch, container)["service"]["restart"]["differs"]
    assert differs == [restart.EDITED.format(path) for path in paths]
