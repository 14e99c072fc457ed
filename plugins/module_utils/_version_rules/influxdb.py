# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The version rules of InfluxDB OSS. Enterprise and Cluster follow them by the version of their embedded InfluxDB.

Each row must state what a rollback to an earlier series has to undo. The role influxdb2 acts on neither field.
    new_tsi1_format: earlier series misread its tsi1 files, so the indexes are rebuilt.
    misread_files: the files that it adds and earlier series silently misread, so they are moved aside. Each is a
        directory's setting and a pattern.

Review these files too for a new series. The first three take their versions from the rows here.
    plugin_utils/_products/influxdb/keys.py: the configuration keys and changed defaults of 0.10 to 1.x
    module_utils/_influxdb/clients/routes.py: the endpoints
    module_utils/_influxdb/clients/behavior.py: the requests that two versions treat differently
    plugin_utils/_plan/paths.py: the known series, the paths with their notes, and the refused targets
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .table import Row, Table  # noqa: F401 (Row is read by type comments)


def patch(row, number):
    # type: (Row, int) -> tuple[int, ...]
    """Return a patch version of a row's series."""
    return row.series + (number,)


TABLE = Table("influxdb", required_fields=("new_tsi1_format", "misread_files"))

V0_7 = TABLE.row((0, 7), new_tsi1_format=False, misread_files=())
V0_7_PREFIX = "0.7."  # A member of such a version sends a query to another without its time range.
MIGRATED_VERSION_PREFIX = "0.7"  # The upgrade of such a version is a migration: 0.8 has another format of shards.
UDP_SERVERS = V0_7.begins("The plugin udp_servers is read.", at=(0, 7, 1))

V0_8 = TABLE.row((0, 8), new_tsi1_format=False, misread_files=())
MIGRATING_VERSIONS = ("0.8.0", "0.8.1", "0.8.2", "0.8.3")  # Only these can migrate the shards of 0.7.
SHARD_SPACES = V0_8.begins("Shards are in shard_db_v2, and belong to shard spaces.")
DISABLED_UDP_RUNS = V0_8.ends("With UDP_SERVERS, a UDP input runs even if it is not enabled.")
CHANGES_SHARD_SPACES = V0_8.begins("An existing shard space can be changed.", at=(0, 8, 2))
COLLECTD_PLUGIN = V0_8.begins("The plugin collectd is read.", at=(0, 8, 4))
INPUT_ADDRESSES = V0_8.begins("Graphite and collectd have an address of their own.", at=(0, 8, 5))

V0_9 = TABLE.row((0, 9), new_tsi1_format=False, misread_files=())
LEGACY_SERVER = V0_9.ends("The API and the storage are those that the role influxdb_legacy handles.", at=(0, 9, 0))

V0_10 = TABLE.row((0, 10), new_tsi1_format=False, misread_files=())
BASIC_BACKUPS = V0_10.begins("Every kind of backup but the portable one is supported.")

V0_11 = TABLE.row((0, 11), new_tsi1_format=False, misread_files=())
TSM_ONLY = V0_11.begins("Shards in the formats b1 and bz1 cannot be opened.")
RANGES_BEFORE_1970 = V0_11.begins("A range may start before 1970. 0.10 returns nothing for it (observed).")
MAY_HIDE_FIELDS = V0_11.begins("Until LISTS_ALL_FIELDS, a database that has fields may list none.")
PADS_FIELDS = V0_11.begins("Until UNPADDED_FIELDS, a row of several fields has zeros after a field's last value.")

V0_12 = TABLE.row((0, 12), new_tsi1_format=False, misread_files=())
META_DB = V0_12.begins("The metadata is in meta.db. The server does not start on the raft.db of earlier versions.")
OSS_CLUSTERS = V0_12.ends("The open source server forms clusters, and has SHOW SERVERS.")
# influxdata/influxdb v0.10.3 cmd/influxd/run/server.go
META_BIND_ADDRESS = V0_12.ends("Backups use the bind-address of [meta], and the top-level one only if that is empty.")
MAY_REPEAT_SERIES = V0_12.begins("Until INDEXES_SERIES_ONCE, a series may be indexed once per shard (observed).")

V0_13 = TABLE.row((0, 13), new_tsi1_format=False, misread_files=())
# influxdata/influxdb#6496. Observed: 0.10.3 hides those with a comma, 0.11.1 and 0.12.2 both, 0.13.0 none.
RESTART_HIDES_NAMES = V0_13.ends("After a restart, measurements with a space or comma are not served.")
QUERY_BY_POST = V0_13.begins("/query accepts POST as well as GET.")
LISTENER_ARRAYS = V0_13.begins("collectd and opentsdb can be arrays of tables, not just one table each.")

