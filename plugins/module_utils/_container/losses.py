# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what a server has only in its container, and a new one would lack."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .._host import procfs
from .._runtime import view
from .._runtime.description import SHORT_ID
from .._runtime.engine import variables
from .._runtime.launcher import script
from .products import in_image

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

COOKIE = "/opt/couchdb/.erlang.cookie"


def edited_files(container, described, image):
    # type: (Any, Dict[str, Any], Dict[str, Any]) -> List[str]
    """Return the files of the view that differ from the image's. CouchDB's entry point adds the node's name at each start."""
    touched = {line[2:] for line in container.engine.call(["container", "diff", container.name]).splitlines()}
    generated = {"-name couchdb@" + variables(described).get("NODENAME", ""), ""}
    found = []
    for path in sorted(touched.intersection(view.copies(container.layout.root))):
        if not path.startswith("/run/secrets/"):
            texts = (
                procfs.read_text(container.layout.root + path),
                in_image(container.engine, image, script(["cat", path], {}), "0").out,
            )
            now, then = ([line for line in text.splitlines() if line not in generated] for text in texts)
            found += [path] if now != then else []
    return found


def erlang_identity(container, described):
    # type: (Any, Dict[str, Any]) -> Dict[str, bool]
    """Return whether a new container would give CouchDB another node name, and another cookie."""
    args = container.invocation()["args"]
    name = "".join(re.findall(r" -s?name (\S+)", " ".join(args))[:1])
    host = name.partition("@")[2] or described["Config"]["Hostname"]
    has_cookie = (
        "-setcookie" in args
        or "COUCHDB_ERLANG_COOKIE" in variables(described)
        or container.layout.mount_of(COOKIE, "target")
    )
    is_generated = (
        name
        and not has_cookie
        and "A " + COOKIE in container.engine.call(["container", "diff", container.name]).splitlines()
    )
    return {"name": bool(name) and bool(SHORT_ID.match(host.partition(".")[0])), "cookie": bool(is_generated)}
