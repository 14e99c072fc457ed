# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and writes .rpm files: a lead, a signature header, a package header and a compressed cpio archive.

See "RPM V4 Package format" in rpm's manual, and rpm/rpmtag.h for the tag numbers. The output is readable by rpm 4.8 and later.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import gzip
import hashlib
import io
import os
import re
import stat
import struct
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _limits
from ..._errors import FleetError

try:
    from typing import Any, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LEAD, HEADER = b"\xed\xab\xee\xdb", b"\x8e\xad\xe8\x01"
LEAD_SIZE = 96
BINARY, LINUX, SIGNED_BY_HEADER = 0, 1, 5
"""The lead's constant fields, for any architecture."""

INT16, INT32, INT64, STRING, BINARY_DATA, STRINGS, TEXT = 3, 4, 5, 6, 7, 8, 9
NUMBERS = {INT16: "H", INT32: "I", INT64: "Q"}
SIGNATURE_REGION, PACKAGE_REGION = 62, 63

TAGS = {
    "NAME": (1000, STRING),
    "VERSION": (1001, STRING),
    "RELEASE": (1002, STRING),
    "EPOCH": (1003, INT32),
    "SUMMARY": (1004, TEXT),
    "DESCRIPTION": (1005, TEXT),
    "BUILDTIME": (1006, INT32),
    "BUILDHOST": (1007, STRING),
    "SIZE": (1009, INT32),
    "VENDOR": (1011, STRING),
    "LICENSE": (1014, STRING),
    "GROUP": (1016, TEXT),
    "URL": (1020, STRING),
    "OS": (1021, STRING),
    "ARCH": (1022, STRING),
    "PREIN": (1023, STRING),
    "POSTIN": (1024, STRING),
    "PREUN": (1025, STRING),
    "POSTUN": (1026, STRING),
    "FILESIZES": (1028, INT32),
    "FILEMODES": (1030, INT16),
    "FILERDEVS": (1033, INT16),
    "FILEMTIMES": (1034, INT32),
    "FILEDIGESTS": (1035, STRINGS),
    "FILELINKTOS": (1036, STRINGS),
    "FILEFLAGS": (1037, INT32),
    "FILEUSERNAME": (1039, STRINGS),
    "FILEGROUPNAME": (1040, STRINGS),
    "SOURCERPM": (1044, STRING),
    "FILEVERIFYFLAGS": (1045, INT32),
    "PROVIDENAME": (1047, STRINGS),
    "REQUIREFLAGS": (1048, INT32),
    "REQUIRENAME": (1049, STRINGS),
    "REQUIREVERSION": (1050, STRINGS),
    "CONFLICTFLAGS": (1053, INT32),
    "CONFLICTNAME": (1054, STRINGS),
    "CONFLICTVERSION": (1055, STRINGS),
    "RPMVERSION": (1064, STRING),
    "PREINPROG": (1085, STRINGS),
    "POSTINPROG": (1086, STRINGS),
    "PREUNPROG": (1087, STRINGS),
    "POSTUNPROG": (1088, STRINGS),
    "OBSOLETENAME": (1090, STRINGS),
    "FILEDEVICES": (1095, INT32),
    "FILEINODES": (1096, INT32),
    "FILELANGS": (1097, STRINGS),
    "PROVIDEFLAGS": (1112, INT32),
    "PROVIDEVERSION": (1113, STRINGS),
    "OBSOLETEFLAGS": (1114, INT32),
    "OBSOLETEVERSION": (1115, STRINGS),
    "DIRINDEXES": (1116, INT32),
    "BASENAMES": (1117, STRINGS),
    "DIRNAMES": (1118, STRINGS),
    "PAYLOADFORMAT": (1124, STRING),
    "PAYLOADCOMPRESSOR": (1125, STRING),
    "PAYLOADFLAGS": (1126, STRING),
    "PRETRANS": (1151, STRING),
    "POSTTRANS": (1152, STRING),
    "PRETRANSPROG": (1153, STRINGS),
    "POSTTRANSPROG": (1154, STRINGS),
    "LONGSIZE": (5009, INT64),
    "FILEDIGESTALGO": (5011, INT32),
    "PAYLOADDIGEST": (5092, STRINGS),
}
NAMES = {number: name for name, (number, _kind) in TAGS.items()}
SCRIPTS = ("PRETRANS", "PREIN", "POSTIN", "PREUN", "POSTUN", "POSTTRANS")
SIGNATURE = {"SHA1": (269, STRING), "SIZE": (1000, INT32), "MD5": (1004, BINARY_DATA), "PAYLOADSIZE": (1007, INT32)}

