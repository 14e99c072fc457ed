# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import console

PLUGINS = Path(console.__file__).parents[2]


@pytest.mark.parametrize(
    ("callback", "streams"),
    [
        ("default", ("plan\n", "")),
        ("awx_display", ("plan\n", "")),
        ("ansible.posix.json", ("", "plan\n")),
        ("jsonl", ("", "plan\n")),
    ],
)
def test_standard_output_is_left_to_a_json_callback(monkeypatch, capsys, callback, streams):
    monkeypatch.setattr(console.C, "DEFAULT_STDOUT_CALLBACK", callback)
    console.show("plan")
    assert tuple(capsys.readouterr()) == streams


def test_nothing_else_prints():
    sources = [*PLUGINS.glob("action/*.py"), *PLUGINS.glob("plugin_utils/**/*.py")]
    assert [path.name for path in sources if ".display(" in path.read_text("utf-8")] == ["console.py"]
