# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a Flux query only reads the server's own buckets, from the syntax tree that the server's parser returns.

A query can reach a function only by an identifier or as a member of an imported package. So every kind of node, every
identifier that the query has not defined, every import and every member must be on a list here. Anything unknown is
refused, whether or not the query would call it. The functions that read can also read from another server, so no call
may have an argument that names one.

A query that passes may still be invalid, or expensive.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..schedule.script import key_of

BUILT_IN = frozenset("""
    aggregateWindow bool bottom buckets bytes cardinality chandeMomentumOscillator columns contains count cov covariance
    cumulativeSum derivative die difference display distinct doubleEMA drop duplicate duration elapsed
    exponentialMovingAverage false fill filter findColumn findRecord first float from getColumn getRecord group
    highestAverage highestCurrent highestMax histogram histogramQuantile holtWinters hourSelection increase inf int
    integral join kaufmansAMA kaufmansER keep keyValues keys last length limit linearBins location logarithmicBins
    lowestAverage lowestCurrent lowestMin map max mean median min mode movingAverage now pearsonr pivot quantile range
    reduce relativeStrengthIndex rename sample set skew sort spread stateCount stateDuration stateTracking stddev string
    sum tableFind tail time timeShift timeWeightedAvg timedMovingAverage toBool toFloat toInt toString toTime toUInt
    today top tripleEMA tripleExponentialDerivative true truncateTimeColumn uint union unique window yield
    """.split())
"""The prelude of Flux 0.200, without to and wideTo."""
WHOLE_PACKAGES = frozenset("""
    array bitwise contrib/tomhollingworth/events date date/boundaries dict experimental/aggregate experimental/array
    experimental/date/boundaries experimental/geo experimental/json experimental/record experimental/table
    influxdata/influxdb/schema interpolate join json math regexp strings timezone types
    """.split())
MEMBERS = {
    "experimental": """
        addDuration alignTime count distinct fill first group histogram histogramQuantile integral join kaufmansAMA last
        max mean min mode objectKeys quantile set skew spread stddev subDuration sum unique unpivot window
        """.split(),
    "influxdata/influxdb": ["buckets", "cardinality", "from"],
    "influxdata/influxdb/v1": """
        fieldKeys fieldsAsCols measurementFieldKeys measurementTagKeys measurementTagValues measurements tagKeys tagValues
        """.split(),
}
"""Of the packages that can also write, or read files."""
REMOTE_ARGUMENTS = ("host", "token")
PLAIN_NODES = frozenset("""
    ArrayExpression BinaryExpression BooleanLiteral ConditionalExpression DateTimeLiteral DictExpression DurationLiteral
    ExpressionStatement FloatLiteral IndexExpression IntegerLiteral InterpolatedPart LogicalExpression ObjectExpression
    ParenExpression PipeExpression PipeLiteral RegexpLiteral ReturnStatement StringExpression StringLiteral TextPart
    UnaryExpression UnsignedIntegerLiteral DictItem
    """.split())
"""These define nothing, and use only what their children use."""
VALUE = ""
"""In a scope, a name that is not an imported package."""


def require_read_only(tree):
    # type: (t.Any) -> None
    """Raise FleetError unless a query only reads. tree: the package that POST /api/v2/query/ast returns."""
    try:
        [source] = tree["files"]
        scope = dict.fromkeys(BUILT_IN, VALUE)
        for declaration in source.get("imports") or ():
            path = declaration["path"]["value"]
            if path not in WHOLE_PACKAGES and path not in MEMBERS:
                raise _refusal(u"it imports " + path)
            scope[key_of(declaration.get("as") or {}) or path.rpartition("/")[2]] = path
        _check_block(source["body"], scope)
    except (LookupError, TypeError, ValueError, AttributeError, RuntimeError):  # the last for deep nesting
        raise _refusal(u"its syntax tree is not understood")


