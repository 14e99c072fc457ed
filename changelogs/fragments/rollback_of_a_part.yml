# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - rollback - a node that an upgrade did not reach is no longer rolled back to an earlier version than the rest of its cluster.
