package io.hereabouts.console;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.commonmark.Extension;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.ext.heading.anchor.HeadingAnchorExtension;
import org.commonmark.node.Node;
import org.commonmark.parser.Parser;
import org.commonmark.renderer.html.HtmlRenderer;
import org.commonmark.renderer.text.TextContentRenderer;

/**
 * Renders a page of the documentation as HTML. The build copies these pages into the console's jar, so that the
 * console's links work without internet access, and lead to the documentation of the running version. The Markdown is
 * trusted.
 */
final class HelpPage {

    private static final List<Extension> EXTENSIONS =
            List.of(TablesExtension.create(), HeadingAnchorExtension.create());

    private HelpPage() {}

    /**
     * Returns a complete HTML document, whose headings have the same anchors as on GitHub.
     *
     * @param path the path of the page in the repository, such as {@code docs/guides/console.md}
     * @param isServed tests such a path; a link to another file, such as source code, becomes text that names the file
     */
    static String render(String path, String markdown, Predicate<String> isServed) {
        Node document = Parser.builder().extensions(EXTENSIONS).build().parse(markdown);
        String title = TextContentRenderer.builder().build().render(document.getFirstChild());
        String body = HtmlRenderer.builder()
                .extensions(EXTENSIONS)
                .attributeProviderFactory(
                        context -> (node, tag, attributes) -> unlinkIfAbsent(path, attributes, isServed))
                .build()
                .render(document);
        return """
                <!doctype html>
                <html lang="en">
                <meta charset="utf-8">
                <meta name="viewport" content="width=device-width, initial-scale=1">
                <title>%1$s - Hereabouts</title>
                <link rel="icon" href="%3$sicon.svg">
                <link rel="stylesheet" href="%3$shelp.css">
                <nav><a href="%3$sdocs/README.md">Hereabouts documentation</a> <a href="%3$s">Console</a></nav>
                <main>%2$s</main>
                </html>
                """.formatted(title, body, rootFrom(path));
    }

    /** Returns the relative URL of the console's page, which is right whatever the path of {@code console.url}. */
    private static String rootFrom(String page) {
        return "./" + "../".repeat(page.split("/", -1).length - 1);
    }

    private static void unlinkIfAbsent(String page, Map<String, String> attributes, Predicate<String> isServed) {
        String link = attributes.get("href");
        if (link == null || link.contains(":")) {
            return;
        }
        String target = URI.create(page).resolve(link).getPath();
        if (target.endsWith("/console/openapi.json")) {
            attributes.put("href", rootFrom(page) + "api/openapi.json");
        } else if (!isServed.test(target)) {
            attributes.remove("href");
            attributes.put("title", target + " in the source code");
        }
    }
}
