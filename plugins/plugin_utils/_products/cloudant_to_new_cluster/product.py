# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of the migration of CouchDB or Cloudant Local databases to a new cluster."""

from __future__ import annotations

from collections.abc import Iterator

from ..._node.product import Product
from ..._records import Facts
from .scope import Migration
from .steps import inspection, replication, verification


def footprint(_facts: Facts) -> Iterator[str]:
    """List what a migration creates or changes in the two clusters."""
    yield "Creates databases and users in the new cluster, and _replicator documents that hold both passwords until the finish"
    yield "Overwrites _security, limits and _local documents of those databases, and compacts _replicator there"
    yield "Leaves the replicator's checkpoints as _local documents on both clusters, and a finish marker in the new one"
    yield "Exempts the administrator from validate_doc_update in the new cluster, with design document revisions that it deletes"
    yield "Builds the views, and creates temporary databases named dbfleet_function_check_*, on both clusters"


PRODUCT = Product(
    name="cloudant_to_new_cluster",
    scope=Migration,
    steps=(
        inspection.detect,
        inspection.preflight,
        inspection.check_disk_space,
        inspection.verify,
        replication.begin_batch,
        replication.replicate_smallest,
        replication.replicate_pending,
        replication.require_no_rejections,
        replication.copy_metadata,
        replication.build_views,
        replication.require_no_writes,
        verification.compare_databases,
        verification.assess_comparison,
        verification.require_verified,
        verification.finish_batch,
        verification.remove_replications,
    ),
    footprint=footprint,
)
