# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Real binaries read a carried size as the number of bytes that it was."""

import os
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.account import Account
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server import settings as v1
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import settings as v2
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2.translation import COUNTERPARTS, translate
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb import units
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.config_file import label
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2 import conversion
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import TomlEditor
from dbfleet_lab.loopback.influxd2 import VARIABLE

ACCOUNT = Account(os.geteuid(), os.getegid(), [])
SIZES = [*units.ENGINE_SIZES, *units.OTHER_SIZES]
THREE_GIB = str(3 << 30)


def binary(version):
    path = Path(os.environ.get(VARIABLE, ""), version, "influxd")
    if not path.exists():
        pytest.skip("needs real servers in DBFLEET_BINARIES")
    return str(path)


@pytest.mark.parametrize("size", ["3g", "3.0 GiB"])
@pytest.mark.parametrize("version", ["0.11.1", "1.4.3", "1.8.10", "1.12.4"])
def test_an_earlier_version_reads_the_sizes_of_a_later_one(tmp_path, version, size):
    editor = TomlEditor("[[udp]]\n")
    for section, key in SIZES:
        if section != "collectd":  # whose kind of table depends on the version
            editor.put(section, key, f'"{size}"')
    editor.put("http", "enqueued-write-timeout", '"45s"')
    config = tmp_path / "influxdb.conf"
    config.write_text(units.readable_by(version, str(editor)))
    read = v1.read(binary(version), str(config), v1.DIRECTORIES, ACCOUNT)["settings"]
    assert {read[label(place)] for place in SIZES if label(place) in read} == {THREE_GIB}


@pytest.mark.parametrize("version", ["2.7.12", "2.9.1"])
def test_2x_reads_the_sizes_that_1_13_prints(tmp_path, version):
    printed = {label(place): "3g" for place in SIZES if label(place) in COUNTERPARTS}
    translated = translate({"[http] bind-address": "127.0.0.1:8086", **printed}, {})
    config = tmp_path / "config.toml"
    config.write_text(conversion.files(translated, {})[conversion.CONFIG_PATH])
    read = v2.read(binary(version), {v2.CONFIG_PATH: str(config), "PWD": "/"}, ACCOUNT)
    assert {read[COUNTERPARTS[name]] for name in printed} == {THREE_GIB}
