# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Variables given as strings."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs.values import as_dict, as_list, package_source


@pytest.mark.parametrize("value", [["no", "2024"], "no,2024", " no, 2024,", '["no","2024"]', "[no, 2024]"])
def test_lists(value):
    assert as_list(value) == ["no", "2024"]


@pytest.mark.parametrize("value", [{"a": "007"}, '{"a":"007"}', "{a: 007}", "a=007"])
def test_dictionaries(value):
    assert as_dict(value) == {"a": "007"}


@pytest.mark.parametrize("value", ["", None, {}])
def test_empty_values(value):
    assert (as_list(value), as_dict(value), package_source(value, "sha256:0")) == ([], {}, {})


@pytest.mark.parametrize(("convert", "value"), [(as_dict, '{"a": "hush'), (as_dict, "hush"), (as_list, '["hush]')])
def test_a_malformed_value_is_refused_and_not_shown(convert, value):
    with pytest.raises(FleetError, match="not a valid") as caught:
        convert(value)
    assert "hush" not in str(caught.value)


def test_package_sources():
    url = "https://example.com/a.rpm?b=c"
    assert package_source({"deb": "a=b c.deb", "rpm": url}) == {"deb": {"file": "a=b c.deb"}, "rpm": {"url": url}}
    assert package_source(url, "md5:0") == {"url": url, "checksum": "md5:0"}
    with pytest.raises(FleetError, match="several packages"):
        package_source({"deb": "a", "rpm": "b"}, "md5:0")