OPENPGP = (267, 268, 278, 1002, 1005)
"""The tags of the signature header that hold a signature."""
UNSIGNED, MD5 = "unsigned", "md5"

CONFIG, GHOST = 1, 64
"""FILEFLAGS: a configuration file; a file that is listed and not in the archive."""
MISSINGOK, NOREPLACE = 8, 16
"""FILEFLAGS of a configuration file: stays deleted; stays in place when edited."""
SHA256 = 8
BUILD_HOST = "dbfleet.invalid"
"""Identifies the packages that are written here."""

RELATIONS = (("Requires", "REQUIRE"), ("Provides", "PROVIDE"), ("Conflicts", "CONFLICT"), ("Obsoletes", "OBSOLETE"))
LESS, GREATER, EQUAL = 2, 4, 8
RPMLIB = 1 << 24
"""Marks an rpmlib() dependency, which names a feature of rpm itself."""
REQUIRED_FEATURES = (
    ("CompressedFileNames", "3.0.4-1"),
    ("FileDigests", "4.6.0-1"),
    ("PayloadFilesHavePrefix", "4.0-1"),
)
"""The rpm features that packages written here need."""

CPIO, LARGE_CPIO = b"07070", b"07070X"
LAST = "TRAILER!!!"
CHUNK = 1 << 20


# Reading


def read_headers(stream):
    # type: (Any) -> Tuple[Dict[int, Any], Dict[str, Any], bytes]
    """Return the signature tags by number, the package tags by name, and the raw package header.

    Leaves the stream at the archive. Raises ValueError for a malformed file.
    """
    if len(stream.read(LEAD_SIZE)) < LEAD_SIZE:
        raise ValueError("it ends within its first bytes")
    signature, _content, length = _header(stream)
    stream.read(-length % 8)
    package, content, _length = _header(stream)
    return signature, _named(package), content


def _named(tags):
    # type: (Dict[int, Any]) -> Dict[str, Any]
    named = {NAMES[number]: value for number, value in tags.items() if number in NAMES and value != []}
    for name, value in named.items():
        if not _is_well_typed(name, value):
            raise ValueError("its tag {0} has the wrong type".format(name))
    if any(index >= len(named.get("DIRNAMES", [])) for index in named.get("DIRINDEXES", [])):
        raise ValueError("a file refers to a directory that is not listed")
    return named


def _is_well_typed(name, value):
    # type: (str, Any) -> bool
    """A script's interpreter may be a string or a list."""
    kind = TAGS[name][1]
    if isinstance(value, list):
        return kind == STRINGS if isinstance(value[0], str) else kind in NUMBERS
    return isinstance(value, str) and (kind in (STRING, TEXT) or name.endswith("PROG"))


def _read(stream, size):
    # type: (Any, int) -> bytes
    """Read up to size bytes. A plain read would allocate a damaged size at once."""
    chunks = []  # type: List[bytes]
    while size > 0 and chunks[-1:] != [b""]:
        chunks.append(stream.read(min(size, CHUNK)))
        size -= len(chunks[-1])
    return b"".join(chunks)


def _header(stream):
    # type: (Any) -> Tuple[Dict[int, Any], bytes, int]
    start = stream.read(16)
    if len(start) < 16 or start[:4] != HEADER:
        raise ValueError("there is no header where one should be")
    count, size = struct.unpack(">II", start[8:])
    if 16 * count + size > _limits.METADATA.maximum:
        raise ValueError("a header exceeds the limit of " + _limits.METADATA.text)
    content = _read(stream, 16 * count + size)
    if len(content) < 16 * count + size:
        raise ValueError("it ends within a header")
    store = content[16 * count :]
    index = [struct.unpack_from(">IIII", content, 16 * number) for number in range(count)]
    try:
        found = {tag: _value(store, kind, offset, number) for tag, kind, offset, number in index}
    except (struct.error, IndexError):
        raise ValueError("a header entry exceeds the header")
    return found, start + content, size


def _value(store, kind, offset, number):
    # type: (bytes, int, int, int) -> Any
    if offset + number > len(store):  # Python 2.7 allocates a format before it compares sizes
        raise IndexError(offset + number)
    if kind in NUMBERS:
        return list(struct.unpack_from(">{0}{1}".format(number, NUMBERS[kind]), store, offset))
    if kind in (STRING, STRINGS, TEXT):
        texts = [to_native(text) for text in store[offset:].split(b"\0", number)[:number]]
        return texts if kind == STRINGS else texts[0]
    return store[offset : offset + number]


