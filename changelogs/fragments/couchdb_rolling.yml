# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - cloudant_db - compare views on sample documents before a node returns to service (``cloudant_db_check_views``).
  - cloudant_db - report a change of JavaScript engine, changed defaults, removed APIs and one-way disk formats in the plan.
  - cloudant_db - prepare the restart while the node still serves, which shortens its time out of rotation.
  - cloudant_node_info - ``gather`` accepts ``javascript``.
bugfixes:
  - cloudant_db - do not call debconf on rpm hosts.
  - cloudant_db - accept CouchDB 2.1 and 2.2, which report no uuid.
  - cloudant_db - do not fail when applications change ``_security``, or create and delete databases, during the run.
  - cloudant_db - check the node's own disk formats before a rollback, not those of its peers.
  - cloudant_lb - validate the configuration with the service's environment and arguments, and report HAProxy's alert if it does not start.
  - cloudant_lb - accept templated URLs in extra variables and play variables.
security_fixes:
  - cloudant_db, cloudant_lb - keep ``stats_password``, password hashes and the Erlang cookie out of verbose and diff output.
