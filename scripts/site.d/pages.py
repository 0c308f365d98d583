"""MkDocs hooks that collect the pages, derive the navigation and check the links. A warning fails the build."""

import logging
import re
import subprocess
from collections import Counter
from functools import cache
from urllib.parse import unquote, urlsplit

from markdown.extensions.toc import nest_toc_tokens
from mkdocs.structure.files import File, Files
from mkdocs.structure.nav import Link
from mkdocs.structure.toc import get_toc
from mkdocs.utils import get_relative_url

from document import Document
from repository import CONTENTS, JAVADOC, ROOT, markdown, resolve, site_name

log = logging.getLogger("mkdocs.plugins.pages")
site_files = {}  # by path in the repository
paths = {}  # by name in the site

# Source pages are left out of the navigation on purpose, so the notice that lists them is noise.
logging.getLogger("mkdocs.structure.nav").setLevel(logging.WARNING)


def on_files(files, config):
    """Replaces the files of docs_dir with everything that the README and the manual lead to."""
    theme = [file for file in files if not file.abs_src_path.startswith(config["docs_dir"])]
    pending = [ROOT / "README.md", ROOT / "CHANGELOG.md", *CONTENTS.parent.rglob("*.md")]
    while pending:
        path = pending.pop()
        if path and path not in site_files and path.exists() and path.is_relative_to(ROOT):
            file = site_files[path] = File(site_name(path), str(ROOT), config["site_dir"], False)
            paths[file.src_uri] = path
            if file.is_documentation_page():
                pending += [resolve(path, link) for link in _document(path).links]
    config["nav"] = _navigation()
    return Files([*theme, *(site_files[path] for path in sorted(site_files))])


def on_nav(nav, config, files):
    nav.items.append(Link("Javadoc", "javadoc/index.html"))
    return nav


def on_page_read_source(page, config):
    """Gives MkDocs only the title, because on_page_content renders the page."""
    headings = _document(paths[page.file.src_uri]).headings
    return f"# {headings[0]['name']}" if headings else ""


def on_page_content(html, page, config, files):
    path = paths[page.file.src_uri]
    page.toc = get_toc(nest_toc_tokens([dict(heading) for heading in _document(path).headings]))
    types = {
        name: get_relative_url(url, page.url)
        for name, url in _exported_types().items()
        # Outside the list of types, a single word such as Command often names something else.
        if path == CONTENTS or (path.suffix == ".md" and re.search("[a-z][A-Z]", name))
    }
    return _document(path).html(lambda link: _site_link(path, link), types)


@cache
def _document(path):
    return Document(markdown(path))


@cache
def _exported_types():
    """Returns the Javadoc page of each type whose simple name is unique in the published modules."""
    modules = subprocess.check_output([ROOT / "scripts/modules"], text=True).split()
    declared = Counter(path.stem for module in modules for path in ROOT.glob(f"{module}/src/main/java/**/*.java"))
    pages = JAVADOC.glob("dev/**/[A-Z]*.html")
    return {path.stem: path.relative_to(JAVADOC.parent).as_posix() for path in pages if declared[path.stem] == 1}


def _site_link(origin, link):
    target, anchor = resolve(origin, link), unquote(urlsplit(link).fragment)
    if target is None:
        return link
    file = site_files.get(target)
    if not file or (anchor and file.is_documentation_page() and not _document(target).has_anchor(anchor)):
        log.warning("%s links to %s, which does not exist", origin.relative_to(ROOT), link)
        return link
    url = "" if target == origin else file.url_relative_to(site_files[origin])
    return f"{url}#{anchor}" if anchor else url


def _navigation():
    """Follows the table "All pages" of the manual. Pages outside the manual come after it."""
    sections = {"Overview": [{"Introduction": "README.md"}, {"The manual": site_name(CONTENTS)}]}
    unlisted = {path for path in site_files if path.suffix == ".md"} - {ROOT / "README.md", CONTENTS}
    table = markdown(CONTENTS).partition("\n## All pages\n")[2].partition("\n## ")[0]
    section = "Overview"
    for name, title, link in re.findall(r"(?m)^\|([^|\n]*)\| *\[(.+?)]\((.+?)\)", table):
        section = name.strip() or section
        path = resolve(CONTENTS, link)
        if path in unlisted:
            unlisted.remove(path)
            sections.setdefault(section, []).append({title.replace("`", ""): site_name(path)})
    for path in sorted(unlisted):
        if path.is_relative_to(CONTENTS.parent):
            log.warning('%s is missing from "All pages" in docs/README.md', path.relative_to(ROOT))
    examples = {path for path in unlisted if path.is_relative_to(ROOT / "examples")}
    sections.setdefault("Examples", []).extend(map(site_name, sorted(examples)))
    sections.setdefault("Project", []).extend(map(site_name, sorted(unlisted - examples)))
    return [{name: pages} for name, pages in sections.items()]
