# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe import shared_secret
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule


def differences(monkeypatch, secret, error):
    monkeypatch.setattr(shared_secret, "_error_for", lambda *_arguments: '{{"error":"{0}"}}'.format(error))
    return shared_secret.differences(None, {shared_secret.SETTING: secret}, 1)


@pytest.mark.parametrize(
    ("secret", "error", "differs"),
    [
        ("hush", "token expiration required", False),
        ("hush", "signature is invalid", True),
        ("hush", "bearer auth disabled", True),
        ("hush", "bearer auth disabld", True),
        ("", "bearer auth disabled", False),
        ("", "signature is invalid", True),
    ],
)
def test_the_error_shows_whether_the_server_has_the_secret(monkeypatch, secret, error, differs):
    texts = [rule.describe(difference) for difference in differences(monkeypatch, secret, error)]
    assert bool(texts) is differs
    assert "hush" not in "".join(texts)


def test_another_error_is_no_pass(monkeypatch):
    with pytest.raises(FleetError, match="does not show"):
        differences(monkeypatch, "hush", "create admin user first")
