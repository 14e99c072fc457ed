# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates influxd-ctl: adding members, copying and removing shards, and InfluxDB Enterprise backups and restores.

The output follows the InfluxDB Enterprise manual. Backups are the server's portable backups, which have the same
format.
"""

from __future__ import annotations

import io
import json
import sys
import tarfile
from pathlib import Path
from urllib.parse import urlencode

from enterprise_sim.documented import CTL
from enterprise_sim.web import Request, request_json, send_request

OPTIONS = {"1.1": "db from rp shard", "1.2": "db from full rp shard"}
"""The options of `backup` and `restore`, by version."""
CHANGES = {
    "add-meta": ("/join", ["addr"], "Added meta node {id} at {addr}"),
    "add-data": ("/add-data", ["addr"], "Added data node {id} at {addr}"),
    "copy-shard": ("/copy-shard", ["src", "dest", "shard"], "Copied shard {shard} from {src} to {dest}"),
    "remove-shard": ("/remove-shard", ["src", "shard"], "Removed shard {shard} from {src}"),
}
"""The endpoint, arguments and output of each command."""


def change(meta: str, command: str, *arguments: str) -> None:
    """Send a change to a meta node."""
    page, names, output = CHANGES[command]
    values = dict(zip(names, arguments, strict=True))
    answer = send_request(meta, Request("POST", f"{page}?{urlencode(values)}", {CTL: "1"}), timeout=30)
    if answer.status >= 300:
        sys.exit(f"{command}: operation exited with error: {answer.body.decode()}")
    print(output.format_map({**json.loads(answer.body or "{}"), **values}))


def back_up(address: str, directory: str) -> None:
    """Fetch a backup from a data node, which has all data."""
    found = send_request(address, Request("GET", "/backup"), timeout=60).body
    with tarfile.open(fileobj=io.BytesIO(found)) as archive:
        archive.extractall(directory)
    print(f"Backing up node {address}... Done. {len(found)} bytes transferred")


def restore(addresses: list[str], manifest: Path) -> None:
    """Send a full backup to every data node."""
    if not manifest.is_file():
        sys.exit(f"restore: {manifest} is not a manifest")
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        archive.add(manifest.parent, "")
    for address in addresses:
        answer = send_request(address, Request("POST", "/restore", {}, packed.getvalue()), timeout=60)
        if answer.status >= 300:
            sys.exit(f"restore: operation exited with error: {answer.body.decode()}")
    print(f"Restored from {manifest.parent}")


def main(version: str) -> None:
    """Run one command."""
    arguments = sys.argv[1:]
    if arguments[:1] == ["-bind"] and arguments[2] in CHANGES:
        change(*arguments[1:])
        return
    options = OPTIONS.get(version[:3])
    command = "restore" if "restore" in arguments else "backup"
    if options is None or command not in arguments:
        sys.exit(f"unknown command \"{command}\"\nRun 'influxd-ctl help' for usage\n")
    if arguments[-1] == "-h":
        print(f"Usage: influxd-ctl {command} [options] PATH\n\nOptions:")
        print("".join(f"  -{name} string\n    \tWhat it is for\n" for name in options.split()))
        return
    data_nodes = request_json(arguments[arguments.index("-bind") + 1], "/show-cluster")["data"]
    addresses = [node["tcpAddr"] for node in data_nodes]
    if command == "backup":
        back_up(addresses[0], arguments[-1])
    else:
        restore(addresses, Path(arguments[-1]))
