# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The comparison of a task's values with its query's, and the guard for Flux. Integration tests have real servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import task_values
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion.task_values import Value
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import flux_guard, translations
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import flux


def value(number, kind="float", content=1.5):
    return Value((u"s\xfcd", ((u"host", u"a"),), u"v", number), kind, content)


def difference(expected, actual):
    return translations.Values(expected).difference(translations.Values(actual))


@pytest.mark.parametrize(
    ("actual", "words"),
    [
        ([value(1, content=2.0 + 1e-13)], ""),
        ([value(1, content=2.001)], "2.001 (float)"),
        ([value(1, "integer", 2)], "2 (integer)"),
        ([value(2, content=2.0)], "missing"),
        ([], "missing"),
        ([value(1, content=2.0)] * 2, "the task 2"),
    ],
)
def test_only_the_rounding_of_floats_may_differ(actual, words):
    found = difference([value(1, content=2.0)], actual)
    assert (words in found, bool(found)) == (True, bool(words))


def test_beyond_the_sample_each_key_and_each_integer_still_counts(monkeypatch):
    monkeypatch.setattr(translations, "MAX_KEPT", 4)
    expected = [value(number, "integer", 1) for number in range(50)]
    assert difference(expected, expected[::-1]) == ""
    for number in range(50):
        for other in (value(number, "integer", 2), value(99, "integer", 1)):
            assert difference(expected, expected[:number] + [other] + expected[number + 1 :])


def test_rows_are_read_as_to_stores_them():
    class Server(object):
        def typed_flux_rows(self, *_arguments):
            lines = [
                b"#datatype,string,long,dateTime:RFC3339,double,string,string,string,string",
                b",result,table,_time,_value,_field,_measurement,table,dc",
                b",_result,0,1970-01-01T00:00:01Z,2,v,m,t,",
                b",_result,0,1970-01-01T00:00:02Z,NaN,v,m,t,",
                b",_result,0,1970-01-01T00:00:03Z,,v,m,t,",
            ]
            return flux.typed_rows_of([b"\r\n".join(lines) + b"\r\n"])

    expected = Value(("m", (("table", "t"),), "v", 10**9), "float", 2.0)
    assert list(task_values.of_flux(Server(), "org", "script", 0)) == [expected]


def name(text):
    return {"type": "Identifier", "name": text}


def call(callee, *keys):
    properties = [{"type": "Property", "key": name(key), "value": {"type": "StringLiteral"}} for key in keys]
    return {
        "type": "CallExpression",
        "callee": callee,
        "arguments": [{"type": "ObjectExpression", "properties": properties}],
    }


def member(owner, key):
    return {"type": "MemberExpression", "object": name(owner), "property": name(key)}


def function(parameter, body):
    return {"type": "FunctionExpression", "params": [{"type": "Property", "key": name(parameter)}], "body": body}


def tree(expressions, *imports):
    body = [{"type": "ExpressionStatement", "expression": expression} for expression in expressions]
    return {"files": [{"imports": [{"path": {"value": path}} for path in imports], "body": body}]}


def test_a_query_that_reads_passes():
    expressions = [call(name("from"), "bucket"), function("r", member("r", "to")), member("experimental", "unpivot")]
    flux_guard.require_read_only(tree(expressions, "experimental", "math"))


@pytest.mark.parametrize(
    ("refused", "words"),
    [
        (tree([name("to")]), 'uses "to"'),
        (tree([name("functionOfALaterVersion")]), 'uses "functionOfALaterVersion"'),
        (tree([function("later", name("later")), name("later")]), 'uses "later"'),
        (tree([], "http"), "imports http"),
        (tree([member("experimental", "to")], "experimental"), "experimental.to"),
        (tree([name("experimental")], "experimental"), 'uses "experimental"'),
        (tree([function("experimental", name("true"))], "experimental"), "redefines"),
        (tree([call(name("from"), "host")]), "argument host"),
        (tree([{"type": "BadExpression"}]), "BadExpression"),
        (tree([member("v", "timeRangeStart")]), "dashboard's variable"),
        (None, "not understood"),
    ],
)
def test_anything_that_is_not_on_a_list_is_refused(refused, words):
    with pytest.raises(FleetError, match=words):
        flux_guard.require_read_only(refused)
