# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Methods of upgrading one InfluxDB node. Steps that need no downtime are not timed."""

from __future__ import annotations

from pathlib import Path

import common

from dbfleet_bench.comparison import FLOOR, Method
from dbfleet_bench.fleets import NEW, RELEASES, Fleet
from dbfleet_lab.clients.influxdb_api import Influx

PLAYBOOK = Path(__file__).resolve().parents[1] / "plain.yml"
SAMPLE = common.REPOSITORY / "tests" / "lab" / "packages" / "influxdb" / f"influxdb-{NEW}.conf"
CONFIG = "/etc/influxdb/influxdb.conf"
STAGED_PACKAGE, STAGED_CONFIG, BACKUP = "/root/influxdb.package", "/root/influxdb.conf", "/root/metastore"
META = "/var/lib/influxdb/meta"
PACKAGED_LINE, OWN_LINE = '# query-timeout = "0s"', 'query-timeout = "60s"'
OWN = {
    "1.3.9": (PACKAGED_LINE, OWN_LINE),
    # The lab disables retention on nodes with recorded data.
    "0.11.1": ("[retention]\n  # enabled = true", "[retention]\n  enabled = false"),
}
"""The node's one custom setting: the line in the new sample configuration, and its replacement."""

PLACE = f"cp {STAGED_CONFIG} {CONFIG}"
RESTORE = f"influxd restore -metadir={META} {BACKUP} && chown -R influxdb:influxdb {META}"


def customize_config(fleet: Fleet) -> None:
    """Customize one setting, as on a production node, unless the lab already did. This needs a restart."""
    if RELEASES[fleet.release]:
        return
    fleet.ssh(f"sed -i 's/{PACKAGED_LINE}/{OWN_LINE}/' {CONFIG} && grep -q '^ *{OWN_LINE}' {CONFIG}")
    fleet.ssh("systemctl restart influxdb")
    Influx(fleet.addresses[0]).wait()


def new_config(fleet: Fleet) -> Path:
    """Return the new version's configuration with the node's own setting."""
    file = fleet.bench.folder / "influxdb.conf"
    file.write_text(SAMPLE.read_text(encoding="utf-8").replace(*OWN[fleet.release]), encoding="utf-8")
    return file


def stage(fleet: Fleet) -> None:
    """Copy package and configuration to the node."""
    fleet.ssh(f"cat > {STAGED_PACKAGE}", fleet.package(NEW).read_bytes())
    fleet.ssh(f"cat > {STAGED_CONFIG}", new_config(fleet).read_bytes())


def install(fleet: Fleet) -> str:
    """Return the command that installs the package which was copied to the node."""
    return f"{fleet.install} {STAGED_PACKAGE}"


def by_hand(fleet: Fleet) -> None:
    """Run the vendor's documented steps in one shell."""
    fleet.ssh(f"systemctl stop influxdb && {install(fleet)} && {PLACE} && systemctl start influxdb")


def prepare_playbook(fleet: Fleet) -> None:
    new_config(fleet)


def plain_playbook(fleet: Fleet) -> None:
    config = fleet.bench.folder / "influxdb.conf"
    fleet.run(
        fleet.playbook(
            PLAYBOOK, new_package=fleet.package(NEW), new_config=config, install=install(fleet), staged=STAGED_PACKAGE
        )
    )


def prepare_floor(fleet: Fleet) -> None:
    """Install the package while the old binary keeps running, so that only a restart remains."""
    stage(fleet)
    fleet.ssh(f"{install(fleet)} && {PLACE} && systemctl daemon-reload")


def floor(fleet: Fleet) -> None:
    fleet.ssh("systemctl restart influxdb")


def metastore_by_hand(fleet: Fleet) -> None:
    """Run the vendor's documented steps for 0.10 and 0.11, plus the chown that they omit."""
    fleet.ssh(
        f"influxd backup {BACKUP} && systemctl stop influxdb && {install(fleet)} && {PLACE} && {RESTORE} && systemctl start influxdb"
    )


def prepare_metastore_floor(fleet: Fleet) -> None:
    """Export and install while the old binary keeps running. Only the restore needs downtime."""
    stage(fleet)
    fleet.ssh(f"influxd backup {BACKUP} && {install(fleet)} && {PLACE} && systemctl daemon-reload")


def metastore_floor(fleet: Fleet) -> None:
    fleet.ssh(f"systemctl stop influxdb && {RESTORE} && systemctl start influxdb")


def nothing(_fleet: Fleet) -> None:
    """Prepare nothing: the collection does its own staging."""


def collection(fleet: Fleet) -> None:
    fleet.run(fleet.upgrade())


COLLECTION = Method("collection", "dbfleet.upgrade.influxdb", nothing, collection)
METHODS = {
    "1.3.9": [
        Method("by_hand", "by hand: stop, install, configure, start", stage, by_hand),
        Method("playbook", "a plain playbook of the same steps", prepare_playbook, plain_playbook),
        Method(FLOOR, "installed before, then one restart (lower bound)", prepare_floor, floor),
        COLLECTION,
    ],
    "0.11.1": [
        Method("by_hand", "by hand: export, stop, install, configure, restore, chown, start", stage, metastore_by_hand),
        Method(
            FLOOR,
            "exported and installed before, then stop, restore, chown, start (lower bound)",
            prepare_metastore_floor,
            metastore_floor,
        ),
        COLLECTION,
    ],
}
"""The methods to compare, by source version."""
