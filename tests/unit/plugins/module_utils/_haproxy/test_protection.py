# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._haproxy import protection
from ansible_collections.dbfleet.upgrade.plugins.module_utils._haproxy.unloaded import sections_of

DEFAULTS = "defaults\n mode http\n stats uri /stats\n stats auth ops:old\n"


def test_tls_is_known_except_where_it_may_pass_through():
    text = DEFAULTS + (
        "frontend a\n bind :80\n bind :443 ssl crt /a.pem\n bind 10.0.0.1:444 ssl crt /a.pem\n bind 10.0.0.2:444\n"
        "frontend b\n mode tcp\n bind :6984\n bind :6985 ssl crt /a.pem\n"
    )
    assert protection.uses_tls(sections_of(text)) == {80: False, 443: True, 444: False, 6985: True}


@pytest.mark.parametrize(
    ("text", "page"),
    [
        (DEFAULTS + "listen a\n bind :80", (["ops:old"], False)),
        (DEFAULTS + "listen a\n bind :80\n stats uri /stats", ([], False)),
        (DEFAULTS + "listen a\n bind :80\n stats uri /stats\n stats http-request auth unless ops", ([], True)),
        (DEFAULTS + "listen a\n bind :81", None),
        (DEFAULTS + "listen a\n bind :80\n stats uri /other", None),
        ("frontend a\n bind :80\n default_backend b\nbackend b\n stats uri /stats\n stats auth a:b", (["a:b"], False)),
        ("defaults open\n stats uri /stats\n" + DEFAULTS + "listen a from open\n bind :80", ([], False)),
    ],
)
def test_the_protection_of_the_statistics_page(text, page):
    assert protection.statistics_page(sections_of(text), 80, "/stats;csv") == page


@pytest.mark.parametrize(
    ("logins", "is_refused"), [(["ops:new"], True), (["ops:new", "ops:old"], False), (["ops:$PW"], False), ([], False)]
)
def test_a_login_counts_as_refused_only_if_the_text_shows_it(logins, is_refused):
    assert protection.refuses(protection.StatisticsPage(logins, False), "ops", "old") is is_refused
