# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - cloudant_to_new_cluster - new playbook and role that replicate live Cloudant Local or CouchDB databases into a new cluster and verify every document.
  - couchdb_compare - new module that compares the documents of databases in two clusters.
  - couchdb_info - new module that lists the databases of a CouchDB or Cloudant Local server.
  - couchdb_replication - new module that replicates databases from an old cluster into a new one.
  - couchdb_security - new module that copies the access rights of replicated databases.
  - couchdb_views - new module that builds views before clients need them.
