# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fill the cluster at an address with data that is easy to copy wrongly: conflicts, deletions, attachments, odd names, permissions."""

from __future__ import annotations

import base64
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "shared"))

from holdings import ADMIN, Couch

from dbfleet_lab.datasets import couch_fixture

FILE = {"content_type": "text/plain", "data": base64.b64encode(b"what is attached").decode("ascii")}

if __name__ == "__main__":
    couch = Couch(sys.argv[1], ADMIN)
    print(couch_fixture.load(couch))
    couch.put("accounts", "with a file", body={"_attachments": {"größe.txt": FILE}})
    couch.put("accounts", "_revs_limit", body=5000)
    couch.put("accounts", "_local", "settings", body={"theme": "dark"})
    couch.put("_users", "org.couchdb.user:clerk", body={"name": "clerk", "type": "user", "roles": [], "password": "pw"})