def _refusal(cause):
    # type: (str) -> FleetError
    return FleetError("could write or send: " + to_native(cause), reason="query")


def _check_block(statements, outer):
    # type: (list[t.Any], dict[str, str]) -> None
    """Check statements in order. scope: the import path or VALUE of each name that may be used."""
    scope = dict(outer)
    for statement in statements:
        assignment = statement["assignment"] if statement["type"] == "OptionStatement" else statement
        if assignment["type"] == "VariableAssignment":
            _check(assignment["init"], scope)
            _define(assignment["id"]["name"], scope)
        else:
            _check(assignment, scope)


def _define(name, scope):
    # type: (str, dict[str, str]) -> None
    """Add a variable or a parameter. It may not hide a package, so that nothing here depends on which of them wins."""
    if scope.get(name) or name in ("to", "wideTo"):
        raise _refusal(u"it redefines " + name)
    scope[name] = VALUE


def _check(node, scope):
    # type: (t.Any, dict[str, str]) -> None
    if isinstance(node, list):
        for item in node:
            _check(item, scope)
        return
    # The server leaves out the type where the grammar allows only one.
    kind = node.get("type") or _implied_type(node)
    if kind == "Identifier":
        _check_name(node["name"], scope)
    elif kind == "MemberExpression":
        _check_member(node, scope)
    elif kind == "Property":  # {name} stands for {name: name}
        _check(node.get("value") or node["key"], scope)
    elif kind == "CallExpression":
        _check_call(node, scope)
    elif kind == "FunctionExpression":
        _check_function(node, scope)
    elif kind in PLAIN_NODES:
        skipped = ("location", "values") if kind == "DurationLiteral" else ("location",)
        children = [child for name, child in node.items() if name not in skipped and isinstance(child, (dict, list))]
        _check(children, scope)
    else:
        raise _refusal(u"it has a node of the type {0}".format(kind))


def _implied_type(node):
    # type: (dict[str, t.Any]) -> str
    for member, kind in (
        ("callee", "CallExpression"),
        ("val", "DictItem"),
        ("key", "Property"),
        ("name", "Identifier"),
    ):
        if member in node:
            return kind
    return "unknown"


def _check_name(name, scope):
    # type: (str, dict[str, str]) -> None
    if name == "v" and name not in scope:
        raise FleetError(
            "has a dashboard's variable: write its value, such as -1h for v.timeRangeStart", reason="query"
        )
    is_whole_package = scope.get(name) in WHOLE_PACKAGES
    if scope.get(name) != VALUE and not is_whole_package:
        raise _refusal(u'it uses "{0}"'.format(name))


def _check_member(node, scope):
    # type: (dict[str, t.Any], dict[str, str]) -> None
    package = scope.get(node["object"].get("name"), VALUE)
    if package not in MEMBERS:
        _check(node["object"], scope)
    elif key_of(node["property"]) not in MEMBERS[package]:
        raise _refusal(u'it uses "{0}.{1}"'.format(node["object"]["name"], key_of(node["property"])))


def _check_call(node, scope):
    # type: (dict[str, t.Any], dict[str, str]) -> None
    _check(node["callee"], scope)
    for arguments in node.get("arguments") or ():
        if arguments.get("with"):
            raise _refusal(u"a call takes its arguments from a record")
        for argument in arguments.get("properties") or ():
            if key_of(argument["key"]) in REMOTE_ARGUMENTS:
                raise _refusal(u"a call has the argument " + key_of(argument["key"]))
        _check(arguments, scope)


def _check_function(node, outer):
    # type: (dict[str, t.Any], dict[str, str]) -> None
    scope = dict(outer)
    for parameter in node.get("params") or ():
        if parameter.get("value"):
            _check(parameter["value"], outer)
        _define(key_of(parameter["key"]), scope)
    if node["body"]["type"] == "Block":
        _check_block(node["body"]["body"], scope)
    else:
        _check(node["body"], scope)
