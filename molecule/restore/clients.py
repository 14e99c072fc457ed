# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write and delete for as long as a flag file exists. Arguments: that file, the file for the items, and an address."""

from __future__ import annotations

import json
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "lab"))

from dbfleet_lab.clients.churn import InfluxChurn
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets.influxdb_fixture import ADMIN

if __name__ == "__main__":
    flag, result, address = sys.argv[1:]
    churn = InfluxChurn(Influx(address, ADMIN))
    with churn.running():
        while Path(flag).exists():
            time.sleep(0.1)
    Path(result).write_text(json.dumps([vars(item) for item in churn.items]), encoding="utf-8")
