# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Prints a node's cluster identity and login credentials.
cd /opt/cloudant/etc || exit 1
grep -hE '^(admin|cloudant|secret|uuid|q|r|w|n) =' local.ini | sort
grep -hE '^-(name|setcookie) ' vm.args
