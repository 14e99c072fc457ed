# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes a lab host outside a playbook: adds files or a disk, or freezes it."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from conftest import LAB, PODMAN, Fleet, succeed

from dbfleet_lab.containers.node import container_name


def put(one: Fleet, node: str, *files: Path) -> None:
    """Copy files to /srv/lab."""
    for file in files:
        script = f"mkdir -p /srv/lab; cat > /srv/lab/{file.name}"
        subprocess.run([LAB, "exec", one.name, node, "--", "sh", "-c", script], input=file.read_bytes(), check=True)


def give_disk(one, node, path, size):
    """Move a directory to a file system of its own. The node's root may not mount one."""
    script = f"mv {path} /old && mkdir {path} && mount -t tmpfs -o size={size} disk {path} && cp -aT /old {path} && rm -r /old"
    succeed(PODMAN.argv("exec", "--privileged", container_name(one.name, node), "sh", "-c", script))


def with_much_to_copy(one: Fleet) -> list[str]:
    """Edit the configuration, so that dpkg saves the packaged one next to it, and return the directory's contents.

    Large files make the copy steps slow enough to catch.
    """
    one.sh(
        "influx1",
        "echo '# ours' >> /etc/influxdb/influxdb.conf;"
        " head -c 50M /dev/zero | tee /etc/influxdb/influxdb.conf.dpkg-old > /var/lib/influxdb/meta/large;"
        " chown influxdb: /var/lib/influxdb/meta/large; systemctl restart influxdb;"
        " until curl -sf -o /dev/null http://127.0.0.1:8086/ping; do sleep 0.2; done",
    )
    return beside_configuration(one)


def beside_configuration(one: Fleet) -> list[str]:
    return one.sh("influx1", "cd /etc/influxdb && ls && sha256sum *.dpkg-*").splitlines()


@contextmanager
def frozen(one: Fleet, node: str) -> Iterator[None]:
    container = container_name(one.name, node)
    succeed(PODMAN.argv("pause", container))
    try:
        yield
    finally:
        succeed(PODMAN.argv("unpause", container))
