# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a server's configuration files and metadata, for a comparison before and after a restore."""

from __future__ import annotations

from contextlib import closing

from dbfleet_lab.clients import influxdb2_api


def configuration(one, directory):
    listing = f"find {directory} -type f -printf '%u %g %m ' -exec sha256sum {{}} ';' | sort"
    return {node: one.sh(node, listing).splitlines() for node in one.hosts}


def influx_metadata(one):
    with closing(one.client()) as client:
        if influxdb2_api.is_v2(client):
            return influxdb2_api.metadata(client)
        answers = [client.query(f"SHOW {kind}") for kind in ("USERS", "CONTINUOUS QUERIES", "SUBSCRIPTIONS")]
    # A new server creates _internal after ten seconds.
    return [series for answer in answers for series in answer if series.get("name") != "_internal"]
