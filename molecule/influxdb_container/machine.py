# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the test machine a node: a Compose project on its own podman, with a private socket and registry.

The argument is a function of COMMANDS.
"""

from __future__ import annotations

import hashlib
import json
import os
import shlex
import socket
import subprocess
import sys
import time
from pathlib import Path
from string import Template
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "lab"))

from dbfleet_lab import conda
from dbfleet_lab.cache import Cache
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.containers import server_images
from dbfleet_lab.containers.podman import Podman
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.loopback import influxd
from dbfleet_lab.loopback.image_registry import Registry
from dbfleet_lab.shell import as_root, run, wait_until

NOTES = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"])
NAME = f"dbfleet-site-{hashlib.sha256(bytes(NOTES)).hexdigest()[:8]}"
"""The Compose project, and the label of its images and of every container made from them."""
SITE = Path("/var/tmp", NAME)
FILE, SOCKET, RUNNING = SITE / "project/compose.yml", SITE / "podman.sock", SITE / "running"
REPOSITORY = f"{NAME}.test/influxdb"
SECRET = "lab-environment-pw"
"""A password that no Ansible variable holds, so that no_log cannot hide it."""
PODMAN = Podman(Cache.of_user())
LIFETIME = 3600


def on_node(*command: str) -> list[str]:
    """Wrap a command to run as root, in the environment that modules get."""
    return as_root([str(SITE / "enter"), *command])


def compose(*arguments: str) -> str:
    return run(on_node("docker-compose", "--file", str(FILE), *arguments)).stdout


def client(address: str = "127.0.0.1") -> Influx:
    return Influx(address, ADMIN, port=int((NOTES / "port").read_text()))


def state() -> dict[str, Any]:
    """Return the Compose file, and the id and start time of each service's container."""
    names = ("influxdb", "other")
    found = PODMAN.run("inspect", "--format={{.Id}} {{.State.StartedAt}}", *(f"{NAME}-{name}-1" for name in names))
    return {"file": FILE.read_text(), **dict(zip(names, found.stdout.splitlines(), strict=True))}


def create() -> None:
    destroy()
    SITE.mkdir()
    for version in server_images.OWN:
        server_images.build(PODMAN.cache, version, {NAME: "1"}, SITE / "images")
    _write_environment()
    RUNNING.touch()
    command = as_root([sys.executable, "-B", __file__, "serve"], {"MOLECULE_EPHEMERAL_DIRECTORY": str(NOTES)})
    with (NOTES / "serve.log").open("w") as log:
        subprocess.Popen(command, cwd="/", stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
    wait_until(f"podman listens; see {log.name}", SOCKET.exists, 120)
    variables = {
        "ansible_connection": "local",
        "ansible_host": "127.0.0.1",
        "ansible_become": os.geteuid() != 0,
        "ansible_python_interpreter": str(SITE / "python"),
        "fleet_state_dir": str(SITE / "state"),
        "fleet_container": f"{NAME}-influxdb-1",
        "influxdb_admin_user": ADMIN[0],
        "influxdb_admin_password": ADMIN[1],
    }
    inventory = {"influxdb": {"hosts": {"influx1": variables}}, "all": {"vars": {"lab_repository": REPOSITORY}}}
    (NOTES / "inventory/machine.yml").write_text(json.dumps(inventory))


def _write_environment() -> None:
    plugins = SITE / "docker/cli-plugins"
    plugins.mkdir(parents=True)
    (plugins.parent / "config.json").write_text("{}")
    # If the machine has Docker's client, "docker compose" is then the same program.
    (plugins / "docker-compose").symlink_to(conda.program("docker-compose", "5"))
    settings = {
        **PODMAN.environment(),
        "DOCKER_HOST": f"unix://{SOCKET}",
        "DOCKER_CONFIG": str(plugins.parent),
        "CONTAINERS_REGISTRIES_CONF": str(SITE / "registries.conf"),
        "PATH": f"{plugins}:/usr/sbin:/usr/bin:/sbin:/bin",
    }
    env = shlex.join(["env", *(f"{name}={value}" for name, value in settings.items())])
    for name, command in {"enter": env, "python": f"{env} /usr/bin/python3"}.items():
        (SITE / name).write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        (SITE / name).chmod(0o755)


def serve() -> None:
    """Run the registry and podman's API until destroy()."""
    with Registry(SITE / "images") as registry:
        location = f"127.0.0.1:{registry.server_port}/library"
        (SITE / "registries.conf").write_text(
            f'[[registry]]\nprefix = "{NAME}.test"\nlocation = "{location}"\ninsecure = true\n'
        )
        registry.timeout, end = 0.1, time.monotonic() + LIFETIME
        with subprocess.Popen(on_node("podman", "system", "service", "--time=0", f"unix://{SOCKET}")) as service:
            while RUNNING.exists() and time.monotonic() < end:
                registry.handle_request()
            service.terminate()


def deploy() -> None:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    (NOTES / "port").write_text(str(port))
    template = Template(Path(__file__).with_name("compose.yml.in").read_text())
    FILE.parent.mkdir()
    FILE.write_text(template.substitute(name=NAME, repository=REPOSITORY, port=port, password=ADMIN[1], secret=SECRET))
    compose("up", "--detach")
    client().wait(120)
    production.load(client(), flush=_flush).save(NOTES / "model.json")
    (NOTES / "deployed.json").write_text(json.dumps(state()))


def _flush() -> None:
    for database in production.DATABASES:
        PODMAN.run("exec", f"{NAME}-influxdb-1", "influxd", *influxd.flush_arguments(database, "/tmp/flush"))


def record() -> None:
    """Keep what the second run must not change, and the report that it replaces."""
    (NOTES / "upgraded.json").write_text(json.dumps(state()))
    run(["cp", "-rT", str(NOTES / "report"), str(NOTES / "report-upgrade")])


def destroy() -> None:
    """Remove the project, and its images with all their tags."""
    RUNNING.unlink(missing_ok=True)
    (NOTES / "clients-go-on").unlink(missing_ok=True)
    PODMAN.remove(PODMAN.run("ps", "--all", "--quiet", f"--filter=label={NAME}=1").stdout.split())
    project = f"com.docker.compose.project={NAME}"
    for kind, label in (("volume", project), ("network", project), ("image", f"{NAME}=1")):
        if found := set(PODMAN.run(kind, "ls", "--quiet", f"--filter=label={label}").stdout.split()):
            PODMAN.run(kind, "rm", "--force", *found)
    run(as_root(["rm", "-rf", "--one-file-system", str(SITE), f"/run/dbfleet/{NAME}-influxdb-1"]))


COMMANDS = {function.__name__: function for function in (create, serve, deploy, record, destroy)}

if __name__ == "__main__":
    COMMANDS[sys.argv[1]]()
