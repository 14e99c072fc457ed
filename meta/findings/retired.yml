# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Released ids whose condition can no longer occur. Naming one in fleet_accept does not stop a run.
config-ifql:
  severity: info
  meaning: No longer reported. The merged configuration keeps the unauthenticated `[ifql]` port of InfluxDB 1.4 to 1.6 closed.
  action: None.
config-set-twice:
  severity: warning
  meaning: No longer reported. If a setting appears under its old and its new name, the merge keeps the value that the running version uses.
  action: None.
password-in-names:
  severity: error
  meaning: No longer reported. A password may be part of a database name.
  action: None.
password-in-numbers:
  severity: error
  meaning: No longer reported. A password may be a number.
  action: None.
ssl-only:
  severity: warning
  meaning: No longer reported. If InfluxDB 0.7 uses HTTPS only, so does the temporary port of its upgrade.
  action: None.
