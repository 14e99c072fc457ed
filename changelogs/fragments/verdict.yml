# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - fleet_report - shows the method, extent, omissions and notes of each comparison. Plan and report state the snapshot space.
bugfixes:
  - A partial or missing comparison now gives the status ``unverified``, fails the run, holds the rest of the cluster and blocks destructive steps.
    Accept a partial comparison with ``verification-partial``.
  - A rollback after which the old version serves with differences is reported as ``rollback_unverified``, not as a failed rollback.
  - A comparison of counts no longer reads as a comparison of values.
  - cloudant_db - a failed comparison is no longer forgotten after a rollback, or when the node is put back into service by hand.
  - influxdb_rebalance - compares on every run, and removes replicas only after the comparison.
  - The title of a rollback plan names only the versions that nodes roll back to.
