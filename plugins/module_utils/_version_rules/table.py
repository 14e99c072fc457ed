# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The parts of a product's table of version rules: the table, its rows, and their rules.

    TABLE = Table("couchdb", required_fields=("new_disk_format",))

    V2_3 = TABLE.row((2, 3), new_disk_format=True)
    CLUSTERED_PURGE = V2_3.begins("A cluster can purge documents.")
    SYNC_SHARDS = V2_3.begins("POST /DB/_sync_shards exists.", at=(2, 3, 1))

Other code asks by name: SYNC_SHARDS.applies_to(version). A version is a list or a tuple of numbers. It needs no row: a
version newer than the last row follows that row's rules, and an empty one, which could not be parsed, counts as older
than every row. A row that is out of order or lacks a required field fails at import.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401


class Rule:
    """A behavior of a product that begins or ends with the version `at`."""

    def __init__(self, at, reason, is_ending):
        # type: (tuple[int, ...], str, bool) -> None
        self.at = at
        self.reason = reason
        self._is_ending = is_ending

    def applies_to(self, version):
        # type: (t.Sequence[int]) -> bool
        """Return whether a version has the behavior."""
        if self._is_ending:
            return tuple(version) < self.at
        return tuple(version) >= self.at

    def is_crossed(self, source, target):
        # type: (t.Sequence[int], t.Sequence[int]) -> bool
        """Return whether the behavior begins or ends with an upgrade. False for a downgrade."""
        return tuple(source) < self.at <= tuple(target)


class Row:
    """One minor series, with its values for the table's required fields."""

    def __init__(self, series, fields):
        # type: (tuple[int, ...], dict[str, object]) -> None
        self.series = series
        self.fields = fields

    def begins(self, reason, at=None):
        # type: (str, tuple[int, ...] | None) -> Rule
        """Return a rule that applies from this series on, or from its version `at`."""
        return Rule(self._boundary(at), reason, is_ending=False)

    def ends(self, reason, at=None):
        # type: (str, tuple[int, ...] | None) -> Rule
        """Return a rule that applies only before this series, or before its version `at`."""
        return Rule(self._boundary(at), reason, is_ending=True)

    def _boundary(self, at):
        # type: (tuple[int, ...] | None) -> tuple[int, ...]
        """Return the first version on the newer side of a rule. It must belong to this series."""
        if at is None:
            return self.series
        # (3,) belongs to 3.0. Unlike (3, 0), it includes a version that states only its major number.
        series = (at + (0,))[:2]
        if series != self.series:
            raise ValueError("A rule at %r is in the row of %r" % (at, self.series))
        return at


class Table:
    """A product's minor series, oldest first. Every row must state each of the required fields."""

    def __init__(self, product, required_fields):
        # type: (str, tuple[str, ...]) -> None
        self.product = product  # its key in KNOWN of _plan/paths.py
        self.required_fields = required_fields
        self.rows = []  # type: list[Row]

    def row(self, series, **fields):
        # type: (tuple[int, ...], **object) -> Row
        """Add the row of the next series, and return it."""
        if set(fields) != set(self.required_fields):
            raise ValueError("The row of %r must have exactly the fields %r" % (series, self.required_fields))
        if self.rows and series <= self.rows[-1].series:
            raise ValueError("The row of %r must come before that of %r" % (series, self.rows[-1].series))
        row = Row(series, fields)
        self.rows.append(row)
        return row

    def series(self):
        # type: () -> tuple[tuple[int, ...], ...]
        """Return the series of all rows."""
        return tuple(row.series for row in self.rows)

    def series_with(self, field):
        # type: (str) -> tuple[tuple[int, ...], ...]
        """Return the series whose value for a required field is true."""
        return tuple(row.series for row in self.rows if row.fields[field])

    def is_crossed(self, field, source, target):
        # type: (str, t.Sequence[int], t.Sequence[int]) -> bool
        """Return whether an upgrade enters or passes a series whose field is true. False for a downgrade."""
        return any(tuple(source) < series <= tuple(target) for series in self.series_with(field))
