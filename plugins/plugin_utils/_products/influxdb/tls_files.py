# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Advice for a TLS file whose mode InfluxDB refuses from 1.12.3."""

from __future__ import annotations

import posixpath
from shlex import quote

CERTIFICATE_LIMIT = 0o644
KEY_LIMIT = 0o600
"""The permission bits that influxd allows on each file."""


def mode_remedy(path: str, limit: int, user: str | None, config_path: str) -> str:
    """Return a remedy that leaves other services their access to the file."""
    if limit != KEY_LIMIT:
        return f"run chmod a-x,go-w {quote(path)}"
    copy = posixpath.join(posixpath.dirname(config_path), f"private-{posixpath.basename(path)}")
    return (
        f"run install -o {user or 'root'} -m 600 {quote(path)} {quote(copy)}, also after each renewal, and set"
        f' https-private-key = "{copy}" (other services may need the original)'
    )
