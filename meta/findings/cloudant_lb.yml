# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
balancer-down:
  severity: warning
  meaning: One of several peers cannot take over.
  action: Fix that balancer.
config:
  severity: error
  meaning: The installed HAProxy rejects its configuration, and would not restart.
  action: Correct the configuration or the service's environment.
config-unloaded:
  severity: error
  meaning: The configuration has other ports or servers than the running HAProxy, so a restart would fail the verification.
  action: Reload HAProxy, or undo the edit.
keepalived-not-running:
  severity: error
  meaning: keepalived is stopped on a balancer that has a virtual address.
  action: Start it.
last-balancer:
  severity: blocker
  meaning: No other balancer can take over.
  action: Start one, or accept the downtime.
package-none:
  severity: error
  meaning: HAProxy is not installed from a package.
  action: Install the package of the running version.
package-revision:
  severity: warning
  meaning: The package is an older revision of the installed version, so nothing is changed.
  action: Install it with the package manager.
package-system:
  severity: blocker
  meaning: The Cloudant Local installer is for another operating system.
  action: Use the matching installer, or accept.
package-unproved:
  severity: blocker
  meaning: The Cloudant Local installer has no checksum. A damaged one fails only after the old version is uninstalled.
  action: Set `sha256` in `fleet_package`.
servers-down:
  severity: blocker
  meaning: Some backend servers are not up.
  action: Start them, or accept that they stay down.
servers-unchecked:
  severity: blocker
  meaning: The balancer's statistics list no server, so its servers cannot be compared.
  action: Widen `stats scope`, correct `cloudant_lb_stats_backend`, or accept.
service-not-running:
  severity: error
  meaning: The service is stopped.
  action: Start it.
service-unknown:
  severity: error
  meaning: The service does not exist.
  action: Set `cloudant_lb_service`.
settings:
  severity: error
  meaning: A required URL is not set.
  action: Set it in the inventory.
statistics:
  severity: error
  meaning: The statistics page cannot be read.
  action: Check `cloudant_lb_stats_url` and its credentials.
url:
  severity: error
  meaning: The balancer does not return 2xx.
  action: Check `cloudant_lb_url` and the backend.
virtual-address:
  severity: error
  meaning: No balancer, or more than one, holds the virtual address.
  action: Fix keepalived.
virtual-url:
  severity: error
  meaning: The virtual address does not return 2xx.
  action: Check `cloudant_lb_virtual_url` and keepalived.
