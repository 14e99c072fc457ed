# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a node without peers admits clients after its start."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node import admission
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError


class Node(object):
    """The client, the baseline and the journal in one."""

    def __init__(self, losses):
        self.losses = losses
        self.flags = []
        self.is_down = None

    def up(self):
        return {"status": "maintenance_mode"}

    def set_config(self, _node, _section, _key, value, persist):
        assert not persist
        self.flags.append(value)

    def recorded(self):
        return self.losses is not None

    def probe(self, with_views):
        return list(self.losses)

    def keep(self):
        pass

    def went_down(self):
        self.is_down = True

    def came_up(self):
        self.is_down = False

    def note(self, _text):
        pass


@pytest.mark.parametrize(
    ("is_upgrade", "losses", "comparisons", "flags", "is_admitted"),
    [
        (True, [], [[], []], ["nolb", "false"], True),
        (True, None, [], [], False),
        (True, ["a shard is missing"], [[]], [], False),
        (True, [], [["service-changed"]], [], False),
        (False, [], [["service-changed"], ["service-changed"]], ["nolb", "nolb"], True),
        (False, [], [["any-other"]], [], False),
        (True, [], [[], ["jobs-stopped"]], ["nolb", "nolb"], True),
        (True, [], [[], ["jobs-stopped", "any-other"]], ["nolb", "true"], False),
        (True, [], [[], FleetError("no response")], ["nolb", "true"], False),
    ],
)
def test_admission(monkeypatch, is_upgrade, losses, comparisons, flags, is_admitted):
    node = Node(losses)
    remaining = list(comparisons)

    def compare(_observer, _params, check_mode):
        outcome = remaining.pop(0)
        if isinstance(outcome, FleetError):
            raise outcome
        return {"findings": [{"id": finding_id} for finding_id in outcome]}

    monkeypatch.setattr(admission, "connect_locally", lambda _params: node)
    monkeypatch.setattr(admission, "Baseline", lambda _client, _params: node)
    monkeypatch.setattr(admission.service, "compare", compare)
    hooks = admission.Admission({"baseline": {"name": None}, "service": {"accept": []}, "password": "x"})
    assert hooks.admit_clients(node, is_upgrade) is is_admitted
    assert node.flags == flags
    assert node.is_down is not is_admitted
    assert not remaining
