# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An upgrade turns off the limits that the old version does not have."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.config import merge
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.config_rollback import carry_back
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import parse
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb.test_config_rollback import (
    DIRECTORIES,
    defaults,
)

SERIES, VALUES, BODY, ROWS = "max-series-per-database", "max-values-per-tag", "max-body-size", "max-row-limit"
PRINTED = {
    "0.11.1": "0.11.1",
    "0.13.0": "0.13.0",
    "1.0.2": "0.13.0",
    "1.3.9": "1.3.9",
    "1.4.3": "1.4.3",
    "1.8.10": "1.8.10",
}


def upgrade(source, target, settings="", **options):
    return merge(DIRECTORIES + settings, defaults(PRINTED[source]), DIRECTORIES, source, target, **options)


def limits_in(text):
    document = parse(text, "The result")
    values = {**document["data"], **document.get("http", {})}
    return {key: value for key, value in values.items() if key.startswith("max-")}


@pytest.mark.parametrize("keep", [True, False])
@pytest.mark.parametrize(
    ("source", "target", "keys"),
    [
        ("0.11.1", "1.4.3", [SERIES, VALUES, BODY]),
        ("0.11.1", "1.1.5", [SERIES, VALUES, ROWS]),
        ("0.13.0", "1.0.2", [SERIES]),
        ("1.0.2", "1.3.9", [VALUES]),
        ("1.3.9", "1.8.10", [BODY]),
        ("1.4.3", "1.8.10", []),
        ("1.8.10", "1.12.4", []),
    ],
)
def test_each_new_limit_is_turned_off_and_announced(source, target, keys, keep):
    result = upgrade(source, target, keep=keep)
    assert limits_in(result.text) == dict.fromkeys(keys, 0)
    messages = " ".join(item["message"] for item in result.findings if item["id"].endswith("-limits"))
    assert [key for key in (SERIES, VALUES, BODY, ROWS) if key in messages] == keys
    assert all(any(name.endswith(key) for name in result.announced) for key in keys)


@pytest.mark.parametrize(("value", "is_ignored"), [(0, False), (50, True)])
def test_a_limit_that_the_old_version_ignored_does_not_take_effect(value, is_ignored):
    result = upgrade("1.0.2", "1.3.9", f"{VALUES} = {value}\n", keep=True)
    assert limits_in(result.text) == {VALUES: 0}
    assert ("config-unknown" in [item["id"] for item in result.findings]) is is_ignored


def test_a_limit_in_the_environment_is_a_decision():
    result = upgrade("1.0.2", "1.3.9", environment={"INFLUXDB_DATA_MAX_VALUES_PER_TAG": "50"})
    severities = {item["id"]: item["severity"] for item in result.findings}
    assert severities["config-environment"] == "blocker" and "series-limits" not in severities


@pytest.mark.parametrize("settings", ["", "skip-field-size-validation = true\n"])
def test_the_limit_on_strings_stays_as_the_file_has_it(settings):
    result = upgrade("1.8.10", "1.12.4", settings, keep=True)
    assert result.is_kept and not result.findings


@pytest.mark.parametrize(("value", "is_refused"), [(0, False), (50, True)])
def test_a_limit_that_is_off_does_not_stop_the_rollback_of_an_edited_file(value, is_refused):
    current = f"{DIRECTORIES}{VALUES} = {value}\n[http]\nauth-enabled = true\n"
    result = carry_back(current, DIRECTORIES, defaults("1.4.3"), "1.4.3", "0.11.1", {})
    assert ("config-rollback" in [item["id"] for item in result.findings]) is is_refused
    assert f"[data] {VALUES}" in result.announced
