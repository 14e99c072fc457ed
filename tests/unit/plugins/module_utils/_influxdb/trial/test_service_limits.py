# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The limits that a service will have after the change."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import service_limits as kinds
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.service_limits import (
    UNLIMITED,
    ServiceLimits,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

UNIT = "lib/systemd/system/influxdb.service"
DROP_IN = "etc/systemd/system/influxdb.service.d/limits.conf"
SHOWN = "Id=influxdb.service\nLoadState=loaded\nFragmentPath=/" + UNIT
DEFAULTS = "DefaultLimitNOFILE=524288\nDefaultLimitNOFILESoft=1024\nDefaultTasksMax=4915\nDefaultLimitAS=infinity"
PROCESS = """Max file size unlimited unlimited bytes
Max data size unlimited unlimited bytes
Max processes 700 800 processes
Max open files 2048 4096 files
Max address space unlimited unlimited bytes
"""
INIT = "#!/bin/bash\nOPEN_FILE_LIMIT=65536\n# ulimit -n 1\nstart() {\n    ulimit -n $OPEN_FILE_LIMIT\n}\n"


def read(tmpdir, files, shown=SHOWN, is_packaged=True):
    """files: by their paths. Those of the new package are below package/."""

    def run(argv):
        return Result(0, shown if argv[2:] else DEFAULTS, "")

    for path, text in dict({"proc/7/limits": PROCESS, "proc/meminfo": "MemTotal: 1000 kB"}, **files).items():
        tmpdir.join(path).write_binary(text.encode("utf-8"), ensure=True)
    sourced = [str(tmpdir.join(path)) for path in files if path.startswith("etc/default")]
    params = {"service": "influxdb", "process": 7, "environment_files": sourced}
    return ServiceLimits(params, str(tmpdir.join("package")), lambda _path: is_packaged, run, str(tmpdir)).read()


def amounts(limits, kind):
    limit = limits.by_kind[kind]
    return limit.soft, limit.hard


@pytest.mark.parametrize(
    "directives, kind, expected",
    [
        ("", kinds.OPEN_FILES, (1024, 524288)),
        ("", kinds.TASKS, (4915, 4915)),
        ("LimitNOFILE=100:200", kinds.OPEN_FILES, (100, 200)),
        ("LimitNOFILE=100\nLimitNOFILE=", kinds.OPEN_FILES, (1024, 524288)),
        ("TasksMax=infinity", kinds.TASKS, (UNLIMITED, UNLIMITED)),
        ("LimitAS=4G", kinds.ADDRESS_SPACE, (4 << 30, 4 << 30)),
        ("MemoryLimit=1.5M", kinds.MEMORY, (3 << 19, 3 << 19)),
        ("MemoryMax=50%", kinds.MEMORY, (512000, 512000)),
    ],
)
def test_directives(tmpdir, directives, kind, expected):
    limits = read(tmpdir, {UNIT: "[Service]\n" + directives})
    assert (amounts(limits, kind), limits.gaps) == (expected, [])


@pytest.mark.parametrize(
    "more, is_packaged, expected, source",
    [
        ({}, True, 500, "the unit of the package"),
        ({}, False, 65536, UNIT),
        ({DROP_IN: "[Service]\nLimitNOFILE=300"}, True, 300, DROP_IN),
        ({"etc/systemd/system/influxdb.service": "[Service]\nLimitNOFILE=200"}, True, 200, "etc/systemd"),
        ({"package/usr/lib/start.sh": "#!/bin/sh\nulimit -n 100"}, True, 100, "ulimit -n in"),
    ],
)
def test_the_unit_of_the_package_replaces_an_unedited_one(tmpdir, more, is_packaged, expected, source):
    files = {
        UNIT: "[Service]\nLimitNOFILE=65536",
        "package/usr/lib/influxdb/scripts/influxdb.service": "[Service]\nLimitNOFILE=500\nExecStart=/usr/lib/start.sh",
    }
    limit = read(tmpdir, dict(files, **more), is_packaged=is_packaged).by_kind[kinds.OPEN_FILES]
    assert (limit.soft, source in limit.source) == (expected, True)


@pytest.mark.parametrize(
    "files, kind, expected",
    [
        ({}, kinds.OPEN_FILES, (65536, 65536)),
        ({}, kinds.PROCESSES, (700, 800)),
        ({"etc/default/influxdb": "OPEN_FILE_LIMIT=1024"}, kinds.OPEN_FILES, (1024, 1024)),
        ({"etc/default/influxdb": "ulimit -S -u 50"}, kinds.PROCESSES, (50, 800)),
        (
            {"package/usr/lib/influxdb/scripts/init.sh": '#!/bin/sh\nN=${N:-3}\nif ! ulimit -n "$N"; then'},
            kinds.OPEN_FILES,
            (3, 3),
        ),
        ({"etc/init.d/influxdb": INIT + "ulimit -f 10"}, kinds.FILE_SIZE, (10240, 10240)),
    ],
)
def test_init_scripts(tmpdir, files, kind, expected):
    limits = read(tmpdir, dict({"etc/init.d/influxdb": INIT}, **files), shown="")
    assert (amounts(limits, kind), limits.gaps) == (expected, [])


def test_without_a_unit_or_a_script_the_running_server_counts(tmpdir):
    limits = read(tmpdir, {}, shown="")
    assert (amounts(limits, kinds.OPEN_FILES), len(limits.gaps)) == ((2048, 4096), 1)


@pytest.mark.parametrize(
    "files", [{UNIT: "[Service]\nLimitNOFILE=many"}, {"etc/init.d/influxdb": "#!/bin/sh\nulimit -n $(cat /etc/n)"}]
)
def test_a_value_that_is_not_understood_is_a_gap(tmpdir, files):
    assert "is not understood" in read(tmpdir, files, shown=SHOWN if UNIT in files else "").gaps[0]


@pytest.mark.parametrize("variant", evidence.spoiled({UNIT: "[Service]\nLimitNOFILE=100", "shown": SHOWN}), ids=str)
def test_missing_evidence_of_a_unit_is_a_gap(tmpdir, variant):
    files = dict(variant.sources)
    shown = files.pop("shown", "")
    assert read(tmpdir, files, shown).gaps


@pytest.mark.parametrize("way", evidence.WAYS)
@pytest.mark.parametrize("path", ["etc/init.d/influxdb", "proc/7/limits"])
def test_missing_evidence_of_an_init_script_is_a_gap(tmpdir, path, way):
    assert read(tmpdir, {"etc/init.d/influxdb": INIT}, shown="").gaps == []
    params = {"service": "influxdb", "process": 7, "environment_files": []}
    with evidence.spoiled_file(tmpdir.join(path), way):
        assert ServiceLimits(params, None, bool, lambda _argv: Result(1, "", ""), str(tmpdir)).read().gaps
