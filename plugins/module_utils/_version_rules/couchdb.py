# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What depends on the version of Apache CouchDB: one row per minor series, oldest first.

Rules about the HTTP API also apply to Cloudant Local, by the API version that it reports.

Every row states two fields. They concern upgrades in place, so they are False up to 2.0, to which no such path leads.

    new_disk_format    The series raises disk_format_version, and earlier ones cannot read the files that it converts.
                       Preflight then warns with format-one-way, and refuses a rollback with data-format.
    new_password_hash  The series adds a kind of hash that earlier ones cannot check. A rollback then looks for users
                       who would be locked out. _couchdb/observe/logins.py must recognize the hash.

Three more files need a look for each new version. The first two take their versions from here.

    _couchdb/config/known_defaults.py  the defaults of settings, and their changes; add a setting that it lacks
    _couchdb/observe/routes.py         the endpoints that a version adds, removes, restricts or answers differently
    plugin_utils/_plan/paths.py        KNOWN, and the paths that lead to the version
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .table import Table

TABLE = Table("couchdb", required_fields=("new_disk_format", "new_password_hash"))

V1_0 = TABLE.row((1, 0), new_disk_format=False, new_password_hash=False)
V1_1 = TABLE.row((1, 1), new_disk_format=False, new_password_hash=False)
V1_2 = TABLE.row((1, 2), new_disk_format=False, new_password_hash=False)
V1_3 = TABLE.row((1, 3), new_disk_format=False, new_password_hash=False)
V1_4 = TABLE.row((1, 4), new_disk_format=False, new_password_hash=False)
V1_5 = TABLE.row((1, 5), new_disk_format=False, new_password_hash=False)
V1_6 = TABLE.row((1, 6), new_disk_format=False, new_password_hash=False)

V1_7 = TABLE.row((1, 7), new_disk_format=False, new_password_hash=False)
BULK_GET = V1_7.begins("_bulk_get takes the ids in the request's body.")

V2_0 = TABLE.row((2, 0), new_disk_format=False, new_password_hash=False)
CLUSTERING = V2_0.begins("A server has cluster members, and a node-local port beside the clustered one.", at=(2,))
NODE_API = V2_0.begins("/_node/{name}/ exists.")
# For a version as text, where one that cannot be parsed counts as clustered.
UNCLUSTERED_PREFIXES = ("0.", "1.")

V2_1 = TABLE.row((2, 1), new_disk_format=False, new_password_hash=False)
SCHEDULER = V2_1.begins("/_scheduler exists. Before it, only a replication's document shows the state of its job.")
LOCAL_DOCS = V2_1.begins("A server must be able to list _local documents. An earlier one may lack _local_docs.")

V2_2 = TABLE.row((2, 2), new_disk_format=False, new_password_hash=False)
LOCAL_ALIAS = V2_2.begins("/_node/_local/ stands for the node that gets the request, and so shows its Erlang name.")
DBS_INFO = V2_2.begins("/_dbs_info returns the info of many databases at once.")

V2_3 = TABLE.row((2, 3), new_disk_format=True, new_password_hash=False)  # disk format 7
CLUSTERED_PURGE = V2_3.begins("A cluster has _purge, and with it _purged_infos_limit.")
ADMIN_ONLY_PURGE = V2_3.begins("_purge and _purged_infos_limit are restricted to administrators.", at=(2, 3, 1))
SYNC_SHARDS = V2_3.begins("/{db}/_sync_shards exists.", at=(2, 3, 1))

V3_0 = TABLE.row((3, 0), new_disk_format=True, new_password_hash=False)  # disk format 8
OLDEST_DOWNGRADE = V3_0.series  # Earlier series cannot read its disk format.
NEEDS_ADMINISTRATOR = V3_0.begins("The server refuses to start without an administrator.")
OLD_APIS = V3_0.ends("Port 5986, replication endpoints without a URL, and the fields disk_size and data_size exist.")
NODE_PROXY = V3_0.begins("/_node/{name}/ replaces the node-local port, and /_node/_local reports the node's name.")
CHOICE_OF_ENGINE = V3_0.begins("A build can have another JavaScript engine than SpiderMonkey 1.8.5.")
PARTITIONS = V3_0.begins("A database can be partitioned.")
CLOUSEAU = V3_0.begins("The endpoints for the search service Clouseau exist.")
JOB_STATISTICS = V3_0.begins("The scheduler reports the statistics of a running job.")
CUMULATIVE_STATS = V3_0.begins("A job's doc_write_failures includes those of earlier jobs between the same databases.")
# In CouchDB 1, instance_start_time is when the file was last opened, which changes although the database does not.
CREATION_TIME = V3_0.begins('instance_start_time is "0" or, since 3.3, the creation time of the database.', at=(3,))
TARGET_CREATION_TIME = V3_0.begins('CREATION_TIME of a replication target, which must report more than "3".')
CONTAINER_SUPPORT = V3_0.begins("This collection can change the server in a container.", at=(3,))
SMALLER_DOCUMENTS = V3_0.begins("By default, documents over 8 MB are rejected.")
ADMIN_ONLY_DATABASES = V3_0.begins("By default, a new database is for administrators only.")
ADMIN_ONLY_ALL_DBS = V3_0.begins("By default, /_all_dbs is for administrators only.")
LOCKED_USERS_SECURITY = V3_0.begins("_users/_security is read-only unless users_db_security_editable is true.")
FEWER_SHARDS = V3_0.begins("By default, a new database has 2 shards instead of 8.")

