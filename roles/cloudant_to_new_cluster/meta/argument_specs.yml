---
argument_specs:
  detect:
    short_description: Query both clusters and read the migration state
    description:
      - Changes nothing. Sets C(fleet_node), C(fleet_phases) and C(cloudant_to_new_cluster_scene).
    author: dbfleet contributors
    options: &options
      cloudant_to_new_cluster_databases:
        description: Shell patterns of the databases to migrate. Of the system databases, only C(_users) is migrated.
        type: list
        elements: str
        default: ["*"]
      cloudant_to_new_cluster_writes_are_off:
        description: Whether writes to these databases have stopped in the old cluster. The run checks that, then compares.
        type: bool
        default: false
      cloudant_to_new_cluster_finish:
        description: Whether the applications use the new cluster, so that the replication documents can be removed.
        type: bool
        default: false
      cloudant_to_new_cluster_parallel:
        description: Number of databases replicated concurrently. Lower it to spare the old cluster.
        type: int
        default: 25
      cloudant_to_new_cluster_limit:
        description: Seconds that a replication or a view build may make no progress.
        type: int
        default: 600
      cloudant_to_new_cluster_watch:
        description: Seconds without writes to the old cluster that are required before the comparison.
        type: int
        default: 10
      cloudant_to_new_cluster_sample:
        description: Documents per database whose bodies and attachments are compared. All revisions are always compared.
        type: int
        default: 100
      cloudant_to_new_cluster_work_dir:
        description: Directory on O(cloudant_db_delegate) for the comparison, which needs 200 bytes per document of four databases.
        type: str
        default: The temporary directory
      cloudant_to_new_cluster_nodes:
        description: Inventory hosts of the new cluster. The variables C(cloudant_new_*) are read from them.
        type: list
        elements: str
        default: The group C(cloudant_new), or C(couchdb_new) with the playbook C(couchdb_to_new_cluster)
      cloudant_new_host:
        description: Address of a new node, as seen from O(cloudant_db_delegate) and the new cluster.
        type: str
        default: C(ansible_host)
      cloudant_new_port:
        description: Clustered HTTP port of a new node.
        type: int
        default: 5984
      cloudant_new_ssl:
        description: Whether the new cluster uses HTTPS.
        type: bool
        default: false
      cloudant_new_validate_certs:
        description: Whether to verify the new cluster's certificates.
        type: bool
        default: true
      cloudant_new_ca_path:
        description: CA file for the new cluster, on O(cloudant_db_delegate).
        type: str
        default: The default CA bundle
      cloudant_new_admin_user:
        description: A server administrator of the new cluster.
        type: str
        default: ""
      cloudant_new_admin_password:
        description: That administrator's password.
        type: str
        default: ""
      cloudant_new_timeout:
        description: Seconds to wait for a response of the new cluster.
        type: int
        default: 30
      cloudant_new_data_dir:
        description: Directory on a new node whose free space is checked.
        type: str
        default: C([couchdb] database_dir), relative to C(/opt/couchdb)
      cloudant_db_host:
        description: Address of an old node, as seen from O(cloudant_db_delegate) and the new cluster.
        type: str
        default: C(ansible_host)
      cloudant_db_port:
        description: Clustered HTTP port of an old node.
        type: int
        default: 5984
      cloudant_db_ssl:
        description: Whether the old cluster uses HTTPS.
        type: bool
        default: false
      cloudant_db_validate_certs:
        description: Whether to verify the old cluster's certificates.
        type: bool
        default: true
      cloudant_db_ca_path:
        description: CA file for the old cluster, on O(cloudant_db_delegate).
        type: str
        default: The default CA bundle
      cloudant_db_admin_user:
        description: A server administrator of the old cluster.
        type: str
        default: ""
      cloudant_db_admin_password:
        description: That administrator's password.
        type: str
        default: ""
      cloudant_db_timeout:
        description: Seconds to wait for a response of the old cluster.
        type: int
        default: 30
      cloudant_db_delegate:
        description: The host that queries both clusters. It needs the Python library C(requests).
        type: str
        default: localhost
  preflight:
    short_description: Check both clusters
    description:
      - Changes nothing. Sets C(fleet_findings).
    author: dbfleet contributors
    options: *options
  stage:
    short_description: Replicate the smallest database
    description:
      - Fails if the new cluster cannot reach the old one, or lacks rights.
    author: dbfleet contributors
    options: *options
  copy:
    short_description: Copy documents and metadata, and build the views
    description:
      - Sets C(fleet_waiting) while writes are allowed. Otherwise checks that they have stopped.
    author: dbfleet contributors
    options: *options
  compare:
    short_description: Verify the copies
    description:
      - Fails on differences. Sets C(fleet_fingerprint), and C(fleet_waiting) unless O(cloudant_to_new_cluster_finish).
      - If you accept documents that differ, their view rows and the reduce results are not compared.
      - The comparison can miss a password change that keeps its salt. Before CouchDB 3.2, it can also miss that a verified database was
        recreated with nearly the same content.
    author: dbfleet contributors
    options: *options
  finish:
    short_description: Mark the databases as finished, and remove the replication documents
    description:
      - Requires that C(compare) has passed in the same run.
    author: dbfleet contributors
    options: *options
  verify:
    short_description: Check that the cluster in use responds
    description:
      - Changes nothing.
    author: dbfleet contributors
    options: *options
