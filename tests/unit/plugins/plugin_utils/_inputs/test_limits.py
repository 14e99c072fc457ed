# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Size limits of configurations, plans and reports."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _limits, _node_info
from ansible_collections.dbfleet.upgrade.plugins.module_utils._cloudant_local import host
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils import _toml
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan import loading
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import files, model


@pytest.mark.parametrize(
    ("read", "limit"),
    [
        (loading.load_file, _limits.DOCUMENT),
        (lambda path: files.read(Path(path)), _limits.DOCUMENT),
        (_node_info.file, _limits.CONFIGURATION),
        (host.read, _limits.CONFIGURATION),
        (lambda path: _toml.parse(Path(path).read_text(encoding="utf-8"), path), _limits.CONFIGURATION),
    ],
)
def test_an_oversized_file_is_refused(tmp_path, read, limit):
    with open(tmp_path / "large", "wb") as file:
        file.truncate(limit.maximum + 1)
    with pytest.raises(FleetError, match=f"large exceeds the limit of {limit.text}"):
        read(file.name)


def test_deep_nesting_is_refused(tmp_path):
    path = tmp_path / "deep.json"
    path.write_text("[" * 500000)
    with pytest.raises(FleetError, match="cannot be read"):
        loading.load_file(str(path))
    with pytest.raises(FleetError, match="not JSON"):
        model.load(files.read(path), "report.json")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_report_saved_on_windows(tmp_path, encoding):
    (tmp_path / "report.json").write_text("{}", encoding=encoding)
    assert files.read(tmp_path / "report.json") == "{}"
