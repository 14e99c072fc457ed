# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which version wrote the data that a server of 2.x does not serve."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import guard
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion.last_writer import last_writer
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores


def test_the_data_of_1_x_is_found_through_its_configuration_unless_it_was_converted(tmpdir):
    arguments = {"reason": "empty"}, str(tmpdir / "influxd.bolt"), str(tmpdir)
    tmpdir.join("etc/influxdb/influxdb.conf").write('[data]\n  dir = "{0}/ssd" # fast\n'.format(tmpdir), ensure=True)
    meta = tmpdir.ensure("var/lib/influxdb/meta/meta.db").dirpath()
    assert last_writer(*arguments) is None
    assert last_writer({"version": "1.8.10"}, *arguments[1:]) == ["1.x", "its directories"]
    tmpdir.ensure("ssd/.db/autogen/1/1.tsm")
    assert last_writer(*arguments) == ["1.x", str(tmpdir / "ssd")]
    meta.join("node.json").write("{}")
    guard.place(str(meta))
    assert last_writer(*arguments) is None
    guard.remove(str(meta))
    assert meta.join("node.json").read() == "{}"


def test_a_migration_counts_until_it_is_undone(tmpdir):
    bolt = tmpdir / "influxd.bolt"
    stores.real("2.7.12", tmpdir / "influxd.bolt.pre-v2.9.1-upgrade.backup")
    stores.real("2.9.1", bolt)
    assert last_writer({}, str(bolt)) == ["2.9.1", str(tmpdir)]
    assert last_writer({"version": "2.8.0"}, str(bolt)) is None
    stores.real("2.7.12", bolt)
    assert last_writer({}, str(bolt)) is None
