# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CouchDB reformats its last ini file whenever the maintenance flag is set through its API."""

from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config import config
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config.own_settings import OwnSettings

LAYOUTS = {
    "no final newline": bytes.rstrip,
    "CRLF": lambda text: text.replace(b"\n", b"\r\n"),
    "trailing blanks": lambda text: text.replace(b"\n", b" \n") + b"\n\n",
    "no section": lambda _text: b"; caf\xe9\n[log]\nlevel = info\n\n\n",
    "own flag": lambda _text: b"[couchdb]\nmaintenance_mode=false ; ours\n[log]",
}


@pytest.mark.parametrize("layout", LAYOUTS)
def test_the_file_has_the_same_bytes_afterwards(new, tmp_path, layout):
    etc = str(new.directory)
    file = Path(config.ini_files(etc)[-1])
    original = file.read_bytes()
    before = LAYOUTS[layout](original)
    file.write_bytes(before)
    try:
        OwnSettings(etc, str(tmp_path)).prepare("3.2.2", "3.3.1", [], True)
        for value in ("nolb", "true", "false"):
            new.put("/_node/_local/_config/couchdb/maintenance_mode", value)
        assert b"maintenance_mode = false" in file.read_bytes()
        OwnSettings(etc, str(tmp_path)).settle("3.3.1", True)
        assert file.read_bytes() == before
    finally:
        file.write_bytes(original)
