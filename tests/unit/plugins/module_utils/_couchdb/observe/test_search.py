# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import search
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule


@pytest.mark.parametrize(("feature", "is_in_rpm"), [("nouveau", True), ("search", False)])
def test_only_nouveau_restarts_with_the_rpm(feature, is_in_rpm):
    (finding,) = search.findings({"index": {"feature": feature}}, {"index": rule.RUNS})
    assert ("rpm" in finding["message"]) is is_in_rpm
    assert bool(search.start_seconds({"features": {search.FEATURE.format(feature): rule.RUNS}})) is is_in_rpm
