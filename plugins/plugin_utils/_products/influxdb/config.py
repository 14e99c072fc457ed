# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Three-way merge of a user's influxd configuration into a newer packaged one. docs/influxdb_config.md has the rules."""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ....module_utils._errors import FleetError
from ....module_utils._influxdb.server.settings import same
from ..._node.checks import finding
from ..._records import Finding
from ..._toml import MARK, TomlEditor, is_secret, parse, source_text, unwrap
from ..._versions import Release, dotted, release
from . import keys, limits
from .keys import Place
from .settings import Address

ReportEntry = dict[str, Any]

_BACKUP: Place = ("", "bind-address")
_OLD_BACKUP: Place = ("meta", "bind-address")
_SET_AHEAD = (("http", "https-insecure-certificate"), ("opentsdb", "insecure-certificate"))
"""Keys that keep the old behavior. They must be set before the version that reads them starts."""
_NO_REPORTS: Place = ("", "reporting-disabled")
_DEBIAN_REPORTS: Place = ("", "reporting-enabled")


@dataclass(frozen=True)
class Merge:
    """The merged text and the outcome for each value. Secrets appear as ***."""

    text: str
    carried: list[ReportEntry]
    """{key, value}: the user's values that the new text holds."""
    renamed: list[ReportEntry]
    """{from, to, value}: the values whose key or section changed."""
    dropped: list[ReportEntry]
    """{key, value, release, reason, default}: the values that were left out.

    release is the first version that no longer reads the key, or None if the old version ignored it. default means that behavior
    does not change.
    """
    unchanged_defaults_that_change: list[ReportEntry]
    """{key, old, new, release, consequence}: unset settings whose default changes."""
    findings: list[Finding]
    announced: list[str]
    """The settings that the merge renames, drops or adds."""
    is_kept: bool = False
    """The text is the user's own, because the new version reads it with the same effect."""


def where(place: Place, entry: int | None = None) -> str:
    """Format a key for messages: [http] auth-enabled."""
    section, key = place
    if not section:
        return key
    return f"[{section}] {key}" if entry is None else f"[[{section}]] {entry + 1}: {key}"


def merge(
    old_text: str,
    old_defaults_text: str,
    new_text: str,
    from_version: str,
    to_version: str,
    environment: Mapping[str, str] | None = None,
    keep: bool = False,
) -> Merge:
    """Merge the user's file (old_text) into the packaged file of 1.0 or later (new_text). The merge is idempotent.

    old_defaults_text is the output of the old "influxd config -config /dev/null". environment holds the service's variables.
    With keep, the user's file gets only the edits that it needs, unless its syntax is beyond the editor.
    """
    target = release(to_version)
    if target < (1, 0):
        raise FleetError(
            f"Cannot merge a configuration for {to_version}", "1.0 or a later version", "choose another target"
        )

    def merger(text: str) -> _Merger:
        return _Merger(
            old=Config(parse(old_text.removeprefix(MARK), "The configuration")),
            defaults=Config(parse(old_defaults_text, 'The output of the old "influxd config"')),
            new=Config(parse(text, "The packaged configuration of the new version")),
            sheet=TomlEditor(text),
            source=release(from_version),
            target=target,
            environment=environment or {},
        )

    kept = merger(old_text.removeprefix(MARK)).keep(old_text) if keep else None
    return kept or merger(new_text).run()


class Config:
    """A parsed configuration: values by section and key, and the entries of the listeners."""

    def __init__(self, document: Mapping[str, Any]) -> None:
        self.values: dict[Place, Any] = {}
        self.entries: dict[str, list[dict[str, Any]]] = {}
        self.single: set[str] = set()
        for name, value in document.items():
            self._take(name.lower(), value)

    def has(self, place: Place, value: Any) -> bool:
        return place in self.values and same(unwrap(value), unwrap(self.values[place]))

    def _take(self, name: str, value: Any) -> None:
        if name in keys.LISTENERS:
            self._take_listener(name, value)
        elif isinstance(value, Mapping):
            self.values.update(_flat(name, value))
        else:
            self.values["", name] = value

    def _take_listener(self, name: str, value: Any) -> None:
        tables = []
        if isinstance(value, Mapping):
            tables = [value]
            self.single.add(name)
        elif isinstance(value, list):
            tables = list(value)
        self.entries[name] = [{key.lower(): item for key, item in table.items()} for table in tables]

    def places(self) -> list[Place]:
        """Return the section and key of every value, also of those in the listeners' entries."""
        places = list(self.values)
        for name, entries in self.entries.items():
            places += [(name, key) for entry in entries for key in entry]
        return places


