---
argument_specs:
  main:
    short_description: Remove the backups, snapshots and packages of verified changes
    description:
      - Frees the disk space that verified changes hold. Those changes cannot be rolled back afterwards.
      - Removes nothing from a node that is locked or has an unfinished or unverified change, nor while a host of the same cluster in the play
        is unreachable or still needs its backups.
      - Never removes live data, migration state, full backups outside the state directory, mount points or files that a process uses.
      - Reads C(fleet_state_dir), C(fleet_product), C(fleet_cluster) and C(fleet_accept) as P(dbfleet.upgrade.fleet#role) does.
    author: dbfleet contributors
    options:
      cleanup_remove_newer_data:
        description: Also remove the data that a rollback moved aside. It may exist nowhere else.
        type: bool
        default: false
      cleanup_data_dirs:
        description: Live data directories to look beside, in addition to those that the changes recorded.
        type: list
        elements: path
        default: []
