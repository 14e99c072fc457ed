# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module node_package, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._packages import service_files, staging
from .._runtime.current import runtime
from .._typing import Any, Dict  # noqa: F401

SOURCES = ["file", "cache", "repository", "installed"]
ORIGINAL_OR_REBUILT = ["cache", "repository", "installed"]
"""These sources ask for the installed package, for which a repository's other revisions are no substitute."""
ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},
    "arch": {"type": "str"},
    "dest": {"type": "path", "required": True},
    "sources": {"type": "list", "elements": "str", "choices": SOURCES, "default": SOURCES},
    "src": {"type": "path"},
    "path": {"type": "path"},
    "sha256": {"type": "str"},
    "backup_id": {"type": "str"},
    "service": {"type": "str"},
    "unpack": {"type": "path"},
    "binary": {"type": "path"},
    "image": {"type": "str"},
}
SPEC = {"argument_spec": ARGUMENTS, "required_by": {"src": ["sha256"], "path": ["sha256"]}}  # type: Dict[str, Any]


def execute(options, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Stage the package from the first source that has it, and unpack it on request. A container gets an image."""
    if runtime().selection:
        from .._container import images  # other nodes do not compile it

        return images.stage(runtime(), options, check_mode)

    binary = options.get("binary")
    packages, wanted = staging.wanted_here(
        options["name"], options["version"], options["arch"], options["sha256"], binary=binary
    )
    if options.get("backup_id") and not binary and not options["sha256"]:
        wanted = staging.for_rollback(wanted, options["dest"], options["backup_id"], packages)
    elif options["sources"] == ORIGINAL_OR_REBUILT and not options["sha256"]:
        wanted = staging.as_installed(wanted, packages)

    sources = {
        "file": staging.File(options["path"], packages),
        "cache": staging.Cache(packages),
        "repository": staging.Repository(packages),
        "installed": staging.Installed(packages),
    }
    allowed_sources = [sources[name] for name in options["sources"]]
    staged = staging.obtain(allowed_sources, wanted, options["dest"], packages, check_mode)
    if options.get("service") and not binary:
        overwritten = service_files.check_rollback(staged["path"], packages, options["name"], options["service"])
        staged = dict(staged, overwritten=overwritten)
    if not options["unpack"] or check_mode:
        return staged
    staging.unpack(staged["path"], options["unpack"], binary)
    return dict(staged, changed=True)
