# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of influxd."""

from __future__ import annotations

import os
import signal
import sqlite3
import sys
import tempfile
import threading
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import Any

from influxdb2_sim import config, schema
from influxdb2_sim.config import Failure
from influxdb2_sim.engine import Engine
from influxdb2_sim.store import Refusal, Store, now
from influxdb2_sim.upgrade import upgrade
from influxdb2_sim.web import Server

DEPRECATED = (
    'Command "print-config" is deprecated, use the influx-cli command server-config to display the configuration values'
    " from the running server"
)


def main(version: str, fails: bool) -> None:
    """Run the command line. If `fails`, the server does not start once it has been set up."""
    words = sys.argv[1:]
    command = words.pop(0) if words and not words[0].startswith("-") else "run"
    try:
        if command == "version":
            print("InfluxDB v{} (git: {}) build_date: {}".format(version, *schema.COMMITS[version]))
        elif command == "print-config":
            _print_config(version, words)
        elif command == "upgrade":
            upgrade(version, words)
        elif command == "run":
            _run(version, config.load(config.server_defaults(version), words), fails)
        else:
            raise Failure(f'Error: unknown command "{command}" for "influxd"')
    except Failure as failure:
        sys.exit(str(failure))
    except (OSError, Refusal, sqlite3.Error) as error:
        sys.exit(f"Error: {error}")


def _print_config(version: str, words: Sequence[str]) -> None:
    settings = config.load(config.server_defaults(version), words)
    print(DEPRECATED, file=sys.stderr)
    if key := settings["key-name"]:
        if key not in settings:
            raise Failure(f'Error: key "{key}" not found in config')
        print(config.as_yaml(settings[key]))
    else:
        print("\n".join(f"{key}: {config.as_yaml(value)}" for key, value in settings.items()))


def _run(version: str, settings: dict[str, Any], fails: bool) -> None:
    _log(f'msg="Welcome to InfluxDB" version=v{version}')
    stopping = threading.Event()
    interrupted = threading.Event()

    def stop(number: int, _frame: object) -> None:
        if number == signal.SIGINT:
            interrupted.set()
        stopping.set()

    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, stop)
    store = Store(settings["bolt-path"], version, settings.get("use-hashed-tokens", False))
    if fails and store.all("users"):
        raise Failure(f"Error: open {settings['engine-path']}: permission denied")
    settings["sqlite-path"] = settings["sqlite-path"] or str(Path(settings["bolt-path"]).with_name("influxd.sqlite"))
    _open_sqlite(settings["sqlite-path"])
    with tempfile.TemporaryDirectory(prefix="influxd-") as scratch:
        engine = Engine(store, settings, Path(scratch))
        store.create_database = engine.create_database
        server = Server(store, engine, settings, version)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        address = f"addr={settings['http-bind-address']} port={server.server_address[1]}"
        _log(f"msg=Listening service=tcp-listener transport={server.transport} {address}")
        while not stopping.wait(0.2) and engine.process.poll() is None:
            engine.save()  # retention and precreation change shard groups without a request
        if interrupted.is_set():
            _log('msg="Stopping subsystem" subsystem=engine')
        engine.process.terminate()
        status = engine.process.wait()
        engine.save()
    os._exit(status if status >= 0 else 2)


def _open_sqlite(path: str) -> None:
    """Create or check the file. As in the real server, SQLite resolves /proc/self/fd, and must be able to traverse the result."""
    with closing(sqlite3.connect(path, isolation_level=None)) as database:
        database.execute("PRAGMA synchronous = OFF")
        for table, columns in schema.TABLES.items():
            database.execute(f"CREATE TABLE IF NOT EXISTS {table} ({columns})")
        if not database.execute("SELECT * FROM migrations").fetchall():
            names = [[f"{number:04}_{name}"] for number, name in enumerate(schema.SQL_MIGRATIONS.split(), 1)]
            database.executemany("INSERT INTO migrations (name) VALUES (?)", names)


def _log(fields: str) -> None:
    print(f"ts={now()} lvl=info {fields}", flush=True)
