# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs.backup import backup_directory, backup_name


@pytest.mark.parametrize(("value", "expected"), [(None, ""), ("", ""), ("//mnt//a b/", "/mnt/a b")])
def test_directory_is_normalized(value, expected):
    assert backup_directory(value) == expected


@pytest.mark.parametrize("value", ["backups", "~/backups", "s3://bucket", "/a/../b", "/a\nb", " ", False, ["/a"]])
def test_directory_must_be_an_absolute_path(value):
    with pytest.raises(FleetError, match="fleet_backup_dir is"):
        backup_directory(value)


@pytest.mark.parametrize("value", ["..", "../other/run", "/mnt/db1/run"])
def test_name_is_no_path(value):
    with pytest.raises(FleetError, match="fleet_backup_name is"):
        backup_name(value)
