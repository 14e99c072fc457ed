# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""All that the procedures on the controller know of a product. registry.py lists the implementations.

Each default is right for a product without that peculiarity. module_utils/_restore/products has the node's part.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ansible.errors import AnsibleError

from .....module_utils._restore.records import Policy, Sending
from ...._records import Finding
from ..scope import Restore


class Product:
    variables: Mapping[str, str] = {}
    """The variable of each suboption of node_restore's credentials."""
    login_settings = ""
    """Those that make the server require a login."""
    held = ""
    """What a drill holds."""
    has_peers = False
    """Whether fleet_restore_keep is about the changes of other servers."""
    can_rebuild = False
    is_online = False
    """Whether the vendor's tool restores the data into the running cluster."""

    def __init__(self, node: Restore) -> None:
        self.node = node

    def credentials(self) -> dict[str, str]:
        """Return the option credentials of node_restore."""
        try:
            given = {option: self.node.variables.get(name) for option, name in self.variables.items()}
        except AnsibleError:  # they refer to a vault that is not at hand, and a restore needs none
            return {}
        return {option: str(value) for option, value in given.items() if value not in (None, "")}

    # Its part in the steps, in their order

    def read_backup(self) -> None:
        """Note in facts what the later steps need of this member's backup."""

    def require_cluster(self) -> None:
        """Raise FleetError unless the restored members would find each other, and no others."""

    def decisions(self) -> list[Finding]:
        """Return the findings about its peers and the services beside it."""
        return []

    def ask_replaced_server(self) -> None:
        """Note in facts what only the server knows that is about to stop."""

    def follow_up(self) -> Iterator[str]:
        """Verify the started server, and yield the operator's next steps."""
        yield from ()

    # Its words

    def senders(self, sending: Sending) -> str:
        """List what the server would send, or say that it is unknown. Return "" if it sends nothing."""
        if "problem" in sending:
            return f"whatever its metadata defines, which could not be read ({sending['problem']})"
        return listed(sending["senders"], sending["count"])

    def label(self, policy: Policy) -> str:
        """Only a product with retention needs this and shortening()."""
        raise NotImplementedError

    def shortening(self, policy: Policy, duration: int) -> str:
        """Return the command that gives a policy a duration."""
        raise NotImplementedError


def listed(descriptions: list[str], count: int) -> str:
    text = "; ".join(descriptions)
    if count > len(descriptions):
        text += f"; and {count - len(descriptions)} more"
    return text
