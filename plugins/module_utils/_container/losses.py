# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what a server has only in its container, and a new one would lack.

Only the configuration files of the view are compared. Anything else that was added to the container is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .._host.store import make_dir
from .._runtime import view
from .._runtime.container import Container  # noqa: F401
from .._runtime.description import SHORT_ID
from .._runtime.engine import variables
from .._runtime.launcher import script
from .._runtime.layout import is_below
from .products import run_in_image

COOKIE = "/opt/couchdb/.erlang.cookie"


def edited_files(container, described, image):
    # type: (Container, dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the configuration files that were edited inside the container. Secrets are not compared."""
    touched = {line[len("C ") :] for line in _file_changes(container)}
    return _differing(container, described, image, container.layout.root, touched)


def copy_edited_files(container, root):
    # type: (Container, str) -> list[str]
    """Copy the touched configuration files below root, and return the edited ones. The container need not run."""
    described, image = container.described()
    changes = {line[len("C ") :]: line[0] for line in _file_changes(container)}
    parents = {os.path.dirname(path) for path in changes}
    wanted = container.selection["configuration"] + view.copies(container.layout.root)
    mounted = [mount["Destination"] for mount in described["Mounts"]] + [view.SECRETS]
    copied = set()
    for path, kind in changes.items():
        if kind == "D" or path in parents or any(is_below(path, top) for top in mounted):
            continue
        if any(is_below(path, top) for top in wanted):
            make_dir(os.path.dirname(root + path))
            container.engine.call(["cp", container.name + ":" + path, root + path])
            copied.add(path)
    return _differing(container, described, image, root, copied)


def _differing(container, described, image, root, touched):
    # type: (Container, dict[str, t.Any], dict[str, t.Any], str, set[str]) -> list[str]
    """Return the touched files whose copies below root differ from the image's."""
    edited = []
    for path in sorted(touched.intersection(view.copies(root))):
        if path.startswith("/run/secrets/"):
            continue
        text = procfs.read_text(root + path)
        text_of_image = run_in_image(container.engine, image, script(["cat", path], {}), user="0").out
        if _significant_lines(text, described) != _significant_lines(text_of_image, described):
            edited.append(path)
    return edited


def _file_changes(container):
    # type: (Container) -> list[str]
    """Return a line for each path that the container has touched: A, C or D (added, changed, deleted) and the path."""
    return container.engine.call(["container", "diff", container.name]).splitlines()


def _significant_lines(text, described):
    # type: (str, dict[str, t.Any]) -> list[str]
    """Return a file's lines without empty ones, and without the node name that CouchDB's entry point adds."""
    node_name_line = "-name couchdb@" + variables(described).get("NODENAME", "")
    return [line for line in text.splitlines() if line not in (node_name_line, "")]


def erlang_identity(container, described):
    # type: (Container, dict[str, t.Any]) -> dict[str, bool]
    """Return whether a new container would give CouchDB another node name, and another cookie."""
    args = container.invocation()["args"]
    node_name = re.search(r" -s?name (\S+)", " ".join(args))
    if not node_name:
        return {"name": False, "cookie": False}
    host = node_name.group(1).partition("@")[2] or described["Config"]["Hostname"]
    is_named_after_container_id = bool(SHORT_ID.match(host.partition(".")[0]))
    return {"name": is_named_after_container_id, "cookie": _has_generated_cookie(container, described, args)}


def _has_generated_cookie(container, described, args):
    # type: (Container, dict[str, t.Any], list[str]) -> bool
    """Return whether the Erlang cookie exists only as a file that was added to the container."""
    if "-setcookie" in args or "COUCHDB_ERLANG_COOKIE" in variables(described):
        return False
    if container.layout.mount_of(COOKIE, "target"):
        return False
    return "A " + COOKIE in _file_changes(container)
