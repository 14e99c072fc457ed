# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats counts for messages."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type


def plural(number, noun, nouns=None):
    # type: (int, str, str | None) -> str
    """Return "1 shard" or "2 shards". Pass ``nouns`` for an irregular plural."""
    if number == 1:
        return u"{0} {1}".format(number, noun)
    return u"{0} {1}".format(number, nouns or noun + u"s")
