# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import ast
import inspect
import io
import subprocess
import sys
from datetime import datetime
from importlib.util import resolve_name
from types import SimpleNamespace
from zipfile import ZipFile

from ansible.executor import module_common

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import payload

PARAMETERS = len(inspect.signature(module_common.recursive_finder).parameters)


def collected(source):
    extensions = SimpleNamespace(module_names=(), debugger_enabled=False)
    now = datetime.now() if PARAMETERS > 5 else None
    with ZipFile(io.BytesIO(), "w") as archive:
        arguments = ("one", f"{payload.PACKAGE}modules.one", source, archive, now, extensions)
        metadata = module_common.recursive_finder(*arguments[:PARAMETERS])
        return {name: archive.read(name) for name in archive.namelist()}, metadata


def compare():
    own = (payload.PLUGINS / "modules" / "node_lock.py").read_bytes()
    for source in (own, b"from ansible.module_utils.urls import open_url"):  # the second is left to Ansible
        with payload.collecting():
            ours = collected(source)
        theirs = collected(source)
        first, original = (files.pop("ansible/__init__.py") for files, _metadata in (ours, theirs))
        assert ours == theirs, ours[0].keys() ^ theirs[0].keys()
        assert first.startswith(original) and (first != original) == (source == own)


def test_the_payload_is_the_one_that_ansible_builds():
    """Ansible's collection loader cannot be installed in a process that has already imported the collection."""
    script = (
        "import sys; from ansible.plugins.loader import init_plugin_loader;"
        "init_plugin_loader([sys.argv[1]]); exec(open(sys.argv[2]).read()); compare()"
    )
    subprocess.run([sys.executable, "-c", script, payload.PLUGINS.parents[3], __file__], check=True)


def test_every_import_of_the_node_code_is_found():
    for file in payload.PLUGINS.glob("module*/**/*.py"):
        package = payload.PACKAGE + ".".join(file.parent.relative_to(payload.PLUGINS).parts)
        source, names = file.read_bytes(), set()
        for node in ast.walk(ast.parse(source)):
            if isinstance(node, ast.Import):
                names.update(one.name for one in node.names)
            elif isinstance(node, ast.ImportFrom):
                parent = resolve_name("." * node.level + (node.module or ""), package)
                names.update(f"{parent}.{one.name}" for one in node.names)
        assert payload.imports(f"{package}.{file.stem}", source) == {one for one in names if ".module_utils." in one}
