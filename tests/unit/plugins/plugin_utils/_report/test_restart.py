# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the report says of the playbook restart."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.html import page
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.markdown import markdown
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._report import test_model as model

PLAN = model.plan(model.row("a"), direction="restart")


def restart_phase(status="ok"):
    return {"phase": "restart", "started": 0.0, "ended": 1.0, "status": status}


@pytest.mark.parametrize(
    ("status", "phase", "opening"),
    [("ok", "while_stopped", "a was restarted; a failed"), ("failed", "restart", "No restart was completed; a failed")],
)
def test_the_verdict_says_whether_a_failed_node_was_restarted(status, phase, opening):
    result = {"name": "a", "outcome": {"status": "failed", "phase": phase}, "timeline": [restart_phase(status)]}
    assert build(model.RUN, PLAN, [result])["verdict"].startswith(opening)


@pytest.mark.parametrize(("render", "heading"), [(page, "Restart: 16 s of"), (markdown, "Restart, 16 s of")])
def test_a_restart_is_no_version_swap(render, heading):
    swap = {"downtime": 16.0, "steps": [{"name": "stop", "status": "ok", "started": 0.0, "seconds": 0.5}]}
    result = model.done("a", swap=swap, timeline=[restart_phase(), *model.VERIFIED])
    assert heading in render(build(model.RUN, PLAN, [result]))
