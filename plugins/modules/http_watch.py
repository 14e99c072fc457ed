#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: http_watch
short_description: (internal) Measure the downtime of a URL while other tasks run
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Polls a URL from a background process while later tasks run, and returns the outages when it is stopped.
  - Each request is made on a new connection. Proxies are never used, and TLS is verified.
  - The process exits with ansible-playbook, or after O(limit).
  - Delegate it to the controller to measure the downtime that clients see.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
attributes:
  check_mode:
    support: none
    description: Does nothing.
options:
  state:
    description:
      - V(started) starts polling.
      - V(stopped) stops polling and returns the measurements.
    type: str
    choices: [started, stopped]
    required: true
  path:
    description:
      - The file for the measurements. Each watch needs its own. A missing directory is created.
      - It is removed with O(state=stopped).
    type: path
    required: true
  url:
    description: The URL. Required with O(state=started).
    type: str
  ca_path:
    description: PEM file with the CA certificates for HTTPS. Defaults to the system's.
    type: path
  interval:
    description: Seconds from one request to the next.
    type: float
    default: 0.1
  timeout:
    description: Request timeout in seconds. A timeout, or a status other than 2xx, counts as a failure.
    type: float
    default: 1.0
  limit:
    description: Maximum duration of the watch in seconds.
    type: float
    default: 7200
  driver:
    description:
      - The watch stops when the process with this ID exits.
      - The action plugin sets it to the process ID of ansible-playbook.
    type: int
"""

EXAMPLES = r"""
- name: Watch the virtual address
  dbfleet.upgrade.http_watch:
    state: started
    path: /tmp/watch/lb1.json
    url: http://10.0.0.10:5984/_up
  delegate_to: localhost

- name: Make the other load balancer take over
  ansible.builtin.service:
    name: keepalived
    state: stopped

- name: Stop polling and get the downtime
  dbfleet.upgrade.http_watch:
    state: stopped
    path: /tmp/watch/lb1.json
  delegate_to: localhost
  register: seen
"""

RETURN = r"""
finished:
  description: Whether the watch ran until it was stopped. If its process was killed, the measurements are incomplete.
  returned: with O(state=stopped)
  type: bool
  sample: true
requests:
  description: Number of requests.
  returned: with O(state=stopped)
  type: int
  sample: 412
failures:
  description: Number of failed requests.
  returned: with O(state=stopped)
  type: int
  sample: 5
slowest:
  description: Duration of the slowest successful request, in seconds.
  returned: with O(state=stopped)
  type: float
  sample: 0.03
away:
  description: Total downtime in seconds.
  returned: with O(state=stopped)
  type: float
  sample: 0.62
outages:
  description: The periods of downtime.
  returned: with O(state=stopped)
  type: list
  elements: dict
  contains:
    started:
      description: Unix time of the first failed request.
      type: float
    seconds:
      description: Seconds until the next successful request. Null if the URL was still down at the end.
      type: float
    error:
      description: The error of the first failed request.
      type: str
"""

import os
import time

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import run
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.watch import (
    ARGUMENTS,
    END_SLACK,
    WatchFiles,
    is_alive,
    stopped,
    watch,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.run import detach

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def start(parameters, notes):
    # type: (Dict[str, Any], WatchFiles) -> Dict[str, Any]
    probe = Probe(parameters["url"], ca_path=parameters["ca_path"])
    end = time.time() + parameters["limit"]
    driver = parameters["driver"]
    record = notes.begin(parameters["url"])

    def is_over():
        # type: () -> bool
        return notes.is_ended() or time.time() >= end or (driver is not None and not is_alive(driver))

    def work():
        # type: () -> None
        watch(record, probe, parameters["timeout"], notes, is_over, time.time, time.sleep, parameters["interval"])

    detach(work, os.devnull)
    return {"changed": True}


def stop(parameters, notes):
    # type: (Dict[str, Any], WatchFiles) -> Dict[str, Any]
    return dict(stopped(notes, parameters["timeout"] + END_SLACK, time.time, time.sleep), changed=True)


def main():
    # type: () -> None
    module = AnsibleModule(ARGUMENTS, required_if=[("state", "started", ["url"])])
    action = start if module.params["state"] == "started" else stop
    run(module, lambda: action(module.params, WatchFiles(module.params["path"])))


if __name__ == "__main__":
    main()
