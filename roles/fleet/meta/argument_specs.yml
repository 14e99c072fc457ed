---
argument_specs:
  wish:
    short_description: Note what is wanted of a node, and forget what an earlier run found
    description:
      - Connects to nothing. Sets C(fleet_wish).
    author: dbfleet contributors
    options: &options
      fleet_direction:
        description:
          - V(upgrade) takes nodes to their target. V(recover) undoes a change that a dead run left half-way, and frees its locks.
            V(rollback) takes nodes back to the release before their last upgrade. Set by the playbook.
        type: str
        choices: [upgrade, recover, rollback, status]
        default: upgrade
      fleet_path:
        description: The role that upgrades the nodes, or C(auto) to choose it by what is installed. Set by the playbook.
        type: str
      fleet_hosts:
        description: Pattern of the hosts to upgrade. The playbook names the group that it takes by default.
        type: str
      fleet_target_version:
        description: The version to upgrade to, such as C(1.8.10). Defaults to the package's version; required with C(repository).
        type: str
      fleet_package:
        description:
          - The package or binary archive of the target version, as a path on the controller or a URL.
          - Or a dictionary with C(file), C(url) or C(repository), as described in M(dbfleet.upgrade.fleet_package).
          - For a mixed fleet, a dictionary with one of these forms under each of C(deb) and C(rpm).
        type: raw
      fleet_package_checksum:
        description: The checksum of O(fleet_package), as C(ALGORITHM:DIGEST) or C(ALGORITHM:URL). Required for an C(http) URL.
        type: str
        default: ""
      fleet_rollback_package:
        description:
          - The package of the running version, in the same forms as O(fleet_package). By default it comes from the node's package
            cache or is rebuilt from the installed files.
        type: raw
        default: {}
      fleet_rollback_package_checksum:
        description: The checksum of O(fleet_rollback_package).
        type: str
        default: ""
      fleet_hops:
        description: Versions for which the playbook C(status) creates groups of the nodes that need them, such as C(fleet_hop_1_8_10).
        type: list
        elements: str
        default: []
      fleet_cluster:
        description: Host variable. The cluster that the node belongs to. Two nodes of a cluster are never upgraded at once.
        type: str
        default: The host is its own cluster
      fleet_rank:
        description: Host variable. Nodes of a cluster are upgraded in the order of their ranks, lower first.
        type: int
        default: 0
      fleet_accept:
        description: Ids of findings of severity C(blocker) that are accepted. Recorded in the report.
        type: list
        elements: str
        default: []
      fleet_rollback:
        description: What happens to a node whose upgrade fails. C(manual) leaves it as it stands and says where that is.
        type: str
        choices: [auto, manual]
        default: auto
      fleet_canary:
        description:
          - Number of nodes in the first wave. When it is not 0, no other node starts before all of them have proved themselves done.
        type: int
        default: 0
      fleet_wave_limit:
        description: The largest number of nodes that are upgraded at once. 0 means one node of every cluster.
        type: int
        default: 10
      fleet_pause_after:
        description: Number of the wave after which the run ends on purpose. The other nodes keep their release. 0 means never.
        type: int
        default: 0
      fleet_plan:
        description: Path of a saved plan.json, or V(artifact) for the plan job's artifact. The run is refused if the fleet no longer matches that plan.
        type: str
        default: ""
      fleet_plan_only:
        description: End after the plan was made and saved.
        type: bool
        default: false
      fleet_report_dir: &report_dir
        description: Folder on the controller for plan.json, report.json, report.md, report.html and junit.xml.
        type: str
        default: fleet-report in the current folder
      fleet_cache_dir:
        description: Folder on the controller for downloaded packages, and for what was read of any.
        type: str
        default: ~/.cache/dbfleet
      fleet_instance:
        description:
          - Selects one node on a host that runs several, V(meta) or V(data) in an InfluxDB cluster. Each needs its own O(fleet_state_dir).
        type: str
        default: ""
      fleet_state_dir:
        description: Folder on the node for the lock, the journal, staged packages and copies. Only root can read it.
        type: path
        default: /var/lib/dbfleet
      fleet_verify_level:
        description: How much of the data is verified. See M(dbfleet.upgrade.influxdb_data_verify).
        type: str
        choices: [metadata, series, points]
        default: points
      fleet_swap_timeout:
        description: Upper limit in seconds for the change of a node, from its start to its end.
        type: int
        default: 3600
      fleet_reconnect_timeout:
        description: How long in seconds a lost connection to a node is tried again while it is being changed.
        type: int
        default: 300
      fleet_break_lock:
        description: Take a node's lock from a run of another controller that gave no sign of its end. Only when that run is dead for sure.
        type: bool
        default: false
      fleet_cluster_members:
        description: Host names of all members of the node's cluster. Needed only if a job's inventory lacks some of them, as with AWX job slicing.
        type: list
        elements: str
        default: []
      fleet_slice:
        description: C(K/N) runs the Kth of N parts of the fleet. Each part holds whole clusters.
        type: str
        default: ""
      fleet_soak_time:
        description: Time to wait between the waves of an upgrade, in seconds or as C(90s), C(10m), C(2h).
        type: raw
        default: 0
      fleet_deadline:
        description: No wave of an upgrade starts after this ISO 8601 date and time, or after this duration (C(90m)) from the start of the run.
        type: raw
        default: ""
      fleet_hook_before_node:
        description: Task file to run before a node is changed. If it fails, the node is not changed.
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
        description: Task file to run last for each node that was started, whatever the result.
        type: str
        default: ""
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
  ask:
    short_description: Read the packages that the run is asked to install (on the controller)
    description:
      - Begins a run. Reads every package that a host asks for on the controller and refuses a wrong one before any node is contacted.
    author: dbfleet contributors
    options: *options
  detect:
    author: dbfleet contributors
    short_description: Reach a node, detect what runs there, run all checks
    description:
      - Changes nothing. Sets C(fleet_node) and C(fleet_findings), or C(fleet_unreachable).
    options: *options
  plan:
    author: dbfleet contributors
    short_description: Plan the run from what was detected (on the controller)
    description:
      - Shows the plan and every finding of every node, saves plan.json, and ends the run if there is a blocker.
    options: *options
  stage:
    author: dbfleet contributors
    short_description: Lock a node and stage everything that its upgrade needs
    description:
      - Changes nothing but the state directory. A node that runs the target already is verified instead.
    options: *options
  installer:
    author: dbfleet contributors
    short_description: Put a product's own installer into a node's state directory
    description:
      - For the roles of paths. Sets C(fleet_installer) to its path.
    options:
      fleet_packages:
        description: What was read of the packages that the node asked for; C(new) is the installer.
        type: dict
      fleet_state_dir:
        description: Folder on the node for state, packages and copies.
        type: path
        default: /var/lib/dbfleet
  installable:
    author: dbfleet contributors
    short_description: Check whether the package of the new version can be installed
    description:
      - For the roles of paths. Adds to C(fleet_findings), and notes in C(fleet_displaced) the packages that have to go for the new one.
    options:
      fleet_offer:
        description: The package, as M(dbfleet.upgrade.fleet_package) or M(dbfleet.upgrade.node_package_info) describes it.
        type: dict
        required: true
      fleet_replaced:
        description: Files that are replaced with the change, beside the configuration files of the package.
        type: list
        elements: path
        default: []
      fleet_resumes:
        description: Whether the installation may have begun already; then its traces are no findings.
        type: bool
        default: false
  packages:
    author: dbfleet contributors
    short_description: Put the packages of the new and the old version into a node's state directory and prove them
    description:
      - For the roles of paths. Sets C(fleet_new_package) and C(fleet_old_package), results of M(dbfleet.upgrade.node_package).
      - The old one stays empty where the finding C(rollback-none) was accepted.
      - Sets C(fleet_displaced_packages), those of C(fleet_displaced) as M(dbfleet.upgrade.node_swap) wants them.
    options:
      fleet_change:
        description: What is changed.
        type: dict
        required: true
        options:
          name:
            description: Name of the package.
            type: str
            required: true
          from:
            description: The release that runs.
            type: str
            required: true
          sha256:
            description: SHA-256 that a repository's package of the new version has to have, empty for any.
            type: str
            required: true
      fleet_packages:
        description: What was read of the packages that the node asked for, C(new) and C(old), each empty to look for it on the node.
        type: dict
      fleet_target_version:
        description: The new version.
        type: str
      fleet_state_dir:
        description: Folder on the node for state, packages and copies.
        type: path
        default: /var/lib/dbfleet
  together:
    author: dbfleet contributors
    short_description: Go on only with all nodes that change at once
    description:
      - For the roles of paths. Fails on every node that changes at once with one that did not come as far.
    options:
      fleet_step:
        description: How far all of them have to be; one of the words that the role has put into C(fleet_steps).
        type: str
        required: true
  queue:
    author: dbfleet contributors
    short_description: Queue the waves if every node is ready (on the controller)
    description:
      - Upgrades nothing if any planned node could not be made ready.
    options: *options
  upgrade:
    author: dbfleet contributors
    short_description: Take a node through backup, upgrade and verification
    description:
      - Starts only if every node that must come before has proved itself done. Goes back to the old version on failure.
    options: *options
  release:
    author: dbfleet contributors
    short_description: Give the lock of a node back
    description:
      - Frees the lock if this run holds it.
    options: *options
  report:
    author: dbfleet contributors
    short_description: Write the report and fail unless every planned node is done (on the controller)
    description:
      - Writes report.json, report.md, report.html and junit.xml.
    options: *options
  rewrite:
    author: dbfleet contributors
    short_description: Write the pages of an earlier run's report again (on the controller)
    description:
      - Reads report.json in O(fleet_report_dir) and writes report.html, report.md and junit.xml beside it.
    options:
      fleet_report_dir: *report_dir
      fleet_report_sources:
        description: Reports to merge, as files, directories or glob patterns. By default, the C(fleet_artifact_*) variables are merged if there are any.
        type: list
        elements: str
        default: []
  package:
    author: dbfleet contributors
    short_description: Stage one package on a node (deprecated)
    description:
      - Deprecated. Use the entry point C(packages) or C(installer).
      - Sets C(fleet_staged) to the result of M(dbfleet.upgrade.node_package). For an installer it holds only C(path).
    options:
      fleet_stage:
        description: The package to stage.
        type: dict
        required: true
        options:
          name: {description: Package name., type: str, required: true}
          package: {description: Same format as C(fleet_package). Empty to use C(sources)., type: dict, required: true}
          version: {description: Required version., type: str, required: true}
          sha256: {description: Required SHA-256. Empty for any., type: str, required: true}
          sources: {description: Sources on the node. See M(dbfleet.upgrade.node_package)., type: list, elements: str, required: true}
  copies:
    author: dbfleet contributors
    short_description: Clear a backup directory for a new attempt (deprecated)
    description:
      - Deprecated. Use M(dbfleet.upgrade.node_copies) with its option C(attempt).
      - Renames the directory if an earlier attempt used it, and removes it otherwise.
    options:
      fleet_copies:
        description: The backup directory to clear.
        type: dict
        required: true
        options:
          path: {description: Directory below the state directory., type: path, required: true}
          attempt: {description: Number of the attempt in this run., type: int, required: true}
  status:
    author: dbfleet contributors
    short_description: Report the status of the nodes
    description:
      - Changes nothing on the nodes. Sets C(fleet_status), prints a table and writes C(status.json).
    options: *options
