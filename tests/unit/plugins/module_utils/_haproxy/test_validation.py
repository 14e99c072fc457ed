# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import subprocess

from ansible_collections.dbfleet.upgrade.plugins.module_utils._haproxy.validation import (
    Start,
    check_arguments,
    service_start,
    validate,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result


def systemctl(shown):
    return lambda argv: Result(0, shown if argv[1] == "show" else "SITE=east\n", "")


def test_unit_provides_environment_arguments_and_directory(tmp_path):
    (tmp_path / "env").write_bytes(b'PORT=80\nEXTRA="-f conf.d -L lb1 -S /run/master.sock"\n')
    shown = (
        "ExecStart={ path=/usr/sbin/haproxy ; argv[]=/usr/sbin/haproxy -Ws -f $CONFIG -p /run/pid $EXTRA ; pid=1 }\n"
        "Environment=CONFIG=/a.cfg PORT=1\nEnvironmentFiles=%s/env (ignore_errors=yes)\nWorkingDirectory=/srv\n"
        % tmp_path
    )
    start = service_start("haproxy", "/stage/usr/sbin/haproxy", None, systemctl(shown))
    assert (start.environment["PORT"], start.environment["SITE"], start.directory) == ("80", "east", "/srv")
    assert " ".join(check_arguments(start.arguments, "/unused")) == "-c -W -f /a.cfg -f conf.d -L lb1"


def test_script_start_is_read_from_the_process():
    argv = ["/bin/sh", "-c", "echo; read x", "-q", "-sf", "12", "--", "a", "b"]
    process = subprocess.Popen(
        argv, env={"PORT": "80", "HAPROXY_MWORKER_REEXEC": "1"}, stdin=subprocess.PIPE, stdout=subprocess.PIPE
    )
    try:
        process.stdout.readline()
        start = service_start("haproxy", "/usr/sbin/haproxy", process.pid, systemctl(""))
    finally:
        process.communicate()
    assert start.environment == {"PORT": "80"}
    assert " ".join(check_arguments(start.arguments, "/unused")) == "-c -f a -f b"


def test_error_masks_secrets_of_the_environment(tmp_path):
    program = tmp_path / "haproxy"
    program.write_bytes(b'#!/bin/sh\necho "[ALERT] $PORT $STATS_PASS $* in $(pwd)" >&2; exit 1\n')
    program.chmod(0o700)
    start = Start([], {"PORT": "80", "STATS_PASS": "hunter2"}, "/usr")
    assert validate(str(program), start, "/a.cfg") == "[ALERT] 80 ******** -c -f /a.cfg in /usr"