class Metadata(object):
    """A package's metadata, read from its header."""

    def __init__(self, header):
        # type: (Dict[str, Any]) -> None
        self.header = header
        self.name, self.arch = header["NAME"], header["ARCH"]
        epoch = "{0}:".format(header["EPOCH"][0]) if "EPOCH" in header else ""
        self.version = "{0}{1}-{2}".format(epoch, header["VERSION"], header["RELEASE"])
        self.installed_size = header.get("LONGSIZE", header.get("SIZE", [0]))[0]
        self.relations = {
            field: text for field, text in ((name, _relations(header, tag)) for name, tag in RELATIONS) if text
        }
        directories = header.get("DIRNAMES", [])
        self.paths = [
            directories[index] + name for index, name in zip(header.get("DIRINDEXES", []), header.get("BASENAMES", []))
        ]
        known = list(zip(self.paths, header.get("FILEMODES", []), header.get("FILEFLAGS", [])))
        self.files = [path for path, mode, _flags in known if not stat.S_ISDIR(mode)]
        self.conffiles = [
            path for path, mode, flags in known if stat.S_ISREG(mode) and flags & CONFIG and not flags & GHOST
        ]


def _relations(header, tag):
    # type: (Dict[str, Any], str) -> str
    """Format relations as in a spec file, without rpmlib() and config()."""
    columns = [header.get(tag + part, []) for part in ("NAME", "FLAGS", "VERSION")]
    rows = [row for row in zip(*columns) if not row[1] & RPMLIB and not row[0].startswith(("rpmlib(", "config("))]
    return ", ".join(" ".join([name] + ([_sign(flags), version] if version else [])) for name, flags, version in rows)


def _sign(flags):
    # type: (int) -> str
    return "".join(sign for bit, sign in ((LESS, "<"), (GREATER, ">"), (EQUAL, "=")) if flags & bit)


def traits(signature, header):
    # type: (Dict[int, Any], Dict[str, Any]) -> List[str]
    """Return the properties of a package that a node may refuse."""
    is_md5 = "FILEDIGESTS" in header and header.get("FILEDIGESTALGO", [1]) == [1]
    return [UNSIGNED] * (not set(signature) & set(OPENPGP)) + [MD5] * is_md5


def read_traits(path):
    # type: (str) -> List[str]
    """Return the traits of a package file that was read before."""
    with open(path, "rb") as stream:
        return traits(*read_headers(stream)[:2])


def read_metadata(path):
    # type: (str) -> Metadata
    """Return the metadata of a package file."""
    try:
        with io.open(path, "rb") as stream:
            return Metadata(read_headers(stream)[1])
    except (ValueError, KeyError) as error:
        raise FleetError("{0} is not a readable rpm package: {1}".format(path, error), remedy="get the package again")


Entry = collections.namedtuple("Entry", ["path", "mode", "inode", "links", "content"])
"""One file of an archive. path: absolute; content: a stream, which may be left unread."""


class _Content(object):
    """A part of a stream, as a stream."""

    def __init__(self, stream, size):
        # type: (Any, int) -> None
        self._stream = stream
        self.left = size

    def read(self, size=-1):
        # type: (int) -> bytes
        data = _read(self._stream, self.left if size < 0 else min(size, self.left))
        if not data and self.left:
            raise ValueError("its archive ends within a file")
        self.left -= len(data)
        return data


def entries(stream):
    # type: (Any) -> Iterator[Entry]
    """Yield the entries of an uncompressed cpio archive and read it to its end. Raises ValueError if it is malformed."""
    while True:
        head = stream.read(110)
        if head[:6] == LARGE_CPIO:
            raise ValueError("it holds a file of 4 GiB or more")
        if len(head) < 110 or head[:5] != CPIO:
            raise ValueError("its archive has no end")
        fields = [int(head[start : start + 8], 16) for start in range(6, 110, 8)]
        if min(fields) < 0 or fields[11] > CHUNK:
            raise ValueError("its archive has a malformed entry")
        name = to_native(stream.read(fields[11] + (-(110 + fields[11]) % 4)).rstrip(b"\0"))
        if name == LAST:
            while stream.read(CHUNK):  # makes the decompressor verify its checksum
                pass
            return
        content = _Content(stream, fields[6])
        yield Entry("/" + re.sub(r"^\.?/", "", name), fields[1], fields[0], fields[4], content)
        while content.left:
            content.read(CHUNK)
        stream.read(-fields[6] % 4)


# Writing

File = collections.namedtuple("File", ["path", "source", "flags", "verified", "user", "group", "language"])
"""A file to pack. path: in the package; source: on disk; the other fields come from rpm's database."""

