# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names the signing key that rpm or apt lacks, as after a vendor's change of subkey, and says how to install it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import shutil
import tempfile

from ansible.module_utils.common.text.converters import to_native

from .. import _annotations as t  # noqa: F401

APT_SETTINGS = """
#clear APT::Update;
#clear Acquire::IndexTargets;
Dir::State::lists "{0}";
Dir::Cache "{0}";
Acquire::Retries "0";
Acquire::http::Timeout "20";
Acquire::https::Timeout "20";
"""
"""With these, apt-get update fetches only the release files, into another directory, and runs no hooks."""
APT_ERROR = re.compile(
    r"(?m)^[WE]: .*?(?:GPG error|verification failed): (\S+) .*?(?:NO_PUBKEY|EXPKEYSIG|Missing key|key) ([0-9A-F]{16,})"
)
"""The repository's URL and the key, in apt's messages about a missing or expired key."""


def rpm_remedy(output, run):
    # type: (str, t.Callable[[list[str]], t.Any]) -> str
    """Return the remedy if rpm's output reports a missing key, else ""."""
    missing_key = re.search(r"(\w+): NOKEY", output)
    if not missing_key:
        return ""
    advice = "import the vendor's current key file, which must have the key or subkey {0} (rpm --import FILE)"
    remedy = advice.format(missing_key.group(1))
    # Importing a key that rpm has does not add its new subkeys.
    known_keys = run(["rpm", "-q", "gpg-pubkey", "--qf", "rpm -e %{NAME}-%{VERSION}-%{RELEASE} for %{SUMMARY}\n"])
    if known_keys.rc:
        return remedy
    removals = "; ".join(to_native(known_keys.out).splitlines())
    advice = "{0}. rpm does not update a key, so if one of these is that vendor's, remove it first: {1}"
    return advice.format(remedy, removals)


def apt_remedy(run):
    # type: (t.Callable[[list[str]], t.Any]) -> str
    """Return the remedy if apt cannot refresh a repository for lack of a valid key, else ""."""
    errors = APT_ERROR.findall(_errors_of_trial_update(run))
    if not errors:
        return ""
    keys = []
    for url, key in sorted(set(errors)):
        without_credentials = re.sub(r"//[^/]*@", "//", url)
        keys.append("{0} of {1}".format(key, without_credentials))
    return (
        "apt lacks a valid signing key {0}. Save the vendor's current key in the file that signed-by names for that"
        " source, or else in /etc/apt/trusted.gpg.d".format(", ".join(keys))
    )


def _errors_of_trial_update(run):
    # type: (t.Callable[[list[str]], t.Any]) -> str
    """Run apt-get update in a temporary directory, and return its error output. The node's lists stay as they are."""
    directory = tempfile.mkdtemp(prefix="dbfleet-")
    try:
        os.chmod(directory, 0o755)  # for apt's download user
        os.mkdir(os.path.join(directory, "partial"))
        settings_file = os.path.join(directory, "apt.conf")
        with open(settings_file, "w") as settings:
            settings.write(APT_SETTINGS.format(directory))
        return to_native(run(["apt-get", "-q", "-c", settings_file, "update"]).err)
    finally:
        shutil.rmtree(directory)
