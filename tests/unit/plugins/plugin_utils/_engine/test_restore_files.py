# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from types import SimpleNamespace

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore import files
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.full_backup import _with_left_out
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.full_backup import verification

TYPES = {"setting": "typesdb", "path": "/srv/types.db", "reason": "it does not exist"}
PLAIN = {"strays": [], "stray_count": 0, "expired": [], "missing": []}


def found(**surveyed):
    return SimpleNamespace(found={"path": "/backups/db1/first", "files": {**PLAIN, **surveyed}})


def test_a_plain_backup_gets_no_remark():
    assert files.expected(found()) == []


def test_strays_are_a_warning():
    [finding] = files.expected(found(strays=["../@eaDir", ".DS_Store"], stray_count=9))
    assert finding["severity"] == "warning"
    assert finding["message"].endswith("/backups/db1/@eaDir, /backups/db1/first/.DS_Store and 7 more")


def test_a_missing_file_and_an_expired_certificate_are_said_beforehand():
    result = found(missing=[TYPES], expired=[{"path": "/cert.pem", "time": 86400}])
    missing, expired = files.expected(result)
    assert "typesdb names /srv/types.db" in missing["message"]
    assert "/cert.pem expired at 1970-01-02" in expired["message"]
    assert (expired["id"], expired["severity"]) == ("certificate-expired", "blocker")


def test_a_certificate_that_cannot_be_read_needs_a_decision():
    [finding] = files.expected(found(unread_certificates=["/cert.pem"]))
    assert (finding["id"], finding["severity"], finding["subjects"]) == (
        "certificate-unchecked",
        "blocker",
        ["/cert.pem"],
    )


def test_a_group_that_the_host_lacks_is_said_beforehand():
    [finding] = files.expected(found(missing_groups=[{"user": "influxdb", "group": "ssl-cert"}]))
    assert "influxdb reads files through the group ssl-cert" in finding["message"]


def test_the_proof_names_what_the_backup_lacks():
    text = verification(_with_left_out({"method": "started", "detail": "1.8.10 served a copy"}, [TYPES]))
    assert "served a copy. NOT in the backup, though a start may need it: /srv/types.db (typesdb)" in text
