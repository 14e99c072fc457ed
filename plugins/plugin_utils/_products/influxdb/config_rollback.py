# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Carries the settings that were made since an upgrade back to the old version.

It compares the current file with the one that the upgrade saved, and applies the differences to the saved file under
the keys of the old version. An environment variable that only the running version reads is a blocker. So is such a
setting, unless it has its default, turns off a limit that the old version lacks, or is in a file that nobody has edited
since the upgrade.

Keys that keys.py does not list are ignored, and so are disabled listeners. The caller decides which file the rollback
uses: the current one, the saved one, or the edited text.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ....module_utils._influxdb.server.settings import same
from ....module_utils._version_rules.influxdb import LISTENER_ARRAYS
from ..._node.checks import finding
from ..._records import Finding
from ..._toml import MARK, TomlEditor, parse, source_text, unwrap
from ..._versions import Release, release
from . import keys, limits
from .config_file import Config, Entry, entry_texts, label, plain_entries
from .keys import Place
from .node import has_raft

PLAIN_TABLES = ("collectd", "opentsdb")
# The variables are read from the running process, so only a restart removes one.
UNREAD_SETTINGS_REMEDY = (
    "check that you do not depend on them. Then remove them, and restart the service if one is an environment variable;"
    " or add config-rollback to fleet_accept"
)


@dataclass(frozen=True)
class CarryBack:
    """What a rollback does about the configuration."""

    edits: list[str]
    """The settings that were made, changed or removed since the upgrade."""
    text: str
    """The file from before the upgrade, with these edits."""
    announced: list[str]
    """The settings that only one of the two versions reads."""
    findings: list[Finding]


def carry_back(
    current: str,
    saved: str,
    defaults: str,
    running: str,
    old: str,
    environment: Mapping[str, str],
    is_unedited: bool = False,
) -> CarryBack:
    """Compare the text of the current file with the one that was saved before the upgrade from old to running.

    defaults is the output of the running "influxd config". is_unedited: the current file is known to be the one that
    the upgrade placed, so what it adds is not the operator's.
    """
    carrier = _Carrier(
        current=_parse_config(current, "The configuration"),
        saved=_parse_config(saved, "The saved configuration"),
        defaults=_parse_config(defaults, "The defaults"),
        editor=TomlEditor(saved),
        running=release(running),
        old=release(old),
        old_version=old,
    )
    return carrier.run(environment, is_unedited)


def _parse_config(text: str, description: str) -> Config:
    return Config(parse(text.removeprefix(MARK), description))


