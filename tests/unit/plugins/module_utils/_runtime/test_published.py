# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import published


class Podman:
    name = "podman"

    def attempt(self, _arguments):
        return Result(0, "[podman pod create -p 40003:8086]", "")


@pytest.mark.parametrize(
    "host_port, is_chosen",
    [(8086, False), (40001, False), (40011, False), (40002, False), (40003, False), (40004, True)],
)
def test_podman_chose_an_ephemeral_port_that_nothing_names(tmpdir, host_port, is_chosen):
    tmpdir.join("compose.yml").write('ports: ["40002:8086"]')
    owner = {
        "Pod": "pod",
        "Config": {"CreateCommand": ["run", "-p40001:8086", "-p", "40010-40012:8085-8087"]},
        "NetworkSettings": {"Ports": {"8086/tcp": [{"HostIp": "", "HostPort": str(host_port)}], "8088/tcp": None}},
    }
    bindings = published.bindings(Podman(), owner, [str(tmpdir.join("compose.yml"))])
    assert bindings == [published.Binding("8086/tcp", "0.0.0.0", host_port, is_chosen)]
