# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Differences between the simulated versions."""

from __future__ import absolute_import, division, print_function, unicode_literals

__metaclass__ = type

COMMITS = {"0.7.3": "216a3eb21d", "0.8.3": "fbf9a47405", "0.8.8": "afde71eb17"}


class Release:
    """The features of one version."""

    def __init__(self, version):
        # type: (str) -> None
        if version not in COMMITS:
            raise ValueError("there is no %s, only %s" % (version, ", ".join(sorted(COMMITS))))
        self.version = version
        self._number = tuple(int(part) for part in version.split("."))

    @property
    def banner(self):
        # type: () -> str
        """The version string in the binary's output and in every response."""
        return "InfluxDB v%s (git: %s) (leveldb: 1.15)" % (self.version, COMMITS[self.version])

    @property
    def has_spaces(self):
        # type: () -> bool
        """Whether shards belong to shard spaces of databases, in shard_db_v2; before, all databases shared all shards."""
        return self._number >= (0, 8)

    @property
    def migrates(self):
        # type: () -> bool
        """Whether there is POST /cluster/migrate_data."""
        return (0, 8) <= self._number < (0, 8, 4)

    @property
    def lists_queries(self):
        # type: () -> bool
        """Whether /db/NAME/continuous_queries exists. The statement exists in all versions."""
        return self._number < (0, 8, 4)

    @property
    def shows_states(self):
        # type: () -> bool
        """Whether /cluster/servers reports each server's state."""
        return (0, 8) <= self._number < (0, 8, 6)

    @property
    def refuses_without_shards(self):
        # type: () -> bool
        """Whether a query for times without a shard is an error."""
        return self.migrates

    def unknown_series(self, series):
        # type: (str) -> str
        """The error for a query on an unknown series, from 0.8 on."""
        return "Couldn't look up columns" if self._number < (0, 8, 4) else "Couldn't find series: %s" % series
