# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds a container to a full backup.

package/ gets the image's archive, its record (images.py), and DESCRIPTION, which has secrets:

    container, image, invocation   as the runtime has them
    volumes, networks              the engine's descriptions
    variables                      those of the start script
    reference, files               the definition's image and files
    service                        the essential settings of a Compose service, or {}

Mounts in the product's configuration directories are configuration. Other mounted files and read-only directories are
supporting, if they are small. Other writable directories, such as those for logs or dumps, are left out.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .._host.paths import list_dir
from .._host.store import make_dir, write_json
from .._runtime import view
from .._runtime.engine import ANONYMOUS, networks_of
from .._runtime.layout import is_below
from . import start_variables
from .definitions import definition_of
from .images import ARCHIVE

DESCRIPTION = "container.json"
OF_THE_HOST = ("/dev", "/proc", "/run", "/sys", "/usr/share")
MAX_ENTRIES = 200

_ENV_FILES = re.compile(r"env_file:(.*(?:\n\s*(?:-|#|required:|format:).*)*)")
_QUADLET_PARTS = re.compile(r"[\w.-]+\.(?:volume|network|pod)\b")


def adapted(container, options):
    # type: (t.Any, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the options of node_backup with the container's mounts and files. Read-only."""
    layout = container.layout
    configuration = [layout.resolve(path) for path in options["configuration"]]
    supporting = [layout.resolve(path) for path in options["supporting"]]
    supporting += _with_named_files(container.selection["files"])
    apart = list(options["data"].values()) + [options["directory"], options["state_dir"]]
    for mount in layout.mounts:
        source = mount["source"]
        if mount["problem"] or any(is_below(path, source) for path in apart):
            continue
        if any(is_below(source, top) for top in OF_THE_HOST):
            continue
        is_static = os.path.isfile(source) or not mount["is_writable"]
        is_configuration = any(is_below(mount["target"], top) for top in container.selection["configuration"])
        is_certificate = any(is_below(path, source) for path in supporting)  # a renewed one must stay
        if is_configuration and not is_certificate:
            configuration.append(source)
        elif (is_static or is_configuration) and _is_small(source):
            supporting.append(source)
    return dict(options, configuration=configuration, supporting=supporting)


def _is_small(top):
    # type: (str) -> bool
    """Return whether a tree has only a few entries, and no file that is large or special."""
    paths = [top]
    for path in paths:  # the list grows
        if os.path.islink(path) or view.is_small_file(path):
            continue
        if not os.path.isdir(path):
            return False
        paths += [os.path.join(path, name) for name in list_dir(path)]
        if len(paths) > MAX_ENTRIES:
            return False
    return True


def _with_named_files(paths):
    # type: (list[str]) -> list[str]
    """Return a definition's files, and those that it needs although they cannot name its image."""
    found = list(paths)
    for path in paths:
        text = procfs.read_text(path)
        names = re.findall(r"[\w./@+-]+", " ".join(_ENV_FILES.findall(text))) + _QUADLET_PARTS.findall(text)
        for name in names:
            other = os.path.normpath(os.path.join(os.path.dirname(path), name))
            if other not in found and view.is_small_file(other):
                found.append(other)
    return found


def package(container, record_path):
    # type: (t.Any, str) -> list[str]
    """Describe the running container beside its staged image, and return the files for package/."""
    engine = container.engine
    described, image = container.described()
    definition = definition_of(container)
    names = [mount["Name"] for mount in described["Mounts"] if mount["Type"] == "volume"]
    networks = {name: engine.inspect("network", name) for name in networks_of(described) if has_network(engine, name)}
    description = {
        "container": described,
        "image": image,
        "invocation": container.invocation(),
        "volumes": [engine.inspect("volume", name) for name in sorted(set(names)) if not ANONYMOUS.match(name)],
        "networks": networks,
        "variables": start_variables.read(container.selection),
        "reference": definition.reference(),
        "files": _with_named_files(definition.files),
        "service": definition.essentials(),
    }
    path = os.path.join(record_path + ".description", DESCRIPTION)
    make_dir(os.path.dirname(path))
    write_json(path, description)
    return [record_path + ARCHIVE, record_path, path]


def has_network(engine, name):
    # type: (t.Any, str) -> bool
    return not engine.attempt(["network", "inspect", "--", name]).rc
