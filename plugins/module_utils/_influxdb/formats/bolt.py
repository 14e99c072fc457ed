# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and writes bolt files (etcd-io/bbolt), which hold the shards of InfluxDB 0.9 and the metadata of 2.x."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import struct

try:
    from typing import Any, BinaryIO, Collection, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAGIC, VERSION = 0xED0CDAED, 2
PAGE = struct.Struct("<QHHI")  # id, flags, number of elements, number of further pages
META = struct.Struct(
    "<IIIIQQQQQ"
)  # magic, version, page size, flags, root page, sequence, free list, pages, transaction
CHECKSUM = struct.Struct("<Q")  # follows META
LEAF = struct.Struct("<IIII")  # flags, position of the key, length of the key, length of the value
BRANCH = struct.Struct("<IIQ")  # position of the key, length of the key, page
BUCKET = struct.Struct("<QQ")  # root page (0: the page follows), sequence
IS_BRANCH, IS_LEAF, IS_META, IS_FREE_LIST = 1, 2, 4, 16
IS_BUCKET = 1
MAX_OVERFLOW = 256 << 20
MAX_DEPTH = 20
PAGE_SIZE = 4096
PAGE_SIZES = [512 << shift for shift in range(8)]
ATTEMPTS = 200


class Bucket(dict):  # type: ignore[type-arg]
    """Values are bytes, or further buckets. omitted: the names of the buckets in it that were not read."""

    sequence = 0
    omitted = ()  # type: Tuple[bytes, ...]


def newest_meta(stream):
    # type: (BinaryIO) -> Tuple[int, int, int]
    """Return the page size, the root page and the transaction from the newest intact meta page, which is the one that the server uses."""
    first = _meta_at(stream, 0)
    candidates = ((size, _meta_at(stream, size)) for size in ([first[0]] if first else PAGE_SIZES))
    second = next((meta for size, meta in candidates if meta and meta[0] == size), None)
    found = [meta for meta in (first, second) if meta]
    if not found:
        raise ValueError("it has no intact meta page")
    return max(found, key=lambda meta: meta[2])


def _meta_at(stream, offset):
    # type: (BinaryIO, int) -> Optional[Tuple[int, int, int]]
    """The versions of bolt in InfluxDB take a checksum of 0 for none."""
    stream.seek(offset + PAGE.size)
    stored = stream.read(META.size + CHECKSUM.size)
    if len(stored) < META.size + CHECKSUM.size or CHECKSUM.unpack_from(stored, META.size)[0] not in (
        0,
        _fnv1a(stored[: META.size]),
    ):
        return None
    meta = META.unpack_from(stored)
    return (meta[2], meta[4], meta[8]) if meta[:2] == (MAGIC, VERSION) and meta[2] in PAGE_SIZES else None


def read_page(stream, size, number):
    # type: (BinaryIO, int, int) -> bytes
    """Read a page and its overflow pages."""
    stream.seek(0, os.SEEK_END)
    if number * size >= stream.tell():
        raise ValueError("a page is beyond the end of the file")
    stream.seek(number * size)
    page = stream.read(size)
    overflow = PAGE.unpack_from(page)[3] * size
    if overflow > MAX_OVERFLOW:
        raise ValueError("a page is too long")
    return page + stream.read(overflow)


def value_of(stream, size, page, key):
    # type: (BinaryIO, int, bytes, bytes) -> Optional[bytes]
    """Look up a key in the tree below a page."""
    for _level in range(MAX_DEPTH):
        _id, flags, count, _overflow = PAGE.unpack_from(page)
        if flags & IS_LEAF:
            return next((value for name, value, _flags in _leaf_items(page, count) if name == key), None)
        children = _branch_items(page, count) if flags & IS_BRANCH else []
        below = [number for first, number in children if first <= key]
        if not below:
            return None
        page = read_page(stream, size, below[-1])
    raise ValueError("the pages form a cycle")


