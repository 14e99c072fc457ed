# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Error output of real binaries: dpkg 1.21, influxd 0.11 to 1.8, HAProxy 2.6, CouchDB 3.4."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.error_output import (
    MAX_LENGTH,
    error_line,
    failure_text,
)

PREPARED = """(Reading database ... 11804 files and directories currently installed.)
Preparing to unpack .../influxdb_1.8.10-1_amd64.deb ...
"""
UNPACKED = PREPARED + "Unpacking influxdb (1.8.10-1) over (1.6.7~rc0-1+b13) ...\n"
SET_UP = UNPACKED + "Setting up influxdb (1.8.10-1) ...\n"
IN_THE_END = """Errors were encountered while processing:
 influxdb
"""

DPKG = [
    (
        UNPACKED + """dpkg: error processing archive /var/lib/dbfleet/stage/influxdb_1.8.10-1_amd64.deb (--install):
 trying to overwrite '/usr/bin/influx', which is also in package influxdb-client 1.6.7~rc0-1+b13
dpkg-deb: error: paste subprocess was killed by signal (Broken pipe)
""",
        "trying to overwrite '/usr/bin/influx', which is also in package influxdb-client 1.6.7~rc0-1+b13",
    ),
    (
        UNPACKED + """dpkg: dependency problems prevent configuration of influxdb:
 influxdb depends on curl; however:
  Package curl is not installed.
 influxdb depends on tzdata (>= 9999); however:
  Version of tzdata on system is 2026b-0+deb12u1.

dpkg: error processing package influxdb (--install):
 dependency problems - leaving unconfigured
""",
        "influxdb depends on curl; however: Package curl is not installed; influxdb depends on tzdata (>= 9999); however: Version of "
        "tzdata on system is 2026b-0+deb12u1; dependency problems - leaving unconfigured",
    ),
    (
        SET_UP + """Failed to enable unit: Unit file /etc/systemd/system/influxdb.service is masked.
dpkg: error processing package influxdb (--install):
 installed influxdb package post-installation script subprocess returned error exit status 1
""",
        "Failed to enable unit: Unit file /etc/systemd/system/influxdb.service is masked; installed influxdb package post-installation "
        "script subprocess returned error exit status 1",
    ),
    (
        PREPARED + """dpkg: error processing archive influxdb_1.8.10-1_amd64.deb (--install):
 new influxdb package pre-installation script subprocess returned error exit status 7
""",
        "new influxdb package pre-installation script subprocess returned error exit status 7",
    ),
    (
        """dpkg: error processing archive influxdb_1.8.10-1_armhf.deb (--install):
 package architecture (armhf) does not match system (amd64)
""",
        "package architecture (armhf) does not match system (amd64)",
    ),
    (
        UNPACKED + """dpkg: error processing archive influxdb_1.8.10-1_amd64.deb (--install):
 cannot copy extracted data for './usr/bin/influxd' to '/usr/bin/influxd.dpkg-new': failed to write (No space left on device)
""",
        "cannot copy extracted data for './usr/bin/influxd' to '/usr/bin/influxd.dpkg-new': failed to write (No space left on device)",
    ),
    (
        SET_UP + """Installing new version of config file /etc/influxdb/influxdb.conf ...
dpkg: error processing package influxdb (--install):
 unable to install '/etc/influxdb/influxdb.conf.dpkg-new' as '/etc/influxdb/influxdb.conf': Device or resource busy
""",
        "unable to install '/etc/influxdb/influxdb.conf.dpkg-new' as '/etc/influxdb/influxdb.conf': Device or resource busy",
    ),
    (
        """Selecting previously unselected package influxdb.
dpkg: regarding influxdb_1.8.10-1_amd64.deb containing influxdb:
 influxdb breaks openssh-server
  openssh-server (version 1:9.2p1-2+deb12u10) is present and installed.

dpkg: error processing archive influxdb_1.8.10-1_amd64.deb (--install):
 installing influxdb would break openssh-server, and
 deconfiguration is not permitted (--auto-deconfigure might help)
""",
        "influxdb breaks openssh-server; openssh-server (version 1:9.2p1-2+deb12u10) is present and installed; installing influxdb would "
        "break openssh-server, and deconfiguration is not permitted (--auto-deconfigure might help)",
    ),
]


