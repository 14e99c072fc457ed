# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts an image through its entry point, as the container would, but without a network and on copies of the metadata.

The other test servers skip the entry point. That of InfluxDB 2.9 misreads the paths in a TOML or JSON file, and repeats its setup.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools
import os
import tempfile

from ansible.module_utils.common.text.converters import to_native

from .._host import files, links, procfs
from .._host.error_output import error_line
from .._host.job import wait_until
from .._host.paths import list_dir
from .._host.store import make_dir
from .._runtime import view
from .._runtime.engine import variables
from .._runtime.launcher import TEMPORARY, start_supervised
from .plain import own_config
from .products import PRODUCTS

try:
    from typing import Any, Dict, Iterator, List, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SECONDS = 90
LEVELS, ENTRIES = 3, 2000
DATA = (".couch", ".view", ".tsm", ".wal", "_series", "shards", "replicationq")


def problem(container, image, account, directory):
    # type: (Any, Dict[str, Any], List[int], str) -> str
    """Return why the server does not come up, or "". If the running image fails too, the test is at fault."""
    found = container.server() and _attempt(container, image, account, directory)
    return found if found and not _attempt(container, container.described()[1], container.invocation()["account"], directory) else ""


def _attempt(container, image, account, directory):
    # type: (Any, Dict[str, Any], List[int], str) -> str
    files.remove_entry(directory)
    make_dir(directory)
    try:
        return _start(container, image, list(_volumes(container, account, directory)))
    finally:
        files.remove_entry(directory)


def _volumes(container, account, directory):
    # type: (Any, List[int], str) -> Iterator[str]
    """Sockets and devices are left out."""
    for number, mount in enumerate(container.layout.mounts):
        source, copy = mount["source"], os.path.join(directory, str(number))
        if not (os.path.isfile(source) or os.path.isdir(source)):
            continue
        for path in itertools.islice(_metadata(source), ENTRIES if mount["is_writable"] else 0):
            _copy(path, copy + path[len(source) :])
        if os.path.isdir(copy) and account != container.invocation()["account"]:
            links.chown_tree(copy, *account)
        yield "{0}:{1}".format(copy, mount["target"]) if os.path.exists(copy) else "{source}:{target}:ro".format(**mount)


def _metadata(top):
    # type: (str) -> Iterator[str]
    """Yield the upper directories and their small files, parents first."""
    due = [(top, 0)]
    for path, level in due:
        if os.path.isdir(path) and not os.path.islink(path) and level < LEVELS:
            due += [(os.path.join(path, name), level + 1) for name in list_dir(path) if not name.endswith(DATA) and ".dbfleet-" not in name]
        yield path


def _copy(path, copy):
    # type: (str, str) -> None
    try:
        if os.path.isdir(path) and not os.path.islink(path):
            os.mkdir(copy)
            files.restore_owner(dict(files.ownership(path), path=copy, below=False))
        elif os.lstat(path).st_size <= view.MAX_BYTES or path.endswith(".bolt"):
            files.copy_entry(path, copy)
    except EnvironmentError:
        if os.path.lexists(path):  # the server removes files at any time
            raise


def _start(container, image, volumes):
    # type: (Any, Dict[str, Any], List[str]) -> str
    described, current = container.described()
    own, host = own_config(described, current), described["HostConfig"]
    config = dict(image["Config"], **own)
    entry = config.get("Entrypoint") or []
    options = ["--network=none", "--security-opt=label=disable"] + ["--read-only"] * bool(host.get("ReadonlyRootfs"))
    listed = {"volume": volumes, "user": [own.get("User")], "workdir": [own.get("WorkingDir")], "tmpfs": host.get("Tmpfs")}
    listed.update({"cap-drop": host.get("CapDrop"), "cap-add": host.get("CapAdd"), "group-add": host.get("GroupAdd")})
    options += ["--{0}={1}".format(name, value) for name in sorted(listed) for value in listed[name] or () if value]
    argv = ["env"] + [word for word in (entry if isinstance(entry, list) else entry.split()) if word] + (config.get("Cmd") or [])
    live = _ports(container.server().pid)
    wanted = live.intersection([PRODUCTS[container.selection["program"]].port]) or live
    with tempfile.TemporaryFile() as output:
        process = start_supervised(container.engine, TEMPORARY + options + [image["Id"]], argv, variables({"Config": own}), output)
        is_up = wait_until(lambda: process.poll() is not None or wanted & _ports(process.pid), SECONDS) and process.poll() is None
        process.kill()
        process.wait()
        output.seek(0)
        lines = to_native(output.read()).splitlines()
    return "" if is_up else container.engine.mask(error_line(lines) or "".join(lines[-1:]) or "it does not listen")


def _ports(pid):
    # type: (int) -> Set[int]
    return set(procfs.listeners(pid).values())
