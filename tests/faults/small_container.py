# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An InfluxDB container with one point, for tests of its definition and its image."""

from __future__ import annotations

import json

from engines import SECRET, Hosts
from influxdb2_fleet import NODE

from dbfleet_lab.shell import wait_until

OLD, NEW = "influxdb:1.8.10", "influxdb:1.12.4"
QUIET = f"-e INFLUXDB_REPORTING_DISABLED=true -e MY_PASSWORD={SECRET}"
DATA = "-v data:/var/lib/influxdb"
PROJECT = """\
services:
  db:
    image: influxdb:${TAG}
    container_name: db
    env_file: db.env
    volumes: [./data:/var/lib/influxdb]
"""


class Small(Hosts):
    """A host whose container db has one point."""

    engine = "docker"

    def target(self):
        return {"fleet_package": {"image": NEW}}

    def influx(self, statement, node=NODE):
        return self.sh(node, f"{self.engine} exec db influx -database d -format csv -execute '{statement}' || true")

    def begin(self, script, node=NODE):
        self.sh(node, script)
        wait_until("it responds", lambda: "Version" in self.influx("CREATE DATABASE d; SHOW DIAGNOSTICS", node))
        self.influx("INSERT m v=7 1", node)

    def project(self, text=PROJECT, tag="1.8.10"):
        self.begin(
            f"mkdir -p /srv/p && cd /srv/p && echo 'TAG={tag} # ours' > .env && echo '{text}' > compose.yml"
            f" && printf 'INFLUXDB_REPORTING_DISABLED=true\\nMY_PASSWORD={SECRET}$$x\\n' > db.env && docker compose up -d"
        )

    def inspect(self):
        return json.loads(self.sh(NODE, f"{self.engine} inspect db"))[0]

    def serves(self, image):
        assert image.partition(":")[2] in self.influx("SHOW DIAGNOSTICS")
        assert "m,1,7" in self.influx("SELECT v FROM m")

    def refuses(self, *finding_ids, **variables):
        """Require that a run fails with these findings, and that the server's process stays."""
        process, run = self.inspect()["State"]["Pid"], self.run(**variables)
        assert run.code and all(map(run.is_stopped_by, finding_ids)), run.text
        assert not run.exposed(SECRET) and self.inspect()["State"]["Pid"] == process
        return run
