# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""TLS options of the modules that use the requests library."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  validate_certs:
    description: Whether the certificate of an HTTPS server is verified.
    type: bool
    default: true
  ca_path:
    description:
      - PEM file with the certificate authorities to trust, on the host on which the module runs.
      - Defaults to the CA bundle of the Python library C(requests).
    type: path
notes:
  - On the controller, the module connects through the node's SSH connection if it cannot connect directly.
  - Proxies, certificate bundles and C(.netrc) named by the environment are not used.
"""
