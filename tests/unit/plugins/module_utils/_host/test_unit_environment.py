# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import unit_files
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.unit_environment import (
    at_next_start,
    with_another_unit,
)

FILES = {
    "lib/systemd/system/db.service": "[Service]\nEnvironment=RESET=1\nEnvironmentFile=-/etc/default/db\n",
    "lib/systemd/system/db.service.d/b.conf": "[Service]\nEnvironment=HIDDEN=1\n",
    "etc/systemd/system/db.service.d/a.conf": '[Service]\nEnvironment=\nEnvironment="TWO=a b" \\\n  AUTH=true FILE=unit\n',
    "etc/systemd/system/db.service.d/b.conf": "[Service]\n# Environment=COMMENT=1\nEnvironment=AUTH=false\n",
    "etc/default/db": "FILE=file\n",
}
ON_DISK = {"AUTH": "false", "TWO": "a b"}
LOADED = "DropInPaths=/etc/systemd/system/db.service.d/a.conf /etc/systemd/system/db.service.d/b.conf\n"


@pytest.mark.parametrize(
    ("state", "expected"), [(LOADED, {"AUTH": "true"}), (LOADED + "NeedDaemonReload=yes", ON_DISK), ("", ON_DISK)]
)
def test_the_files_count_if_systemd_has_not_read_them(tmpdir, state, expected):
    for name, text in FILES.items():
        tmpdir.join(name).write(text, ensure=True)
    shown = "Id=db.service\nEnvironment=AUTH=true\nEnvironmentFiles=/etc/default/db (ignore_errors=yes)\n" + state
    found = at_next_start(
        "db.service", lambda argv: Result(0, "LANG=C\n" if "show-environment" in argv else shown, ""), str(tmpdir)
    )
    assert found == dict(expected, LANG="C", FILE="file")


@pytest.mark.parametrize(
    ("shown", "version", "expected"),
    [("Id=db.service", 252, {}), ("Id=db.service", 254, {"A": "1"}), ("", 0, {"A": "1", "GOGC": "50"})],
)
def test_systemd_and_init_scripts_read_a_file_differently(tmpdir, shown, version, expected):
    tmpdir.join("default").write("export GOGC=50\n# comment \\\nA='1'\n")
    outputs = {"show": shown, "--version": "systemd {0}".format(version), "show-environment": ""}
    assert (
        at_next_start("db", lambda argv: Result(0, outputs[argv[1]], ""), str(tmpdir), [str(tmpdir / "default")])
        == expected
    )


def test_drop_ins_outlast_the_packaged_unit_and_its_file(tmpdir):
    for name, text in FILES.items():
        tmpdir.join(name).write(text, ensure=True)
    found = with_another_unit(
        "db", lambda argv: Result(0, "Id=db.service" * ("show" in argv), ""), ["TWO"], str(tmpdir)
    )
    directory = str(tmpdir / "etc/systemd/system/db.service.d")
    assert found == {"AUTH": ("false", directory + "/b.conf"), "FILE": ("unit", directory + "/a.conf")}


@pytest.mark.parametrize("read", [unit_files.script_variables, lambda paths: unit_files.file_variables(paths, 252)])
@pytest.mark.slow
def test_an_environment_file_may_have_4_mib(tmpdir, read):
    path = tmpdir.join("influxdb")
    path.write("GOGC=10\n".ljust(4 << 20, "#"))
    assert read([str(path), str(tmpdir.join("missing"))]) == {"GOGC": "10"}
    path.write("#", "a")
    with pytest.raises(FleetError, match="exceeds the limit of 4 MiB"):
        read([str(path)])