V1_0 = TABLE.row((1, 0), new_tsi1_format=False, misread_files=())
V1_PREFIX = "1."  # A change from such a version to 2.x is a conversion.
V1_CONFIG = V1_0.begins("The configuration has the section names and the listener arrays that the merge writes.")
OLD_VARIABLES = V1_0.ends("The environment variable of a moved key, such as INFLUXDB_CLUSTER_*, has an effect.")
NEEDS_EXPLICIT_PATHS = V1_0.ends("An upgrade must add the directories to the file: with others a server starts empty.")
CASTS = V1_0.begins("InfluxQL has ::tag and ::field. A selection for an earlier version has whole microseconds.")
SHORT_QUERIES = V1_0.ends("The verification keeps each query short enough for a URL.")
COUNTS_ALL_FIELDS = V1_0.begins("count(*) counts every field, so a query need not name them.")
LISTS_ALL_FIELDS = V1_0.begins("The fault MAY_HIDE_FIELDS is gone.")
INDEXES_SERIES_ONCE = V1_0.begins("A series that several shards create concurrently is indexed once.")
SHARD_STATISTICS = V1_0.begins("SHOW STATS has the sizes of each shard and of its WAL.")
SUBSCRIPTION_STATISTICS = V1_0.begins("SHOW STATS has each subscription that the server has set up.")
IDLE_CQ_STATISTICS = V1_0.begins("SHOW STATS has enabled continuous queries even before one has run.")
CONTAINER_SUPPORT = V1_0.begins("The version can be changed in a container.", at=(1,))

V1_1 = TABLE.row((1, 1), new_tsi1_format=False, misread_files=())

V1_2 = TABLE.row((1, 2), new_tsi1_format=False, misread_files=())
# influxdata/influxdb#8050
SUBSCRIBER_SWITCH = V1_2.begins("[subscriber] enabled has an effect.")
ROW_LIMIT_OFF = V1_2.begins("max-row-limit is unlimited by default, because it truncated results.", at=(1, 2, 2))

V1_3 = TABLE.row((1, 3), new_tsi1_format=False, misread_files=())
FIRST_TSI1_SERIES = V1_3.series
ADMIN_INTERFACE = V1_3.ends("The server has a web administration interface.")
LOCAL_BACKUP_ADDRESS = V1_3.begins("The backup service listens only on the loopback address by default.")
REPORTS_SETTINGS = V1_3.begins("SHOW DIAGNOSTICS has settings.")
UNPADDED_FIELDS = V1_3.begins("The first version known not to have the fault PADS_FIELDS.")

V1_4 = TABLE.row((1, 4), new_tsi1_format=True, misread_files=())
REFUSES_FIRST_TSI1 = V1_4.begins("The server refuses the tsi1 index of FIRST_TSI1_SERIES (influxdata/influxdb#9106).")
BUILDS_TSI1 = V1_4.begins("A tsi1 index can be built from existing data, at first with influx_inspect inmem2tsi.")
SIZE_SUFFIXES = V1_4.begins("In the file, the sizes of the storage engine can end with k, m or g.")
EXPLAIN = V1_4.begins("EXPLAIN plans a query without running it.")
EMPTY_NAME_MEANS_ALL = V1_4.begins("In SHOW FIELD KEYS and SHOW SERIES, the empty name stands for all measurements.")

# Earlier versions mistake partitions 00 to 07 of a series file for shards 0 to 7, which hides those shards. A series
# file can be moved aside, because it is rebuilt from the data.
V1_5 = TABLE.row((1, 5), new_tsi1_format=True, misread_files=(("data_dir", "*/_series"), ("wal_dir", "*/_series")))
# Earlier versions build inmem from the TSM files alone, so it cannot lack a series. They count only by database.
SERIES_FILES = V1_5.begins("Each database has a series file, and each shard reports its number of series.")
SIZE_SUFFIXES_IN_VARIABLES = V1_5.begins("Environment variables can have the SIZE_SUFFIXES too.")
BUILDTSI = V1_5.begins("influx_inspect builds a tsi1 index with buildtsi instead of inmem2tsi.")
SERVER_REBUILDS_TSI1 = V1_5.begins("The server rebuilds an emptied tsi1 index when it starts.")
PORTABLE_BACKUPS = V1_5.begins("Backups have a portable format, which influxd-ctl also restores.")
ONLINE_RESTORE = V1_5.begins("A running server takes the files of a shard at its backup port.")

V1_6 = TABLE.row((1, 6), new_tsi1_format=False, misread_files=())

# The content of tsi1 files changed, although their format number did not.
V1_7 = TABLE.row((1, 7), new_tsi1_format=True, misread_files=())
# tsdb/store.go, ErrMultipleIndexTypes
REFUSES_MIXED_DELETES = V1_7.begins("A delete fails in a database with both inmem and tsi1 shards.", at=(1, 7, 2))
TOKEN_HEADER = V1_7.begins("A client can log in with the header Token USER:PASSWORD.", at=(1, 7, 3))

V1_8 = TABLE.row((1, 8), new_tsi1_format=False, misread_files=())
OLDEST_V1_DOWNGRADE = V1_8.series  # Earlier series need what only our own upgrade saves.
ASSUMED_API_VERSION = (1, 8, 0)  # For a server whose version cannot be parsed.
ASSUMED_DEFAULTS_VERSION = "1.8.10"  # Its defaults apply until the package or the server reports a version.