def _leaf_items(page, count):
    # type: (bytes, int) -> Iterator[Tuple[bytes, bytes, int]]
    for index in range(count):
        at = PAGE.size + index * LEAF.size
        flags, position, length, size = LEAF.unpack_from(page, at)
        key = at + position
        if key + length + size > len(page):
            raise ValueError("a value is beyond the end of its page")
        yield page[key : key + length], page[key + length : key + length + size], flags


def _branch_items(page, count):
    # type: (bytes, int) -> List[Tuple[bytes, int]]
    items = []
    for index in range(count):
        at = PAGE.size + index * BRANCH.size
        position, length, number = BRANCH.unpack_from(page, at)
        items.append((page[at + position : at + position + length], number))
    return items


def read(stream, names=None):
    # type: (BinaryIO, Optional[Collection[bytes]]) -> Tuple[Bucket, int]
    """Return the buckets with these names, by default all, and the transaction. Raises ValueError if the file is damaged.

    If a running server commits meanwhile, a copy of the unbuffered stream is parsed instead, which is much faster to take.
    """
    meta = newest_meta(stream)
    try:
        found = _parse(stream, names)
        if newest_meta(stream) == meta:
            return found
        del found
    except ValueError:
        if newest_meta(stream) == meta:
            raise
    return _parse(io.BytesIO(consistent_copy(stream)), names)


def consistent_copy(stream):
    # type: (BinaryIO) -> bytes
    """Return the content of an unbuffered stream between two commits. A running server reuses the pages of earlier transactions."""
    for _attempt in range(ATTEMPTS):
        meta = newest_meta(stream)
        stream.seek(0)
        content = stream.read()
        if newest_meta(stream) == meta:
            return content
        del content
    raise ValueError("it changes too often")


def _parse(stream, names):
    # type: (BinaryIO, Optional[Collection[bytes]]) -> Tuple[Bucket, int]
    (size, page, transaction), root = newest_meta(stream), Bucket()
    try:
        _Reader(stream, size).add(root, read_page(stream, size, page), 0, names)
    except struct.error as error:
        raise ValueError(error)
    return root, transaction


class _Reader(object):
    def __init__(self, stream, size):
        # type: (BinaryIO, int) -> None
        self._stream = stream
        self._size = size
        self._seen = set()  # type: Any

    def _items(self, top):
        # type: (bytes) -> Iterator[Tuple[bytes, bytes, int]]
        """Yield the key, the value and whether that is a bucket, for each item below a page."""
        pending = [None]  # type: List[Optional[int]]
        while pending:
            number = pending.pop()
            page = top if number is None else self._page(number)
            _id, flags, count, _overflow = PAGE.unpack_from(page)
            if flags == IS_BRANCH:
                pending += [child for _key, child in reversed(_branch_items(page, count))]
            elif flags != IS_LEAF:
                raise ValueError("a page is not part of a tree")
            for key, value, kind in _leaf_items(page, count) if flags == IS_LEAF else ():
                yield key, value, kind & IS_BUCKET

    def add(self, bucket, page, depth, names=None):
        # type: (Bucket, bytes, int, Optional[Collection[bytes]]) -> None
        """Add the items below a page to a bucket."""
        if depth > MAX_DEPTH:
            raise ValueError("a page is not part of a tree")
        for key, value, is_bucket in self._items(page):
            if not is_bucket:
                bucket[key] = value
            elif names is None or key in names:
                bucket[key] = inner = Bucket()
                inner.sequence = BUCKET.unpack_from(value)[1]
                self.add(inner, self._top(value), depth + 1)
            else:
                bucket.omitted += (key,)

    def holds(self, bucket, page):
        # type: (Any, bytes) -> bool
        missing = sorted(bucket, reverse=True)
        for key, value, is_bucket in self._items(page):
            if not missing or key != missing.pop() or bool(is_bucket) != isinstance(bucket[key], Bucket):
                return False
            if not (self.holds(bucket[key], self._top(value)) if is_bucket else bucket[key] == value):
                return False
        return not missing

    def _top(self, bucket):
        # type: (bytes) -> bytes
        number = BUCKET.unpack_from(bucket)[0]
        return self._page(number) if number else bucket[BUCKET.size :]

    def _page(self, number):
        # type: (int) -> bytes
        if number in self._seen:
            raise ValueError("a page is used twice")
        self._seen.add(number)
        return read_page(self._stream, self._size, number)


