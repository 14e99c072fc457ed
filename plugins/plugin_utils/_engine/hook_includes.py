# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the files that a hook brings into a run, so that a saved plan approves them with the hook.

The hook is read, not run. Its task files, variable files, scripts and roles are followed to any depth, whatever their
conditions. A name that leads to no readable file, such as one that a variable supplies, is reported as unseen.
"""

from __future__ import annotations

import functools
import importlib
import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

import yaml
from ansible import constants as C

_FILE_ACTIONS = ("include_tasks", "import_tasks", "include_vars", "script")
_ROLE_ACTIONS = ("include_role", "import_role")
_BLOCKS = ("block", "rescue", "always")
_NAME_OPTIONS = ("file", "cmd", "name", "role")
"""The first of these that an action has names its file or role."""
_SUBDIRECTORIES = (".", "tasks", "vars", "files")
"""Where Ansible looks for a relative name."""
_ROLE_PARTS = ("defaults", "handlers", "meta", "tasks", "vars")
_YAML_SUFFIXES = (".yml", ".yaml")
_OWN_ROLES = "dbfleet.upgrade."
"""A plan approves no code of this collection."""


class _Reference(NamedTuple):
    name: str
    is_role: bool


class Includes(NamedTuple):
    files: list[Path]
    unseen: list[str]


def includes_of(hook: Path) -> Includes:
    """Return the readable files that a hook names, directly or through others, and the names that lead to none."""
    files = [hook.resolve()]
    unseen = set()
    pending = [(hook, [hook.parent])]
    while pending:
        file, directories = pending.pop()
        for reference in _references(file.read_bytes(), is_metadata=file.parent.name == "meta"):
            if reference.is_role and reference.name.startswith(_OWN_ROLES):
                continue
            found = [(path, own) for path, own in _resolve(reference, directories) if os.path.isfile(path)]
            readable = [(path, own) for path, own in found if os.access(path, os.R_OK)]
            if not found or readable != found:
                unseen.add(reference.name or f"an include in {file.name}")
            for path, own_directories in readable:
                if path.resolve() not in files:
                    files.append(path.resolve())
                    pending.append((path, own_directories))
    return Includes(files[1:], sorted(unseen))


def _resolve(reference: _Reference, directories: Sequence[Path]) -> Iterator[tuple[Path, list[Path]]]:
    """Yield each path that a reference can mean, with the directories in which its own references are searched."""
    if not reference.name:
        return
    if reference.is_role:
        for role in _role_directories(reference.name, directories):
            for path in _role_files(role):
                yield path, [path.parent, role]
        return
    for directory in directories:
        for subdirectory in _SUBDIRECTORIES:
            path = directory / subdirectory / reference.name
            yield path, [path.parent, *directories]


def _role_directories(name: str, directories: Sequence[Path]) -> list[Path]:
    """Return where a role may be. directories: those of the file that names it, which may be in a role itself."""
    parents = [*C.DEFAULT_ROLES_PATH, "."]
    parents += [directory.parent for directory in directories if directory.parent.name == "roles"]
    candidates = [Path(parent, name) for parent in parents]
    collection, _dot, role = name.rpartition(".")
    if collection.count(".") == 1:
        with suppress(ImportError):
            package = importlib.import_module(f"ansible_collections.{collection}")
            candidates += [Path(path, "roles", role) for path in package.__path__]
    return candidates


def _role_files(role: Path) -> Iterator[Path]:
    for part in _ROLE_PARTS:
        for path in sorted((role / part).rglob("*")):
            if path.suffix in _YAML_SUFFIXES:
                yield path


@functools.cache  # most hosts have the same hooks
def _references(content: bytes, is_metadata: bool) -> list[_Reference]:
    """Return what a file of tasks, or a role's metadata, names."""
    try:
        document = yaml.load(content, Loader=yaml.BaseLoader)  # this loader builds only text, and ignores !vault
    except yaml.YAMLError:  # a script, or an error that Ansible reports
        return []
    if is_metadata and isinstance(document, dict):
        return [_Reference(_name_in(role), is_role=True) for role in document.get("dependencies", ())]
    return list(_references_of_tasks(document))


def _references_of_tasks(tasks: Any) -> Iterator[_Reference]:
    if not isinstance(tasks, list):
        return
    for task in tasks:
        if not isinstance(task, dict):
            continue
        for key, value in task.items():
            action = key.rpartition(".")[2]
            if key in _BLOCKS:
                yield from _references_of_tasks(value)
            elif action in _FILE_ACTIONS + _ROLE_ACTIONS:
                yield _Reference(_name_in(value), is_role=action in _ROLE_ACTIONS)


def _name_in(arguments: Any) -> str:
    """Return the file or role in an action's arguments, which are a mapping or text such as "file=a.yml"."""
    if not isinstance(arguments, dict):
        if "{{" in str(arguments).partition(" ")[0]:  # the spaces within an expression separate nothing
            return str(arguments)
        words = str(arguments).split()
        if words and "=" not in words[0]:
            return words[0]
        arguments = dict(word.split("=", 1) for word in words if "=" in word)
    for option in _NAME_OPTIONS:
        if option in arguments:
            return _name_in(arguments[option])
    return ""
