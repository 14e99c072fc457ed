# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.tests.tools import interfaces

ROOT = Path(__file__).resolve().parents[2]
GROUPS = yaml.safe_load((ROOT / "meta" / "runtime.yml").read_text(encoding="utf-8"))["action_groups"]
LOGIN = ("username", "password", "ssl", "validate_certs", "ca_path")


def test_defaults_for_all_modules_are_for_every_one() -> None:
    assert GROUPS["all"] == sorted(file.stem for file in (ROOT / "plugins" / "modules").glob("[a-z]*.py"))


@pytest.mark.slow
def test_one_login_fits_every_module_of_a_product() -> None:
    """ansible-test checks that the documented options are those of the argument spec."""
    documented = interfaces.names(ROOT)
    assert set(GROUPS) == {"all", "couchdb", "influxdb", "influxdb_cluster", "influxdb_legacy"}
    for product in set(GROUPS) - {"all"}:
        needed = {f"module {module} option {option}" for module in GROUPS[product] for option in LOGIN}
        assert needed - documented == set()
