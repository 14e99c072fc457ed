# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prepares a user's influxd configuration for a newer version.

It first chooses the values that the new version needs to behave like the old one: the user's settings under their new
names, and values that keep new ports closed, new limits off and usage reporting off. It then edits them into the user's
own file, or merges them into the packaged file of the new version.

The result is parsed again: an edit that lacks a chosen value gives way to a merge, and such a merge fails. A key that
the old version ignored does not start to take effect, except one that keeps the old behavior. Keys are known only from
keys.py and from the defaults that the old binary prints. Whether the new version starts is tested elsewhere.
"""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ....module_utils._errors import FleetError
from ....module_utils._influxdb.server.settings import same
from ....module_utils._version_rules.influxdb import (
    ADMIN_INTERFACE,
    META_BIND_ADDRESS,
    NEEDS_EXPLICIT_PATHS,
    OLD_VARIABLES,
    ROW_LIMIT_OFF,
    V1_CONFIG,
)
from ..._node.checks import finding
from ..._records import Finding
from ..._toml import MARK, TomlEditor, is_secret, parse, source_text, unwrap
from ..._versions import Release, dotted, release
from . import keys, limits
from .config_file import Config, Entry, entry_texts, label, plain_entries
from .keys import Place
from .settings import Address

ReportEntry = dict[str, Any]


OLD_ROW_LIMIT = 10000

_BACKUP_ADDRESS: Place = ("", "bind-address")
_OLD_BACKUP_ADDRESS: Place = ("meta", "bind-address")
_JSON_WRITES: Place = ("http", "json-write-enabled")
_SET_AHEAD = (("http", "https-insecure-certificate"), ("opentsdb", "insecure-certificate"))
"""Keys that keep the old behavior. They must be set before the version that reads them starts."""
_REPORTING_DISABLED: Place = ("", "reporting-disabled")
_DEBIAN_REPORTING_ENABLED: Place = ("", "reporting-enabled")


@dataclass(frozen=True)
class Merge:
    """The merged text and the outcome for each value. In the outcomes, secrets appear as ***."""

    text: str
    carried: list[ReportEntry]
    """{key, value}: the user's values that were copied into the packaged file."""
    renamed: list[ReportEntry]
    """{from, to, value}: the values whose key or section changed."""
    dropped: list[ReportEntry]
    """{key, value, release, reason, default}: the values that were left out.

    release is the first version that no longer reads the key, or None if the old version ignored it. default means that
    behavior does not change.
    """
    unchanged_defaults_that_change: list[ReportEntry]
    """{key, old, new, release, consequence}: unset settings whose default changes."""
    findings: list[Finding]
    announced: list[str]
    """The settings that the merge renames, drops or adds."""
    is_kept: bool = False
    """The text is the user's own, because the new version reads it with the same effect."""


