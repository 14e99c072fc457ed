---
argument_specs:
  settings:
    short_description: Collect a node's settings and reset the facts of earlier runs
    description:
      - Sets C(fleet_request) without connecting to the node.
    author: dbfleet contributors
    options: &options
      fleet_direction:
        description:
          - Set by the playbook. V(recover) undoes an interrupted change and releases its locks. V(rollback) undoes the last upgrade.
        type: str
        choices: [upgrade, restart, recover, rollback, status, backup, restore]
        default: upgrade
      fleet_path:
        description: The role that upgrades the nodes, or C(auto) to choose it by what is installed. Set by the playbook.
        type: str
      fleet_hosts:
        description: Host pattern, set with C(-e). Defaults to the playbook's group.
        type: str
      fleet_target_version:
        description:
          - The version to upgrade to, such as C(1.8.10) or C(v1.8.10). Defaults to the package's version; required with C(repository).
          - A rebuild of CouchDB, such as C(3.5.2.1), counts as C(3.5.2). The package or the repository decides the build.
        type: str
      fleet_package:
        description:
          - The package or binary archive of the target version, as a path on the controller or a URL.
          - Or a dictionary with C(file), C(url), C(repository) or C(image), and the options that C(docs/packages.md) lists.
          - For a mixed fleet, a dictionary with one of these forms under each of C(deb) and C(rpm), or under each architecture, such as C(amd64)
            and C(arm64). Either dictionary can be inside the other.
          - A newer package revision of the running version, such as C(1.12.4-2) after C(1.12.4-1), is installed like any other upgrade.
            So is a build for a later release of the distribution, such as C(3.5.2~bookworm) after C(3.5.2~bullseye).
            If two releases have no known order, the build for the host's own release counts as the later one.
            This does not apply to InfluxDB 0.7 and 0.8, Cloudant Local or archives.
          - If you have pointed a symbolic link of an rpm, such as C(/opt/couchdb/data), elsewhere, a crash during the installation can reset the link.
            Run the playbook C(recover) to restore it.
          - To pull an image with Podman, log in on the node with C(--authfile /root/.config/containers/auth.json).
            Otherwise the login is lost when root's last session ends.
        type: raw
      fleet_package_checksum:
        description:
          - The checksum of O(fleet_package), as C(ALGORITHM:DIGEST) or C(ALGORITHM:URL). Required for an C(http) URL.
          - For several packages, give the URL of a file that lists them all, or set C(checksum) for each package instead.
        type: str
        default: ""
      fleet_rollback_package:
        description:
          - The package of the running version, in the same forms as O(fleet_package). By default it comes from the node's package
            cache, from the repository if O(fleet_package) names one, or is rebuilt from the installed files.
          - After a rollback with a rebuilt package, the next system update treats your edited configuration files as a conflict. dpkg then prompts you,
            and rpm writes an C(.rpmnew) file or moves your file to C(.rpmsave). To avoid that, give the vendor's package here.
          - In a rollback with O(fleet_rollback_version), the package of that version. It downgrades the nodes that have no rollback of this collection.
        type: raw
        default: {}
      fleet_rollback_package_checksum:
        description: The checksum of O(fleet_rollback_package).
        type: str
        default: ""
      fleet_container:
        description:
          - The name of the server's Docker or Podman container, if the host has several, or also has the product's package.
          - On a host with several products, it applies only to the product in that container. If no container has the name, the host is refused.
          - If the name of the image does not show its product, the playbook C(fleet) upgrades this container, or else the host's only one.
        type: str
        default: ""
      fleet_container_variables:
        description:
          - >-
            The variables that a start script or a shell gives Compose, such as C({PUBLISH_ON: "127.0.0.1:8086"}). An upgrade keeps them
            on the node for its rollback.
          - A variable that names the image belongs in C(.env) instead, where the run can change it.
          - If a Compose secret or config takes its content from a variable, the run does not notice a value that differs from the container's.
        type: dict
        default: {}
        version_added: 0.4.0
      fleet_hops:
        description: Versions for which the playbook C(status) creates groups of the nodes that need them, such as C(fleet_hop_1_8_10).
        type: list
        elements: str
        default: []
      fleet_status_strict:
        description:
          - Make the playbook C(status) fail a node that is unhealthy, has an unfinished change, or has drifted.
          - With C(fleet_backup_dir), a node also fails if its newest backup is damaged or incomplete, or if its backups cannot be listed.
        type: bool
        default: false
        version_added: 0.3.0
      fleet_cluster:
        description: The node's cluster. Its nodes are upgraded one at a time, unless the path requires a full stop.
        type: str
        default: The host is its own cluster
      fleet_rank:
        description: The node's position in its cluster's upgrade order, lowest first.
        type: int
        default: 0
      fleet_accept:
        description:
          - The blockers to accept, each as C(ID@HOST) for one host of the inventory, or as C(ID) for every host. The report lists them.
          - C(node-relapsed:20260131T020000Z@HOST) accepts only the crashes until that time.
          - With O(fleet_plan), a blocker of the preflight is accepted only if that plan showed it. Its counts, sizes and times may have changed.
            A loss of shards or points may have grown tenfold, and a small loss of points may have grown to 1,000.
          - A blocker from staging or verification cannot appear in a plan. Follow its remedy, or accept it for that host as C(ID@HOST).
        type: list
        elements: str
        default: []
      fleet_rollback:
        description: V(auto) rolls back a node whose upgrade fails. V(manual) leaves it for inspection and reports its state.
        type: str
        choices: [auto, manual]
        default: auto
      fleet_canary:
        description:
          - How many nodes of each product and target version must succeed before any other starts. 0 disables that.
          - By default, an upgrade has one, unless an earlier run has upgraded a selected node. A rollback and a migration have none.
          - With O(fleet_waves), the default is its first size, if that is 1 or a larger one follows, and otherwise 0.
        type: int
      fleet_waves:
        description:
          - The sizes of the waves, as counts or percentages of the selected nodes, such as C([1, 5, "25%"]). The last size repeats.
          - Nodes that earlier runs have upgraded count, also for O(fleet_canary), so each product continues with its next size.
            New hosts that already have the target version do not count.
        type: raw
        default: []
        version_added: 0.5.0
      fleet_wave_limit:
        description:
          - The maximum number of nodes in a wave; 0 means no limit. A cluster that changes as a whole is never split.
          - By default 10, or no limit with O(fleet_waves).
        type: int
      fleet_max_failures:
        description:
          - No further wave starts once more nodes than this have failed. A count, or a percentage of the nodes that the run is to change.
          - By default, a run stops once at least two nodes, and the majority, have failed in its latest wave or waves.
          - The nodes of all products count together.
        type: raw
        default: ""
        version_added: 0.5.0
      fleet_skip_refused:
        description:
          - How many nodes an upgrade may leave out because they are refused, unreachable or cannot be staged. A count, or a percentage of the selected nodes.
          - The other members of their clusters are left out too, and each cluster counts as one.
          - The nodes of all products count together.
        type: raw
        default: 0
        version_added: 0.5.0
      fleet_rollback_run:
        description:
          - Roll back only the nodes whose current version this run installed. Its id, its report.json, or a list of those.
          - A report also stands for the earlier runs whose rollout its run continued. An id stands for one run.
          - A rollback is refused if this variable is set, but empty or null.
        type: raw
        version_added: 0.5.0
      fleet_rollback_version:
        description:
          - The version to which a rollback returns, such as V(1.6.7). Without it, a rollback undoes only the latest upgrade.
          - A node that runs this version is left alone. One that is several upgrades ahead of it is refused, with the version to return to first.
          - A node that this collection did not upgrade also needs O(fleet_rollback_package).
          - A rollback is refused if this variable is set, but empty or null, or if O(fleet_rollback_run) is set too.
        type: raw
        version_added: 0.8.0
      fleet_pause_after:
        description: End the run after this wave, and postpone the remaining nodes. 0 disables the pause.
        type: int
        default: 0
      fleet_plan:
        description:
          - Path of a saved plan.json, or V(artifact) for the plan job's artifact. The run is refused if the fleet no longer matches that plan.
          - A part of the plan can run. A node that the plan left out stays out, and one with a blocker that the plan did not show is refused.
          - The side effects, O(fleet_soak_time), O(fleet_deadline) and O(fleet_skip_refused) are not compared with the plan.
          - An edited hook can run without a review in three cases. The preflight hook runs before the plans are compared.
            An upgraded node repeats its unfinished hooks from the current files. The task files, variable files, scripts and roles
            of a hook are not compared if a variable names them and you accept C(hook-unchecked).
        type: str
        default: ""
      fleet_plan_only:
        description: Stop after saving the plan.
        type: bool
        default: false
      fleet_report_dir: &report_dir
        description: The controller's directory for plan.json and the report.
        type: str
        default: fleet-report in the working directory
      fleet_cache_dir:
        description: The controller's directory for downloaded packages, cached package metadata, and the checkpoints of an interrupted verification.
        type: str
        default: ~/.cache/dbfleet
      fleet_product:
        description:
          - On a host with several servers, the products that the playbooks C(fleet), C(rollback), C(recover), C(status), C(backup), C(restore)
            and C(cleanup) work on. A product's own playbook ignores it.
          - V(couchdb) and V(haproxy) include the database and the load balancer of Cloudant Local.
          - By default, the selected groups, the host's groups and the records of earlier runs decide.
          - C(status) and C(backup) then work on each product whose group lists the host, or on each running database if no such group does.
          - C(cleanup) works on each product whose group lists the host, or on all products if no such group does.
          - C(rollback) works on the server that the run in O(fleet_rollback_run) changed, or else on the only server that the collection has ever changed.
          - C(recover) works on the server with unfinished work, and C(fleet) on the server that O(fleet_package) is for.
          - C(restore) works on the server that O(fleet_backup_name) belongs to, or else on the host's only database that has a group or a backup.
          - A selected subgroup stands for its product only if its name contains that of the product's group, as in C(couchdb_east),
            because Ansible does not show a group's parents. For any other subgroup, C(rollback) and C(cleanup) ask for this variable.
          - A stopped container that no run has changed is noticed only if the inventory or the run names the container or its product.
        type: list
        elements: str
        choices: [influxdb, couchdb, haproxy]
        default: []
        version_added: 0.7.0
      fleet_instance:
        description:
          - Selects one node on a host that runs several, V(meta) or V(data) in an InfluxDB cluster. Each needs its own O(fleet_state_dir).
        type: str
        default: ""
      fleet_state_dir: &state_dir
        description: The node's directory for the lock, journal, staged packages and backups. Only root can read it.
        type: path
        default: /var/lib/dbfleet
      fleet_backup_dir:
        description:
          - An existing directory on the node for full backups, as an absolute path. Many nodes can share it.
          - If it is set, an upgrade first writes a full backup there. The playbooks C(backup) and C(restore) use it too.
        type: str
        default: ""
      fleet_backup_name:
        description:
          - The backup that the playbook C(restore) returns to, which is the id of the run that wrote it. By default, the newest whole one.
          - If one run backs up both databases of a host, the names of the backups end in C(-influxdb) and C(-couchdb).
          - V(undo) puts back what the last restore has moved aside, and V(undo-2) what the one before it has.
        type: str
        default: ""
      fleet_backup_host:
        description:
          - The inventory name whose backup the playbook C(restore) restores on this host. It need not be in the inventory any more.
          - By default, that is the host's own name. For a whole cluster, set it for each new member in the inventory.
        type: str
        default: ""
      fleet_restore_drill:
        description:
          - Makes the playbook C(restore) start the server with its subscriptions, replications, scrapers and tasks held.
          - Such a copy sends nothing to the peers of the original.
          - By default, a restore is no drill. One that replaces a drill copy needs V(true) or V(false).
        type: bool
      fleet_restore_keep:
        description:
          - What the playbook C(restore) keeps where the restored data would not stay as it is.
          - V(restored) protects it from InfluxDB's retention, and from the deletions that CouchDB's replication peers would send.
          - V(newer) lets CouchDB catch up with its peers, including their deletions.
          - Without a value, the restore does neither, and says what will happen.
        type: str
        default: ""
      fleet_verify_level:
        description: How much of the data is verified. See M(dbfleet.upgrade.influxdb_data_verify).
        type: str
        choices: [metadata, series, points]
        default: points
      fleet_workers:
        description: The most cores of a node that the check and verification of InfluxDB's data use. V(0) is the idle ones, up to eight.
        type: int
        default: 0
      fleet_bandwidth:
        description: The most MB per second that the check and verification read from TSM files, and that a migration or full backup copies. V(0) is no limit.
        type: float
        default: 0
      fleet_swap_timeout:
        description:
          - Seconds that a node's version swap may make no progress. The swap continues on the node after a timeout.
          - Also limits the total wait for a swap that an earlier run left running, and for each command of Cloudant's installer.
        type: int
        default: 3600
      fleet_clients_period:
        description:
          - How many seconds preflight looks back for clients. Shorten it to leave out clients that have been moved.
          - Counters have no times. With a period of up to 300 they are watched for that long, and otherwise count from the server's start.
        type: int
        default: 604800
        version_added: 0.3.0
      fleet_clients_read_time:
        description:
          - The most seconds that preflight spends on a node's request log. Reading uses one core of the node.
          - If that does not cover O(fleet_clients_period), the plan says so, and estimates the seconds that would.
        type: int
        default: 3
        version_added: 0.4.0
      fleet_reconnect_timeout:
        description:
          - Seconds to wait for a silent host in total, and to retry a lost connection while a node is being changed.
          - An SSH connection counts as lost after a silence of a fifth of this time, and at least 20 seconds.
            Your own C(ServerAliveInterval) overrides that, unless it is 0 in C(ssh_config).
          - You must set C(ServerAliveInterval) yourself in two cases, in which the playbooks cannot add keepalives.
            The first is a custom SSH control path that you share with other commands.
            The second is when you define all three of C(ansible_ssh_args), C(ansible_ssh_common_args) and C(ansible_ssh_extra_args).
        type: int
        default: 300
      fleet_hold:
        description:
          - Hold the package after an upgrade or rollback, also on a node that has nothing to do, so that system updates leave it alone.
          - Uses an apt hold, the versionlock plugin of dnf or yum, or a zypper lock. V(false) does not release a hold.
        type: bool
        default: false
        version_added: 0.3.0
      fleet_break_lock:
        description: Take over a lock held by another controller. Use it only if that run has certainly ended.
        type: bool
        default: false
      fleet_cluster_members:
        description:
          - Host names of all members of the node's cluster. Needed only if a job's inventory lacks some of them, as with AWX job slicing,
            or if the variables of other hosts in the product's group cannot be read.
          - The run logs in to a member that is not in its inventory with the variables of the group C(all).
          - Without this list, a host with unreadable variables counts as a member if it is in the node's product group, such as C(couchdb).
            If the node has no such group, the smallest group that holds its cluster is used.
          - A member with unreadable variables causes the finding C(peer-unhealthy) in an upgrade or a rollback. It also prevents the cluster's
            cleanup, the backup of InfluxDB Cluster and the restore of CouchDB.
          - An AWX workflow that has the name of one of its job templates is mistaken for job slicing. Rename the workflow, or set this list.
        type: list
        elements: str
        default: []
      fleet_slice:
        description:
          - C(K/N) runs the Kth of N parts of the fleet. Each part holds whole clusters.
          - Each part has its own canaries, waves, O(fleet_max_failures) and O(fleet_skip_refused).
        type: str
        default: ""
      fleet_soak_time:
        description:
          - Time to wait between the waves of an upgrade, in seconds or as C(90s), C(10m), C(2h).
          - A run that continues a rollout first waits for the rest of this time, counted from the latest upgrade of a selected node.
          - After an interruption, the next run first finishes the interrupted nodes, and then waits for the whole time again.
        type: raw
        default: 0
      fleet_deadline:
        description:
          - No wave of an upgrade starts after this ISO 8601 date and time, or after this duration (C(90m)) from the start of the run.
          - The run ends earlier if its next soak time would last beyond the deadline.
        type: raw
        default: ""
      fleet_restart_all:
        description:
          - Makes the playbook C(restart) restart every server, once for each value. Name the occasion, such as V(patches-2030-01).
        type: str
        default: ""
      fleet_hook_preflight:
        description:
          - Task file to run after a node's preflight checks, also in check mode. It can add findings to C(fleet_hook_findings).
          - A finding can list the names that it is about in C(subjects). With O(fleet_plan), a blocker is accepted only if that list has no new name.
            Without the list, its message must be the same, except for times and for quantities such as C(3 jobs) or C(5 GB).
          - Before ansible-core 2.19, the meta task C(reset_connection) has no effect in this hook. In the other hooks, it has none in an included
            file, or if you set C(ansible_ssh_extra_args).
        type: str
        default: ""
        version_added: 0.3.0
      fleet_hook_before_node:
        description:
          - Task file to run before a node is changed. If it fails, the node is not changed.
          - In this and the later hooks, C(pause) and C(run_once) can run several times in a wave, once for each set of nodes that reaches the hook together.
            If a task with C(run_once) or C(any_errors_fatal) fails, all later nodes fail too.
        type: str
        default: ""
      fleet_hook_while_stopped:
        description:
          - Task file that the playbook C(restart) runs while a server is out of service and stopped. It may reboot the host.
          - If it fails, the server returns to service, the node fails, and the next run repeats the restart with the hook.
        type: str
        default: ""
      fleet_hook_after_node:
        description: Task file to run after a node is verified. A failure counts as a failed verification.
        type: str
        default: ""
      fleet_hook_on_failure:
        description: Task file to run when a node has failed, after any automatic rollback.
        type: str
        default: ""
      fleet_hook_always:
        description:
          - Task file to run last for each node that was started, whatever the result.
          - Hooks can read the versions and settings that have changed from C(fleet_handback), which is the node's C(handback) in report.json.
        type: str
        default: ""
  begin:
    short_description: Remove the last report, and collect a node's settings
    description:
      - Runs C(settings). An invalid variable does not fail the host, and is reported by C(validate).
    author: dbfleet contributors
    version_added: 0.5.0
    options: {}
  start:
    short_description: Select the hosts, validate the settings and read the packages
    description:
      - Runs once, on the controller. Sets C(fleet_input_error) on C(localhost) instead of failing.
    author: dbfleet contributors
    options: *options
  waves:
    short_description: Change the queued nodes, wave by wave
    description:
      - Needs the linear strategy, and a play that lists its hosts in the order of C(fleet_queue).
    author: dbfleet contributors
    options: *options
  validate:
    short_description: Start a run (on the controller)
    description:
      - Runs C(start) and writes a provisional report. Invalid input fails the run before any node is contacted.
    author: dbfleet contributors
    options: *options
  detect:
    author: dbfleet contributors
    short_description: Detect a node's installation and run the preflight checks
    description:
      - Changes nothing. Sets C(fleet_node) and C(fleet_findings), or C(fleet_unreachable).
    options: *options
  plan:
    author: dbfleet contributors
    short_description: Plan the run (on the controller)
    description:
      - Prints the plan and findings, saves plan.json, and fails if the plan is refused.
    options: *options
  stage:
    author: dbfleet contributors
    short_description: Lock a node and stage everything that its upgrade needs
    description:
      - Changes only the state directory, and sets C(fleet_ready). A node that already runs the target is verified instead.
    options: *options
  installer:
    author: dbfleet contributors
    short_description: Stage a product's installer
    description:
      - For path roles. Sets C(fleet_installer) to its path.
    options:
      fleet_packages:
        description: The metadata of the packages; C(new) is the installer.
        type: dict
      fleet_state_dir: *state_dir
  installable:
    author: dbfleet contributors
    short_description: Check whether the package of the new version can be installed
    description:
      - For path roles. Adds to C(fleet_findings), and lists the packages that must be removed in C(fleet_displaced).
    options:
      fleet_offer:
        description: The package's name, version, architecture, relations and files, as read from its file or a node's repository.
        type: dict
        required: true
      fleet_replaced:
        description: Files that the change replaces, in addition to the package's configuration files.
        type: list
        elements: path
        default: []
      fleet_resumes:
        description: Whether an interrupted installation is being resumed. Its leftovers then cause no findings.
        type: bool
        default: false
  packages:
    author: dbfleet contributors
    short_description: Stage and verify the target and rollback packages
    description:
      - For path roles. Sets C(fleet_new_package) and C(fleet_old_package), each with the C(path) and C(sha256) of the staged file.
      - C(fleet_old_package) is empty if C(rollback-none) was accepted.
      - Stages the packages in C(fleet_displaced), which a rollback reinstalls, and lists them in C(fleet_displaced_packages).
    options:
      fleet_change:
        description: The package change.
        type: dict
        required: true
        options:
          name:
            description: Name of the package.
            type: str
            required: true
          from:
            description: The installed version.
            type: str
            required: true
          sha256:
            description: Required SHA-256 of a target package from a repository. Empty for any.
            type: str
            required: true
      fleet_packages:
        description: The metadata of the packages, as C(new) and C(old). An empty one is looked up on the node.
        type: dict
      fleet_target_version:
        description: The new version.
        type: str
      fleet_state_dir: *state_dir
  queue:
    author: dbfleet contributors
    short_description: Queue the waves if every node is ready (on the controller)
    description:
      - Queues nothing if staging failed on more nodes than O(fleet_skip_refused) allows.
    options: *options
  upgrade:
    author: dbfleet contributors
    short_description: Back up, upgrade and verify a node, or roll it back
    description:
      - Starts only after the node's predecessors succeeded. Rolls back on failure. Sets C(fleet_outcome).
      - The backup is C(backup/PATH-FROM-TO) in O(fleet_state_dir), and has the following entries.
      - C(files/) holds the configuration, service files and metadata directory, under their original paths.
      - C(data/) holds the C(influxd backup) of InfluxDB OSS, and C(metastore/) the exported metadata of InfluxDB 0.10 and 0.11.
        In both, C(verified.json) means that the backup was read back.
      - C(snapshots/N/) holds one snapshot per start.
      - C(metadata/) holds InfluxDB 2's bolt and SQLite files from before the upgrade, and, as C(NAME.newer-N), the files that a rollback replaced.
        C(lost.json) names the objects that the rollback could not keep.
      - After a conversion to InfluxDB 2, C(conversion.json) has the phase and the bucket of each policy.
        C(converted.bolt) is the metadata that 2.x began with, including its operator token.
      - C(swap/keep/) holds the metadata as of the stop, or the raft, WAL and shards of InfluxDB 0.7 and 0.8.
      - C(swap/conffiles/) holds the edited configuration files.
      - C(swap/replaced/) and C(swap/aside-N/) hold the files and metadata that the change replaced, including what package scripts wrote.
      - C(backup/revive-VERSION) holds what was saved when InfluxDB 0.10 or 0.11 was brought back up on its C(raft.db).
    options: *options
  release:
    author: dbfleet contributors
    short_description: Release a node's lock
    description:
      - First checks that a changed node is still healthy. Releases only a lock of this run.
    options: *options
  report:
    author: dbfleet contributors
    short_description: Write the report and fail unless every planned node is done (on the controller)
    description:
      - Writes report.json, report.md, report.html and junit.xml.
    options: *options
  rewrite:
    author: dbfleet contributors
    short_description: Render an earlier report again, or merge reports (on the controller)
    description:
      - Reads report.json in O(fleet_report_dir) and writes report.html, report.md and junit.xml beside it.
      - In AWX, a merged report is published as the job artifact C(fleet_merged).
    options:
      fleet_report_dir: *report_dir
      fleet_report_sources:
        description: Reports to merge, as files, directories or glob patterns. By default, the C(fleet_artifact_*) variables are merged if there are any.
        type: list
        elements: str
        default: []
  status:
    author: dbfleet contributors
    short_description: Report the status of the nodes
    description:
      - Changes no service, setting or data. Sets C(fleet_status), prints a table and writes C(status.json).
      - C(status.json) has the keys C(format), C(nodes), C(out_of_service) and C(backups). Unknown values are empty or null.
      - B(Nodes.) C(nodes) has an entry for each server. A host's first entry is also its fact C(fleet_status).
      - C(name), C(cluster), C(product) and C(version) are as in the table.
      - C(health) is C(ok), C(degraded), C(down), C(unknown) or C(unreachable), and C(health_detail) is the reason.
      - C(container_health) is the result of the container's health check, which is C(healthy), C(unhealthy) or C(starting).
      - C(state) is one of the states in C(docs/status.md). C(installed_version) and C(running_version) are the versions of the package and the process.
      - C(survives_restart) is false if a restart is at risk, and null if that is unknown.
      - C(drift) lists the findings, each with C(id), C(severity), C(message), C(remedy) and C(accepted).
      - C(not_checked) lists the checks that could not be made, and other servers on the host that were not inspected.
      - C(owners) lists the other tools that manage the host. C(unchecked_update) is the version that automatic updates may install.
      - In the state C(diverged), C(buckets) lists C(ID/DATABASE/POLICY) of each converted bucket.
      - C(is_drill) says whether the server's last restore was a drill.
      - C(unfinished) describes the locks and unfinished changes, and C(pending_target) is their target version.
      - C(rollback_to) is the column C(ROLLBACK), and C(rollback_detail) says why a rollback is impossible.
      - C(space) has the size of backups, snapshots and packages (C(bytes)), and the part not shared with live data (C(exclusive_bytes)).
      - C(footprint) lists the items outside the state directory, each with C(kind) and C(name). See C(docs/security.md).
      - C(route) lists the upgrades in the column C(ROUTE), each with C(version), C(path) and C(playbook).
        C(route_detail) says why the route ends early, and C(route_note) is a note on converting to InfluxDB 2.
      - B(Backups.) C(backups) has an entry for each row of the second table, and is empty without O(fleet_backup_dir).
      - C(name) and C(product) are the host and its database.
      - C(directory) is O(fleet_backup_dir), and C(backup_host) is the inventory name whose backups these are.
      - C(verdict) is the column C(BACKUPS), and C(detail) is the reason.
      - C(newest_whole) is a backup or null, and C(others) lists the other backups, newest first.
      - B(One backup.) Each has C(name), C(path), C(version) and C(bytes). C(name) is the value for O(fleet_backup_name).
      - C(state) is C(whole), C(damaged), C(unfinished), C(incomplete), C(unconfirmed) or C(unchecked), and C(detail) is the reason.
        C(unchecked) marks an older backup that there was no time to check.
      - C(began) and C(ended) are Unix times, and C(age_seconds) is the time since the backup began, all by the node's clock.
      - C(members) lists the inventory names of the cluster, or of the single server.
      - C(hostname) is the machine that wrote the backup, and C(is_own) says whether that is this machine.
    options: *options
