# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A client that writes during a run."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from threading import Event, Thread

from dbfleet_lab.clients.couch_load import FAILED
from histories.product import Product


@contextmanager
def load(product: Product) -> Iterator[list[str]]:
    """Write new keys during the block, and record them in the model. Yield the errors of writes that failed twice."""
    stop, errors = Event(), list[str]()

    def write(key: int) -> str:
        try:
            with product.model.writing({key: key}):
                product.write({key: key})
        except FAILED as error:
            return repr(error)
        return ""

    def keep_writing() -> None:
        while not stop.wait(0.2):
            key = len(product.model.data)
            if write(key) and (error := write(key)):
                errors.append(error)

    thread = Thread(target=keep_writing, daemon=True)
    thread.start()
    try:
        yield errors
    finally:
        stop.set()
        thread.join()
