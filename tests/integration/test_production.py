# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's production data and clients match their model, and the check notices when they do not."""

from __future__ import annotations

import pytest

from dbfleet_lab.clients.production_clients import KINDS, Clients
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.datasets.production_model import Model
from dbfleet_lab.shell import LabError, wait_until


def test_data_is_in_tsm_files_and_the_wal(server, model):
    shards = list(server.data_dir.glob("telemetry/autogen/*"))
    assert sorted(len(list(shard.glob("*.tsm"))) for shard in shards) == [1, 1, 1, 1, 1, 2]
    server.stop()
    for file in server.wal_dir.glob("telemetry/autogen/*/*.wal"):
        file.unlink()
    server.start()
    lost = [line for line in production.differences(server.client(), model, 1000) if "WHERE" not in line]
    assert len(lost) == len(model.series) * model.shape.points


@pytest.mark.parametrize("index", ["inmem", "tsi1"])
@pytest.mark.extra
def test_model_follows_clients_across_a_restart(server, model, tmp_path):
    with Clients(server.client(), model, interval=0.01) as clients:
        wait_until("every kind was sent", lambda: set(clients.acknowledged) == set(KINDS))
    # No deletes here: with tsi1, the 1.6 server can lose a series if it shuts down during one.
    with Clients(server.client(), model, ["write", "overwrite", "grant"], interval=0.01) as clients:
        wait_until("the clients started", lambda: clients.acknowledged.total() > 0)
        server.restart()
        goal = clients.acknowledged.total() + 2 * len(KINDS)
        wait_until("the clients resumed", lambda: clients.acknowledged.total() > goal)
    model.save(tmp_path / "model.json")
    assert production.differences(server.client(), Model.read(tmp_path / "model.json")) == []


@pytest.mark.parametrize("kind", ["write", "overwrite", "backfill", "delete"])
def test_unrecorded_operation_is_a_difference(server, model, kind):
    Clients(server.client(), model, [kind]).step()
    assert production.differences(server.client(), model) == []
    model.log.pop()
    assert production.differences(server.client(), model)


@pytest.mark.parametrize(
    ("statement", "named"),
    [
        ("DROP USER grafana", "user grafana"),
        ("REVOKE WRITE ON telemetry FROM telegraf", "grant of telegraf"),
        ('DROP CONTINUOUS QUERY "live 1h" ON telemetry', "live 1h"),
        ("ALTER RETENTION POLICY rollup ON telemetry DURATION 10w", "policy rollup"),
    ],
)
def test_changed_metadata_is_named(server, model, statement, named):
    server.query(statement)
    assert named in production.differences(server.client(), model)[0]


def test_data_depends_on_the_seed_and_loads_with_authentication(start_server, model):
    other = start_server({"http": {"auth-enabled": True}}, ADMIN)
    production.load(other.client(), "tiny", model.seed, now=model.now)
    assert production.differences(other.client(), model) == []
    assert production.differences(other.client(), Model(model.shape, "another", model.now, model.log))


def test_failed_start_shows_the_log(start_server):
    with pytest.raises(LabError, match="no-such-index"):
        start_server({"data": {"index-version": "no-such-index"}})