Packed = collections.namedtuple("Packed", ["file", "status", "link", "size", "digest", "inode"])
"""A packed file. status: from os.lstat; link: its target, or ""; digest: its SHA-256, or ""."""


def write(target, header, files):
    # type: (str, Dict[str, Any], List[File]) -> None
    """Write a package. header: its metadata, by the names in TAGS. Hard links become copies."""
    archive = target + ".archive"
    try:
        packed, unpacked = _write_archive(archive, files)
        about = pack_header(dict(_common(header), **_file_tags(packed)))
        _write_file(target, "{NAME}-{VERSION}-{RELEASE}".format(**header), about, archive, unpacked)
    finally:
        if os.path.exists(archive):
            os.unlink(archive)


def pack_header(header):
    # type: (Dict[str, Any]) -> bytes
    """Return the bytes of a package header, given its tags by name."""
    return _pack(header, TAGS, PACKAGE_REGION)


def relation_tags(relations):
    # type: (Dict[str, str]) -> Dict[str, Any]
    """Convert the relations of Metadata to header tags."""
    flags = {"<": LESS, ">": GREATER, "=": EQUAL}
    found = {}  # type: Dict[str, Any]
    for field, tag in RELATIONS:
        parts = [(part.split(" ") + ["", ""])[:3] for part in relations.get(field, "").split(", ") if part]
        if parts:
            signs = [sum(flags[sign] for sign in part[1]) for part in parts]
            found.update(
                {
                    tag + "NAME": [part[0] for part in parts],
                    tag + "FLAGS": signs,
                    tag + "VERSION": [part[2] for part in parts],
                }
            )
    return found


