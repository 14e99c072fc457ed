# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade three nodes with data from InfluxDB 1.3.9 to 1.4.3, and leave them running for inspection."""

import json
import shlex
import subprocess
import time
from pathlib import Path
from typing import Any

import common
import defaults
import user
from common import ToolError

LAB = common.REPOSITORY / "tests" / "lab" / "lab"
# The lab command, relative to the checkout.
SHORT_LAB = LAB.relative_to(common.REPOSITORY)
FLEET = "demo"
NODES = 3
OLD, NEW = "1.3.9", "1.4.3"
STARTED = time.monotonic()


def say(title: str) -> None:
    """Print the next step and the elapsed time."""
    print(f"\n=== {time.monotonic() - STARTED:.0f} s: {title}\n", flush=True)


def packages() -> Path:
    """Return the directory of the InfluxDB packages, building them if needed."""
    result = subprocess.run([LAB, "packages", "influxdb"], stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode != 0:
        raise ToolError(f"exit code {result.returncode} from: {LAB} packages")
    return Path(result.stdout.strip())


def settings(installation: user.Installation) -> dict[str, str]:
    """Return the playbook's environment: condensed output, in color on a terminal."""
    kept = {name: value for name, value in installation.settings.items() if not name.endswith("COLOR")}
    return {**kept, "ANSIBLE_STDOUT_CALLBACK": "dbfleet.upgrade.fleet"}


def shown(command: list[str], environment: dict[str, str]) -> str:
    """Format a command for pasting into a shell. PATH is omitted, because the command's path is absolute."""
    variables = [f"{name}={shlex.quote(value)}" for name, value in environment.items() if name != "PATH"]
    lines = [" ".join(variables), shlex.join(command[:2]), shlex.join(command[2:4]), shlex.join(command[4:])]
    return "$ " + " \\\n    ".join(lines)


def upgrade(installation: user.Installation, inventory: Path, reports: Path) -> None:
    """Show the command and run it."""
    extra = {
        "fleet_target_version": NEW,
        "fleet_package": {"file": str(packages() / f"influxdb_{NEW}_amd64.deb")},
        "fleet_report_dir": str(reports),
    }
    command, environment = installation.command("influxdb", inventory, extra), settings(installation)
    print(shown(command, environment), flush=True)
    common.run(*command, cwd=installation.folder, env=environment)


def summary(report: dict[str, Any], page: Path) -> str:
    """Return the result and suggested next steps."""
    downtimes = ", ".join(f"{node['name']} {node['downtime']:.2f} s" for node in report["nodes"])
    return f"""\
{report["verdict"]}
The run took {report["run"]["seconds"]:.0f} s. Downtime: {downtimes}.

Read the report       {page.as_uri()}
Open a node's shell   {SHORT_LAB} exec {FLEET} influx1
  and try             influx -execute 'SHOW DATABASES'; journalctl -u influxdb; ls -R /var/lib/dbfleet
Roll back to {OLD}    the command above with dbfleet.upgrade.rollback in place of dbfleet.upgrade.influxdb, and -e fleet_hosts=influxdb
Run the demo again    make demo
Remove the fleet      {SHORT_LAB} down {FLEET}
Remove everything     make clean   (fleets, images, packages, environments, this report)
"""


def demo() -> bool:
    """Start the fleet, install the collection, upgrade, and print a summary."""
    directory = common.empty_directory(FLEET)
    inventory, reports = directory / "inventory.yml", directory / "report"
    say("Install podman, Go and Debian's InfluxDB source, if missing")
    common.run(LAB, "setup")
    say(f"Start {NODES} nodes with Debian's InfluxDB 1.6.7 stamped as {OLD} (the first build takes a few minutes)")
    common.run(LAB, "up", FLEET, "--tidy", "--nodes", str(NODES), "--version", OLD, "--inventory", inventory)
    say(f"Build and install the collection, for ansible-core {defaults.CORE} on Python {defaults.PYTHON}")
    installation = user.install(defaults.CORE, FLEET)
    say(f"Upgrade to {NEW}")
    upgrade(installation, inventory, reports)
    say("Done")
    print(summary(json.loads((reports / "report.json").read_text(encoding="utf-8")), reports / "report.html"))
    return True


if __name__ == "__main__":
    common.main(demo)
