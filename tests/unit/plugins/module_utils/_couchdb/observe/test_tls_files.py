# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The prediction of the TLS port, where the server's process has an unexpected name."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe.observer import CouchdbObserver
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError


class WithoutProcess(CouchdbObserver):
    def __init__(self):
        self.processes = []
        self.params = {"program": "beam.smp"}


def test_without_tls_no_process_is_needed():
    assert WithoutProcess()._next_tls_failures({}) == {}


def test_with_tls_a_missing_process_is_an_error():
    with pytest.raises(FleetError, match=r"no process beam\.smp was found"):
        WithoutProcess()._next_tls_failures({("ssl", "enable"): "true", ("ssl", "port"): "6984"})
