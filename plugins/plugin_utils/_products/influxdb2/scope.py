# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and facts of the role influxdb2, which shares the variables of the role influxdb."""

from __future__ import annotations

from typing import cast

from ..._records import Facts, Result
from ..._records.influxdb import Translations
from ..._steps.scope import Fact, Setting, flag, text
from ..influxdb.scope import InfluxDB
from .node import Node2

PACKAGE = "influxdb2"


class InfluxDB2(InfluxDB):
    """A server that runs 2.x, or is to."""

    token = Setting(text)
    org = Setting(text)
    v2_dir = Setting(text)
    translate_queries = Setting(flag)

    node = Fact(cast(Node2, {}), "influxdb2_node")
    servers = Fact[Result]({}, "influxdb2_servers")  # old and new: package, config_path and settings; announced
    staged_files = Fact[dict[str, str]]({}, "influxdb2_staged_files")  # the files to place: content by path
    translations = Fact[Translations]({"tasks": [], "stopped": []}, "influxdb2_translations")
    lost = Fact[list[str]]([], "influxdb2_lost")  # the objects that a rollback loses
    lost_settings = Fact[list[str]]([], "influxdb2_lost_settings")  # those of 2.x that a rollback to 1.x drops

    @property
    def is_v2(self) -> bool:
        """Whether node describes 2.x."""
        return "bolt_path" in self.node["settings"]

    @property
    def converts(self) -> bool:
        """Whether the change starts from 1.x."""
        return "meta_dir" in self.servers["old"]["settings"]

    def use(self, side: str) -> None:
        """Let node describe the "old" or the "new" version."""
        self.node = {
            **self.node,
            "config_path": self.servers[side]["config_path"],
            "settings": self.servers[side]["settings"],
        }

    @property
    def observer(self) -> str:
        return "influxdb2" if self.is_v2 else "influxdb"

    @property
    def survey(self) -> Facts:
        options = super().survey
        undoes_conversion = self.is_v2 and self.servers and self.converts
        if not undoes_conversion or self.host.check_mode:
            return options
        # A rollback to 1.x records no new baseline, so its preflight finds the steady writers. The module watches the
        # counters that have risen since an earlier usage, here an empty one.
        clients = {**options["clients"], "earlier": {"uses": []}}
        return {**options, "clients": clients}

    @property
    def token_option(self) -> str | None:
        return self.token or None

    @property
    def data_options(self) -> Facts:
        return {**super().data_options, "token": self.token_option}

    @property
    def setup(self) -> Facts:
        """The organization and the primary user that a conversion creates."""
        return {"org": self.org, "username": self.admin_user, "password": self.admin_password}

    @property
    def staged_config(self) -> str:
        return f"{self.fleet.stage_dir}/config.toml"

    @property
    def runs_flux(self) -> bool:
        return self.is_v2

    @property
    def trial_options(self) -> Facts:
        if self.fleet.direction == "rollback":
            excluded = self.data_check["baseline"]["damaged"] + self.lost
            if self.fleet.is_downgrade:
                return {"downgrade_to": self.fleet.plan_node["from"], "exclude": excluded}
            return {"earlier_bolt": f"{self.fleet.backup_dir}/metadata/influxd.bolt", "exclude": excluded}
        if self.is_v2:
            return {}
        return {"conversion": self.setup, "tasks": self.translations["tasks"]}
