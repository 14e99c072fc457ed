# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Masks whatever can be a secret in a URL: a password, a token in place of a login, and the query."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .._errors import MASK

URL = re.compile(r"://\S+")
"""A password may have quotes, so only a blank ends a URL."""


def masked_url(url):
    # type: (str) -> str
    scheme, separator, rest = url.partition("://")
    address, _question_mark, query = rest.partition("?")
    if "@" in query:  # a password with a question mark, or a query with an at sign
        return scheme + separator + MASK
    login, _at_sign, masked = address.rpartition("@")
    user, _colon, password = login.partition(":")
    if password:
        masked = user + ":" + MASK + "@" + masked
    elif login:
        masked = MASK + "@" + masked
    if query:
        masked += "?" + MASK
    return scheme + separator + masked


def mask_urls(text):
    # type: (str) -> str
    """Mask every URL in a text, such as a line of a server's log."""
    return URL.sub(lambda match: masked_url(match.group()), text)
