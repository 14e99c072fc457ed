# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import earlier, files


def test_the_latest_reports_stay_and_other_files_are_left_alone(tmp_path, monkeypatch):
    monkeypatch.setattr(earlier, "KEPT", 2)
    directory = tmp_path / "earlier"
    directory.mkdir()
    (directory / "0-notes.json").touch()
    ids = [f"2030010{day}T020000Z-{9 - day}" for day in (1, 2, 3)]
    for run_id in ids:
        (tmp_path / "report.json").write_text(json.dumps({"run": {"id": run_id}}))
        (tmp_path / "report.html").write_text(run_id)
        earlier.keep(tmp_path)
    assert sorted(path.read_text() for path in directory.glob("*.html")) == ids[1:]
    assert sorted(path.stem for path in directory.glob("*.json")) == ["0-notes", *ids[1:]]


@pytest.mark.parametrize("text", [None, "", "[]", "{}", '{"run": {"id": "../elsewhere"}}'])
def test_nothing_is_kept_without_the_id_of_a_run(tmp_path, text):
    if text is not None:
        (tmp_path / "report.json").write_text(text)
    earlier.keep(tmp_path)
    assert not (tmp_path / "earlier").exists()


def test_results_are_private_also_where_they_replace_or_join_readable_ones(tmp_path):
    (tmp_path / "earlier").mkdir()
    for name in ("report.json", "report.html", "backup.json", "earlier/20300101T020000Z-1.html"):
        (tmp_path / name).write_text(json.dumps({"run": {"id": "20300102T020000Z-2"}}))
        (tmp_path / name).chmod(0o644)
    earlier.keep(tmp_path)
    files.write(tmp_path, dict.fromkeys(("report.json", "report.html", "backup.json", "status.json"), "{}"))
    modes = [path.stat().st_mode & 0o777 for path in tmp_path.rglob("*.*")]
    assert modes == [0o600] * 7
