# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The Python and the ansible-core of every tool and test that names no other."""

import re
from pathlib import Path

_ROOT = Path(__file__).resolve().parents[2]

PYTHON = (_ROOT / ".python-version").read_text(encoding="utf-8").strip()
[CORE] = re.findall(
    r"(?m)^-r core-(.+)\.txt$", (_ROOT / "tests" / "requirements" / "default.txt").read_text(encoding="utf-8")
)
OLDEST_CORE = "2.16"
"""The last that manages nodes with Python 2.7 and 3.6."""
