# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""All commands, variables and reason codes in the documentation exist, in both languages.

tests/e2e/test_docs.py runs the commands.
"""

import re
import shlex

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import STEP_KINDS, Trait
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import transient_errors
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Reason
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import errors as engine_errors
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import release_pairs
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import errors as kube_errors
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.known_variables import INTERNAL, KNOWN

from tests import REPO
from tests.support.ansible_playbook import run_playbook
from tests.tools import interface

DOCS = {language: REPO / "docs" / language for language in ("en", "zh")}
PAGES = sorted(path.name for path in DOCS["en"].glob("*.md"))
TEXTS = [REPO / "README.md", REPO / "README.zh.md", *sorted((REPO / "docs").glob("??/*.md"))]
BLOCK = re.compile(r"^```(\w+)[^\n]*\n(.*?)^```$", re.MULTILINE | re.DOTALL)
PLAYBOOKS = {f"kaiwudb.kubernetes.{path.stem}" for path in (REPO / "playbooks").glob("*.yml")}
# The API server's own reasons, beside the temporary ones that the code names.
SERVER_REASONS = {
    "AlreadyExists", "BadRequest", "Expired", "Gone", "Invalid", "NotFound", "ServerTimeout", "Unauthorized", "Unknown",
}  # fmt: skip
SEARCH_TERMS = {
    "en": (
        "air gap", "dedicated nodes", "disaster recovery", "export", "failover", "high availability", "incremental",
        "permissions", "prerequisites", "private registry", "quorum", "rollback", "rotation", "rpo", "rto", "security",
    ),
    "zh": ("灾难", "容灾", "高可用", "故障转移", "增量备份", "导出", "回滚", "轮换", "离线安装", "权限"),
}  # fmt: skip


def read(path):
    return path.read_text(encoding="utf-8")


def first_cells(language, page):
    """Return the first cell of each row in the tables of a page."""
    return re.findall(r"^\| ([^|]+) \|", read(DOCS[language] / page), re.MULTILINE)


def code(text, *languages):
    """Return the code blocks in these languages."""
    return [block for language, block in BLOCK.findall(text) if language in languages]


def commands(text):
    """Yield the words of each `ansible-playbook` command in a text."""
    for block in code(text, "bash", "console"):
        for line in block.replace("\\\n", " ").splitlines():
            if line.startswith("ansible-playbook "):
                yield shlex.split(line, comments=True)


# ---- two languages


def shape(text):
    """Return what a page and its translation must have in common: levels of headings, commands, and code in the first column of tables."""
    prose = BLOCK.sub("", text)
    return {
        "headings": re.findall(r"^#+", prose, re.MULTILINE),
        "code": [
            re.sub(r" *#.*", "", block) for block in code(text, "bash", "console", "yaml", "python", "java", "go")
        ],
        "rows": [" ".join(re.findall(r"`[^`]+`", cell)) for cell in re.findall(r"^\|([^|]+)\|", prose, re.MULTILINE)],
    }


@pytest.mark.parametrize("page", PAGES)
def test_page_has_the_same_headings_code_and_tables_in_both_languages(page):
    assert shape(read(DOCS["zh"] / page)) == shape(read(DOCS["en"] / page))


def test_every_page_exists_in_both_languages():
    assert sorted(path.name for path in DOCS["zh"].glob("*.md")) == PAGES


# ---- finding a page


def headings(path):
    return re.findall(r"^#+ (.+)", BLOCK.sub("", read(path)).lower(), re.MULTILINE)


@pytest.mark.parametrize("language", DOCS)
def test_terms_that_people_search_for_are_in_headings(language):
    text = "\n".join(heading for page in PAGES for heading in headings(DOCS[language] / page))
    assert [term for term in SEARCH_TERMS[language] if term not in text] == []


@pytest.mark.parametrize(("language", "readme"), [("en", "README.md"), ("zh", "README.zh.md")])
def test_readme_links_to_every_page(language, readme):
    assert set(re.findall(rf"docs/{language}/([\w-]+\.md)", read(REPO / readme))) == set(PAGES)


def test_links_from_code_roles_and_examples_lead_to_a_page_and_its_heading():
    paths = [path for top in ("plugins", "playbooks", "roles", "examples") for path in (REPO / top).rglob("*")]
    text = "\n".join(read(path) for path in paths if path.suffix in (".py", ".yml", ".md"))
    for page, anchor in set(re.findall(r"(docs/(?:en|zh)/[\w-]+\.md)#?([\w-]*)", text)):
        anchors = [re.sub(r"[^\w -]", "", heading).replace(" ", "-") for heading in headings(REPO / page)]
        assert anchor in ("", *anchors), page


# ---- commands and variables


@pytest.mark.exhaustive
def test_every_documented_command_is_valid(tmp_path):
    """Ansible parses the options of each command, and checks the syntax of all playbooks together."""
    from ansible.cli.playbook import PlaybookCLI

    named = set()
    for path in TEXTS:
        for words in commands(read(path)):
            cli = PlaybookCLI(words)
            cli.init_parser()
            books = cli.parser.parse_args(words[1:]).args
            ours = {book for book in books if book.startswith("kaiwudb.")}
            assert ours <= PLAYBOOKS, f"{path.name}: {' '.join(words)}"
            named |= ours
    assert len(named) > 10
    inventory = tmp_path / "inventory.yml"
    inventory.write_text(code(read(DOCS["en"] / "first-cluster.md"), "yaml")[0])
    done = run_playbook(tmp_path, f"--inventory={inventory}", "--syntax-check", *sorted(named))
    assert done.returncode == 0, done.stderr


def test_every_documented_variable_exists():
    patterns = ("playbooks/**/*.yml", "roles/**/*.yml", "examples/**/*.yml", "plugins/modules/*.py")
    sources = [path for pattern in (*patterns, "plugins/*/known_variables.py") for path in REPO.glob(pattern)]
    known = {name for path in sources for name in re.findall(r"kaiwudb_\w+", read(path))}
    known |= {path.stem for path in (REPO / "plugins/modules").glob("*.py")}
    for path in TEXTS:
        named = set(re.findall(r"\bkaiwudb_\w+", read(path)))
        assert named - known == set(), path.name


@pytest.mark.parametrize("language", DOCS)
def test_reference_lists_every_variable(language):
    listed = {cell.strip("`") for cell in first_cells(language, "variables.md")}
    assert KNOWN - INTERNAL - listed == set(), "add them to docs/variables.yml"


def test_pages_keep_secrets_in_one_file_that_ansible_and_awx_read():
    """Ansible ignores host_vars/NAME.yml beside a folder of that name, and AWX imports no encrypted file."""
    text = "\n".join(read(path) for path in TEXTS if path.name != "update.md")
    assert set(re.findall(r"host_vars/\w+([\w/-]*\.yml)", text)) == {"/secrets.yml"}
    assert not re.search(r"ansible-vault (create|encrypt)\b", text)


def test_images_in_commands_and_inventories_name_their_registry():
    """CRI-O refuses short names."""
    assert [path.name for path in TEXTS if re.search(r"kaiwudb_image[:=] ?kwdb/", read(path))] == []


@pytest.mark.parametrize("language", DOCS)
def test_playbooks_page_lists_every_playbook(language):
    assert {f"kaiwudb.kubernetes.{cell.strip('`')}" for cell in first_cells(language, "playbooks.md")} >= PLAYBOOKS


@pytest.mark.parametrize("language", DOCS)
def test_steps_page_lists_every_kind_of_step(language):
    cells = first_cells(language, "steps.md")
    marked = {word: bool(mark) for cell in cells for word, mark in re.findall(r"`(\w+)`( ●)?", cell)}
    assert marked == {name: Trait.DISRUPTIVE in kind.traits for name, kind in STEP_KINDS.items()}


# ---- reasons of failures


def list_reason_codes(language, page):
    """Return the codes in the first column of tables. Cells that also have other words describe symptoms."""
    cells = [cell for cell in first_cells(language, page) if re.fullmatch(r"(`\w+`(, |、)?)+", cell)]
    return set(re.findall(r"\w+", " ".join(cells)))


def find_client_reasons():
    """Return the reasons that errors of the Kubernetes client and of the database's command line become."""
    api = {value for name, value in vars(kube_errors).items() if name.isupper() and isinstance(value, str)}
    source = "\n".join(read(path) for path in (REPO / "plugins/module_utils").rglob("*.py"))
    engine = {*engine_errors._MESSAGES_BY_REASON, *re.findall(r'EngineError\(\s*"(\w+)"', source), "sql", "refused"}
    return {
        *(f"api_{reason.lower()}" for reason in api | SERVER_REASONS),
        *(f"engine_{reason}" for reason in engine),
        *transient_errors.TEMPORARY_API_REASONS,
        *transient_errors.BUSY_DATABASE_REASONS,
    }