@pytest.mark.parametrize("text,expected", DPKG)
def test_dpkg(text, expected):
    assert error_line((text + IN_THE_END).splitlines()) == expected


def test_a_lock_of_dpkg():
    text = """dpkg: error: dpkg frontend lock was locked by another process with pid 1838
Note: removing the lock file is always wrong, can damage the locked area
and the entire system. See <https://wiki.debian.org/Teams/Dpkg/FAQ#db-lock>.
"""
    assert error_line(text.splitlines()) == "dpkg frontend lock was locked by another process with pid 1838"


BUSY = "run: open server: listen: listen tcp 127.0.0.1:8088: bind: address already in use"
RAFT = "run: create server: detected /var/lib/influxdb/meta/raft.db. To proceed, you'll need to either 1) downgrade to v0.11.x"
STARTING = 'ts=2026-12-17T19:26:53.077783Z lvl=info msg="InfluxDB starting" log_id=17DNO_aG000 version=1.8.10'
HARMLESS = 'ts=2026-12-17T19:26:53.1Z lvl=info msg="Failed to delete expired shard group; continuing" service=retention'
KEYWORD = "[ALERT]    (1) : config : parsing [/etc/haproxy/haproxy.cfg:2] : unknown keyword 'foo' in 'global' section"
HEADING = "[error] 2027-01-04T11:09:54.868208Z nonode@nohost <0.225.0> -------- Error starting Apache CouchDB:"
TERM = '{error,{shutdown,{failed_to_start_child,uuids,{bad_return_value,{unknown_uuid_algorithm,"uuid_v7"}}}}}'


@pytest.mark.parametrize(
    "lines,expected",
    [
        ([STARTING, BUSY], BUSY),
        ([STARTING, HARMLESS, BUSY, STARTING], BUSY),
        ([RAFT], RAFT),
        (
            ["goroutine 1 [running]:", "panic: runtime error: index out of range", "main.main()"],
            "panic: runtime error: index out of range",
        ),
        (
            ["[I] 2026-11-21T01:16:58Z text service=store", "[E] 2026-11-21T01:16:59Z disk is gone"],
            "[E] 2026-11-21T01:16:59Z disk is gone",
        ),
        (
            [
                "[NOTICE]   (1) : haproxy version is 2.6.12-1+deb12u3",
                KEYWORD,
                "[ALERT]    (1) : config : Error(s) found in configuration file : /etc/haproxy/haproxy.cfg",
                "[ALERT]    (1) : config : Fatal errors found in configuration.",
            ],
            KEYWORD,
        ),
        (
            [
                "[info] 2026-12-17 Preflight check: Asserting Admin Account",
                "%%%%%%",
                "  No Admin Account Found, aborting startup.  ",
            ],
            "No Admin Account Found, aborting startup.",
        ),
        ([HEADING, "", "    " + TERM, "", "[error] a consequence"], HEADING + " " + TERM),
        ([HEADING, "[info] another entry"], HEADING),
        ([HEADING], HEADING),
        ([BUSY, "  an indented line"], BUSY),
        ([STARTING, ""], ""),
        ([], ""),
        (["error: " + "x" * 9999], ("error: " + "x" * 9999)[:MAX_LENGTH]),
    ],
)
def test_error_line(lines, expected):
    assert error_line(lines) == expected


@pytest.mark.parametrize(
    "out,err,expected",
    [
        (
            "",
            "2026/11/21 01:16:14 backing up metastore to /b/meta.00\nbackup failed: dial tcp 127.0.0.1:8088: connect: connection refused\n"
            "backup: dial tcp 127.0.0.1:8088: connect: connection refused\n",
            "backup failed: dial tcp 127.0.0.1:8088: connect: connection refused",
        ),
        (
            "Using metastore snapshot: /b/meta.00\n",
            "restore: invalid metadata file\n",
            "restore: invalid metadata file",
        ),
        ("", "lstat /nosuch: no such file or directory\n", "lstat /nosuch: no such file or directory"),
        ("Conversion aborted.\n", "", "Conversion aborted."),
        ("", "", "no message"),
    ],
)
def test_failure_text(out, err, expected):
    assert failure_text(Result(1, out, err)) == expected
