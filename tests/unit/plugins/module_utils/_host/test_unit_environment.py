# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.unit_environment import at_next_start

FILES = {
    "lib/systemd/system/db.service": "[Service]\nEnvironment=RESET=1\nEnvironmentFile=-/etc/default/db\n",
    "lib/systemd/system/db.service.d/b.conf": "[Service]\nEnvironment=HIDDEN=1\n",
    "etc/systemd/system/db.service.d/a.conf": '[Service]\nEnvironment=\nEnvironment="TWO=a b" \\\n  AUTH=true FILE=unit\n',
    "etc/systemd/system/db.service.d/b.conf": "[Service]\n# Environment=COMMENT=1\nEnvironment=AUTH=false\n",
    "etc/default/db": "FILE=file\n",
}


@pytest.mark.parametrize(("is_stale", "expected"), [("no", {"AUTH": "true"}), ("yes", {"AUTH": "false", "TWO": "a b"})])
def test_the_files_count_once_systemd_has_not_read_them(tmpdir, is_stale, expected):
    for name, text in FILES.items():
        tmpdir.join(name).write(text, ensure=True)
    shown = "Environment=AUTH=true\nEnvironmentFiles=/etc/default/db (ignore_errors=yes)\nNeedDaemonReload=" + is_stale
    found = at_next_start("db.service", lambda argv: Result(0, "LANG=C\n" if "show-environment" in argv else shown, ""), str(tmpdir))
    assert found == dict(expected, LANG="C", FILE="file")
