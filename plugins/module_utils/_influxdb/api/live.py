# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The requests that a live InfluxDB may get, with what bounds each and what happens if it is cut off.

Any request can be cut off, by a timeout or because our process is killed. So each must be safe to abandon. The clients
call admit() or admit_path() before they send, and a request of no kind below is refused. Only a clone takes others.

The rules come from the vendor's source:

- A hang-up interrupts a SELECT, as KILL QUERY and the server's own limits do. If it has several measurements, and an
  earlier one had no data, the cleanup dereferences nil (query/iterator.go, Iterators.Close; fixed in 1.9.3 and 2.3).
  The server recovers from that in a plain SELECT. From 1.8.1 on, each function runs in a goroutine of its own
  (query/select.go, buildCursor), where the panic ends the process. So a function reads one named measurement.
- Before its first row, a SELECT opens a cursor for every selected series, field and shard, whatever its LIMIT
  (tsm1/engine.go, createVarRefSeriesIterator). So it needs a time range, and its sender must limit the series, as
  splitter.py does.

A statement's text does not show how many series it selects. tests/bench/live_memory.py measures that part.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError

Kind = collections.namedtuple("Kind", ["name", "pattern", "bound", "if_cut_off"])
"""pattern: matches a statement whose names and strings are each a ?, and whose regular expressions are each a #."""

FINISHES = "the server finishes it, and discards the response"
STOPS = "the server stops at the next series"

QUOTED = re.compile(
    r"""(?<!\\)"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|/(?! )(?:[^/\\]|\\.)*/|(?<=~ )/(?:[^/\\]|\\.)*/""", re.DOTALL
)
"""Identifiers, strings and regular expressions. The server prints a division with a space after the slash."""
NOT_A_STATEMENT = u"dbfleet_end"
"""Nothing in a request that ends with it is executed."""
EMPTY_TIME = u"time >= -8000000000000000000 AND time < -7999999999999999999"
"""A nanosecond in 1716. Many servers have a shard for 1970, from a client that used the wrong precision."""

_PARTS = {
    "name": r"[\w?.]+",
    "fields": r"(?:[\w?*:,]| AS |(?<=,) )+",
    "counts": r"(?:(?:count|sum|first)\([\w?*:]+\)(?: AS \w+)?(?:, ?)?)+",
    "tags": r"(?:[?#=~() ]|::tag|AND|OR)+",
    "in_range": r"WHERE (?:.* )?time (?:>|>=|=) ",
}

SYNTAX = Kind("syntax", None, "the length of the text, which is only parsed", FINISHES)
STATEMENTS = (
    Kind(
        "metadata",
        r"SHOW (DATABASES|RETENTION POLICIES|USERS|GRANTS|CONTINUOUS QUERIES|SUBSCRIPTIONS|SHARDS|SERVERS)\b",
        "the size of the metastore, which is in memory",
        FINISHES,
    ),
    Kind("statistics", r"SHOW (STATS|DIAGNOSTICS|QUERIES)\b", "a few rows for each shard", FINISHES),
    Kind(
        "names",
        r"SHOW (MEASUREMENTS|FIELD KEYS|TAG KEYS|TAG VALUES)( (ON|FROM|WHERE|LIMIT) |$)",
        "the names in one database's index; no values are read",
        FINISHES,
    ),
    Kind("series", r"SHOW SERIES FROM (?!.*\btime\b)", "the keys in one database's index; no values are read", STOPS),
    Kind(
        "values",
        r"SELECT {fields} FROM {name}(, ?{name})* {in_range}".format(**_PARTS),
        "a time range, and the series that its sender selects",
        STOPS,
    ),
    Kind(
        "counts",
        r"SELECT {counts} FROM ({name}|\(SELECT {fields} FROM {name}( WHERE {tags})?\)) {in_range}".format(**_PARTS),
        "one measurement in a time range, and the series that its sender selects",
        STOPS,
    ),
    Kind(
        "values by pattern",
        r"SELECT {fields} FROM {name}# ({in_range}.* GROUP BY \*|GROUP BY \* LIMIT 2)$".format(**_PARTS),
        "one measurement that no identifier can name; or, before 1.0, a policy with few series",
        STOPS,
    ),
    Kind(
        "plan",
        r"EXPLAIN SELECT \* FROM \(.*\) WHERE {0}$".format(EMPTY_TIME),
        "the length of the text, because no shard is in its range",
        FINISHES,
    ),
    Kind(
        "blocks",
        r"EXPLAIN SELECT {fields} FROM {name} {in_range}".format(**_PARTS),
        "the series of one measurement, which its sender has counted, in two shards; no values are read",
        FINISHES,
    ),
    Kind(
        "definition",
        r"(CREATE|ALTER|GRANT|REVOKE|SET PASSWORD|DROP CONTINUOUS QUERY|DROP RETENTION POLICY dbfleet_placeholder) ",
        "one change of the metastore; no check sends it",
        FINISHES,
    ),
)
BACKFILL = Kind(
    "backfill",
    r"SELECT ((?! FROM ).)+ FROM {name} {in_range}\d+ AND time < \d+ GROUP BY .*\btime\(".format(**_PARTS),
    "one measurement of one run of a continuous query",
    STOPS + "; but schedule/worker.py never hangs up",
)
"""A user's statement, which the clients of the checks refuse."""
PATHS = (
    Kind("status", r"GET /(ready|metrics|api/v2/setup|api/v2/config)$", "a few lines for each shard", FINISHES),
    Kind(
        "objects",
        r"GET /(api/v2/(orgs|buckets|users|authorizations|dbrps|tasks|dashboards)|private/legacy/authorizations)\b",
        "the objects of one kind in the bolt file, in pages where the API has them",
        FINISHES,
    ),
    Kind("script", r"POST /api/v2/query/ast$", "the length of the text, which is only parsed", FINISHES),
    Kind("task", r"POST /api/v2/tasks$", "one record in the bolt file; no check sends it", FINISHES),
    Kind(
        "resumed run", r"POST /api/v2/tasks/\w+/runs$", "one run that the stop has canceled, which is queued", FINISHES
    ),
    Kind(
        "flux",
        r"POST /api/v2/query\?",
        "a time range: of one field, of the tasks' history, or of one run in the backfill",
        STOPS,
    ),
)
"""The other requests to 2.x. The probes of /ping and of anonymous access read no data, and do not pass here."""


def admit(text, is_backfill=False):
    # type: (str, bool) -> list[Kind]
    """Return the kind of each statement in a request. Raises FleetError if one has none."""
    text = to_text(text)
    if text.endswith(u"; " + NOT_A_STATEMENT):
        return [SYNTAX]
    outline = QUOTED.sub(lambda quoted: u"#" if quoted.group().startswith(u"/") else u"?", text)
    kinds = list(STATEMENTS)
    if is_backfill:
        kinds.append(BACKFILL)
    return [kind_of(statement.strip(), kinds) for statement in outline.split(u";")]


def admit_path(method, path):
    # type: (str, str) -> Kind
    """Return the kind of a request that is not InfluxQL. Raises FleetError if it has none."""
    return kind_of("{0} {1}".format(method, path), PATHS)


def kind_of(request, kinds):
    # type: (str, t.Sequence[Kind]) -> Kind
    """Return the first of some kinds that a request has. Raises FleetError if it has none."""
    for kind in kinds:
        if re.match(kind.pattern, request, re.DOTALL):
            return kind
    raise FleetError(
        "A request was not sent, because it could harm a live server: {0}".format(to_native(request[:100])),
        remedy="report this as a bug in dbfleet.upgrade",
    )
