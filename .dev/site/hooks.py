"""MkDocs' hooks, which make the site from the repository's Markdown as it is.

The site has the layout of the repository: README.md, and each file that links lead to from there.
A page is rendered by cmark-gfm, which is GitHub's parser, because MkDocs' own parser reads lists
and fences differently. A linked source file or folder gets a page that shows its contents.
tests/docs/links.sh has checked the links before.
"""

# cmarkgfm and Pygments have no types.
# mypy: disable-error-code="import"

import html
import logging
import mimetypes
import posixpath
import re
import warnings
from collections import Counter
from functools import cache
from pathlib import Path
from typing import Any

import cmarkgfm
import pygments
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page
from mkdocs.structure.toc import AnchorLink, TableOfContents
from pygments import formatters, lexers, util

REPOSITORY = Path(__file__).resolve().parents[2]
HOME = "README.md"
INDEX = "docs/README.md"

# These match cmark's output, in which text and code have no plain quotes or angle brackets.
RELATIVE_LINK = re.compile(r'\b(?P<attribute>href|src|srcset)="(?!\w+:)(?P<target>[^"#]+)')
HEADING = re.compile(r"<h(?P<level>[1-6])>(?P<title>.*?)</h\1>")
INDEX_ENTRY = re.compile(r'(?:<tr>\s*<td[^>]*>|<li>)<a href="(?P<target>[^"#]+)">(?P<name>.*?)</a>')
CODE_BLOCK = re.compile(r'<pre(?: lang="(?P<language>.*?)")?><code>(?P<code>[^<]*)</code></pre>')

Navigation = list[dict[str, "str | Navigation"]]


@cache
def render(path: str) -> str:
    text = (REPOSITORY / path).read_text(encoding="utf-8")
    allow_html = cmarkgfm.cmark.Options.CMARK_OPT_UNSAFE
    return str(cmarkgfm.github_flavored_markdown_to_html(text, allow_html))


def plain_text(markup: str) -> str:
    return html.unescape(re.sub("<[^>]*>", "", markup))


def resolve(page: str, target: str) -> str:
    """Returns the path in the repository to which this link on the page leads."""
    path = posixpath.normpath(posixpath.join(posixpath.dirname(page), target))
    return f"{path}/README.md" if (REPOSITORY / path / "README.md").exists() else path


def is_shown_by_browser(path: str) -> bool:
    kind = mimetypes.guess_type(path)[0] or ""
    return kind.startswith(("image/", "video/")) or kind == "text/html"


def page_name(path: str) -> str:
    """Returns MkDocs' name for the page of this path. MkDocs makes pages only of Markdown files."""
    return path if path.endswith(".md") else f"{path}.md"


@cache
def linked_paths() -> set[str]:
    found, unread = {HOME}, [HOME]
    while unread:
        page = unread.pop()
        new = {resolve(page, link["target"]) for link in RELATIVE_LINK.finditer(render(page))}
        unread += [path for path in new - found if path.endswith(".md")]
        found |= new
    return found


def navigation() -> Navigation:
    """Has a section for each heading of the index, with the links that begin its rows or items."""
    top: Navigation = [{"Overview": HOME}, {"Contents": INDEX}]
    sections = [top]
    for found in re.finditer(f"{HEADING.pattern}|{INDEX_ENTRY.pattern}", render(INDEX)):
        if found["target"]:
            page = page_name(resolve(INDEX, found["target"]))
            sections[-1].append({plain_text(found["name"]): page})
        elif found["level"] != "1":
            section: Navigation = []
            del sections[int(found["level"]) - 1 :]
            sections[-1].append({plain_text(found["title"]): section})
            sections.append(section)
    return top


