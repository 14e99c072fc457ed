# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""report.html in a real browser."""

from __future__ import annotations

import shutil

import pytest
from browser import chromium

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.html import page
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._report.fleets import fleet, name_of

pytestmark = [
    pytest.mark.extra,
    pytest.mark.skipif(not shutil.which("chromedriver"), reason="needs Chromium and chromedriver"),
]

NAMES = "th[data-name], li[data-name] b"
BACKSPACE = "\ue003"


@pytest.fixture(scope="module")
def pages(tmp_path_factory):
    urls = {}
    for count in (3, 1000):
        path = tmp_path_factory.mktemp("report") / "report.html"
        path.write_text(page(build(**fleet(count, 10, {1: "relapsed"}))), encoding="utf-8")
        urls[count] = path.as_uri()
    return urls


def test_the_filter(pages):
    with chromium() as browser:
        for count, url in pages.items():
            browser.post("url", url=url)
            browser.type("#filter-name", "X-0002")
            assert browser.visible(NAMES) == [name_of(2)]
            assert browser.visible("#filter-count") == [f"1 of {count} nodes"]

            browser.click("option[value=relapsed]")
            assert browser.visible(NAMES) == []
            browser.type("#filter-name", BACKSPACE * 6)
            assert browser.visible(NAMES) == browser.visible("details.node > summary b") == [name_of(1)]

            browser.click("option[value=done]")
            assert len(browser.visible(NAMES)) == count - 1
            assert browser.post("se/log", type="browser") == []


def test_the_page_reads_without_scripts(pages):
    with chromium(has_scripts=False) as browser:
        browser.post("url", url=pages[1000])
        assert browser.visible("#filter") == []
        assert browser.visible(NAMES) == [name_of(1)]
        assert len(browser.visible(".wide .wave-bar")) == 100
        assert browser.evaluate("document.body.scrollHeight") < 5000
        browser.click(".members summary")
        assert len(browser.visible(NAMES)) == 1000

        browser.post("window/rect", width=500, height=900)
        assert browser.evaluate("document.documentElement.scrollWidth <= innerWidth")