# 1.9 and 1.10 were published only inside InfluxDB Enterprise. Their rows are in influxdb_clustered.py.

V1_11 = TABLE.row((1, 11), new_tsi1_format=False, misread_files=())
# InfluxDB v1 release notes, 1.11.7; InfluxDB v2, Install
ONLY_64_BIT = V1_11.begins("InfluxData publishes no 32-bit builds.")
LAST_32_BIT_VERSION = "1.8.10"
COMPACTS_SERIES_FILES = V1_11.begins("The start scripts compact the series files, which can corrupt a tsi1 index.")
FIELD_INDEX_LOG = V1_11.begins("A shard's field index has a change log, fields.idxl, which earlier versions ignore.")

V1_12 = TABLE.row((1, 12), new_tsi1_format=False, misread_files=())
TSI1_CRASH_VERSIONS = ((1, 12, 2), (1, 12, 3))  # tsi1 can crash under concurrent writes and queries. 1.12.4 fixes that.
POLICY_WRITE_LIMITS = V1_12.begins("A retention policy can limit writes into the future and the past.")
# pkg/tlsconfig/certconfig.go
CHECKS_TLS_MODES = V1_12.begins("influxd does not start if the mode of a TLS file is too open.", at=(1, 12, 3))

V1_13 = TABLE.row((1, 13), new_tsi1_format=False, misread_files=())
# influxdata/influxdb, release v1.13.1; InfluxDB Enterprise v1, Configure HTTPS over TLS
MUTUAL_TLS = V1_13.begins("With https-client-auth-type, a port can require a client certificate.")
# influxdata/influxdb master-1.x, toml/toml.go and go.mod
FREE_UNITS = V1_13.begins("More settings take a unit, and a size can have a fraction and units such as MB and GiB.")

V2_0 = TABLE.row((2, 0), new_tsi1_format=False, misread_files=())
V2_PREFIX = "2."  # Such a version has the package influxdb2.
V2 = V2_0.begins("The API, the logins and the layout of data and metadata are new. 1.x must be converted.", at=(2,))
CURRENT_SERIES_COUNTS = V2_0.ends("A shard's series count is current, not up to 30 s old or 0 after a start.", at=(2,))

V2_1 = TABLE.row((2, 1), new_tsi1_format=False, misread_files=())
RECOVERY_COMMAND = V2_1.begins("influxd recovery can add a token to the bolt file.")
SQLITE_FILE = V2_1.begins("Notebooks and annotations are in an SQLite file, which each start creates if it is missing.")

V2_2 = TABLE.row((2, 2), new_tsi1_format=False, misread_files=())
V2_3 = TABLE.row((2, 3), new_tsi1_format=False, misread_files=())
V2_4 = TABLE.row((2, 4), new_tsi1_format=False, misread_files=())

V2_5 = TABLE.row((2, 5), new_tsi1_format=False, misread_files=())
TASKS_NEED_ORG = V2_5.begins("A start looks up each task's runs in a bucket of its organization, and fails without it.")

V2_6 = TABLE.row((2, 6), new_tsi1_format=False, misread_files=())
QUEUE_AGE_IN_SECONDS = V2_6.begins("A replication's maxAgeSeconds counts seconds, no longer nanoseconds.")

V2_7 = TABLE.row((2, 7), new_tsi1_format=False, misread_files=())
OLDEST_V2_DOWNGRADE = V2_7.series  # _influxdb/v2/downgrade.py can derive its schema from that of every later row.
LOGIN_CHECKS_LENGTH = V2_7.begins("A password of under 8 characters fails, also for a converted user.", at=(2, 7, 6))

V2_8 = TABLE.row((2, 8), new_tsi1_format=False, misread_files=())
CAN_HASH_TOKENS = V2_8.begins("With use-hashed-tokens, a start replaces the stored tokens with their hashes.")

V2_9 = TABLE.row((2, 9), new_tsi1_format=False, misread_files=())
BOUNDED_QUEUE_AGE = V2_9.begins("A replication's maxAgeSeconds is at most 60 days, and 0 means a week, not forever.")
HASHES_TOKENS_BY_DEFAULT = V2_9.begins("use-hashed-tokens is on by default (influxdata/influxdb#27388).")
STRICTER_HARDENING = V2_9.begins("With hardening-enabled, Flux refuses more address ranges as destinations.")

# Limits that belong to no series.
OLDEST_LIBRARY = (5, 3)  # Of the Python library influxdb, not of the server.
MAINTAINED_OLD_MAJOR = 1  # It still gets new minor versions, like the last major version.
FIRST_READ_ACROSS_SHARDS = (1, 6)  # Earlier versions were not tested to answer such a read as later ones do.
FIRST_WITHOUT_TRIAL = (3,)  # A trial can start only 1.x and 2.x.
