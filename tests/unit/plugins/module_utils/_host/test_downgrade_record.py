# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import change_record, run_state
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_record
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.backup import Backup

ID = "influxdb-1.8.10-1.12.4"
DOWNGRADE = {
    "id": ID,
    "attempt": "run",
    "version": "1.8.10",
    "package": {"name": "influxdb", "version": "1.8.10-1"},
    "service": "influxdb",
    "notes": {"files/etc/default.ini": "[a]"},
}


def begin(tmpdir):
    node_record.execute({"state_dir": str(tmpdir), "open": {}, "adopted": {}, "downgrade": DOWNGRADE}, False)


def test_the_directory_serves_a_rollback_and_changes_no_state(tmpdir):
    begin(tmpdir)
    backup = Backup(str(tmpdir / "backup" / ID / "swap"))
    backup.verify()
    assert backup.has_served() and backup.has_started() and backup.are_files_as_before()
    assert tmpdir.join("backup", ID, "files/etc/default.ini").read() == "[a]"
    state = run_state.state(str(tmpdir))
    assert (state["downgrades"], state["changes"], state["unproved"]) == ([ID], [], [])


def test_an_earlier_backup_of_the_same_versions_is_kept(tmpdir):
    tmpdir.join("backup", ID, "swap", "before.json").write("{}", ensure=True)
    tmpdir.join("backup", ID + ".partial", "left").write("", ensure=True)
    begin(tmpdir)
    assert sorted(path.basename for path in tmpdir.join("backup").listdir()) == [ID, ID + "~run"]
    assert not tmpdir.join("backup", ID, "left").exists()


def test_the_mark_outlasts_a_cleanup_but_not_an_upgrade_of_ours(tmpdir):
    def is_marked():
        return [change.get("is_downgrade", False) for change in change_record.read(str(tmpdir))["changes"]]

    begin(tmpdir)
    write_json(str(tmpdir / "swap.json"), {"id": ID, "run": "run", "outcome": "restored"})
    change_record.save(str(tmpdir))
    tmpdir.join("backup").remove()
    assert is_marked() == [True]
    tmpdir.join("backup", ID, "swap").ensure(dir=True)
    assert is_marked() == [False]