def _common(header):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Add the mandatory tags."""
    names = header.get("REQUIRENAME", []) + ["rpmlib({0})".format(name) for name, _version in REQUIRED_FEATURES]
    flags = header.get("REQUIREFLAGS", []) + [RPMLIB | LESS | EQUAL] * len(REQUIRED_FEATURES)
    versions = header.get("REQUIREVERSION", []) + [version for _name, version in REQUIRED_FEATURES]
    common = {
        "SUMMARY": header["NAME"],
        "DESCRIPTION": "",
        "LICENSE": "",
        "GROUP": "",
        "OS": "linux",
        "RPMVERSION": "4.8.0",
    }
    common.update(
        BUILDHOST=BUILD_HOST,
        BUILDTIME=[int(time.time())],
        SOURCERPM="{NAME}-{VERSION}-{RELEASE}.src.rpm".format(**header),
    )
    common.update(header, REQUIRENAME=names, REQUIREFLAGS=flags, REQUIREVERSION=versions)
    return dict(common, PAYLOADFORMAT="cpio", PAYLOADCOMPRESSOR="gzip", PAYLOADFLAGS="1")


def _write_archive(path, files):
    # type: (str, List[File]) -> Tuple[List[Packed], int]
    """Write the archive, and return the packed files and the uncompressed size."""
    done = []
    with open(path, "wb") as raw, gzip.GzipFile(
        "", "wb", 1, raw, 0
    ) as packed:  # the fastest level, because the node is serving
        counted = _CountingStream(packed)
        for number, one in enumerate(sorted(files), 1):
            found = os.lstat(one.source)
            link = os.readlink(one.source) if stat.S_ISLNK(found.st_mode) else ""
            size = found.st_size if stat.S_ISREG(found.st_mode) else len(to_bytes(link))
            digest = ""
            if not one.flags & GHOST:
                counted.write(_cpio_head("." + one.path, number, found.st_mode, int(found.st_mtime), size))
                digest = _write_content(counted, one.source, size) if stat.S_ISREG(found.st_mode) else ""
                counted.write(to_bytes(link) + b"\0" * (-size % 4))
            done.append(Packed(one, found, link, size, digest, number))
        counted.write(_cpio_head(LAST, 0, 0, 0, 0))
    return done, counted.size


class _CountingStream(object):
    """A stream that counts the bytes written."""

    def __init__(self, stream):
        # type: (Any) -> None
        self._stream = stream
        self.size = 0

    def write(self, data):
        # type: (bytes) -> None
        self._stream.write(data)
        self.size += len(data)


def _write_content(target, path, size):
    # type: (_CountingStream, str, int) -> str
    """Write exactly size bytes of a file, and return their SHA-256."""
    digest, left = hashlib.sha256(), size
    with open(path, "rb") as source:
        while left:
            data = source.read(min(CHUNK, left))
            if not data:
                raise ValueError("{0} became shorter while it was read".format(path))
            digest.update(data)
            target.write(data)
            left -= len(data)
    return digest.hexdigest()


def _cpio_head(name, inode, mode, changed, size):
    # type: (str, int, int, int, int) -> bytes
    text = to_bytes(name) + b"\0"
    numbers = (inode, mode, 0, 0, 1, changed, size, 0, 0, 0, 0, len(text), 0)
    head = b"070701" + to_bytes("".join("{0:08x}".format(number) for number in numbers)) + text
    return head + b"\0" * (-len(head) % 4)


def _file_tags(packed):
    # type: (List[Packed]) -> Dict[str, Any]
    if not packed:
        return {"SIZE": [0]}
    above = [os.path.dirname(one.file.path).rstrip("/") + "/" for one in packed]
    directories = sorted(set(above))
    return {
        "SIZE": [sum(one.size for one in packed if stat.S_ISREG(one.status.st_mode))],
        "FILESIZES": [4096 if stat.S_ISDIR(one.status.st_mode) else one.size for one in packed],
        "FILEMODES": [one.status.st_mode for one in packed],
        "FILERDEVS": [0] * len(packed),
        "FILEMTIMES": [int(one.status.st_mtime) for one in packed],
        "FILEDIGESTS": [one.digest for one in packed],
        "FILELINKTOS": [one.link for one in packed],
        "FILEFLAGS": [one.file.flags for one in packed],
        "FILEUSERNAME": [one.file.user for one in packed],
        "FILEGROUPNAME": [one.file.group for one in packed],
        "FILEVERIFYFLAGS": [one.file.verified for one in packed],
        "FILEDEVICES": [1] * len(packed),
        "FILEINODES": [one.inode for one in packed],
        "FILELANGS": [one.file.language for one in packed],
        "DIRINDEXES": [directories.index(directory) for directory in above],
        "BASENAMES": [os.path.basename(one.file.path) for one in packed],
        "DIRNAMES": directories,
        "FILEDIGESTALGO": [SHA256],
    }


def _pack(values, tags, region):
    # type: (Dict[str, Any], Dict[str, Tuple[int, int]], int) -> bytes
    """Serialize a header. rpm requires entries sorted by tag and enclosed in a region."""
    index, store = [], b""
    for number, kind, value in sorted(
        (tags[name] + (value,) for name, value in values.items()), key=lambda entry: entry[0]
    ):
        kind = (
            STRING if kind == STRINGS and not isinstance(value, list) else kind
        )  # a script interpreter without arguments
        data, count = _packed_value(kind, value)
        if kind in NUMBERS:
            store += b"\0" * (-len(store) % struct.calcsize(NUMBERS[kind]))
        index.append(struct.pack(">IIII", number, kind, len(store), count))
        store += data
    total = len(index) + 1
    index.insert(0, struct.pack(">IIII", region, BINARY_DATA, len(store), 16))
    store += struct.pack(">IIiI", region, BINARY_DATA, -16 * total, 16)
    return HEADER + b"\0" * 4 + struct.pack(">II", total, len(store)) + b"".join(index) + store


def _packed_value(kind, value):
    # type: (int, Any) -> Tuple[bytes, int]
    if kind in NUMBERS:
        return struct.pack(">{0}{1}".format(len(value), NUMBERS[kind]), *value), len(value)
    if kind == STRINGS:
        return b"".join(to_bytes(text) + b"\0" for text in value), len(value)
    return (value, len(value)) if kind == BINARY_DATA else (to_bytes(value) + b"\0", 1)


def _write_file(target, name, header, archive, unpacked):
    # type: (str, str, bytes, str, int) -> None
    """Assemble the file. Old rpm versions verify the MD5; in FIPS mode, neither Python nor rpm supports it."""
    try:
        digest = hashlib.md5(header)  # type: Any
    except ValueError:
        digest = None
    for data in _chunks(archive) if digest else ():
        digest.update(data)
    signature = {
        "SHA1": hashlib.sha1(header).hexdigest(),
        "SIZE": [len(header) + os.path.getsize(archive)],
        "PAYLOADSIZE": [unpacked],
    }
    if digest:
        signature["MD5"] = digest.digest()
    signed = _pack(signature, SIGNATURE, SIGNATURE_REGION)
    with open(target, "wb") as package:
        lead = struct.pack(">4sBBhh66shh16x", LEAD, 3, 0, BINARY, LINUX, to_bytes(name)[:65], LINUX, SIGNED_BY_HEADER)
        package.write(lead + signed + b"\0" * (-len(signed) % 8) + header)
        for data in _chunks(archive):
            package.write(data)


def _chunks(path):
    # type: (str) -> Iterator[bytes]
    with open(path, "rb") as stream:
        data = stream.read(CHUNK)
        while data:
            yield data
            data = stream.read(CHUNK)