@pytest.mark.parametrize("language", DOCS)
def test_exactly_the_existing_failure_reasons_are_documented(language):
    """A reason is in troubleshooting.md, or in gates.md if it is a gate."""
    known = interface.find_reasons(REPO)
    assert known == set(Reason)
    known |= find_client_reasons()
    gates = list_reason_codes(language, "gates.md")
    others = list_reason_codes(language, "troubleshooting.md")
    assert known - gates - others == others - known == set()


# ---- changelog


def test_collection_knows_exactly_what_the_table_of_releases_says():
    rows = re.findall(
        r"^\| ([\d.]+) \| ([\d.]+) \| time series \| (.+) \|$", read(DOCS["en"] / "upgrade.md"), re.MULTILINE
    )
    proven = set()
    for older, newer, cells in rows:
        pair = (release_pairs.parse_build(older), release_pairs.parse_build(newer))
        rolling, _offline, _rolling_back, offline_back, _by_snapshot = cells.split(" | ")
        for ability, cell in zip(release_pairs.Ability, (rolling, offline_back), strict=True):
            assert bool(release_pairs.describe_known_failures(ability, *pair)) is (cell == "no"), (pair, ability)
            proven |= {(*pair, ability)} if cell == "yes" else set()
    assert rows and proven == release_pairs.PROVEN


def test_changelog_lists_every_released_module():
    releases = yaml.safe_load(read(REPO / "changelogs/changelog.yaml"))["releases"]
    told = {module["name"] for release in releases.values() for module in release.get("modules", ())}
    added = {
        path.stem: re.findall(r"(?m)^version_added: (\S+)", read(path))[0]
        for path in (REPO / "plugins/modules").glob("*.py")
    }
    assert told == {name for name, version in added.items() if version in releases}  # its release adds a new one
