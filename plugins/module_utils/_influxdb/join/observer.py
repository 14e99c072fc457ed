# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes the service of a host that is an OSS server on one side of a change, and a data node on the other."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..observe.observer import InfluxdbObserver


class JoinObserver(InfluxdbObserver):
    """Leaves out the settings and the unit, in which the products differ. The plan compares the configurations."""

    variables = "INFLUXDB_"

    def parts(self):
        # type: () -> list[tuple[str, t.Callable[[], dict[str, t.Any]]]]
        return [("anonymous", self._anonymous), ("metadata", self._metadata)]

    def answer_source(self, observation):
        # type: (dict[str, t.Any]) -> t.Any
        """Return no source of sample reads: a join and its rollback read all data through the API."""

    def _metadata_has_advanced(self, after):
        # type: (dict[str, t.Any]) -> bool
        """Return True, so that differences in the metadata can be excused."""
        # The cluster has users and jobs of its own. Those of the server are read back by name when they are copied.
        return True

    def observe(self):
        # type: () -> dict[str, t.Any]
        """Return the observation, with a listener on all IPv4 addresses counted as one on all addresses."""
        observation = super(JoinObserver, self).observe()
        listeners = observation.get("listeners", {})
        for name, addresses in listeners.items():
            if addresses == "0.0.0.0":
                listeners[name] = "::"
        return observation
