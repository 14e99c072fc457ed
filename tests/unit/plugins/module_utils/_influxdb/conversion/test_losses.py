# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import losses
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.conversion import servers
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores


@pytest.mark.parametrize(
    "bucket,edit,named",
    [
        (store.PASSWORDS, lambda value: b"other", "The password of user"),
        (store.V1_PASSWORDS, lambda value: b"other", 'The login of user "root"'),
        (store.V1_USERS, lambda value: value.replace(b'"write"', b'"read"'), 'The login of user "jürgen"'),
        (store.USERS, lambda value: value.replace(b'"active"', b'"inactive"'), "The account of user"),
        (store.MEMBERSHIPS, lambda value: value.replace(b'"owner"', b'"member"'), "The account of user"),
        (store.DEFAULT_MAPPINGS, lambda value: b"a000000000000000", 'The default policy of database "süd"'),
        (store.BUCKETS, lambda value: value.replace(b"{", b'{"description":"new",'), 'Bucket "süd/autogen"'),
    ],
)
def test_also_an_automatic_rollback_names_each_edit_that_it_undoes(monkeypatch, tmpdir, bucket, edit, named):
    servers.simulate(monkeypatch, tmpdir)
    server = servers.Server(tmpdir).convert()
    found = store.Store(server.new["bolt"], whole=True)
    found.root[bucket].update({key: edit(value) for key, value in found.root[bucket].items()})
    found.write(found.path, stores.OWNER)
    lost = losses.of_rollback(server.conversion().record, server.new, str(server.backup), False)["lost"]
    assert [name for name in lost if name.startswith(named)]
    server.undo()
    assert lost[0] in server.notes[0]
