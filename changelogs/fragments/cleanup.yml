# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - cleanup - a new playbook and role, with the module ``node_cleanup``, that free the disk space of verified changes.
