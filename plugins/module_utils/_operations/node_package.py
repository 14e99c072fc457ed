# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages a verified package for an upgrade or a rollback in dest, from the first of sources that has it.

file        the file in path
cache       the download cache of apt, yum, dnf or zypper
repository  a download by the package manager, without refreshing its lists
installed   a rebuild from the installed files, in which edited and deleted configuration files still count as changed

Check mode reports whether and where the package is available.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._packages import service_files, staging
from .._runtime.current import runtime

SOURCES = ["file", "cache", "repository", "installed"]
ORIGINAL_OR_REBUILT = ["cache", "repository", "installed"]
"""These sources ask for the installed package, for which a repository's other revisions are no substitute."""
ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},  # with or without the revision
    "arch": {"type": "str"},
    "dest": {"type": "path", "required": True},
    "sources": {"type": "list", "elements": "str", "choices": SOURCES, "default": SOURCES},
    "src": {"type": "path"},  # a file on the controller, which uploads it and passes it as path
    "path": {"type": "path"},
    "sha256": {"type": "str"},  # checked for every source except installed
    "backup_id": {"type": "str"},  # the change to roll back, which selects the revision; with image, the one to start
    "revision": {"type": "str"},  # the tag of the build, if the rollback package has the same version
    "service": {"type": "str"},  # for a rollback: fail if its edited unit or script uses a file that the package lacks
    "unpack": {"type": "path"},  # a directory, whose content is replaced
    "binary": {"type": "path"},  # the server's binary, for an archive install
    "image": {"type": "str"},  # to pull for a container; without it, the running image is saved for a rollback
}
SPEC = {"argument_spec": ARGUMENTS, "required_by": {"src": ["sha256"], "path": ["sha256"]}}  # type: dict[str, t.Any]


def execute(options, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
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
    elif options.get("revision"):
        wanted = staging.as_staged(wanted, options["dest"], options["revision"])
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
