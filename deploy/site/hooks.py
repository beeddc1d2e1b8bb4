"""MkDocs hooks that build the site from Markdown which is written for GitHub.

Files outside docs/ that a page links to become pages under project/.
"""
import logging
import posixpath
import re
from pathlib import Path

from mkdocs.structure.files import File

log = logging.getLogger("mkdocs.hooks")

ROOT = Path(__file__).resolve().parents[2]
OUTSIDE = "project/"
# An index page lists the pages of these folders, so the navigation does not.
INDEXED = ("reference/components/", "decisions/", "formats/", OUTSIDE)
# These pages are for contributors, and would crowd the guides out of the search results.
UNSEARCHED = ("decisions/0",)

LINK = re.compile(r"(?<=\]\()(?!\w+:)[^)#\s]+")
FENCE = re.compile(r"(^ *```.*?^ *```$)", re.MULTILINE | re.DOTALL)
ITEM = re.compile(r"( *)([-*]|\d+\.) +")
PROBLEM = re.compile(r"^\| (`[\w.]+`) \| (.+?) \| (.+?) \| (.*) \|$", re.MULTILINE)


def get_uri(path: str) -> str:
    """Returns the page of a path in the repository."""
    if path.startswith("docs/"):
        return path.removeprefix("docs/")
    return OUTSIDE + path + ("" if path.endswith(".md") else ".md")


def get_path(file: File) -> str:
    return Path(file.abs_src_path).resolve().relative_to(ROOT).as_posix()


def resolve(path: str, link: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(path), link))


def on_config(config):
    # GitHub's anchors, which the links in the pages use.
    config.mdx_configs["toc"]["slugify"] = lambda text, _: re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")


def on_files(files, config):
    unread = [get_path(file) for file in files.documentation_pages()]
    for path in unread:
        for link in LINK.findall(FENCE.sub("", (ROOT / path).read_text(encoding="utf-8"))):
            target = resolve(path, link)
            if target.startswith("docs/") or get_uri(target) in files or not (ROOT / target).is_file():
                continue
            file = File(get_uri(target), config.docs_dir, config.site_dir, config.use_directory_urls)
            file.abs_src_path = str(ROOT / target)
            files.append(file)
            if target.endswith(".md"):
                unread.append(target)


def on_nav(nav, config, files):
    listed = {page.file.src_uri for page in nav.pages}
    for file in files.documentation_pages():
        if file.src_uri not in listed and not file.src_uri.startswith(INDEXED):
            log.warning("docs/%s is missing from nav in mkdocs.yml", file.src_uri)


def on_page_read_source(page, config):
    path = get_path(page.file)
    if path.endswith(".md"):
        return None
    return f"# {path}\n\n```{Path(path).suffix[1:]}\n{(ROOT / path).read_text(encoding='utf-8')}```\n"


def on_page_markdown(markdown, page, config, files):
    path = get_path(page.file)
    folder = posixpath.dirname(page.file.src_uri) or "."
    parts = FENCE.split(markdown)
    for index in range(0, len(parts), 2):
        text = LINK.sub(lambda link: posixpath.relpath(get_uri(resolve(path, link[0])), folder), parts[index])
        parts[index] = split_problems(text) if page.file.src_uri == "reference/problems.md" else text
    return indent_lists("".join(parts))


def on_page_content(html, page, config, files):
    # In a table, GitHub also reads \| inside of code as a bar.
    return re.sub(r"<td[ >].*?</td>", lambda cell: cell[0].replace("\\|", "|"), html)


def on_page_context(context, page, config, nav):
    entries = config.plugins["search"].search_index._entries
    if page.file.src_uri.startswith(UNSEARCHED):
        entries[:] = [entry for entry in entries if not entry["location"].startswith(page.url)]
    elif keywords := config.extra["keywords"].get(page.file.src_uri):
        next(entry for entry in entries if entry["location"] == page.url)["tags"] = keywords


def split_problems(markdown: str) -> str:
    """Gives each problem code a heading, so that the search leads straight to it."""
    markdown = re.sub(r"^\| code \|.*\n\|[-|]+\n", "", markdown, flags=re.MULTILINE)
    return PROBLEM.sub(r"### \1\n\n\3\n\n- Level: \2\n- Remedy: \4\n", markdown).replace("\\|", "|")


def indent_lists(markdown: str) -> str:
    """Python-Markdown needs a blank line before a list, and four spaces for each level of it."""
    lines, columns, is_code, follows_blank, has_blocks = [], [], False, True, False
    for line in markdown.split("\n"):
        text = line.lstrip(" ")
        indent = len(line) - len(text)
        item = None if is_code else ITEM.match(line)
        was_in_list = bool(columns)
        if text and not is_code and (item or follows_blank or text.startswith("```")):
            columns = [column for column in columns if column <= indent]
        if item and not follows_blank and (has_blocks or not was_in_list):
            lines.append("")
        has_blocks = not item and (has_blocks or not text or text.startswith("```"))
        inner = max(0, indent - columns[-1]) if columns else indent
        lines.append(" " * (4 * len(columns) + inner) + text if text else line)
        if item:
            columns.append(item.end())
        is_code ^= text.startswith("```")
        follows_blank = not text
    return "\n".join(lines)
