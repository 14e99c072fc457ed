# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Another team's hosts in the same inventory. No run may contact them or read their variables."""

from __future__ import annotations

from pathlib import Path
from typing import Any

GROUP = "billing"
ENTRY: dict[str, Any] = {
    "hosts": {
        "billing1": {"ansible_host": "billing1.invalid"},
        "billing2": {"ansible_host": "{{ billing_address }}", "fleet_cluster": "{{ billing_cluster }}"},
    },
    # Even a run that selects them by mistake looks up no name and opens no connection.
    "vars": {"ansible_ssh_common_args": "-o ProxyCommand=false"},
}
# Its password was random, and is not kept.
VAULT = """\
$ANSIBLE_VAULT;1.1;AES256
65336462613462386663336633306536613530366533373630613738636633373037313364653761
3732343764663837633165663163383264303737343339320a343237373431393334376138653932
34333065346234623166623439663838626132336539666266333065343839633864393338373161
3564303332383835650a303534303832376532313461623630326265623534393066303631633435
38616134323363323861613033636531353333663535316237393364613737316635
"""


def write_vault(inventory: Path) -> None:
    """Give the group variables that cannot be decrypted, in the directory group_vars beside the inventory."""
    directory = inventory.parent / "group_vars"
    directory.mkdir(exist_ok=True)
    (directory / f"{GROUP}.yml").write_text(VAULT, encoding="ascii")
