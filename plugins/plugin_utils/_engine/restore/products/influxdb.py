# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB 1.x, InfluxDB 2 and InfluxDB Enterprise. OSS servers in one fleet_cluster are independent."""

from __future__ import annotations

import shlex

from .....module_utils._restore.records import Policy
from .....module_utils._restore.retention import statement
from .product import Product


class InfluxDB1(Product):
    variables = {"username": "influxdb_admin_user", "password": "influxdb_admin_password"}  # noqa: RUF012
    login_settings = "[http] auth-enabled"
    held = "subscriptions and usage reporting"

    def label(self, policy: Policy) -> str:
        return f'policy "{policy["database"]}"."{policy["policy"]}"'

    def shortening(self, policy: Policy, duration: int) -> str:
        return shlex.join(["influx", "-execute", statement(policy, duration)])


class InfluxDB2(Product):
    variables = {"token": "influxdb_token"}  # noqa: RUF012
    held = "replications, scrapers, tasks, checks, notification rules and usage reporting"

    def label(self, policy: Policy) -> str:
        return f'bucket "{policy["name"]}" ({policy["database"]})'

    def shortening(self, policy: Policy, duration: int) -> str:
        return f"influx bucket update --id {policy['database']} --retention {duration}s"


class Enterprise(Product):
    is_online = True
