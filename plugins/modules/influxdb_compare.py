#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_compare
short_description: Compare the data of an InfluxDB server with another server or cluster
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs on the node of the source and reads its files. The source may be running or stopped, and its directories may have been moved.
  - Computes a digest per shard and measurement from the files and through each data node. Where digests differ, it finds the values that
    are missing, different or extra in the target.
  - A shard that was sent as files, and is unchanged on both sides, is instead read back from every replica and compared by checksum. One
    value of each of its series and fields is queried through each data node.
  - Does not fail on differences; see RV(equal). The next M(dbfleet.upgrade.influxdb_transfer) sends the missing values.
  - Values older than the duration of their retention policy are not compared. Extra values with timestamps after the first transfer, and
    results of continuous queries since then, are reported as notes.
  - Works in a detached process, which survives a lost connection. A new call with O(begin=true) replaces a running comparison.
attributes:
  check_mode:
    support: full
    description: Compares, but saves nothing in O(state_dir).
options:
  shards:
    description:
      - RV(dbfleet.upgrade.influxdb_cluster_info#module:shards) of the target, read immediately before this task.
      - With it, a verified shard is not read again while its files and the size and modification time of its replicas are unchanged.
    type: list
    elements: dict
    default: []
  settle:
    description: Seconds to wait for values that clients wrote to the source after the transfer to arrive in the target too.
    type: float
    default: 15
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_directories
  - dbfleet.upgrade.influxdb_migration
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node.reconnect
  - dbfleet.upgrade.node.ca_path
notes:
  - Needs root, or the user of the service. Measurements that differ are sorted in temporary files in C(/var/tmp).
  - Signed and unsigned integers compare as equal. With a target before 1.4, so do integers and whole floats.
  - Not tested on InfluxDB Enterprise.
"""

EXAMPLES = r"""
- name: Verify that each data node returns every value
  dbfleet.upgrade.influxdb_compare:
    data_nodes:
      - host: data1.example.com
      - host: data2.example.com
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
  become: true
  register: influxdb_compared
  failed_when: not influxdb_compared.equal | default(false)
"""

RETURN = r"""
equal:
  description: Whether everything was compared, and every difference is accepted.
  returned: success
  type: bool
comparison:
  description: The record for the report, with C(before), C(after), C(differences), C(skipped), C(notes) and C(sentence).
  returned: success
  type: dict
missing_values:
  description: Number of values that at least one data node does not return.
  returned: success
  type: int
different_values:
  description: Number of values for which at least one data node returns another value or type.
  returned: success
  type: int
extra_values:
  description: Number of values that only the target has, other than new writes of clients.
  returned: success
  type: int
unsent_values:
  description: Number of values that cannot be transferred.
  returned: success
  type: int
unsent_dir:
  description: Directory in which the transfer saved these values.
  returned: success
  type: str
behind:
  description: Whether values are missing or different in a shard that was written on the source after its transfer.
  returned: success
  type: bool
shards_read:
  description: Number of time ranges that were read. The others were expired, or verified and unchanged.
  returned: success
  type: int
progress:
  description: See RV(dbfleet.upgrade.influxdb_transfer#module:progress).
  returned: success
  type: dict
started:
  description: Whether this call started the comparison.
  returned: success
  type: bool
seconds:
  description: Duration of the task.
  returned: success
  type: float
reason:
  description: See RV(dbfleet.upgrade.influxdb_transfer#module:reason).
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._host.job import detach
from ..module_utils._influxdb.transfer.call import Call
from ..module_utils._influxdb.transfer.compare import OPTIONS, Comparison


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return Call(Comparison, params, check_mode, detach).perform()


if __name__ == "__main__":
    run_module(execute, OPTIONS)
