#!/bin/sh
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Starts CAST, which calls the server as a hidden node.
PYTHONPATH=/opt/cloudant/lib:/opt/cloudant exec python3 -B -m cast "$@"
