# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe.cluster_observer import DataNodeObserver
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule

FIPS = [{"_name": "crypto", "FIPS": True}]
STANDARD = [{"_name": "crypto", "FIPS": False}]


class Server(object):
    version = (1, 12, 4)

    def __init__(self, diagnostics):
        self.query = lambda _text: diagnostics


def observe(diagnostics, baseline):
    observer = DataNodeObserver.__new__(DataNodeObserver)
    observer.baseline = baseline
    observer._api = Server(diagnostics)
    parts = dict(observer.parts())
    return dict(parts["fips"](), errors=[])


@pytest.mark.parametrize(
    "old,new,is_lost",
    [(FIPS, FIPS, False), (FIPS, STANDARD, True), (FIPS, [], True), (STANDARD, FIPS, False), ([], STANDARD, False)],
)
def test_a_fips_build_must_stay_one(old, new, is_lost):
    before = observe(old, {})
    result = rule.judge(before, observe(new, before), [], lambda _difference: False, [])
    assert [finding["id"] for finding in result["findings"]] == ["features-lost"] * is_lost
    assert result["not_compared"] == []


@pytest.mark.parametrize(
    "old,new,is_lost",
    [
        (b"GOEXPERIMENT=boringcrypto", b"GOOS=linux", True),
        (b"GOFIPS140=v1.0.0", b"GOFIPS140=off", True),
        (b"GOEXPERIMENT=boringcrypto", b"GOFIPS140=v1.0.0", False),
        (b"GOOS=linux", b"GOOS=linux", False),
    ],
)
def test_the_binaries_show_the_loss_before_the_change(tmpdir, old, new, is_lost):
    for name, setting in (("old", old), ("new", new)):
        tmpdir.join(name).write_binary(b"\x7fELF boringcrypto\nbuild\t" + setting + b"\n")
    observer = DataNodeObserver.__new__(DataNodeObserver)
    observer.params = {"program": str(tmpdir.join("old"))}
    result = rule.forecast({}, observer._predict_build(str(tmpdir.join("new"))))
    assert [finding["id"] for finding in result["findings"]] == ["features-lost"] * is_lost


def test_a_missing_binary_is_no_evidence_of_a_standard_build(tmpdir):
    observer = DataNodeObserver.__new__(DataNodeObserver)
    observer.params = {"program": str(tmpdir.join("old"))}
    result = rule.forecast({}, observer._predict_build(str(tmpdir.ensure("new"))))
    assert [finding["id"] for finding in result["findings"]] == ["not-checked"]