V3_1 = TABLE.row((3, 1), new_disk_format=False, new_password_hash=False)

V3_2 = TABLE.row((3, 2), new_disk_format=False, new_password_hash=False)
NEEDS_COOKIE = V3_2.begins("The server refuses to start with the former default Erlang cookie.")
NODE_VERSIONS = V3_2.begins("/_node/{name}/_versions exists, and reports the JavaScript engine.")
PROMETHEUS = V3_2.begins("The Prometheus endpoint exists, and can have a port of its own.")
SHARD_UUIDS = V3_2.begins("A sequence has the uuids of the shards, and so shows that a database was recreated.")
LIMITED_ATTACHMENTS = V3_2.begins("By default, attachments over 1 GiB are rejected.")
SYNC_KEEPS_PROPS = V3_2.begins(
    "A shard that internal replication creates gets its database's props, such as partitioned."
)

V3_3 = TABLE.row((3, 3), new_disk_format=False, new_password_hash=False)
LAST_KEY_WINS = V3_3.begins("The last of an ini file's repeated keys counts. Before, and in Cloudant Local, the first.")
COOKIE_ALGORITHMS = V3_3.begins("hash_algorithms selects how session cookies are signed. Before, it is always SHA-1.")
SEMICOLON_IN_VALUES = V3_3.begins("An ini value can have a semicolon. From 3.3.0, each began a comment.", at=(3, 3, 3))
REPLICATE_NEEDS_LOGIN = V3_3.begins("A request to /_replicate needs a login of its own.", at=(3, 3, 3))

V3_4 = TABLE.row((3, 4), new_disk_format=False, new_password_hash=True)
READS_BOTH = V3_4.begins("The server reads the former checksums and password hashes, and those that 3.4 and 3.5 write.")
REREADS_INI_FILES = V3_4.begins(
    "Deleting a setting reads the ini files of the start again, and crashes if one is gone."
)
NEW_HASHES = V3_4.begins("pbkdf2_prf and the scheme simple+pbkdf2 exist.")
NO_DELETION = V3_4.begins("An ini key without a value is skipped. Before, it unsets that of earlier files.")
QUICKJS = V3_4.begins("[couchdb] js_engine can select QuickJS.")
NOUVEAU = V3_4.begins("The endpoints for the search service Nouveau exist.")
VERSIONS_QUERY_CLOUSEAU = V3_4.begins("_versions queries Clouseau, which crashes the I/O queue of a nameless node.")
LOGIN_LOCKOUT = V3_4.begins("[chttpd_auth_lockout] exists, and by default repeated failed logins lock a user out.")
JWT_REQUIRES_EXPIRY = V3_4.begins("By default, a token needs the claim exp.")
STRONGER_HASHES = V3_4.begins("By default, hashes use SHA-256 and 600,000 iterations, and a login replaces older ones.")
HASH_UPGRADE_OFF = V3_4.begins("A login no longer replaces the hash, which prevented a rollback to 3.3.", at=(3, 4, 1))

V3_5 = TABLE.row((3, 5), new_disk_format=False, new_password_hash=True)
WRAPPED_HASHES = V3_5.begins("The server can check a password against a hash of the scheme simple+pbkdf2.")
HASH_UPGRADE_ON_AGAIN = V3_5.begins("By default, a login replaces the hash again, because 3.4 can read the new one.")
NEEDS_ERTS_14 = V3_5.begins("Every build has Erlang/OTP 26 or later.", at=(3, 5, 1))

# Add the next series above this line.

# One version for each way to read an ini file. 3.2 stands for all versions before LAST_KEY_WINS.
INI_DIALECTS = (V3_2.series, LAST_KEY_WINS.at, SEMICOLON_IN_VALUES.at, NO_DELETION.at)
