"""The cases that all three verifiers share. testdata/README.md describes them."""

import json
import re
import unittest
from datetime import datetime
from pathlib import Path

import four_eyes

DATA = Path(__file__).parent.parent / "testdata"


def read(name):
    return (DATA / name).read_text("utf-8")


def outcome(case):
    def saved(text):
        if "encoding" not in case:
            return text.encode()
        return ("\ufeff" + text.replace("\n", "\r\n")).encode(case["encoding"])

    text = read(case["file"])
    if "edit" in case:
        text, found = re.subn(case["edit"][0], lambda _: case["edit"][1], text, count=1)
        assert found, "the edit finds nothing"
    file = saved(text + " " * case.get("pad", 0))
    try:
        service = four_eyes.trust(saved("".join(map(read, case["trust"].split()))))
    except ValueError:
        return "failed"
    try:
        now = datetime.fromisoformat(case["at"])
        four_eyes.verify(service, file, case["system"], case["change"], now)
    except four_eyes.Refusal as refusal:
        return refusal.reason
    return "allowed"


class SharedCases(unittest.TestCase):
    def test_all(self):
        shared = json.loads(read("cases.json"))
        self.assertTrue(shared["cases"])
        for case in shared["cases"]:
            with self.subTest(case["name"]):
                self.assertEqual(outcome(shared["defaults"] | case), case["want"])


if __name__ == "__main__":
    unittest.main()
