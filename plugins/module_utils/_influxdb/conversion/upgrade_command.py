# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs influxd upgrade on a skeleton of the metadata, in a directory of its own."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import links
from ..._host.error_output import failure_text
from ..._host.paths import os_path
from ..server import rehearsal
from ..v2 import settings, store
from .metadata_conversion import PRIMARY_BUCKET

OUTPUTS = (
    "bolt-path",
    "engine-path",
    "v2-config-path",
    "influx-configs-path",
    "continuous-query-export-path",
    "log-path",
)
"""The options for all that the command writes. Each gets a path of the same name in the sandbox."""


def run_upgrade(program, skeleton, params):
    # type: (str, bytes, dict[str, t.Any]) -> store.Store
    """Return the store that influxd upgrade makes of a skeleton.

    params: user, who runs the command, and the org, username, password and token for the setup of 2.x.
    """
    with rehearsal.Sandbox(program, params["user"]) as sandbox:
        v1_dir = os.path.join(sandbox.directory, "v1")
        for name in ("meta", "data", "wal"):
            links.make_dirs(os.path.join(v1_dir, name), 0o700)
        with links.create(os.path.join(v1_dir, "meta", "meta.db")) as meta_db:
            meta_db.write(skeleton)
        owner = os.stat(sandbox.directory)
        links.chown_tree(v1_dir, owner.st_uid, owner.st_gid)

        environ = {settings.variable(key): os_path(params[key]) for key in ("org", "username", "password", "token")}
        environ.update(HOME=sandbox.directory, INFLUXD_CONFIG_PATH=sandbox.directory, INFLUXD_BUCKET=PRIMARY_BUCKET)
        argv = [sandbox.command, "upgrade", "--force", "--v1-dir", v1_dir]
        argv += ["--{0}={1}".format(name, os.path.join(sandbox.directory, name)) for name in OUTPUTS]
        result = sandbox.run(argv, environ)
        if result.rc:
            raise FleetError("influxd upgrade cannot convert the metadata: " + failure_text(result))
        with links.held(os.path.join(sandbox.directory, "bolt-path")) as safe:
            return store.Store(safe, whole=True)
