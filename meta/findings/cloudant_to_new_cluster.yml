# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
cluster-same:
  severity: error
  meaning: Both groups lead to the same cluster.
  action: List the new nodes in the playbook's target group, `couchdb_new` or `cloudant_new`.
database-deleted:
  severity: [blocker, warning]
  meaning: A database was deleted in the old cluster after its copy began, and the new cluster still has it. A warning until the finish.
  action: Delete it in the new cluster too, or accept to keep it.
databases-left:
  severity: info
  meaning: Internal databases of Cloudant Local are skipped.
  action: If they are yours, select them by their exact names.
databases-none:
  severity: error
  meaning: No database matches the patterns.
  action: Check `cloudant_to_new_cluster_databases` and the user's rights.
destructive-copy:
  severity: blocker
  meaning: >-
    A copy would delete documents in a database that the applications may already use in the new cluster, or that was emptied in the old one
    after its verification. After the finish, changed design documents count too.
  action: To keep the new cluster's data, save any late writes and delete the database in the old cluster. Accept to apply its changes.
document-conflicts:
  severity: blocker
  meaning: The comparison found new conflicts, which can hide migrated revisions.
  action: Resolve them in the new cluster.
document-size:
  severity: warning
  meaning: The new cluster has a lower document size limit.
  action: Raise `[couchdb] max_document_size`.
documents-there:
  severity: blocker
  meaning: The new cluster has documents or revisions of its own.
  action: Delete those databases there, or accept the merge.
functions-differ:
  severity: blocker
  meaning: The comparison found a validation, filter or update function that fails or decides differently.
  action: Use the same query server, or fix the function in the old cluster.
late-writes:
  severity: blocker
  meaning: The old cluster has writes to a finished database that the new cluster lacks.
  action: Stop the client. Accept to copy its writes, or delete the documents in the old cluster to discard them.
local-documents-differ:
  severity: blocker
  meaning: The comparison found missing or different `_local` documents.
  action: Align them.
local-documents-unlisted:
  severity: blocker
  meaning: The old cluster cannot list `_local` documents.
  action: Copy those that applications need by id, then accept the finding.
new-cluster-disk:
  severity: blocker
  meaning: A new node has less than twice its share of the data free.
  action: Add disk space, or migrate fewer databases.
new-cluster-disk-unchecked:
  severity: warning
  meaning: The free space of a new node could not be measured.
  action: Check it by hand, or allow a login and set `cloudant_new_data_dir`.
new-cluster-unreachable:
  severity: error
  meaning: The new cluster cannot be queried.
  action: Check host, port, user and password.
old-cluster-unreachable:
  severity: [error, warning]
  meaning: The old cluster cannot be queried. This is a warning once the batch has finished.
  action: Check host, port, user and password.
partitioning-differs:
  severity: error
  meaning: A database is partitioned in only one cluster.
  action: Delete it in the new cluster, which must run CouchDB 3.
password-hashes:
  severity: blocker
  meaning: The new cluster cannot check some users' passwords.
  action: Change its version, iteration limits or `authentication_db`, or accept and reset the passwords.
password-upgrade:
  severity: warning
  meaning: A login to the new cluster can rewrite the user's document, which conflicts with later changes in the old one.
  action: Set `[chttpd_auth] upgrade_hash_on_auth = false` on the new nodes until the migration has finished.
properties-differ:
  severity: blocker
  meaning: The comparison found different revision or purge limits, or fewer replicas than the new cluster could hold.
  action: Set the same limits on both sides, or raise `[cluster] n` and delete the new database.
query-engine-differs:
  severity: warning
  meaning: The JavaScript engine changes.
  action: Test show, list and rewrite functions.
replications-own:
  severity: info
  meaning: Your own replications stay in the old cluster.
  action: Move them after the switch.
replications-twice:
  severity: blocker
  meaning: Both clusters have a replication document of the same name, and run it.
  action: Delete it in one cluster, or accept if they are different jobs.
replicator-none:
  severity: error
  meaning: The new cluster has no `_replicator` database.
  action: Finish its setup.
replicators-left:
  severity: warning
  meaning: Databases named `*/_replicator` are not copied, because both clusters would run their jobs.
  action: Create them after the switch, and move their documents.
security-cloudant:
  severity: blocker
  meaning: CouchDB ignores Cloudant's permissions, which can make a database public.
  action: Add `members` and `admins` to `_security`, then accept.
security-differs:
  severity: blocker
  meaning: The comparison found different security objects. They are not copied again after a verification.
  action: Align them, for example with `couchdb_security`.
sessions-end:
  severity: warning
  meaning: The new cluster rejects the old one's session cookies, so users must log in again.
  action: Copy the named settings to every new node before the switch.
settings-differ:
  severity: warning
  meaning: Settings that applications notice differ.
  action: Set those that you need in the new cluster.
settings-missing:
  severity: blocker
  meaning: CORS, JSONP or per-user databases are turned on only in the old cluster.
  action: Turn them on in the new cluster, or accept if no client needs them.
settings-unchecked:
  severity: blocker
  meaning: A cluster does not expose its configuration.
  action: Compare the settings yourself, then accept the finding.
source-changed:
  severity: warning
  meaning: A verified database changed in the old cluster before the finish, and is compared again.
  action: After the switch, find what still writes there.
target-changed:
  severity: blocker
  meaning: A finished database was deleted or recreated in the new cluster, or has lost documents there without a purge.
  action: Delete it in the old cluster too, leave it out, or accept to copy it again.
tokens-rejected:
  severity: blocker
  meaning: The old cluster accepts proxy authentication or JSON web tokens, and the new one lacks their handler, secret or keys.
  action: Copy the named settings to every new node, or accept if the clients get new tokens.
users-security:
  severity: blocker
  meaning: The security object of `_users` differs and is locked.
  action: Set `[couchdb] users_db_security_editable = true` on the new nodes.
validation-exempted:
  severity: warning
  meaning: An interrupted run left its temporary exemption from a validation function in the new cluster.
  action: Run the migration again, or call `couchdb_replication` with `state=absent`.
views-differ:
  severity: blocker
  meaning: The comparison found an index that fails or returns other results.
  action: Enable its query server, or fix the design document in the old cluster. Accept it for a view that uses the time, random numbers or row order.
