"""A MkDocs hook that adds what the site needs to work from a folder: the Javadoc, Mermaid and the search."""

import json
import os
import shutil
from pathlib import Path

from mkdocs.plugins import event_priority

from repository import JAVADOC, SOURCE_PAGES


@event_priority(-100)  # after the search plugin has written its index
def on_post_build(config):
    site = Path(config["site_dir"])
    shutil.copytree(JAVADOC, site / "javadoc")
    mermaid = Path(os.environ["MERMAID_DIRECTORY"])
    shutil.copy(mermaid / "dist/mermaid.min.js", site / "assets")
    shutil.copy(mermaid / "LICENSE", site / "assets/mermaid.LICENSE")
    _pack_search(site)


def _pack_search(site):
    """Puts the index and the worker in a script, because a page with a file: URL can load neither directly."""
    index_file = site / "search/search_index.json"
    index = json.loads(index_file.read_bytes())
    index["docs"] = [entry for entry in index["docs"] if not entry["location"].startswith(SOURCE_PAGES)]
    index_file.write_text(json.dumps(index))
    (worker,) = site.glob("assets/javascripts/workers/search*.js")
    index_file.with_suffix(".js").write_text(
        f"var __index = {json.dumps(index)};\nvar searchWorker = {json.dumps(worker.read_text(encoding='utf-8'))};\n"
    )
