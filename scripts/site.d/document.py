"""Renders Markdown by GitHub's rules. MkDocs' own parser differs on nested lists, fences in lists and heading IDs."""

import re
from collections import Counter
from html import escape

from markdown_it import MarkdownIt
from pygments import highlight
from pygments.formatters import HtmlFormatter
from pygments.lexers import TextLexer, get_lexer_by_name
from pygments.util import ClassNotFound


def _fence(renderer, tokens, index, options, env):
    code, language = tokens[index].content, tokens[index].info.strip()
    if language == "mermaid":
        # The class "mermaid" would start the theme's own renderer, which loads from a CDN.
        # In an attribute, the source is neither indexed nor changed by the highlighting of search terms.
        return f'<div class="diagram" data-source="{escape(code)}"></div>\n'
    try:
        lexer = get_lexer_by_name(language)
    except ClassNotFound:
        lexer = TextLexer()
    return highlight(code, lexer, HtmlFormatter(wrapcode=True))


def _heading_close(renderer, tokens, index, options, env):
    heading = tokens[index - 2]
    return f'<a class="headerlink" href="#{heading.attrs["id"]}" title="Link to this section"></a></{heading.tag}>\n'


def _code_inline(renderer, tokens, index, options, env):
    code = f"<code>{escape(tokens[index].content)}</code>"
    url = env["code_links"].get(tokens[index].content)
    inside_link = sum(token.nesting for token in tokens[:index] if token.tag == "a") > 0
    return f'<a href="{url}">{code}</a>' if url and not inside_link else code


_PARSER = MarkdownIt("commonmark").enable(["table", "strikethrough"])
_PARSER.add_render_rule("fence", _fence)
_PARSER.add_render_rule("heading_close", _heading_close)
_PARSER.add_render_rule("code_inline", _code_inline)


class Document:
    """A parsed page, with its headings and the targets of its links and images."""

    def __init__(self, markdown):
        self._tokens = _PARSER.parse(markdown)
        self._references = [
            (child, key, child.attrs[key])
            for token in self._tokens
            for child in token.children or ()
            for key in ("href", "src")
            if key in child.attrs
        ]
        self.links = [link for _, _, link in self._references]
        self.headings = []
        seen = Counter()
        for token, inline in zip(self._tokens, self._tokens[1:]):
            if token.type == "heading_open":
                text = "".join(child.content for child in inline.children)
                slug = re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")
                token.attrs["id"] = f"{slug}-{seen[slug]}" if seen[slug] else slug
                seen[slug] += 1
                self.headings.append({"level": int(token.tag[1]), "id": token.attrs["id"], "name": escape(text, False)})

    def has_anchor(self, anchor):
        return any(heading["id"] == anchor for heading in self.headings)

    def html(self, rewrite_link, code_links):
        """Renders the page. Inline code that is a key of code_links becomes a link to its value."""
        for token, key, link in self._references:
            token.attrs[key] = rewrite_link(link)
        return _PARSER.renderer.render(self._tokens, _PARSER.options, {"code_links": code_links})
