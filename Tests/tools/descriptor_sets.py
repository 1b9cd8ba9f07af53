"""Finds protobuf descriptors in programs and packages, and reduces them to what encoding a message needs."""

import ast
import re
import subprocess
import tempfile
import zipfile
from collections.abc import Iterable, Iterator
from pathlib import Path

from google.protobuf.descriptor_pb2 import (
    DescriptorProto,
    FileDescriptorProto,
    FileDescriptorSet,
)

Files = dict[str, FileDescriptorProto]

# A serialized FileDescriptorProto begins with its name (field 1), which its package (field 2) follows.
FILE_START = re.compile(rb"\n(?:[\x01-\x7f]|[\x80-\xff]\x01)[\w/.-]+\.proto\x12")
SYNTAX_FIELD = 12
VARINT = 0
LENGTH_DELIMITED = 2


def varint(data: bytes, place: int) -> tuple[int, int]:
    """The number at a place, and the place after it."""
    value = 0
    shift = 0
    while True:
        byte = data[place]
        place += 1
        value |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            return value, place


def in_program(program: Path) -> Iterator[FileDescriptorProto]:
    """The descriptors that protoc compiled into a program.

    Their lengths are not stored beside them. protoc writes fields in ascending order, so a descriptor ends after its syntax, or
    at the first byte that is not the tag of a later field.
    """
    data = program.read_bytes()
    for match in FILE_START.finditer(data):
        end = match.start()
        last = 1
        while last < SYNTAX_FIELD:
            number, wire_type = divmod(data[end], 8)
            if not last <= number <= SYNTAX_FIELD or wire_type not in (VARINT, LENGTH_DELIMITED):
                break
            last = number
            value, end = varint(data, end + 1)
            if wire_type == LENGTH_DELIMITED:
                end += value
        yield FileDescriptorProto.FromString(data[match.start() : end])


def in_wheel(wheel: Path) -> Iterator[FileDescriptorProto]:
    """The descriptors in the generated modules of a Python package, which is neither installed nor run."""
    with zipfile.ZipFile(wheel) as archive:
        for name in archive.namelist():
            if name.endswith("_pb2.py") and (match := re.search(r"AddSerializedFile\((b'.*')\)", archive.read(name).decode())):
                yield FileDescriptorProto.FromString(ast.literal_eval(match[1]))


def in_go_package(package: Path) -> Iterator[FileDescriptorProto]:
    """The descriptors in the generated Go files of a Debian package."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["dpkg-deb", "--extract", package, folder], check=True)
        for source in sorted(Path(folder).rglob("*.pb.go")):
            if match := re.search(r"_rawDesc = \[\]byte\{([^}]*)\}", source.read_text()):
                yield FileDescriptorProto.FromString(bytes.fromhex(re.sub(r"0x|,", "", match[1])))


def messages(file: FileDescriptorProto) -> Iterator[tuple[str, DescriptorProto]]:
    """The messages of a file with their full names, nested ones included."""

    def within(scope: str, found: Iterable[DescriptorProto]) -> Iterator[tuple[str, DescriptorProto]]:
        for message in found:
            name = f"{scope}.{message.name}"
            yield name, message
            yield from within(name, message.nested_type)

    return within(file.package, file.message_type)


def type_names(file: FileDescriptorProto) -> Iterator[str]:
    """The full names of the messages and enums that a file declares."""
    yield from (f"{file.package}.{enum.name}" for enum in file.enum_type)
    for name, message in messages(file):
        yield name
        yield from (f"{name}.{enum.name}" for enum in message.enum_type)


def stripped(original: FileDescriptorProto) -> FileDescriptorProto:
    """A file without imports, services, extensions, reservations and the options that do not affect the encoding."""
    file = FileDescriptorProto(
        name=original.name,
        package=original.package,
        syntax=original.syntax,
        message_type=original.message_type,
        enum_type=original.enum_type,
    )
    enums = list(file.enum_type)
    for _, message in messages(file):
        is_entry = message.options.map_entry
        message.ClearField("options")
        if is_entry:
            message.options.map_entry = True
        del message.extension[:]
        del message.reserved_name[:]
        del message.reserved_range[:]
        enums += message.enum_type
        for group in message.oneof_decl:
            group.ClearField("options")
        for field in message.field:
            if field.json_name == re.sub(r"_+(.?)", lambda match: match[1].upper(), field.name):
                field.ClearField("json_name")
            is_unpacked = field.options.HasField("packed") and not field.options.packed
            field.ClearField("options")
            if is_unpacked:
                field.options.packed = False
    for enum in enums:
        has_aliases = enum.options.allow_alias
        enum.ClearField("options")
        if has_aliases:
            enum.options.allow_alias = True
        del enum.reserved_name[:]
        del enum.reserved_range[:]
        for value in enum.value:
            value.ClearField("options")
    return file


def select(found: Iterable[FileDescriptorProto], roots: re.Pattern[str], known: Files) -> Files:
    """The files whose names match `roots` and those whose types they use, each after its imports, except for `known` ones."""
    copies: dict[str, list[FileDescriptorProto]] = {}
    for file in found:
        if file.name not in known:
            copies.setdefault(file.name, []).append(stripped(file))
    owners = {name: file.name for file, *_ in copies.values() for name in type_names(file)}
    owners |= {name: file.name for file in known.values() for name in type_names(file)}
    selected: Files = {}

    def add(name: str) -> None:
        if name in selected or name in known:
            return
        file, *others = copies[name]
        if any(other != file for other in others):
            raise ValueError(f"{name} was found in different versions")
        used = {field.type_name[1:] for _, message in messages(file) for field in message.field if field.type_name}
        file.dependency.extend(sorted({owners[type_name] for type_name in used} - {name}))
        for dependency in file.dependency:
            add(dependency)
        selected[name] = file

    for name in sorted(filter(roots.match, copies)):
        add(name)
    return selected


def serialized(files: Files) -> bytes:
    return FileDescriptorSet(file=files.values()).SerializeToString(deterministic=True)


def parsed(data: bytes) -> Files:
    return {file.name: file for file in FileDescriptorSet.FromString(data).file}