def _flat(section: str, table: Mapping[str, Any]) -> Iterator[tuple[Place, Any]]:
    for key, item in table.items():
        if isinstance(item, Mapping):
            yield from _flat(f"{section}.{key.lower()}", item)
        else:
            yield (section, key if section in keys.FREE_SECTIONS else key.lower()), item


@dataclass
class _Merger:
    old: Config
    defaults: Config
    new: Config
    sheet: TomlEditor
    source: Release
    target: Release
    environment: Mapping[str, str]
    chosen: dict[Place, tuple[Place, Any]] = field(default_factory=dict)
    """The original key and the value of each user setting, by its new key."""
    listeners: dict[str, list[dict[str, Any]]] = field(default_factory=dict)
    dropped: list[ReportEntry] = field(default_factory=list)

    def run(self) -> Merge:
        self._choose(with_defaults=False)
        self._write()
        text = str(self.sheet)
        self._verify(text)
        lists = self._carried(), self._renamed(), self.dropped, self._changes()
        return Merge(text, *lists, list(self._findings()), self._announced())

    def keep(self, text: str) -> Merge | None:
        """Edit the user's file where a value must be added, moved, or kept from taking effect. None if that fails."""
        self._choose(with_defaults=True)
        if self.source < (1, 0):
            self.chosen = {**{place: (place, path) for place, path in keys.PATHS.items()}, **self.chosen}
        awakened = self._awakened()
        is_kept = not (awakened or self._added() or self._renamed() or self.old.single)
        if not is_kept:
            try:
                text = self._edit(text, awakened)
            except FleetError:
                return None
        disabled = {name for section, key in awakened for name in self._names(section, key)}
        self.dropped = [one for one in self.dropped if one["release"] or one["key"] in disabled]
        lists = self._renamed(), self.dropped, self._changes(), list(self._findings()), self._announced()
        return Merge(text, [], *lists, is_kept=is_kept)

    def _names(self, section: str, key: str) -> list[str]:
        return [where((section, key), number) for number in (None, *range(len(self.old.entries.get(section, ()))))]

    def _awakened(self) -> list[Place]:
        """Return the keys that only the new version reads."""
        unread = [place for place in self.old.places() if not self._is_read(place)]
        return [place for place in unread if (row := keys.find(place)) and row.read_by(self.target)]

    def _edit(self, text: str, awakened: Sequence[Place]) -> str:
        for place in awakened:
            self.sheet.comment_out(*place)
        for name in self.old.single:
            self.sheet.rename(name, f"[[{name}]]")
        self.sheet.rename("cluster", "[coordinator]")
        now = Config(parse(str(self.sheet), "The edited configuration"))
        for place, (_spelling, value) in sorted(self.chosen.items()):
            if unwrap(now.values.get(place)) != unwrap(value):
                self.sheet.put(*place, source_text(value))
        result = Config(parse(str(self.sheet), "The edited configuration"))
        still_set = set(result.places()) & (set(awakened) - set(self.chosen))
        is_complete = all(
            unwrap(result.values.get(place)) == unwrap(value) for place, (_from, value) in self.chosen.items()
        )
        if not is_complete or result.single or still_set:
            raise FleetError("The configuration cannot be edited")
        edited = str(self.sheet)
        if "\r\n" in text:
            edited = edited.replace("\n", "\r\n")
        if text.startswith(MARK):
            edited = MARK + edited
        return edited

    def _choose(self, with_defaults: bool) -> None:
        self._carry_environment()
        self._carry_top_bind_address()
        for place, value in self.old.values.items():
            new_key = self._target_key(place, value)
            if new_key and (with_defaults or new_key in keys.PATHS or not self.defaults.has(place, value)):
                self.chosen[new_key] = place, value
        for name in keys.LISTENERS:
            self._listener(name, self.old.entries.get(name, []))
        self._keep_ports_closed()
        self._keep_reporting_off()
        self._keep_limits_off()

    def _added(self) -> list[Place]:
        """Return the settings whose value is not from the user's file."""
        return [
            place
            for place, (source, value) in self.chosen.items()
            if unwrap(self.old.values.get(source)) != unwrap(value)
        ]

    def _announced(self) -> list[str]:
        moved = [one[side] for one in self._renamed() for side in ("from", "to")]
        added = [where(place) for place in self._added() if place not in keys.PATHS]
        return [*moved, *added, *(one["key"] for one in self.dropped)]

    def _carry_environment(self) -> None:
        """Carry over environment variables of renamed keys, because the new version ignores their old names."""
        for place, row in keys.BY_PLACE.items():
            value = self.environment.get(keys.variable(place))
            if value and row.moved_to is not None and self.source < (1, 0) and row.read_by(self.source):
                self.old.values[place] = int(value) if value.isdigit() else value

    def _carry_top_bind_address(self) -> None:
        """0.10 and 0.11 use the top-level bind-address for backups if that of [meta] is empty."""
        if self.source < (0, 12) and unwrap(self.old.values.get(_OLD_BACKUP)) == "":
            self.old.values[_OLD_BACKUP] = self.old.values.pop(_BACKUP, self.defaults.values[_BACKUP])

    def _target_key(self, place: Place, value: Any, entry: int | None = None) -> Place | None:
        """Return a value's key in the target version. Record it as dropped if either version ignores it."""
        row = keys.find(place)
        if not self._is_read(place):
            self._drop(
                place, value, entry, self._unread(row), True, row.until if row and row.gone_in(self.source) else None
            )
            return None
        if row and row.moved_to is None and row.gone_in(self.target):
            self._drop(place, value, entry, row.gone, entry is None and self.defaults.has(place, value), row.until)
            return None
        return keys.current_key(place)

    def _unread(self, row: keys.Keys | None) -> str:
        """Explain why the old version ignores a key."""
        if row is None:
            return f"no version from {dotted(keys.FIRST)} to {dotted(keys.LAST)} reads it, so it had no effect"
        return (
            row.gone if row.gone_in(self.source) else f"only {dotted(row.since)} and later read it, so it had no effect"
        )

    def _is_read(self, place: Place) -> bool:
        """Return whether the old version reads a key, by the table of keys or else by its printed defaults."""
        row = keys.find(place)
        if row and (place in _SET_AHEAD or limits.is_turned_off(place, unwrap(self.old.values.get(place)))):
            return row.read_by(self.source) or row.read_by(self.target)
        return row.read_by(self.source) if row else self._prints(place)

    def _prints(self, place: Place) -> bool:
        section, key = place
        return place in self.defaults.values or any(key in entry for entry in self.defaults.entries.get(section, ()))

    def _drop(
        self, place: Place, value: Any, entry: int | None, reason: str, harmless: bool, release: Release | None
    ) -> None:
        reported = {
            "key": where(place, entry),
            "value": _masked(place[1], value),
            "release": release and dotted(release),
        }
        self.dropped.append({**reported, "reason": reason, "default": harmless})

    def _listener(self, name: str, entries: Sequence[Mapping[str, Any]]) -> None:
        """Carry over a listener's entries, unless they are just the default entry."""
        default = {"enabled": False, **(self.defaults.entries.get(name) or [{}])[0]}
        if len(entries) == 1 and all(
            key in default and same(unwrap(item), unwrap(default[key])) for key, item in entries[0].items()
        ):
            entries = []
        kept = []
        for number, entry in enumerate(entries):
            kept.append({key: item for key, item in entry.items() if self._target_key((name, key), item, number)})
        if not kept and any(unwrap(entry.get("enabled")) for entry in self.new.entries.get(name, ())):
            kept = [{"enabled": False}]
        if kept:
            self.listeners[name] = kept

    def _keep_ports_closed(self) -> None:
        """Pin the settings where a new default or the packaged file would expose a port."""
        old = ChainMap(
            {keys.current_key(place): value for place, value in self.old.values.items() if self._is_read(place)},
            self.defaults.values,
        )
        new = ChainMap({new_key: value for new_key, (_place, value) in self.chosen.items()}, self.new.values)
        for section, standard in keys.services(self.target).items():
            before, after = _bind_address(old, section), _bind_address(ChainMap(new, standard), section)
            if after and not before:
                self.chosen[section, "enabled"] = (section, "enabled"), False
            elif after and before and not after.within(before):
                self.chosen[section, "bind-address"] = (section, "bind-address"), str(before)

    def _keep_reporting_off(self) -> None:
        """Keep usage reporting off: it is opt-in in Debian's builds and opt-out in the vendor's."""
        reports = ChainMap(self.old.values, self.defaults.values).get(_DEBIAN_REPORTS)
        if reports is not None and not unwrap(reports):
            self.chosen[_NO_REPORTS] = _NO_REPORTS, True

    def _new_limits(self) -> list[limits.Limit]:
        """A build that prints a limit among its defaults has it already, whatever its version says."""
        candidates = limits.to_turn_off(self.source, self.target, self.environment)
        return [limit for limit in candidates if not self._prints(limit.place)]

    def _keep_limits_off(self) -> None:
        """Turn off the limits that the old version does not have."""
        for limit in self._new_limits():
            self.chosen[limit.place] = limit.place, limits.UNLIMITED

    def _write(self) -> None:
        for place, packaged in keys.PATHS.items():
            if place not in self.chosen and unwrap(self.new.values.get(place)) != packaged:
                self.chosen[place] = place, packaged
        # Sorted, so that merging again writes them in the same order.
        for place, (_spelling, value) in sorted(self.chosen.items()):
            if place not in self.new.values or unwrap(self.new.values[place]) != unwrap(value):
                self.sheet.put(*place, source_text(value))
        for name, entries in self.listeners.items():
            texts = [{key: source_text(item) for key, item in entry.items()} for entry in entries]
            self.sheet.replace_array(name, texts)

    def _verify(self, text: str) -> None:
        """Parse the result and fail if a value could not be written."""
        result = Config(parse(text, "The merged configuration"))
        lost = [
            where(place)
            for place, (_spelling, value) in self.chosen.items()
            if result.values.get(place) != unwrap(value)
        ]
        lost += [
            f"[[{name}]]"
            for name, entries in self.listeners.items()
            if plain_all(result.entries.get(name)) != plain_all(entries)
        ]
        lost += [where(place) for place in self.new.values if place not in result.values]
        if lost:
            raise FleetError(
                f"The packaged configuration of the new version cannot take {', '.join(lost)}",
                "a file in which every section has its own header",
                "pass the packaged file unmodified",
            )

    def _carried(self) -> list[ReportEntry]:
        turned_off = [limit.place for limit in self._new_limits()]  # they have their own finding
        reported = [
            {"key": where(target), "value": _masked(target[1], value)}
            for target, (source, value) in self.chosen.items()
            if source == target and target not in turned_off
        ]
        for name, entries in self.listeners.items():
            for number, entry in enumerate(entries):
                for key, item in entry.items():
                    reported.append({"key": where((name, key), number), "value": _masked(key, item)})
        return reported

    def _renamed(self) -> list[ReportEntry]:
        reported = [
            {"from": where(source), "to": where(target), "value": _masked(target[1], value)}
            for target, (source, value) in self.chosen.items()
            if source != target
        ]
        return reported + [
            {"from": f"[{name}]", "to": f"[[{name}]]", "value": None}
            for name in self.listeners
            if name in self.old.single
        ]

    def _old_default(self, place: Place, otherwise: Any) -> Any:
        """Return the old default as the binary prints it, under either name of the key, or else from the table."""
        printed = (value for one, value in self.defaults.values.items() if keys.current_key(one) == place)
        return next(map(unwrap, printed), otherwise)

    def _changes(self) -> list[ReportEntry]:
        reported = []
        for change in keys.default_changes(self.source, self.target):
            old = self._old_default(change.place, change.old)
            if change.place not in self.chosen and not same(old, change.new):
                one = {"key": where(change.place), "old": old, "new": change.new}
                reported.append({**one, "release": dotted(change.release), "consequence": change.consequence})
        return reported

    def _passes(self, release: Release) -> bool:
        return self.source < release <= self.target

    def _findings(self) -> Iterator[Finding]:
        changed = {one["key"]: one for one in self._changes()}
        if "bind-address" in changed:
            yield self._backup_address(changed["bind-address"])
        yield from self._row_limit()
        yield from limits.limit_findings(self._new_limits(), self.target)
        yield from self._admin()
        yield from self._losses()
        yield from self._newly_effective_variables()

    def _backup_address(self, change: ReportEntry) -> Finding:
        return finding(
            "config-backup-address",
            "warning",
            f"The backup service listens on {change['old']}, the old default; from {change['release']} the default is {change['new']}",
            'for backups over the network, set bind-address = ":8088" in the configuration before the upgrade,'
            " with a firewall rule (the port has no authentication)",
        )

    def _row_limit(self) -> Iterator[Finding]:
        place = ("http", "max-row-limit")
        if place not in self.old.values or not self._is_read(place):
            return
        value = unwrap(self.old.values[place])
        if place not in self.chosen and self._passes((1, 2, 2)):
            message = f"max-row-limit = {value} is the old default and is not carried over: results are no longer truncated at {value} rows"
            yield finding(
                "config-max-row-limit", "info", message, "set another limit before the upgrade if you need one"
            )
        elif place in self.chosen and value and (value == 10000 or self._passes((1, 2, 2))):
            message = f"max-row-limit = {value} is carried over: results are truncated at {value} rows (influxdata/influxdb#8050)"
            yield finding(
                "config-max-row-limit", "warning", message, "set it to 0 before the upgrade unless you need the limit"
            )

    def _admin(self) -> Iterator[Finding]:
        place = ("admin", "enabled")
        if self._passes((1, 3)) and unwrap(self.old.values.get(place, self.defaults.values.get(place))) is True:
            message = "The web administration interface is enabled, and 1.3 removes it: its port (8083 by default) will be closed"
            yield finding(
                "config-admin", "warning", message, "inform its users; Chronograf is the vendor's replacement"
            )

    def _losses(self) -> Iterator[Finding]:
        gone = [one for one in self.dropped if one["release"] and not one["default"]]
        if gone:
            reasons = "; ".join(f"{one['key']} (from {one['release']}: {one['reason']})" for one in gone)
            message = f"These settings are no longer read: {reasons}"
            yield finding("config-dropped", "warning", message, "check that you do not depend on them")
        never = [one for one in self.dropped if not one["release"]]
        if never:
            reasons = "; ".join(f"{one['key']} ({one['reason']})" for one in never)
            yield finding(
                "config-unknown",
                "warning",
                f"The running version ignores these keys, so they are disabled: {reasons}",
                "check them for misspellings; set keys of the new version after the upgrade",
            )

    def _newly_effective_variables(self) -> Iterator[Finding]:
        """Report the environment variables that only the new version applies. The file cannot override them."""
        names = [
            keys.variable(place)
            for place, row in keys.BY_PLACE.items()
            if row.moved_to is None and self.source < row.since and row.read_by(self.target)
        ]
        if found := [name for name in names if self.environment.get(name)]:
            yield finding(
                "config-environment",
                "blocker",
                f"The running version ignores these environment variables of the service, but the new one applies them: {', '.join(found)}",
                "remove them from the service's environment and restart it, or accept this finding",
            )


def _bind_address(values: Mapping[Place, Any], section: str) -> Address | None:
    """Return a section's bind address, or None if it is disabled. The top-level backup service is always enabled."""
    if section and not unwrap(values.get((section, "enabled"))):
        return None
    bind = values.get((section, "bind-address"))
    return Address.of(str(unwrap(bind)), where((section, "bind-address")))


def plain_all(entries: Sequence[Mapping[str, Any]] | None) -> list[dict[str, Any]]:
    """Return entries with plain Python values."""
    return [{key: unwrap(item) for key, item in entry.items()} for entry in entries or ()]


def _masked(key: str, value: Any) -> Any:
    """Return a value for the report, with secrets masked."""
    bare = key.rsplit(" ", 1)[-1]
    return "***" if is_secret(bare) and unwrap(value) else unwrap(value)
