# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""JSON output and error messages in the format of Go's encoding/json."""

from __future__ import absolute_import, division, print_function, unicode_literals

__metaclass__ = type

import json
import re
from collections import OrderedDict

from influxdb_sim.compat import TEXT

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any  # noqa: F401 (read by type comments)

HTML = (("<", "\\u003c"), (">", "\\u003e"), ("&", "\\u0026"))


def dumps(value):
    # type: (Any) -> str
    """Encode compactly, without escaping non-ASCII letters. Keys are sorted, except in an OrderedDict."""
    if isinstance(value, dict):
        names = value if isinstance(value, OrderedDict) else sorted(value)
        return "{%s}" % ",".join("%s:%s" % (_text(name), dumps(value[name])) for name in names)
    if isinstance(value, (list, tuple)):
        return "[%s]" % ",".join([dumps(item) for item in value])
    if isinstance(value, TEXT):
        return _text(value)
    if isinstance(value, float):
        return _number(value)
    return TEXT(json.dumps(value))


def _text(value):
    # type: (str) -> str
    quoted = TEXT(json.dumps(value, ensure_ascii=False))
    for letter, escaped in HTML:
        quoted = quoted.replace(letter, escaped)
    return quoted


def _number(value):
    # type: (float) -> str
    """Return the shortest round-trip form, with an exponent only for very large or small numbers."""
    if value == int(value) and abs(value) < 1e21:
        digits = repr(value)
        mantissa, _e, exponent = digits.partition("e")
        if not exponent:
            return TEXT(int(value))
        figures = mantissa.replace(".", "").replace("-", "").ljust(int(exponent) + 1, "0")
        return ("-" if value < 0 else "") + figures
    return TEXT(re.sub("e([-+])0", "e\\1", repr(value)))


def loads(content):
    # type: (bytes) -> Any
    """Decode with all numbers as floats. Raise ValueError with Go's message for invalid input."""
    text = content.decode("utf-8", "replace")
    if not text.strip():
        raise ValueError("EOF")
    try:
        return json.loads(text, parse_int=float)
    except ValueError as error:
        raise ValueError(_error_message(text, TEXT(error)))


def _error_message(text, error):
    # type: (str, str) -> str
    found = re.search("char ([0-9]+)", error)
    position = int(found.group(1)) if found else 0
    rest = text[position:].strip()
    if not rest or "Unterminated" in error:
        return "unexpected EOF"
    wanted = "object key string" if "property name" in error else "value"
    return "invalid character '%s' looking for beginning of %s" % (rest[0], wanted)
