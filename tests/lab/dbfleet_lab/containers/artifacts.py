# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the packages, images and keys that all fleets share."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Collection, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from threading import Timer

from dbfleet_lab.cache import Cache
from dbfleet_lab.containers import keys
from dbfleet_lab.containers.images import IMAGES, PREBUILT
from dbfleet_lab.containers.podman import Podman
from dbfleet_lab.packaging import packages


@dataclass(frozen=True)
class Artifact:
    """A built artifact and its build time."""

    name: str
    place: object
    seconds: float

    def __str__(self) -> str:
        return f"{self.name}: {self.place} ({self.seconds:.1f} s)"


def build(
    cache: Cache, podman: Podman, products: Sequence[str] = packages.PRODUCTS, images: Collection[str] = PREBUILT
) -> list[Artifact]:
    """Build the missing packages and images in parallel."""
    jobs: dict[str, Callable[[], object]] = {
        f"packages of {' and '.join(products)}": partial(packages.build, cache, products),
        "keys": partial(keys.make, cache),
    }
    jobs.update({f"image {name}": partial(IMAGES[name].build, cache, podman) for name in images})
    with cache.lock("build"):
        cache.sweep()
        with ThreadPoolExecutor(len(jobs)) as pool:
            built = list(pool.map(_timed, jobs, jobs.values()))
        for name in tuple(images)[:1]:
            podman.detect_settings(IMAGES[name].tag)
    return built


def _timed(name: str, job: Callable[[], object]) -> Artifact:
    """Run a job, and announce it if it takes more than a second."""
    start = time.monotonic()
    announcement = Timer(1.0, print, [f"lab: building the {name}"], {"file": sys.stderr, "flush": True})
    announcement.start()
    try:
        place = job()
    finally:
        announcement.cancel()
    return Artifact(name, place, time.monotonic() - start)
