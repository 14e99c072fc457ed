# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hosts that must not be refused, and remedies that must work as written."""

from __future__ import annotations

import json
import random
import re
import subprocess
from shlex import quote

import pytest
from conftest import installation
from influxdb2_fleet import NODE, V1, start, target, verified

from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.provisioning.influxdb import CONFIG, TLS_FOLDER

DROP_IN = "/etc/systemd/system/influxdb.service.d/site.conf"
RESTART = "systemctl daemon-reload; systemctl restart influxdb; sleep 3"
PIECES = ["export ", "\nV@=", "\nV@=", "\n V@ = ", "V@", "\n", "\r\n", "\\\n", "$HOME", *"ab1ü \t\\'\"#;=`"]
READ = """
import glob, json, sys
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import unit_files as u
in_files = u.file_variables(sorted(glob.glob("[0-9]*")), int(sys.argv[1]))
units = u.properties(sys.argv[2]), u.directives(["unit"], "env.service")
print(json.dumps([{**u.assignments(u.words(unit["Environment"][0])), **in_files} for unit in units]))
"""


def write(path, text):
    return f"mkdir -p $(dirname {path}); printf %s {quote(text)} > {path}\n"


def test_variables_are_read_as_systemd_reads_them(fleet, tmp_path):
    one, chance = fleet("--data", "none"), random.Random(1)
    texts = {f"{n:03}": "".join(chance.choices(PIECES, k=12)).replace("@", str(n)) for n in range(600)}
    texts["unit"] = (
        "[Service]\nType=oneshot\nEnvironmentFile=/srv/[0-9]*\nExecStart=/bin/cp /proc/self/environ /srv/environ\n"
        'Environment="VA=a b" VB=\'c "d"\' \\\n# comment\n VC=$x%%%n VD=a\\tb\\x41\\\\ VE= VF=ü\n'
    )
    for name, text in texts.items():
        (tmp_path / name).write_bytes(text.encode())
    one.sh(NODE, "".join(f"printf %s {quote(text)} > /srv/{name}\n" for name, text in texts.items()))
    one.sh(NODE, "cp /srv/unit /etc/systemd/system/env.service; systemctl start env")
    entries = bytes.fromhex(one.sh(NODE, "od -An -v -tx1 /srv/environ")).decode().split("\0")
    given = dict(entry.split("=", 1) for entry in entries if entry.startswith("V"))
    there, version = installation(one.core), one.sh(NODE, "systemctl --version").split()[1]
    argv = [there.tools / "python", "-c", READ, version, one.sh(NODE, "systemctl show env")]
    for read in json.loads(subprocess.check_output(argv, cwd=tmp_path, env={"PYTHONPATH": there.folder})):
        assert {name: value for name, value in read.items() if name.startswith("V")} == given


def test_only_an_edit_with_an_effect_is_refused(fleet):
    one = fleet("--data", "none")
    one.sh(
        NODE,
        write("/etc/default/influxdb", "export GOGC=50\n")
        + write("/usr/local/bin/influxd", '#!/bin/sh\nGODEBUG=$GODEBUG,b=2 exec /usr/bin/influxd "$@"\n')
        + write(
            DROP_IN,
            f"[Service]\nEnvironment=GODEBUG=a=1\nExecStart=\nExecStart=/usr/local/bin/influxd -config {CONFIG}\n",
        )
        + f"chmod +x /usr/local/bin/influxd; {RESTART}; sed -i '/^.http.$/a max-row-limit = 7' {CONFIG}",
    )
    assert one.run().message("restart-differs").endswith("([http] max-row-limit: 0 -> 7)")
    one.sh(NODE, f"{RESTART}; echo '# later' | tee -a {CONFIG} {DROP_IN} /etc/default/influxdb")
    run = one.run()
    assert run.code == 0, run.text


def test_a_variable_for_2x_is_named_before_the_conversion(fleet):
    one = start(fleet, V1)
    one.restart(write(DROP_IN, "[Service]\nEnvironment=INFLUXD_OPTS=\nEnvironment=INFLUXD_HTTP_BIND_ADDRESS=:9999\n"))
    assert one.run().message("service-customized").endswith(f": INFLUXD_HTTP_BIND_ADDRESS in {DROP_IN}")
    one.sh(NODE, f"sed -i /INFLUXD_HTTP_BIND_ADDRESS/d {DROP_IN}; systemctl daemon-reload; echo '# later' >> {CONFIG}")
    verified(one.run())


@pytest.mark.skipif(
    "1.12.4" not in vendor_packages.versions("influxdb"),
    reason="needs the real package of 1.12.4 in DBFLEET_LAB_PACKAGES",
)
def test_a_shared_tls_key_stays_shared(fleet):
    one = fleet("--version", V1, "--data", "none", "--https")
    key, new = f"{TLS_FOLDER}/server.key", target("1.12.4", "influxdb_1.12.4_amd64.deb")
    one.sh(
        NODE,
        f"groupadd -f ssl-cert; usermod -aG ssl-cert influxdb; chown root:ssl-cert {key}; chmod 640 {key}; {RESTART}",
    )
    remedy = one.run(**new).remedy("tls-permissions")
    command, setting = re.search(r'run (.*?), .* set (https-private-key = ".*?")', remedy).groups()
    one.sh(NODE, f"{command}; sed -i 's|^ *https-private-key.*|{setting}|' {CONFIG}")
    run = one.run(**new)
    assert run.code == 0, run.text
    assert one.sh(NODE, f"stat -c '%U:%G %a' {key}") == "root:ssl-cert 640"