def holds(stream, root):
    # type: (BinaryIO, Bucket) -> bool
    """Return whether a file has exactly these buckets, without a second copy of them in memory."""
    size, page, _transaction = newest_meta(stream)
    return _Reader(stream, size).holds(root, read_page(stream, size, page))


def encode(root, transaction):
    # type: (Bucket, int) -> bytes
    stream = io.BytesIO()
    write(stream, root, transaction)
    return stream.getvalue()


def write(stream, root, transaction):
    # type: (BinaryIO, Bucket, int) -> None
    """Fill an empty file with these buckets. Its transaction must be at least 1."""
    writer = _Writer(stream)
    top, metas = writer.bucket(root), {}
    for number in (transaction - 1, transaction):
        meta = META.pack(MAGIC, VERSION, PAGE_SIZE, 0, top, root.sequence, 2, writer.next_page, number)
        metas[number % 2] = PAGE.pack(number % 2, IS_META, 0, 0) + meta + CHECKSUM.pack(_fnv1a(meta))
    first = [metas[0], metas[1], PAGE.pack(2, IS_FREE_LIST, 0, 0)]
    stream.seek(0)
    stream.write(b"".join(page.ljust(PAGE_SIZE, b"\0") for page in first))
    stream.flush()


def _fnv1a(content):
    # type: (bytes) -> int
    value = 0xCBF29CE484222325
    for byte in bytearray(content):
        value = (value ^ byte) * 0x100000001B3 % (1 << 64)
    return value


class _Writer(object):
    def __init__(self, stream):
        # type: (BinaryIO) -> None
        self._stream = stream
        self.next_page = 3
        stream.seek(self.next_page * PAGE_SIZE)

    def bucket(self, bucket):
        # type: (Bucket) -> int
        """Write a bucket, and return its root page. An item is a key, a value, and a leaf's flags or a branch's page."""
        items = [
            (
                (key, BUCKET.pack(self.bucket(value), value.sequence), IS_BUCKET)
                if isinstance(value, Bucket)
                else (key, value, 0)
            )
            for key, value in sorted(bucket.items())
        ]
        kind = IS_LEAF
        while kind == IS_LEAF or len(items) > 1:
            items = [(group[0][0] if group else b"", b"", self._page(kind, group)) for group in _groups(items)]
            kind = IS_BRANCH
        return int(items[0][2])

    def _page(self, kind, items):
        # type: (int, List[Any]) -> int
        headers, position = [], len(items) * LEAF.size
        for key, value, number in items:
            is_leaf = kind == IS_LEAF
            headers.append(
                LEAF.pack(number, position, len(key), len(value))
                if is_leaf
                else BRANCH.pack(position, len(key), number)
            )
            position += len(key) + len(value) - LEAF.size
        body = b"".join(headers + [key + value for key, value, _number in items])
        first, overflow = self.next_page, (PAGE.size + len(body) - 1) // PAGE_SIZE
        self._stream.write(
            (PAGE.pack(first, kind, len(items), overflow) + body).ljust((overflow + 1) * PAGE_SIZE, b"\0")
        )
        self.next_page += overflow + 1
        return first


def _groups(items):
    # type: (List[Any]) -> List[List[Any]]
    """Split items into pages. bolt requires at least two children of a branch."""
    groups, size = [[]], PAGE.size  # type: List[List[Any]], int
    for number, item in enumerate(items):
        length = LEAF.size + len(item[0]) + len(item[1])
        if size + length > PAGE_SIZE and len(groups[-1]) >= 2 and len(items) - number >= 2:
            groups.append([])
            size = PAGE.size
        groups[-1].append(item)
        size += length
    return groups
