"""Seeded log lines, and the few wire formats that the listeners need."""
import json
import random
import struct

WORDS = "order shipped customer payment retry cache miss timeout upstream session token queue worker done".split()
LEVELS = ["info"] * 7 + ["warn", "error", "debug"]

LOKI_WRITE = 'loki.write "out" {\n endpoint { url = "http://ENDPOINT/loki/api/v1/push" }\n}\n'
REMOTE_WRITE = 'prometheus.remote_write "out" {\n endpoint { url = "http://ENDPOINT/api/v1/write" }\n}\n'
JSON = {"Content-Type": "application/json"}
PROTOBUF = {"Content-Type": "application/x-protobuf"}


def create_text(chance: random.Random, words: int = 8) -> str:
    return " ".join(chance.choices(WORDS, k=words))


def create_fields(chance: random.Random, words: int = 8) -> dict[str, str]:
    return {
        "level": chance.choice(LEVELS), "msg": create_text(chance, words), "user": f"u{chance.randrange(10**6)}",
        "ip": f"10.{chance.randrange(256)}.{chance.randrange(256)}.7", "took": f"{chance.random():.4f}",
        "path": f"/orders/{chance.randrange(10**9)}", "trace_id": f"{chance.getrandbits(128):032x}",
    }


def create_json(chance: random.Random, words: int = 8) -> str:
    return json.dumps(create_fields(chance, words))


def create_logfmt(chance: random.Random, words: int = 8) -> str:
    fields = create_fields(chance, words)
    return " ".join(f'{name}="{value}"' if " " in value else f"{name}={value}" for name, value in fields.items())


def encode_varint(number: int) -> bytes:
    encoded = bytearray()
    while number > 127:
        encoded.append(number & 127 | 128)
        number >>= 7
    return bytes(encoded + bytes([number]))


def encode_bytes(field: int, *parts: bytes | str) -> bytes:
    content = b"".join(part.encode() if isinstance(part, str) else part for part in parts)
    return encode_varint(field << 3 | 2) + encode_varint(len(content)) + content


def encode_number(field: int, number: int) -> bytes:
    return encode_varint(field << 3) + encode_varint(number)


def encode_fixed(field: int, number: int | float) -> bytes:
    return encode_varint(field << 3 | 1) + struct.pack("<d" if isinstance(number, float) else "<Q", number)


def wrap_snappy(content: bytes) -> bytes:
    """Returns a Snappy block that consists of one literal."""
    return encode_varint(len(content)) + bytes([63 << 2]) + struct.pack("<I", len(content) - 1) + content
