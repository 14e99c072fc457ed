# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Imports the collection's code from a module's payload without compiling it twice.

Ansible sends a module as a zip archive of source files. Python 3 compiles each of them once only to learn its file name
(zipimporter.get_filename), and again to run it. Compiling is most of what a short module call costs a node.

A call costs the node 0.25 s, plus 0.3 s per MB that it imports. Once per run, a module costs the controller 0.2 s, plus
0.4 s per MB that any import statement reaches. So do not import a large file for one name.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import sys
import zipimport

MODULE_UTILS = os.path.dirname(__file__)


class _SourceImporter(zipimport.zipimporter):
    """The importer for a directory of an archive that has no bytecode."""

    def get_filename(self, fullname):
        # type: (str) -> str
        path = os.path.join(self.archive, self.prefix, fullname.rpartition(".")[2])
        if self.is_package(fullname):
            return os.path.join(path, "__init__.py")
        return path + ".py"


def _importer_for(directory):
    # type: (str) -> _SourceImporter
    if directory != MODULE_UTILS and not directory.startswith(MODULE_UTILS + os.sep):
        raise ImportError("not a directory of this collection")  # Python then tries its own importers
    return _SourceImporter(directory)


def compile_once():
    # type: () -> None
    """Take over the further imports from module_utils, if that is in an archive."""
    if isinstance(sys.path_importer_cache.get(MODULE_UTILS), zipimport.zipimporter):
        sys.path_hooks.insert(0, _importer_for)
        del sys.path_importer_cache[MODULE_UTILS]
