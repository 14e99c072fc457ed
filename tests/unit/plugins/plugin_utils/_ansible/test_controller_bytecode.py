# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import subprocess
import sys
from pathlib import Path

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import bytecode

SCRIPT = """
import sys
from ansible.plugins.loader import init_plugin_loader
init_plugin_loader([sys.argv[1]])
sys.dont_write_bytecode, sys.pycache_prefix = False, sys.argv[2]
import ansible_collections.dbfleet.upgrade.plugins.action
"""


def test_the_controller_keeps_bytecode(tmp_path):
    subprocess.run([sys.executable, "-c", SCRIPT, Path(bytecode.__file__).parents[6], tmp_path], check=True)
    assert list(tmp_path.rglob("_ansible/in_process.*.pyc"))