@dataclass
class _Carrier:
    current: Config
    saved: Config
    defaults: Config
    """The defaults that the running version prints."""
    editor: TomlEditor
    """Edits the text of saved."""
    running: Release
    old: Release
    old_version: str
    edits: list[str] = field(default_factory=list)
    lost: list[str] = field(default_factory=list)
    """The settings that the old version cannot take."""
    announced: list[str] = field(default_factory=list)

    def run(self, environment: Mapping[str, str], is_unedited: bool) -> CarryBack:
        # The keys of the saved file, by their name in 1.0 and later.
        saved_places = {keys.current_key(place): place for place in self.saved.values if _reads(self.old, place)}
        for place, value in self.current.values.items():
            if _reads(self.running, place):
                self._carry_value(place, value, saved_places.get(place))
        for place, saved_place in saved_places.items():
            self._remove_if_unset(place, saved_place)
        for name in keys.LISTENERS:
            self._carry_listener(name)

        if is_unedited:
            self.announced += self.edits + self.lost
            self.edits = []
            self.lost = []
        self.announced += self.lost
        self._note_lost_variables(environment)
        return CarryBack(self.edits, str(self.editor), self.announced, list(self._findings()))

    def _carry_value(self, place: Place, value: Any, saved_place: Place | None) -> None:
        """Write a value into the saved file if it has changed. saved_place is its key there, if that file sets it."""
        old_place = saved_place or self._key_in_old_version(place)
        if old_place is not None and old_place != place:
            self.announced += [label(place), label(old_place)]

        if saved_place:
            is_unchanged = self.saved.has(saved_place, value)
        else:
            is_unchanged = self.defaults.has(place, value)
        if is_unchanged:
            return

        if old_place is not None:
            self.edits.append(label(place))
            section, key = old_place
            self.editor.put(section, key, source_text(value))
        elif limits.is_turned_off(place, unwrap(value)):  # the old version has no such limit
            self.announced.append(label(place))
        else:
            self.lost.append(label(place))

    def _key_in_old_version(self, place: Place) -> Place | None:
        """Return the key under which the old version reads a setting, or None if it does not read it."""
        if _reads(self.old, place):
            return place
        for old_place in keys.BY_PLACE:
            if keys.current_key(old_place) == place and _reads(self.old, old_place):
                return old_place
        return None

    def _remove_if_unset(self, place: Place, saved_place: Place) -> None:
        """Remove a value from the saved file if the operator has removed it from the current one."""
        # The upgrade itself leaves out the values that the new version does not read, and those that were defaults.
        if not _reads(self.running, place):
            self.announced.append(label(saved_place))
            return
        if place in self.current.values or place in keys.PATHS:
            return
        if self._is_default_of_either_version(place, self.saved.values[saved_place]):
            return
        self.edits.append(label(place))
        section, key = saved_place
        self.editor.remove(section, key)

    def _is_default_of_either_version(self, place: Place, value: Any) -> bool:
        if self.defaults.has(place, value):
            return True
        changes = keys.default_changes(self.old, self.running)
        return any(change.place == place and same(unwrap(value), change.old) for change in changes)

    def _carry_listener(self, name: str) -> None:
        """Replace a listener's entries in the saved file if the enabled ones have changed."""
        self._note_lost_listener_keys(name)
        current_entries = self._comparable_entries(self.current, name)
        saved_entries = self._comparable_entries(self.saved, name)
        if plain_entries(current_entries) == plain_entries(saved_entries):
            return
        if name in PLAIN_TABLES and not LISTENER_ARRAYS.applies_to(self.old):
            self.lost.append(f"the changes to [[{name}]]")
            return
        self.edits.append(f"[[{name}]]")
        self.editor.replace_array(name, entry_texts(current_entries) or [{"enabled": "false"}])

    def _note_lost_listener_keys(self, name: str) -> None:
        defaults = self.defaults.first_entry(name)
        for index, entry in enumerate(self.current.enabled_entries(name)):
            for key, value in entry.items():
                is_default = key in defaults and same(unwrap(value), unwrap(defaults[key]))
                if self._only_running_reads((name, key)) and not is_default:
                    self.lost.append(label((name, key), index))

    def _comparable_entries(self, config: Config, name: str) -> list[Entry]:
        """Return the enabled entries of a listener, with only the keys that both versions read."""
        entries = []
        for entry in config.enabled_entries(name):
            entries.append({key: value for key, value in entry.items() if self._both_read((name, key))})
        return entries

    def _note_lost_variables(self, environment: Mapping[str, str]) -> None:
        for place in keys.BY_PLACE:
            variable = keys.variable(place)
            if environment.get(variable) and self._only_running_reads(place):
                self.announced.append(label(place))
                self.lost.append(variable)

    def _both_read(self, place: Place) -> bool:
        return _reads(self.running, place) and _reads(self.old, place)

    def _only_running_reads(self, place: Place) -> bool:
        return _reads(self.running, place) and not _reads(self.old, place)

    def _findings(self) -> Iterator[Finding]:
        if has_raft(self.old_version) and "[meta] dir" in self.edits:
            message = (
                f"[meta] dir has changed since the upgrade, and the metadata of {self.old_version}"
                " is restored at its former path"
            )
            yield finding("config-moved", "error", message, "move the directory back, and restart the service")
        if self.lost:
            settings = ", ".join(self.lost)
            message = f"{self.old_version} does not read these settings, so they lose their effect: {settings}"
            yield finding("config-rollback", "blocker", message, UNREAD_SETTINGS_REMEDY, subjects=self.lost)
        if self.edits:
            settings = ", ".join(self.edits)
            message = f"These settings were changed in the file since the upgrade, and are kept: {settings}"
            yield finding("config-carried", "info", message, "check that you still want them")


def _reads(version: Release, place: Place) -> bool:
    """Return whether the table of keys says that a version reads a key."""
    row = keys.find(place)
    # A key without a row is a misspelling, or belongs to a distribution's build. Both versions treat it alike.
    return row is not None and row.read_by(version)