def add_heading_ids(markup: str) -> tuple[str, TableOfContents]:
    """Gives the headings the ids that they have on GitHub."""
    repeats: Counter[str] = Counter()
    parents = [AnchorLink("", "", 0)]

    def with_id(heading: re.Match[str]) -> str:
        level, title = int(heading["level"]), plain_text(heading["title"])
        words = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
        name = f"{words}-{repeats[words]}" if repeats[words] else words
        repeats[words] += 1
        while parents[-1].level >= level:
            parents.pop()
        entry = AnchorLink(html.escape(title, quote=False), name, level)
        parents[-1].children.append(entry)
        parents.append(entry)
        link = f'<a class="headerlink" href="#{name}" title="Link to this section"></a>'
        return f'<h{level} id="{name}">{heading["title"]}{link}</h{level}>'

    return HEADING.sub(with_id, markup), TableOfContents(parents[0].children)


def point_links_at_pages(markup: str, page: File, files: Files) -> str:
    def rewritten(link: re.Match[str]) -> str:
        path = resolve(page.src_uri, link["target"])
        target = files.src_uris[path if is_shown_by_browser(path) else page_name(path)]
        return f'{link["attribute"]}="{target.url_relative_to(page)}'

    return RELATIVE_LINK.sub(rewritten, markup)


def highlight(code: str, find_lexer: Any, name: str) -> str:
    try:
        lexer = find_lexer(name)
    except util.ClassNotFound:
        lexer = lexers.get_lexer_by_name("text")
    formatter = formatters.get_formatter_by_name("html", wrapcode=True)
    return str(pygments.highlight(code, lexer, formatter))


def highlight_block(block: re.Match[str]) -> str:
    return highlight(html.unescape(block["code"]), lexers.get_lexer_by_name, block["language"])


def show_source(path: str) -> str:
    source = REPOSITORY / path
    if source.is_dir():
        names = "\n".join(sorted(entry.name for entry in source.iterdir()))
        body = "<p>This folder of anchor's sources holds:</p>"
        body += highlight(names, lexers.get_lexer_by_name, "text")
    else:
        body = f'<p><a href="{source.name}" download>Download this file</a></p>'
        body += highlight(source.read_text(encoding="utf-8"), lexers.get_lexer_for_filename, path)
    return f"<h1>{path}</h1>{body}"


def on_config(config: MkDocsConfig) -> None:
    config["nav"] = navigation()
    # MkDocs would list the pages that only links lead to, such as the decisions.
    logging.getLogger("mkdocs.structure.nav").setLevel(logging.WARNING)
    # A template of Debian 12's theme causes this warning.
    warnings.filterwarnings("ignore", "invalid escape sequence", DeprecationWarning)


def on_files(files: Files, config: MkDocsConfig) -> None:
    for path in sorted(linked_paths()):
        names = {path} if (REPOSITORY / path).is_file() else set()
        if not is_shown_by_browser(path):
            names.add(page_name(path))
        for name in names:
            files.append(File(name, str(REPOSITORY), config.site_dir, use_directory_urls=False))


def source_shown_by(page: Page) -> str | None:
    name = page.file.src_uri
    return None if name in linked_paths() else name.removesuffix(".md")


def on_page_read_source(page: Page, config: MkDocsConfig) -> str:
    """Leaves MkDocs' parser only the title, which it needs for a page outside the navigation."""
    heading = None if source_shown_by(page) else HEADING.search(render(page.file.src_uri))
    return f"# {plain_text(heading['title']) if heading else page.file.name}"


def on_page_content(title: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    if source_shown_by(page):
        page.toc = TableOfContents([])
        return title
    if page.parent is None:
        # Ranks the pages of the sections above the decisions. Debian 12's theme ignores this.
        page.meta["search"] = {"boost": 0.1}
    markup, page.toc = add_heading_ids(render(page.file.src_uri))
    return point_links_at_pages(markup, page.file, files)


def on_page_context(context: object, page: Page, config: MkDocsConfig, nav: object) -> None:
    """Runs after the page is indexed, so that the search sees no source files and no colours."""
    if source := source_shown_by(page):
        page.content = show_source(source)
    else:
        page.content = CODE_BLOCK.sub(highlight_block, page.content or "")
