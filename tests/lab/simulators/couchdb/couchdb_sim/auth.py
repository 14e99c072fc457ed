# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Server administrators: their hashes in [admins], basic authentication, and the cookie of a session."""

from __future__ import annotations

import base64
import binascii
import hashlib
import hmac
import re
import secrets
import time
from dataclasses import dataclass

from couchdb_sim.errors import CouchError, unauthorized
from couchdb_sim.ini import Config

COOKIE = "AuthSession"
HASH = re.compile(r"-pbkdf2-(?P<key>[0-9a-f]+),(?P<salt>[0-9a-f]+),(?P<rounds>\d+)")


@dataclass(frozen=True)
class User:
    """The requesting user. An anonymous user has no name."""

    name: str | None = None
    roles: tuple[str, ...] = ()
    handler: str = ""

    @property
    def is_admin(self) -> bool:
        return "_admin" in self.roles


@dataclass
class Authentication:
    """Authenticates a node's administrators."""

    config: Config
    section = "couch_httpd_auth"

    def prepare(self) -> None:
        """Hash plain passwords, and generate the cookie secret if it is missing."""
        for name, value in self.config.section("admins").items():
            hashed = self.stored("admins", value)
            if hashed != value:
                self.config.rewrite("admins", name, hashed)
        if not self.config.get(self.section, "secret"):
            self.config.set(self.section, "secret", secrets.token_hex(16))

    def hash(self, password: str) -> str:
        salt, rounds = secrets.token_hex(16), 10
        return f"-pbkdf2-{_derive(password, salt, rounds).hex()},{salt},{rounds}"

    def stored(self, section: str, value: str) -> str:
        """Return a setting's stored form, which is a hash for administrators' passwords."""
        return self.hash(value) if section == "admins" and not HASH.fullmatch(value) else value

    def user(self, authorization: str, cookie: str) -> User:
        """Return a request's user, who is anonymous without credentials. Reject wrong credentials."""
        if authorization.lower().startswith("basic "):
            name, password = _basic(authorization)
            return self.login(name, password, "default")
        if cookie:
            return self._of_cookie(cookie)
        return self.party() or User()

    def party(self) -> User | None:
        """Admin party: before 3.0, everyone is an administrator until one is configured."""
        if self.config.section("admins"):
            return None
        return User(None, ("_admin",), "party")

    def login(self, name: str, password: str, handler: str) -> User:
        stored = HASH.fullmatch(self.config.get("admins", name))
        if stored is None or not _verify(stored, password):
            raise unauthorized("Name or password is incorrect.")
        return User(name, ("_admin",), handler)

    def cookie(self, name: str) -> str:
        content = f"{name}:{int(time.time()):X}"
        token = base64.urlsafe_b64encode(content.encode() + b":" + self._sign(name, content)).decode().rstrip("=")
        return f"{COOKIE}={token}; Version=1; Max-Age={self.timeout}; Path=/; HttpOnly"

    @property
    def timeout(self) -> int:
        return int(self.config.get(self.section, "timeout", "600"))

    def _of_cookie(self, cookie: str) -> User:
        try:
            content = base64.urlsafe_b64decode(cookie + "=" * (-len(cookie) % 4))
            name, moment, signature = content.split(b":", 2)
            user, since = name.decode(), int(moment, 16)
        except (ValueError, binascii.Error) as error:
            raise CouchError(400, "bad_request", "Malformed AuthSession cookie. Please clear your cookies.") from error
        wanted = self._sign(user, f"{user}:{moment.decode()}")
        if not hmac.compare_digest(signature, wanted) or time.time() > since + self.timeout:
            return User()
        return User(user, ("_admin",), "cookie")

    def _sign(self, name: str, content: str) -> bytes:
        """Sign with the secret and the salt, so that a cookie is valid on all nodes that share both."""
        stored = HASH.fullmatch(self.config.get("admins", name))
        key = self.config.get(self.section, "secret") + (stored["salt"] if stored else secrets.token_hex(16))
        return hmac.new(key.encode(), content.encode(), hashlib.sha256).digest()


def _verify(stored: re.Match[str], password: str) -> bool:
    return hmac.compare_digest(_derive(password, stored["salt"], int(stored["rounds"])).hex(), stored["key"])


def _derive(password: str, salt: str, rounds: int) -> bytes:
    return hashlib.pbkdf2_hmac("sha1", password.encode(), salt.encode(), rounds)


def _basic(authorization: str) -> tuple[str, str]:
    try:
        name, _colon, password = base64.b64decode(authorization.split(None, 1)[1]).decode().partition(":")
    except (ValueError, IndexError) as error:
        raise unauthorized("Name or password is incorrect.") from error
    return name, password
