# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Empty machines, and the backups that they get from others."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from typing import Any

import yaml
from backups import DIRECTORY
from conftest import PODMAN, Fleet

from dbfleet_lab.containers.node import container_name
from dbfleet_lab.datasets import couch_fixture

NEW_NODE = "new1"
COUCH_LOGIN = {"cloudant_db_admin_user": couch_fixture.ADMIN[0], "cloudant_db_admin_password": couch_fixture.ADMIN[1]}


def empty_machines(fleet: Callable[..., Any], *options: str, kind: type[Fleet] = Fleet, **variables: Any) -> Any:
    """Start machines without a server, called new1, new2 and so on. options: those of lab up, such as the product."""
    variables["fleet_backup_dir"] = DIRECTORY
    new = fleet("--version", "none", "--prefix", "new", *options, kind=kind, **variables)
    new.folder /= new.name  # a test's fleets share a directory
    new.folder.mkdir()
    return new


def carry_backups(source: Fleet, old: str, target: Fleet, new: str) -> None:
    """Give a node the backups of another, as a shared mount would."""
    pack = PODMAN.argv("exec", container_name(source.name, old), "tar", "-C", DIRECTORY, "-c", old)
    unpack = PODMAN.argv("exec", "-i", container_name(target.name, new), "tar", "-C", DIRECTORY, "-xp")
    with subprocess.Popen(pack, stdout=subprocess.PIPE) as packing:
        subprocess.run(unpack, stdin=packing.stdout, check=True)
    assert packing.returncode == 0


def set_host_variables(one: Fleet, node: str, **variables: Any) -> None:
    inventory = yaml.safe_load(one.inventory.read_text(encoding="utf-8"))
    inventory[one.playbook]["hosts"][node].update(variables)
    one.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")
