"""The rows, their verdicts, and the page docs/ccf/conformance.md.

The page is also the store of the results. A run replaces those of its own rows, and drops all that
are of another product or of other suites.
"""

import collections
import datetime
import fcntl
import functools
import pathlib
import re
import tomllib
from collections.abc import Sequence
from typing import Any, NamedTuple

HERE = pathlib.Path(__file__).resolve().parent
PASSED, FAILED, INTENDED, INAPPLICABLE, NOT_RUN = "passed", "FAILED", "failed by design", "cannot run", "not run"
VERDICTS = (PASSED, INTENDED, FAILED, INAPPLICABLE, NOT_RUN)
SECTIONS = {"CCF 7": r"\d+", "CCF 6": r"c\d+", "Parts of sub-runs": r"[mo]\d+|\d+s"}
HEAD = """# Conformance

These are the results of CCF's own end-to-end suites on Synod's nodes. `e2e/ccf/run` writes this page, and
`e2e/ccf/run ROW` repeats one row. [Its manual](../../e2e/ccf/README.md) names the versions of the suites, and what they need.

Each row is a *sub-run*: a group of tests that one of the suites' scripts runs by name.
"Failed by design" means that it failed at the place where it contradicts an [intended
difference](differences.md). Any other failure is "FAILED".
"""
BUILD = """**All results are of one build: that of commit `{commit}`, of {date}.** They also hold for later commits that leave the nodes' code as it is.
<!-- product {product} -->
"""
SETTINGS = "Nodes have the configuration that the suites write. Some tests contradict one of Synod's defaults, so their rows add a setting.\n\n"
PEER = "- The suites of CCF {release} are those of {version} at commit `{commit}`, of {date}: {age} older than this build.\n"


class Build(NamedTuple):
    product: str  # what `tools/product nodes` prints: it stays the same through commits that do not change the nodes' code
    commit: str
    date: str


class Peer(NamedTuple):
    """A checkout of CCF."""

    version: str
    commit: str
    date: str


class Result(NamedTuple):
    verdict: str
    reason: str


class Row(NamedTuple):
    """A line of rows.txt."""

    number: str
    name: str
    needs: str
    script: str
    part: str
    arguments: str

    @property
    def release(self) -> int:
        """The major version of CCF whose suite it is."""
        return 6 if self.number.startswith("c") else 7


def rows() -> list[Row]:
    lines = [line for line in (HERE / "rows.txt").read_text().splitlines() if line and line[0] != "#"]
    return [Row(*("" if word == "-" else word for word in line.split(None, 5))) for line in lines]


@functools.cache
def remarks() -> dict[str, dict[str, Any]]:
    return tomllib.loads((HERE / "remarks.toml").read_text(encoding="utf-8"))


def remark(row: Row) -> dict[str, Any]:
    return remarks().get(row.number, {})


def settings() -> dict[str, dict[str, Any]]:
    """What some rows add to the nodes' configuration, by the names that stage.sh knows."""
    return remarks()["settings"]


def inapplicable(row: Row) -> str | None:
    """Why no machine can run the row on Synod, or None."""
    return remark(row)["text"] if remark(row).get("never") else None


def difference(subject: str) -> str:
    """A link to the item of differences.md that has this subject."""
    anchor = ""
    for line in (HERE.parents[1] / "docs/ccf/differences.md").read_text(encoding="utf-8").splitlines():
        if line.startswith("## "):
            anchor = re.sub(r"[^\w -]", "", line[3:].lower()).replace(" ", "-")
        elif line.startswith(f"- **{subject}.**"):
            return f"[{subject}](differences.md#{anchor})"
    raise SystemExit(f"remarks.toml names {subject!r}, but no item of differences.md has this subject")


def explain(row: Row) -> str:
    links = ", ".join(map(difference, remark(row).get("differences", [])))
    return str(remark(row).get("text", "")) + (f" See {links}." if links else "")


def judge(row: Row, passed: bool, log: str) -> Result:
    """The result of a row, from the exit status and the output of its script."""
    if passed and not log.strip() and not remark(row).get("silent"):  # -R has matched nothing
        return Result(FAILED, "the script has no such sub-run")
    if passed:
        return Result(PASSED, "")
    if "fails" in remark(row) and re.search(remark(row)["fails"], log):
        return Result(INTENDED, "")
    errors = list(re.finditer(r"^[\w.]*(Error|Exception|Refused|NotFound|NotMet|NotCreated|NotAccepted)\w*(:.*|$)", log, re.MULTILINE))
    # Earlier errors can be expected ones. The summary of threads has no details.
    error = next((e for e in reversed(errors) if not e[0].startswith("RuntimeError: [")), None)
    if not error:
        return Result(FAILED, "the script ended with an error")
    functions = re.findall(r", in ((?:test|run)\w*)$", log[: error.start()], re.MULTILINE)
    text = re.sub("[|`]", "", error[0].replace(f"{HERE.parents[1]}/", ""))[:120]
    return Result(FAILED, f"`{text}`" + (f" in `{functions[-1]}`" if functions else ""))


