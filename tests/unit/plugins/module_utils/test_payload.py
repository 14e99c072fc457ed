# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Imports from an archive like the one in which Ansible sends a module."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import subprocess
import sys
import zipfile

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _annotations, _errors, _payload

PROGRAM = """
import sys, warnings
sys.path.insert(0, sys.argv[1])
from utils import _errors
with warnings.catch_warnings(record=True) as compilations:
    warnings.simplefilter("always", SyntaxWarning)
    from utils import plain
    from utils.package import nested
from utils import package
from utils_of_others import other
print(sum(one.category is SyntaxWarning for one in compilations))
for module in (plain, package, nested):
    print(module.__file__[len(sys.argv[1]):])
print(type(other.__loader__).__name__)
"""
WARNS_WHEN_COMPILED = "assert (__name__, 'always true')\n"


def test_each_file_is_compiled_once_and_keeps_its_name(tmpdir):
    path = str(tmpdir.join("payload.zip"))
    counted = ["/utils/plain.py", "/utils/package/__init__.py", "/utils/package/nested.py"]
    with zipfile.ZipFile(path, "w") as archive:
        archive.write(_errors.__file__.rstrip("c"), "utils/_errors.py")
        archive.write(_payload.__file__.rstrip("c"), "utils/_payload.py")
        archive.write(_annotations.__file__.rstrip("c"), "utils/_annotations.py")
        for name in ("utils/__init__.py", "utils_of_others/__init__.py", "utils_of_others/other.py"):
            archive.writestr(name, "")
        for name in counted:
            archive.writestr(name[1:], WARNS_WHEN_COMPILED)
    output = subprocess.check_output([sys.executable, "-c", PROGRAM, path])
    assert output.decode().split() == ["3"] + counted + ["zipimporter"]