class _Choice(NamedTuple):
    """A value that the new configuration must have."""

    old_place: Place  # its key in the user's file; for a value that the merge adds, its new key
    value: Any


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

    old_defaults_text is the output of the old "influxd config -config /dev/null". environment holds the service's
    variables. With keep, the user's file gets only the edits that it needs, unless its syntax is beyond the editor.
    """
    target = release(to_version)
    if not V1_CONFIG.applies_to(target):
        raise FleetError(
            f"Cannot merge a configuration for {to_version}", "1.0 or a later version", "choose another target"
        )

    def merger_into(base_text: str) -> _Merger:
        return _Merger(
            old=Config(parse(old_text.removeprefix(MARK), "The configuration")),
            defaults=Config(parse(old_defaults_text, 'The output of the old "influxd config"')),
            base=Config(parse(base_text, "The packaged configuration of the new version")),
            editor=TomlEditor(base_text),
            source=release(from_version),
            target=target,
            environment=environment or {},
        )

    if keep:
        edited = merger_into(old_text.removeprefix(MARK)).edit_own_file(old_text)
        if edited:
            return edited
    return merger_into(new_text).fill_packaged_file()


@dataclass
class _Merger:
    """One attempt to build the new configuration. Call either fill_packaged_file() or edit_own_file(), once."""

    old: Config
    """The user's file."""
    defaults: Config
    """The defaults that the old version prints."""
    base: Config
    """The file that receives the chosen values: the packaged one, or the user's own."""
    editor: TomlEditor
    """Edits the text of base."""
    source: Release
    target: Release
    environment: Mapping[str, str]
    chosen: dict[Place, _Choice] = field(default_factory=dict)
    """By the key in the target version."""
    listeners: dict[str, list[Entry]] = field(default_factory=dict)
    """The chosen entries of each listener."""
    dropped: list[ReportEntry] = field(default_factory=list)

    # Merging into the packaged file

    def fill_packaged_file(self) -> Merge:
        """Write the user's directories, and the settings that differ from the old defaults, into the packaged file."""
        self._choose(with_defaults=False)
        self._choose_missing_paths()
        self._write_choices()
        text = str(self.editor)
        self._require_all_values(text)
        return self._result(text, carried=self._carried(), is_kept=False)

    def _choose_missing_paths(self) -> None:
        """Choose the default for each directory that the user has not set, unless the packaged file has it."""
        for place, default_path in keys.PATHS.items():
            if place not in self.chosen and self.base.plain_value(place) != default_path:
                self.chosen[place] = _Choice(place, default_path)

    def _write_choices(self) -> None:
        self._put_values_that_differ_from(self.base)
        for name, entries in self.listeners.items():
            self.editor.replace_array(name, entry_texts(entries))

    def _put_values_that_differ_from(self, current: Config) -> None:
        # Sorted, so that merging again writes them in the same order.
        for place, choice in sorted(self.chosen.items()):
            if current.plain_value(place) != unwrap(choice.value):
                section, key = place
                self.editor.put(section, key, source_text(choice.value))

    def _require_all_values(self, text: str) -> None:
        """Parse the merged text, and fail if it lacks a chosen value or a key of the packaged file."""
        merged = Config(parse(text, "The merged configuration"))
        lost = []
        for place, choice in self.chosen.items():
            if merged.values.get(place) != unwrap(choice.value):
                lost.append(label(place))
        for name, entries in self.listeners.items():
            if plain_entries(merged.entries.get(name, [])) != plain_entries(entries):
                lost.append(f"[[{name}]]")
        lost += [label(place) for place in self.base.values if place not in merged.values]
        if lost:
            raise FleetError(
                f"The packaged configuration of the new version cannot take {', '.join(lost)}",
                "a file in which every section has its own header",
                "pass the packaged file unmodified",
            )

    # Editing the user's own file

    def edit_own_file(self, text: str) -> Merge | None:
        """Edit the user's file where a value must be added, moved, or kept from taking effect. None if that fails."""
        self._choose(with_defaults=True)
        if NEEDS_EXPLICIT_PATHS.applies_to(self.source):
            default_paths = {place: _Choice(place, path) for place, path in keys.PATHS.items()}
            self.chosen = {**default_paths, **self.chosen}

        to_disable = self._keys_that_only_the_target_reads()
        needs_edit = bool(to_disable or self._added() or self._renamed() or self.old.plain_listeners)
        if needs_edit:
            try:
                edited = self._edit(to_disable)
            except FleetError:
                return None
            text = _in_format_of(text, edited)

        # A key that no version reads stays in the file, so it is not reported.
        disabled = self._labels(to_disable)
        self.dropped = [setting for setting in self.dropped if setting["release"] or setting["key"] in disabled]
        return self._result(text, carried=[], is_kept=not needs_edit)

    def _keys_that_only_the_target_reads(self) -> list[Place]:
        """Return the keys of the user's file that have no effect now, and would have one after the upgrade."""
        places = []
        for place in self.old.places():
            row = keys.find(place)
            if not self._is_in_effect(place) and row and row.read_by(self.target):
                places.append(place)
        return places

    def _labels(self, places: Sequence[Place]) -> set[str]:
        """Return every label that these keys can have in the report: a listener's key has one for each entry."""
        labels = set()
        for place in places:
            section, _key = place
            labels.add(label(place))
            entry_count = len(self.old.entries.get(section, ()))
            labels.update(label(place, index) for index in range(entry_count))
        return labels

    def _edit(self, to_disable: Sequence[Place]) -> str:
        """Return the user's text with the edits. Raises FleetError if the editor could not make all of them."""
        for section, key in to_disable:
            self.editor.comment_out(section, key)
        for name in self.old.plain_listeners:
            self.editor.rename(name, f"[[{name}]]")
        self.editor.rename("cluster", "[coordinator]")
        self._put_values_that_differ_from(self._parse_edited())

        edited = self._parse_edited()
        has_all_values = all(edited.plain_value(place) == unwrap(choice.value) for place, choice in self.chosen.items())
        must_be_unset = set(to_disable) - set(self.chosen)
        still_set = must_be_unset & set(edited.places())
        if not has_all_values or edited.plain_listeners or still_set:
            raise FleetError("The configuration cannot be edited")
        return str(self.editor)

    def _parse_edited(self) -> Config:
        return Config(parse(str(self.editor), "The edited configuration"))

    # Choosing the values

    def _choose(self, with_defaults: bool) -> None:
        """Fill chosen, listeners and dropped. with_defaults: also choose values that equal the old default."""
        self._adopt_variables_of_moved_keys()
        self._adopt_top_bind_address()
        for place, value in self.old.values.items():
            if self._drop_if_ignored(place, value):
                continue
            new_place = keys.current_key(place)
            if with_defaults or new_place in keys.PATHS or not self.defaults.has(place, value):
                self.chosen[new_place] = _Choice(place, value)
        for name in keys.LISTENERS:
            self._choose_listener(name)
        self._keep_ports_closed()
        self._keep_reporting_off()
        self._keep_limits_off()

    def _adopt_variables_of_moved_keys(self) -> None:
        """Treat the environment variable of a moved key as a value of the file, because the target ignores it."""
        if not OLD_VARIABLES.applies_to(self.source):
            return
        for place, row in keys.BY_PLACE.items():
            value = self.environment.get(keys.variable(place))
            if value and row.moved_to is not None and row.read_by(self.source):
                self.old.values[place] = int(value) if value.isdigit() else value

    def _adopt_top_bind_address(self) -> None:
        """Fill an empty bind-address of [meta] with the top-level one, which the old version then uses."""
        if META_BIND_ADDRESS.applies_to(self.source) and self.old.plain_value(_OLD_BACKUP_ADDRESS) == "":
            default_address = self.defaults.values[_BACKUP_ADDRESS]
            self.old.values[_OLD_BACKUP_ADDRESS] = self.old.values.pop(_BACKUP_ADDRESS, default_address)

    def _is_in_effect(self, place: Place) -> bool:
        """Return whether a key of the user's file counts: the old version reads it, or it keeps the old behavior."""
        row = keys.find(place)
        if row is None:
            # The table may lack keys of its last series, and a binary does not print those without a default.
            return self.source >= keys.LAST or self._is_printed_default(place)
        keeps_old_behavior = place in _SET_AHEAD or limits.is_turned_off(place, self.old.plain_value(place))
        if keeps_old_behavior and row.read_by(self.target):
            return True
        return row.read_by(self.source)

    def _is_printed_default(self, place: Place) -> bool:
        """Return whether the old binary prints a key among its defaults."""
        if place in self.defaults.values:
            return True
        section, key = place
        return any(key in entry for entry in self.defaults.entries.get(section, ()))

    def _drop_if_ignored(self, place: Place, value: Any, entry_index: int | None = None) -> bool:
        """Record a value as dropped if either version ignores it. Return whether it was dropped."""
        row = keys.find(place)
        if not self._is_in_effect(place):
            removed_in = row.until if row and row.gone_in(self.source) else None
            reason = self._why_source_ignores(row)
            is_harmless = True
        elif row and row.moved_to is None and row.gone_in(self.target):
            removed_in = row.until
            reason = row.gone
            is_harmless = entry_index is None and self.defaults.has(place, value)
        else:
            return False
        self.dropped.append(
            {
                "key": label(place, entry_index),
                "value": _masked(place, value),
                "release": dotted(removed_in) if removed_in else None,
                "reason": reason,
                "default": is_harmless,
            }
        )
        return True

    def _why_source_ignores(self, row: keys.Keys | None) -> str:
        if row is None:
            return f"no version from {dotted(keys.FIRST)} to {dotted(keys.LAST)} reads it, so it had no effect"
        if row.gone_in(self.source):
            return row.gone
        return f"only {dotted(row.since)} and later read it, so it had no effect"

    def _choose_listener(self, name: str) -> None:
        """Choose a listener's entries without their ignored keys, unless the only entry is the default one."""
        entries = self.old.entries.get(name, [])
        if len(entries) == 1 and self._is_default_entry(name, entries[0]):
            entries = []

        chosen_entries = []
        for index, entry in enumerate(entries):
            chosen_entry = {}
            for key, value in entry.items():
                if not self._drop_if_ignored((name, key), value, index):
                    chosen_entry[key] = value
            chosen_entries.append(chosen_entry)

        if chosen_entries:
            self.listeners[name] = chosen_entries
        elif self.base.enabled_entries(name):  # the packaged file must not open a port that was closed
            self.listeners[name] = [{"enabled": False}]

    def _is_default_entry(self, listener: str, entry: Entry) -> bool:
        default = {"enabled": False, **self.defaults.first_entry(listener)}
        return all(key in default and same(unwrap(value), unwrap(default[key])) for key, value in entry.items())

    def _keep_ports_closed(self) -> None:
        """Pin the settings where a new default or the packaged file would expose a port."""
        user_values = {}
        for place, value in self.old.values.items():
            if self._is_in_effect(place):
                user_values[keys.current_key(place)] = value
        chosen_values = {place: choice.value for place, choice in self.chosen.items()}

        for section, new_defaults in keys.services(self.target).items():
            before = _bind_address(ChainMap(user_values, self.defaults.values), section)
            after = _bind_address(ChainMap(chosen_values, self.base.values, new_defaults), section)
            if after is None:
                continue
            if before is None:
                self._pin((section, "enabled"), False)
            elif not after.within(before):
                self._pin((section, "bind-address"), str(before))

    def _keep_reporting_off(self) -> None:
        """Keep usage reporting off: it is opt-in in Debian's builds and opt-out in the vendor's."""
        is_enabled = self._old_setting(_DEBIAN_REPORTING_ENABLED)
        if is_enabled is not None and not is_enabled:
            self._pin(_REPORTING_DISABLED, True)

    def _keep_limits_off(self) -> None:
        for limit in self._new_limits():
            self._pin(limit.place, limits.UNLIMITED)

    def _new_limits(self) -> list[limits.Limit]:
        """Return the limits that the old version does not have, and that the file must turn off."""
        candidates = limits.to_turn_off(self.source, self.target, self.environment)
        # A build that prints a limit among its defaults has it already, whatever its version says.
        return [limit for limit in candidates if not self._is_printed_default(limit.place)]

    def _pin(self, place: Place, value: Any) -> None:
        self.chosen[place] = _Choice(place, value)

    def _old_setting(self, place: Place) -> Any:
        """Return a key's value in the user's file, or else its old default, or else None."""
        if place in self.old.values:
            return self.old.plain_value(place)
        return self.defaults.plain_value(place)

    # The report

    def _result(self, text: str, carried: list[ReportEntry], is_kept: bool) -> Merge:
        return Merge(
            text=text,
            carried=carried,
            renamed=self._renamed(),
            dropped=self.dropped,
            unchanged_defaults_that_change=self._changed_defaults(),
            findings=list(self._findings()),
            announced=self._announced(),
            is_kept=is_kept,
        )

    def _carried(self) -> list[ReportEntry]:
        turned_off = [limit.place for limit in self._new_limits()]  # they have their own finding
        carried = []
        for place, choice in self.chosen.items():
            if choice.old_place == place and place not in turned_off:
                carried.append({"key": label(place), "value": _masked(place, choice.value)})
        for name, entries in self.listeners.items():
            for index, entry in enumerate(entries):
                for key, value in entry.items():
                    carried.append({"key": label((name, key), index), "value": _masked((name, key), value)})
        return carried

    def _renamed(self) -> list[ReportEntry]:
        renamed = []
        for place, choice in self.chosen.items():
            if choice.old_place != place:
                value = _masked(place, choice.value)
                renamed.append({"from": label(choice.old_place), "to": label(place), "value": value})
        for name in self.listeners:
            if name in self.old.plain_listeners:
                renamed.append({"from": f"[{name}]", "to": f"[[{name}]]", "value": None})
        return renamed

    def _added(self) -> list[Place]:
        """Return the settings whose value is not from the user's file."""
        added = []
        for place, choice in self.chosen.items():
            if self.old.plain_value(choice.old_place) != unwrap(choice.value):
                added.append(place)
        return added

    def _announced(self) -> list[str]:
        announced = []
        for setting in self._renamed():
            announced += [setting["from"], setting["to"]]
        announced += [label(place) for place in self._added() if place not in keys.PATHS]
        announced += [setting["key"] for setting in self.dropped]
        return announced

    def _changed_defaults(self) -> list[ReportEntry]:
        """Return the settings that get no value, and whose default changes."""
        changed = []
        for change in keys.default_changes(self.source, self.target):
            old_default = self._old_default(change)
            if change.place in self.chosen or same(old_default, change.new):
                continue
            changed.append(
                {
                    "key": label(change.place),
                    "old": old_default,
                    "new": change.new,
                    "release": dotted(change.release),
                    "consequence": change.consequence,
                }
            )
        return changed

    def _old_default(self, change: keys.DefaultChange) -> Any:
        """Return the old default as the binary prints it, under either name of the key, or else from the table."""
        for place, value in self.defaults.values.items():
            if keys.current_key(place) == change.place:
                return unwrap(value)
        return change.old

    # The findings

    def _findings(self) -> Iterator[Finding]:
        yield from self._backup_address_findings()
        yield from self._row_limit_findings()
        yield from limits.limit_findings(self._new_limits(), self.target)
        yield from self._admin_findings()
        yield from self._json_write_findings()
        yield from self._dropped_findings()
        yield from self._environment_findings()

    def _backup_address_findings(self) -> Iterator[Finding]:
        for change in self._changed_defaults():
            if change["key"] == label(_BACKUP_ADDRESS):
                yield finding(
                    "config-backup-address",
                    "warning",
                    f"The backup service listens on {change['old']}, the old default;"
                    f" from {change['release']} the default is {change['new']}",
                    'for backups over the network, set bind-address = ":8088" after the upgrade and restart the service,'
                    " with a firewall rule (the port has no authentication)",
                )

    def _row_limit_findings(self) -> Iterator[Finding]:
        """Yield what becomes of a max-row-limit that the user may only have copied from the old defaults."""
        place = ("http", "max-row-limit")
        if place not in self.old.values or not self._is_in_effect(place):
            return
        limit = self.old.plain_value(place)
        is_carried = place in self.chosen
        default_changes = ROW_LIMIT_OFF.is_crossed(self.source, self.target)
        if not is_carried and default_changes:
            message = (
                f"max-row-limit = {limit} is the old default and is not carried over:"
                f" results are no longer truncated at {limit} rows"
            )
            remedy = "set another limit before the upgrade if you need one"
            yield finding("config-max-row-limit", "info", message, remedy)
        elif is_carried and limit and (limit == OLD_ROW_LIMIT or default_changes):
            message = (
                f"max-row-limit = {limit} is carried over:"
                f" results are truncated at {limit} rows (influxdata/influxdb#8050)"
            )
            remedy = "set it to 0 before the upgrade unless you need the limit"
            yield finding("config-max-row-limit", "warning", message, remedy)

    def _admin_findings(self) -> Iterator[Finding]:
        if ADMIN_INTERFACE.is_crossed(self.source, self.target) and self._old_setting(("admin", "enabled")) is True:
            yield finding(
                "config-admin",
                "warning",
                "The web administration interface is enabled, and 1.3 removes it: its port (8083 by default) will be closed",
                "inform its users; Chronograf is the vendor's replacement",
            )

    def _json_write_findings(self) -> Iterator[Finding]:
        """Yield a blocker if the operator has turned on writes in JSON. No log shows the format of a write."""
        for setting in self.dropped:
            if setting["key"] == label(_JSON_WRITES) and not setting["default"] and setting["value"] is True:
                yield finding(
                    "config-json-writes",
                    "blocker",
                    f"{setting['key']} is on, and from {setting['release']} writes in JSON fail",
                    "move the clients to line protocol, and turn the setting off",
                    subjects=[],
                )

    def _dropped_findings(self) -> Iterator[Finding]:
        keys_by_cause: dict[str, list[str]] = {}
        never_read = []
        for setting in self.dropped:
            if not setting["release"]:
                never_read.append(f"{setting['key']} ({setting['reason']})")
            elif not setting["default"]:
                cause = f"from {setting['release']}: {setting['reason']}"
                keys_by_cause.setdefault(cause, []).append(setting["key"])
        if keys_by_cause:
            removed = [f"{', '.join(keys)} ({cause})" for cause, keys in keys_by_cause.items()]
            message = f"These settings are no longer read: {'; '.join(removed)}"
            yield finding("config-dropped", "warning", message, "check that you do not depend on them")
        if never_read:
            yield finding(
                "config-unknown",
                "warning",
                f"The running version ignores these keys, so they are disabled: {'; '.join(never_read)}",
                "check them for misspellings; set keys of the new version after the upgrade",
            )

    def _environment_findings(self) -> Iterator[Finding]:
        """Yield a blocker for the variables that only the new version applies. The file cannot override them."""
        variables = []
        for place, row in keys.BY_PLACE.items():
            is_new_key = row.moved_to is None and self.source < row.since and row.read_by(self.target)
            variable = keys.variable(place)
            if is_new_key and self.environment.get(variable):
                variables.append(variable)
        if variables:
            yield finding(
                "config-environment",
                "blocker",
                "The running version ignores these environment variables of the service, but the new one applies them:"
                f" {', '.join(variables)}",
                "remove them from the service's environment and restart it, or accept this finding",
                subjects=variables,
            )


def _in_format_of(original: str, edited: str) -> str:
    """Return an edited text with the line ends and the byte order mark of the original."""
    if "\r\n" in original:
        edited = edited.replace("\n", "\r\n")
    if original.startswith(MARK):
        edited = MARK + edited
    return edited


def _bind_address(values: Mapping[Place, Any], section: str) -> Address | None:
    """Return a section's bind address, or None if it is disabled. The top-level backup service is always enabled."""
    if section and not unwrap(values.get((section, "enabled"))):
        return None
    place = (section, "bind-address")
    return Address.of(str(unwrap(values.get(place))), label(place))


def _masked(place: Place, value: Any) -> Any:
    """Return a value for the report, with secrets masked."""
    _section, key = place
    last_word = key.rsplit(" ", 1)[-1]
    if is_secret(last_word) and unwrap(value):
        return "***"
    return unwrap(value)
