# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the files of a module's payload (AnsiballZ) for the modules that a step runs.

Ansible parses all imported files again for each module, which takes up to two seconds. Here it collects its own files once for a run,
and the collection's files are found by their import statements. Anything unexpected is left to Ansible.
"""

from __future__ import annotations

import io
import os
import pickle
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from importlib.util import resolve_name
from pathlib import Path
from typing import Any
from zipfile import ZipFile

from ansible import constants as C
from ansible.executor import module_common

from ...module_utils._host import bytecode
from ...module_utils._host.files import replacing

Files = dict[str, bytes]
"""Sources by their path in the archive."""

PACKAGE = "ansible_collections.dbfleet.upgrade.plugins."
PLUGINS = Path(__file__).parents[2]
_BUILTIN = ("ansible.modules.slurp", "ansible.modules.stat")
_IMPORT = re.compile(r"\n *(?:from ([\w.]+) import (\((?:#.*|[^)#])*\)|.*)|import ([\w.]+))")


@contextmanager
def collecting() -> Iterator[None]:
    """Replace Ansible's search for imports. Each task has a process of its own, so no other task is affected."""
    names = vars(module_common)
    original = names.get("recursive_finder")
    names["recursive_finder"] = partial(_collect, original)
    try:
        yield
    finally:
        names["recursive_finder"] = original


def _collect(original: Any, *arguments: Any, **options: Any) -> Any:
    has_extensions = any(getattr(one, "module_names", None) for one in arguments)  # a debugger, or coverage
    if options or has_extensions or [isinstance(one, ZipFile) for one in arguments[3:4]] != [True]:
        return original(*arguments, **options)
    name, module, source, archive, *rest = arguments
    if not module.startswith(PACKAGE) and module not in _BUILTIN:
        return original(*arguments)
    files, metadata = _basic(lambda empty: original(name, module, b"", empty, *rest))
    if not _add_imported(files, module, source):
        return original(*arguments)
    if module.startswith(PACKAGE):
        loader = Path(bytecode.__file__).read_text("utf-8") + "install()\n"
        files["ansible/__init__.py"] += f"\nexec({loader!r}, {{'__name__': 'bytecode'}})\n".encode()
    for path, content in files.items():
        archive.writestr(path, content, compresslevel=3)
    return metadata


def _basic(collect: Callable[[ZipFile], Any]) -> tuple[Files, Any]:
    """Return Ansible's files and metadata for a module without imports. They are kept in the run's private directory."""
    path = Path(C.DEFAULT_LOCAL_TMP, "dbfleet-payload")
    if not path.exists():
        with ZipFile(io.BytesIO(), "w") as archive, replacing(str(path), f".{os.getpid()}") as stream:
            metadata = collect(archive)
            pickle.dump(({name: archive.read(name) for name in archive.namelist()}, metadata), stream)
    files, metadata = pickle.loads(path.read_bytes())
    return files, metadata


def _add_imported(files: Files, module: str, source: bytes) -> bool:
    """Add what a module imports, directly or not. Return whether everything was found."""
    for name in sorted(imports(module, source)):
        candidates = {f"{one.replace('.', '/')}.py": one for one in (name, name.rpartition(".")[0])}
        if not files.keys().isdisjoint(candidates):
            continue
        own = (path for path, one in candidates.items() if one.startswith(PACKAGE) and _file(path).is_file())
        if not (path := next(own, "")):
            return False
        files[path] = _file(path).read_bytes()
        files.update({f"{parent}/__init__.py": b"" for parent in Path(path).parents[:-1]})
        if not _add_imported(files, candidates[path], files[path]):
            return False
    return True


def _file(path: str) -> Path:
    return PLUGINS / path[len(PACKAGE) :]


def imports(module: str, source: bytes) -> set[str]:
    """Return the dotted names that a source imports from module_utils. The last part may be a file, or a name in one."""
    found: set[str] = set()
    for origin, names, plain in _IMPORT.findall("\n" + source.decode()):
        parent = resolve_name(origin, module.rpartition(".")[0])
        members = re.findall(r"(\w+)(?: as \w+)?", re.sub("#.*", "", names))
        found.update([plain], (f"{parent}.{member}" for member in members))
    return {name for name in found if ".module_utils." in name}
