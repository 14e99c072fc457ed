# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Headless Chromium, driven over the WebDriver protocol."""

from __future__ import annotations

import os
import re
import subprocess
from contextlib import contextmanager

import requests

ARGUMENTS = [
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-dev-shm-usage",
    "--host-resolver-rules=MAP * ~NOTFOUND",
    "--no-proxy-server",
    "--window-size=1200,900",
]
BLOCKED = 2


def request(method, url, body=None):
    with requests.Session() as session:
        session.trust_env = False
        response = session.request(method, url, json=body, timeout=300)
    assert response.ok, response.text
    return response.json()["value"]


class Browser:
    def __init__(self, url):
        self.url = url

    def post(self, path, **body):
        return request("POST", f"{self.url}/{path}", body)

    def element(self, selector):
        [identifier] = self.post("element", using="css selector", value=selector).values()
        return f"element/{identifier}"

    def click(self, selector):
        self.post(f"{self.element(selector)}/click")

    def type(self, selector, text):
        self.post(f"{self.element(selector)}/value", text=text)

    def evaluate(self, expression, *arguments):
        return self.post("execute/sync", script=f"return {expression}", args=arguments)

    def visible(self, selector):
        """Return the texts of the matching elements that are shown."""
        expression = (
            "[...document.querySelectorAll(arguments[0])].filter(e => e.checkVisibility()).map(e => e.textContent)"
        )
        return self.evaluate(expression, selector)


def port_of(driver):
    for line in driver.stdout:
        if started := re.search(r"successfully on port (\d+)", line):
            return started[1]
    raise AssertionError("chromedriver did not start")


@contextmanager
def chromium(has_scripts=True):
    options = {"args": list(ARGUMENTS)}
    if os.geteuid() == 0:
        options["args"].append("--no-sandbox")
    if not has_scripts:
        options["prefs"] = {"profile.managed_default_content_settings.javascript": BLOCKED}
    with subprocess.Popen(["chromedriver", "--port=0"], stdout=subprocess.PIPE, text=True) as driver:
        try:
            url = f"http://127.0.0.1:{port_of(driver)}/session"
            session = request("POST", url, {"capabilities": {"alwaysMatch": {"goog:chromeOptions": options}}})
            browser = Browser(f"{url}/{session['sessionId']}")
            try:
                yield browser
            finally:
                request("DELETE", browser.url)
        finally:
            driver.terminate()
