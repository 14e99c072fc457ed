# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fleet without servers, for the engine alone: simulated_role replaces the role influxdb, and a node is a directory."""

import json
import shutil
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import user

CARRIES = "carries_phase_start=True"


def install(core: str, program: str) -> user.Installation:
    """Install the collection with the simulated role."""
    installation = user.install(core, f"simulated-{program}")
    collection = next(installation.folder.glob("**/dbfleet/upgrade"))
    role = collection / "roles" / "influxdb"
    shutil.rmtree(role)
    shutil.copytree(Path(__file__).parent / "simulated_role", role)
    _let_the_engine_start_phases(collection)
    return installation


def _let_the_engine_start_phases(collection: Path) -> None:
    """The real role's steps write the start of a phase to the journal. The simulated role has none of them."""
    product = collection / "plugins" / "plugin_utils" / "_products" / "influxdb" / "product.py"
    source = product.read_text(encoding="utf-8")
    assert CARRIES in source
    product.write_text(source.replace(CARRIES, "carries_phase_start=False"), encoding="utf-8")


def inventory(directory: Path, hosts: dict[str, dict]) -> Path:
    """Write an inventory of nodes that run 1.3.9. They log their steps to directory/events."""
    for host in hosts:
        (directory / host).mkdir()
        (directory / host / "version").write_text("1.3.9")
    (directory / "events").touch()
    variables = {
        "ansible_connection": "local",
        "ansible_become": False,
        "ansible_python_interpreter": sys.executable,
        "fleet_state_dir": "{{ inventory_dir }}/{{ inventory_hostname }}",
    }
    path = directory / "inventory.yml"
    path.write_text(json.dumps({"influxdb": {"hosts": hosts, "vars": variables}}))
    return path


@contextmanager
def servers(directory: Path) -> Iterator[str]:
    """Answer for all nodes with the versions in their files. Yield the variable ping_url, which turns on health checks."""

    class Ping(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response_only(204)
            self.send_header("X-Influxdb-Version", (directory / Path(self.path).name / "version").read_text().strip())
            self.end_headers()

    with ThreadingHTTPServer(("127.0.0.1", 0), Ping) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            server.shutdown()
