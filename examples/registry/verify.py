#!/usr/bin/env python3
"""Verifies proofs of the register, without a network. Needs: pip install pyscitt

TRUST is a directory with the service's keys, as for `scitt validate`.
Exit code 0: proven. 1: not proven. 2: wrong usage.
"""

import argparse
import base64
import json
import sys
from hashlib import sha256
from pathlib import Path
from typing import Any

import cbor2
from ccf.receipt import verify_cose
from pyscitt.verify import StaticTrustStore  # type: ignore[import-not-found]


class NotProven(Exception):
    pass


def need(condition: object, reason: str) -> None:
    if not condition:
        raise NotProven(reason)


def count(value: Any) -> int:
    need(type(value) is int and 0 <= value < 2**63, f"{value!r} is not a size or an index")
    return int(value)


def digest(text: str) -> bytes:
    value = bytes.fromhex(text)
    need(len(value) == 32, f"{text!r} is not a SHA-256 hash")
    return value


def read_json(path: Path, *members: str) -> list[Any]:
    value = json.loads(path.read_bytes())  # also with a byte order mark, or as UTF-16
    need("error" not in value, f"{path} is an error of the service: {value.get('error')}")
    for member in members:
        need(member in value, f"{path} has no {member!r}: is it the right file?")
    return [value[member] for member in members]


def checkpoint(path: Path, trust: StaticTrustStore) -> tuple[int, bytes]:
    """Returns the size and the root of a checkpoint that the service has signed."""
    size, root, receipt = read_json(path, "size", "root", "receipt")
    size, root, receipt = count(size), digest(root), base64.b64decode(receipt)
    claim = sha256(f"registry checkpoint v1\n{size}\n{root.hex()}\n".encode()).digest()
    try:
        verify_cose(receipt, trust.get_key(receipt), claim)
    except Exception as error:
        raise NotProven(f"no trusted key has signed {path}: {error}") from error
    return size, root


def node(left: bytes, right: bytes) -> bytes:
    return sha256(b"\x01" + left + right).digest()


def climb(position: int, last: int, start: bytes, path: list[bytes]) -> tuple[bytes, bytes]:
    """Follows a path upwards, as in RFC 9162, sections 2.1.3.2 and 2.1.4.2.

    Returns the root of the leaves up to the starting node, and the root of all leaves.
    """
    prefix = whole = start
    for sibling in path:
        need(last > 0, "the proof is too long")
        if position % 2 == 1 or position == last:
            prefix, whole = node(sibling, prefix), node(sibling, whole)
            while position % 2 == 0 and position > 0:
                position, last = position // 2, last // 2
        else:
            whole = node(whole, sibling)
        position, last = position // 2, last // 2
    need(last == 0, "the proof is too short")
    return prefix, whole


def check_inclusion(entry: bytes, index: int, size: int, root: bytes, path: list[bytes]) -> None:
    need(index < size, f"a register of size {size} has no entry {index}")
    _, found = climb(index, size - 1, sha256(b"\x00" + entry).digest(), path)
    need(found == root, f"the proof does not lead from this statement, as entry {index}, to the checkpoint")


def check_consistency(old_size: int, old_root: bytes, size: int, root: bytes, path: list[bytes]) -> None:
    need(old_size <= size, f"the register has shrunk from {old_size} to {size} entries, or the files are swapped")
    if old_size == 0:
        found = (sha256().digest(), root)
        need(not path, "the proof is too long")
    else:
        position, last = old_size - 1, size - 1
        if old_size == size:
            position = last = 0
        while position % 2 == 1:
            position, last = position // 2, last // 2
        if position == 0:  # the old tree is a node of the new one, so the proof leaves it out
            path = [old_root, *path]
        need(path, "the proof is too short")
        found = climb(position, last, path[0], path[1:])
    need(found == (old_root, root), "entries of the older checkpoint have changed, or the proof is wrong")


def inclusion(args: argparse.Namespace, trust: StaticTrustStore) -> str:
    size, root = checkpoint(args.checkpoint, trust)
    index, proof_size, path = read_json(args.proof, "index", "size", "path")
    need(proof_size == size, f"the proof is for size {proof_size}, the checkpoint has size {size}")
    # The register keeps a statement without its unprotected header, which has the receipt.
    message = cbor2.loads(args.statement.read_bytes())
    need(getattr(message, "tag", None) == 18, f"{args.statement} is not a COSE_Sign1 message")
    header, _, payload, signature = message.value
    entry = cbor2.dumps(cbor2.CBORTag(18, [header, {}, payload, signature]))
    check_inclusion(entry, count(index), size, root, [digest(h) for h in path])
    return f"{args.statement} is entry {index} in the register of size {size}"


def consistency(args: argparse.Namespace, trust: StaticTrustStore) -> str:
    older, newer = checkpoint(args.older, trust), checkpoint(args.newer, trust)
    start, end, path = read_json(args.proof, "from", "to", "path")
    need((start, end) == (older[0], newer[0]), f"the proof is from {start} to {end}, not from {older[0]} to {newer[0]}")
    check_consistency(*older, *newer, [digest(h) for h in path])
    return f"the register of size {older[0]} is a prefix of the register of size {newer[0]}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    commands = parser.add_subparsers(required=True)
    for run, about, files in (
        (inclusion, "a statement is in a checkpoint", ("statement", "checkpoint", "proof")),
        (consistency, "a checkpoint is a prefix of another", ("older", "newer", "proof")),
    ):
        command = commands.add_parser(run.__name__, help=about)
        command.add_argument("--trust", type=Path, required=True)
        for name in files:
            command.add_argument(name, type=Path)
        command.set_defaults(run=run)
    args = parser.parse_args()
    try:
        trust = StaticTrustStore.load(args.trust)
        need(trust.trust_store_keys, f"{args.trust} has no keys: save /.well-known/scitt-keys there as keys.cbor")
        print("Proven:", args.run(args, trust))
    except NotProven as reason:
        sys.exit(f"NOT proven: {reason}")
    except (OSError, ValueError, TypeError, AttributeError, cbor2.CBORError) as error:
        sys.exit(f"NOT proven: a file cannot be read: {error}")


if __name__ == "__main__":
    main()