def parse(page: str) -> dict[str, Result]:
    """The results on a page that render has written, by the numbers of their rows."""
    results = {}
    for line in page.splitlines():
        cells = [cell.strip() for cell in line.split("|")[1:-1]]
        if len(cells) == 4 and cells[2] in VERDICTS:
            results[cells[0]] = Result(*cells[2:])
        elif passed := re.fullmatch(rf"- (?:{'|'.join(SECTIONS)}): (.*)", line):
            results |= {number: Result(PASSED, "") for number in re.findall(r"(\w+) `\w+`", passed[1])}
    return results


def parse_build(page: str) -> Build | None:
    """The build that the results on a page are of, or None."""
    found = re.search(r"commit `(\w+)`, of ([\d-]+)\.\*\*.*\n<!-- product (\w+) -->", page)
    return Build(product=found[3], commit=found[1], date=found[2]) if found else None


def parse_peers(page: str) -> dict[int, Peer]:
    """The checkouts of CCF that a page names, by their major versions."""
    found = re.findall(r"^- The suites of CCF (\d) are those of (\S+) at commit `(\w+)`, of ([\d-]+):", page, re.MULTILINE)
    return {int(release): Peer(*peer) for release, *peer in found}


def origin(build: Build, peers: dict[int, Peer]) -> str:
    """The paragraphs that say what has run."""
    text = BUILD.format(**build._asdict()) + "\n"
    for release, peer in sorted(peers.items(), reverse=True):
        days = (datetime.date.fromisoformat(build.date) - datetime.date.fromisoformat(peer.date)).days
        age = f"{days * 12 // 365} months" if days > 60 else f"{days} days"
        text += PEER.format(release=release, age=age, **peer._asdict())
    return text


def shown(row: Row, result: Result | None) -> Result:
    """The result with the present text of remarks.toml."""
    if inapplicable(row):
        return Result(INAPPLICABLE, explain(row))
    if not result or result.verdict == NOT_RUN:
        return Result(NOT_RUN, f"Needs `{row.needs}`" if row.needs else "")
    if result.verdict == (INTENDED if "fails" in remark(row) else PASSED):
        return result._replace(reason=explain(row))
    return result


def table(head: Sequence[str], lines: Sequence[Sequence[object]]) -> str:
    text = ["| " + " | ".join(map(str, cells)) + " |\n" for cells in (head, *lines)]
    return "".join([text[0], "|---" * len(head) + "|\n", *text[1:]])


def listing(groups: dict[str, list[Row]]) -> str:
    """A list with one item for each group of rows."""
    names = {label: ", ".join(f"{row.number} `{row.name}`" for row in group) for label, group in groups.items()}
    return "".join(f"- {label}: {text}\n" for label, text in names.items())


def render(results: dict[str, Result], build: Build, peers: dict[int, Peer]) -> str:
    totals, exceptions = [], []
    passed, not_run = collections.defaultdict(list), collections.defaultdict(list)
    for title, pattern in SECTIONS.items():
        section = [(row, shown(row, results.get(row.number))) for row in rows() if re.fullmatch(pattern, row.number)]
        counts = collections.Counter(result.verdict for _, result in section)
        totals.append((title, len(section), *(counts[verdict] for verdict in VERDICTS)))
        for row, result in section:
            if result.verdict == NOT_RUN:
                not_run[result.reason or "Needs nothing else"].append(row)
            elif result.verdict == PASSED and not result.reason:
                passed[title].append(row)
            else:
                exceptions.append((row.number, f"`{row.name}`", *result))
    changes = [(setting["text"], ", ".join(setting["rows"])) for setting in settings().values()]
    parts = {
        "Settings": SETTINGS + table(("Setting, and what the tests expect", "Rows"), changes),
        "Exceptions": table(("Row", "Sub-run", "Result", "Reason"), exceptions),
        "Passed": listing(passed),
        "Not run": listing(not_run),
    }
    sections = [f"## {title}\n\n{text}" for title, text in parts.items() if text]
    return "\n".join([HEAD, origin(build, peers), table(("Suites", "rows", *VERDICTS), totals), *sections])


def record(path: pathlib.Path, results: dict[str, Result], build: Build, peers: dict[int, Peer]) -> None:
    """Adds results, by the numbers of their rows, to the page. Several runs may do so at once."""
    with open(path, "a+", encoding="utf-8") as page:
        fcntl.flock(page, fcntl.LOCK_EX)
        page.seek(0)
        old = page.read()
        old_build, old_peers, kept = parse_build(old), parse_peers(old), {}
        if old_build and old_build.product == build.product:
            build, peers = old_build, old_peers | peers
            same = {row.number for row in rows() if old_peers.get(row.release) == peers.get(row.release)}
            kept = {number: result for number, result in parse(old).items() if number in same}
        text = render(kept | results, build, peers)
        page.truncate(0)
        page.write(text)
