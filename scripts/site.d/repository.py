"""Maps the repository's files to the site's. A Markdown file is a page; linked code and folders get generated pages."""

import os
import re
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

ROOT = Path(__file__).resolve().parents[2]
CONTENTS = ROOT / "docs/README.md"
JAVADOC = ROOT / "target/javadoc"
SOURCE_PAGES = "source/"


def resolve(origin, link):
    """Returns the path that a link in origin names, or None for a link to another site."""
    url = urlsplit(link)
    if url.scheme or url.netloc:
        return None
    if not url.path:
        return origin
    target = ((origin if origin.is_dir() else origin.parent) / unquote(url.path)).resolve()
    return target / "README.md" if (target / "README.md").is_file() else target


def site_name(path):
    """Returns the name under which MkDocs sees a path. It copies every file whose name does not end in .md."""
    name = path.relative_to(ROOT).as_posix()
    if path.suffix in (".md", ".svg") or (path.is_file() and b"\0" in path.read_bytes()):
        return name
    return f"{SOURCE_PAGES}{name}.md"


def markdown(path):
    title = f"# {path.name}\n\n`{path.relative_to(ROOT).as_posix()}`\n\n"
    if path.is_dir():
        return title + "".join(f"- [`{name}`]({quote(name)})\n" for name in sorted(_files(path)))
    text = path.read_text(encoding="utf-8")
    if path.suffix == ".md":
        return text
    fence = "```" + max(re.findall("`*", text))
    language = "sh" if text.startswith("#!") else path.suffix[1:] or path.name
    return f"{title}{fence}{language}\n{text.rstrip()}\n{fence}\n"


def _files(folder):
    for parent, folders, names in os.walk(folder):
        folders[:] = [name for name in folders if name != "target" and not name.startswith(".")]
        yield from (Path(parent, name).relative_to(folder).as_posix() for name in names if not name.startswith("."))
