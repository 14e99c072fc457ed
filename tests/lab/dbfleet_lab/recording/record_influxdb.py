# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the responses of real InfluxDB 0.10 and later, and compares simulators with them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb import session
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import (
    Recording,
    Relay,
    Serving,
    path_of,
    text_of,
)
from dbfleet_lab.influxdb_0_11 import FIXTURES, RECORDED_ADMIN, is_old
from dbfleet_lab.loopback.processes import HOST, ask, change, ports, running
from dbfleet_lab.shell import run

CONFIGURATION = """\
reporting-disabled = true
bind-address = "127.0.0.1:{0}"
[meta]
dir = "{folder}/meta"
bind-address = "127.0.0.1:{0}"
http-bind-address = "127.0.0.1:{1}"
[data]
dir = "{folder}/data"
wal-dir = "{folder}/wal"
[http]
bind-address = "127.0.0.1:{2}"
auth-enabled = true
[admin]
enabled = false
[monitor]
store-enabled = false
[subscriber]
enabled = false
[retention]
enabled = false
[continuous_queries]
enabled = false
"""


@contextmanager
def _serving(program: Path, folder: Path) -> Iterator[int]:
    """Run a server with recorded data or the session's data, and yield its port."""
    found = ports(3)
    port = found[-1]
    is_empty = not any(folder.iterdir())
    configuration = folder / "influxdb.conf"
    configuration.write_text(CONFIGURATION.format(*found, folder=folder), encoding="ascii")

    def query(statement: str) -> None:
        # 0.10 and 0.11 take statements by GET only, later versions by both
        change(port, "GET", "/query?" + urlencode({"q": statement}), session.ADMIN)

    def write(database: str, policy: str | None, lines: str) -> None:
        target = {"db": database, "precision": "ns", **({"rp": policy} if policy else {})}
        change(port, "POST", "/write?" + urlencode(target), session.ADMIN, lines)

    with running([str(program), "-config", str(configuration)], HOST, port, folder / "log"):
        if is_empty:
            session.fill(query, write)
        yield port


def record(program: Path, folder: Path, release: str) -> None:
    """Record a server's responses and the output of its tools."""
    with _serving(program, folder) as port:
        relay = Relay(HOST, port)
        with Serving(relay) as serving:
            session.ask(serving.params())
        relay.recording.programs = list(_run_programs(program, folder))
    relay.recording.write(path_of("influxdb", release))


def record_metastore(program: Path, folder: Path) -> None:
    """Record the responses of 0.11.1 for the metastore fixtures."""
    run(["tar", "-xzf", str(FIXTURES / "metastore/folders-0.11.1.tar.gz"), "-C", str(folder)])
    username, password = RECORDED_ADMIN
    with _serving(program, folder) as port:
        relay = Relay(HOST, port)
        with Serving(relay) as serving:
            session.ask_metadata(serving.params(username=username, password=password))
    relay.recording.write(FIXTURES / "metastore/answers-0.11.1.json")


def compare(program: Path, folder: Path, release: str) -> list[str]:
    """Replay the recorded requests against a simulator and return the differences."""
    passwords = dict((session.ADMIN, session.READER, session.STRANGER))
    differing = []
    recording = Recording.read(path_of("influxdb", release))
    with _serving(program, folder) as port:
        for exchange in recording.exchanges:
            method, _space, path = exchange["ask"].partition(" ")
            user = exchange.get("user")
            told = ask(port, method, f"{path}?{urlencode(exchange.get('query', {}))}", user and (user, passwords[user]))
            if told != (wanted := (exchange["status"], text_of(exchange))):
                asked = f"{exchange['ask']} {exchange.get('query', {}).get('q', '')}"
                differing.append(f"{asked}\n  genuine:  {wanted}\n  stand-in: {told}")
        # Later versions use Debian's own binaries, whose output differs.
        programs = _run_programs(program, folder) if is_old(release) else ()
        for known, found in zip(recording.programs, programs, strict=False):
            if known["run"] != "influxd version" and known != found:
                differing.append(f"{known['run']}\n  genuine:  {known}\n  stand-in: {found}")
    return differing


def _run_programs(program: Path, folder: Path) -> Iterator[dict[str, Any]]:
    """Run the commands that the modules use, and strip paths, addresses and times from the output."""
    settings = (folder / "influxdb.conf").read_text(encoding="ascii")
    [host] = re.findall('^bind-address = "(.+)"', settings, re.MULTILINE)[:1]
    place = folder / "programs"
    (place / "new").mkdir(parents=True)

    def normal(text: str) -> str:
        text = text.replace(str(place), "FOLDER").replace(host, "HOST")
        text = re.sub(r"\d{4}/\d\d/\d\d \d\d:\d\d:\d\d|\d{8}T\d{6}Z", "then", text)
        # shards come in any order
        return re.sub(r"(?:.*(?: rp=|\.s\d+\.).*\n)+", lambda lines: "".join(sorted(lines[0].splitlines(True))), text)

    for command in session.PROGRAMS:
        before = set(place.rglob("*"))
        argv = command.replace("FOLDER", str(place)).replace("HOST", host).split()
        done = run([str(program), *argv[1:]], check=False)
        files = sorted(normal(str(path)) for path in set(place.rglob("*")) - before if path.is_file())
        told = {"run": command, "code": done.returncode, "out": normal(done.stdout), "err": normal(done.stderr)}
        yield {**told, "files": files}
