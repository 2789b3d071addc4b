"""A hook for MkDocs that makes lists, code blocks and tables look as they do on GitHub."""

import re

from markdown_it import MarkdownIt

ITEM = re.compile(r" *((?:[-*+]|\d+\.) +)")


def on_page_markdown(markdown, **_):
    lines = markdown.split("\n")
    for token in MarkdownIt().disable("inline").parse(markdown):
        if token.type == "fence" and " " in token.info.strip():
            # GitHub ignores the words after the language. MkDocs would not recognize the block.
            lines[token.map[0]] = lines[token.map[0]].replace(token.info, token.info.split()[0])
        elif token.type == "list_item_open" and (item := ITEM.match(lines[token.map[0]])):
            # MkDocs needs four spaces before the content of an item. GitHub needs only the width of the marker.
            first, end = token.map
            lines[first + 1 : end] = [" " * (4 - len(item[1])) + line for line in lines[first + 1 : end]]
            # An item with several paragraphs must end with a blank line, or it would swallow the next item.
            if not all(line.strip() for line in lines[first:end]):
                lines[end - 1] += "\n"
    return "\n".join(lines)


def on_page_content(html, **_):
    """Removes the backslash that GitHub needs before a vertical bar in a table, even in code."""
    return re.sub(r"<td.*</td>", lambda cell: cell[0].replace("\\|", "|"), html)
