# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""All that the procedures know of a product, beyond its manifest. registry.py lists the implementations.

Each default is right for a product without that peculiarity. This class itself serves for the inspection of a backup
that only the vendor's tool restores.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib

from ... import _annotations as t  # noqa: F401
from ..._backup.records import Manifest  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import os_path
from ..._http.client import basic_auth
from ..._swap.hooks import Hooks
from ..._swap.request import Node  # noqa: F401
from ..logins import OwnLogin, label
from ..record import Record  # noqa: F401
from ..records import Forecast, Identity, ServerState  # noqa: F401
from ..server_files import ServerFiles  # noqa: F401
from ..variables import VariablePlace  # noqa: F401


class Product(object):
    """data: the path of each part of the backup's data."""

    packages = ()  # type: tuple[str, ...]
    """Its packages, which conflict with each other."""
    records = ()  # type: tuple[str, ...]
    """The files in the state directory that only its upgrades write."""
    has_retention = False
    login_kind = "user"
    """What messages call a login with a name and a password."""

    def __init__(self, manifest, node, state_dir):
        # type: (Manifest, Node, str) -> None
        self.manifest = manifest
        self.node = node
        self.state_dir = state_dir
        self.data = {part: os_path(path) for part, path in manifest["data"].items()}  # type: dict[str, str]
        self.is_in_container = bool(manifest["server"].get("container"))

    # Its data

    def ignores_strangers(self, directory):
        # type: (str) -> bool
        """Return whether the server starts with a lost+found in a directory of its data."""
        return True

    def refuse_empty_mount(self, directory):
        # type: (str) -> None
        """Raise FleetError if the server cannot have an empty directory there, which the backup lacks."""

    def superseded_data(self):
        # type: () -> list[str]
        """Return the data that a later version keeps in other places."""
        return []

    def identity(self):
        # type: () -> t.Optional[Identity]
        """Return that of the data in place, or None if it cannot be read."""
        return None  # noqa: RET501

    # Its package and service

    def added_files(self):
        # type: () -> list[str]
        """Return the files that an upgrade may have added."""
        return []

    def stop_hooks(self):
        # type: () -> Hooks
        """Return the hooks for stopping the current server."""
        return Hooks()

    def answers(self):
        # type: () -> dict[str, str]
        """Return the current debconf answers that installing() overrides."""
        return {}

    @contextlib.contextmanager
    def installing(self, answers):
        # type: (dict[str, str]) -> t.Iterator[None]
        """Surround an installation. answers: an earlier result of answers()."""
        yield

    def configure_service(self, note):
        # type: (t.Callable[[str], None]) -> None
        """Adapt the service to the restored version and data."""

    def restart_companions(self, note):
        # type: (t.Callable[[str], None]) -> None
        """Restart the other services that have files of the replaced data open."""

    def require_own_data(self, send):
        # type: (t.Callable[..., t.Any]) -> None
        """Raise FleetError if the started server shows that it runs on other files than the restored ones."""

    def end_changes(self, record):
        # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
        """Close what is open in the record of _host/change_record.py, and return the changes that outlast a restore."""
        return []

    # Its logins, retention and senders

    def read_state(self, files):
        # type: (ServerFiles) -> ServerState
        """Missing files count as empty. Raises FleetError if one is damaged."""
        raise FleetError("The files of {product} cannot be read".format(**self.manifest))

    def read_replaced_state(self, files):
        # type: (ServerFiles) -> ServerState
        """Like read_state(), for a server that may have been upgraded since the backup."""
        return self.read_state(files)

    def own_login(self, credentials):
        # type: (dict[str, t.Any]) -> OwnLogin
        """credentials: the option of node_restore."""
        if not credentials.get("username"):
            return OwnLogin(key="", password="", headers={})
        headers = basic_auth(credentials["username"], credentials.get("password"))
        return OwnLogin(label(self.login_kind, credentials["username"]), credentials.get("password") or "", headers)

    def can_lengthen(self):
        # type: () -> bool
        """With has_retention, return whether this version allows lengthen_offline()."""
        return True

    def lengthen(self, forecast, send, headers):
        # type: (Forecast, t.Callable[..., t.Any], dict[str, str]) -> None
        """With has_retention, give a running server's policy its new duration."""
        raise NotImplementedError

    def lengthen_offline(self, files, forecasts, workspace):
        # type: (ServerFiles, list[Forecast], str) -> None
        """Likewise for a stopped server. Raises FleetError, and then changes nothing."""
        raise NotImplementedError

    def hold(self, files, place):
        # type: (ServerFiles, t.Optional[VariablePlace]) -> Hold
        raise FleetError("A drill cannot hold {product}".format(**self.manifest))


class Hold(object):
    """Keeps the server with some files from sending to others, in a drill."""

    def is_marked(self):
        # type: () -> bool
        """Return whether a drill has left its hold here."""
        raise NotImplementedError

    def named(self):
        # type: () -> list[str]
        """Describe what would reach others, as far as the files show it."""
        return []

    def gaps(self):
        # type: () -> list[str]
        """Name all that is not held."""
        raise NotImplementedError

    def require_possible(self):
        # type: () -> None
        """Raise FleetError if apply() could not hold everything."""

    def is_applied(self):
        # type: () -> bool
        return not self.gaps()

    def apply(self, record):
        # type: (Record) -> None
        """Hold a stopped server. This can be repeated."""
        raise NotImplementedError
