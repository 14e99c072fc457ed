# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Lists the files that a run can change on a node, and the server processes with their start times. Equal lists mean no change.
# Omits access times, because reading is allowed, and Ansible's temporary module directory.
find /etc /usr /opt /home /root /var/lib/dpkg /var/lib/dbfleet /var/lib/influxdb/meta -xdev \
    -not -path '*/.ansible*' -printf '%p %T@ %s %m %u:%g %l\n' 2>/dev/null | sort
for pid in $(pgrep -u influxdb 2>/dev/null; pgrep -x beam.smp 2>/dev/null; pgrep -u cloudant 2>/dev/null); do
    echo "process $pid, started at tick $(cut -d ' ' -f 22 "/proc/$pid/stat")"
done
