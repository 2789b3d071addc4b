package io.hereabouts.cli.world;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.JsonEncoding;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.world.importing.JsonOutline;
import io.hereabouts.world.importing.ReadProgress;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Joins the pages of a download into one file, so that an import guesses, numbers and deletes for all pages together.
 * The pages are streamed. Stateless.
 */
final class JoinedPages {

    private JoinedPages() {}

    /**
     * Writes the joined file, and deletes the pages.
     *
     * @param extension the format of the first page, such as {@code .json}
     * @throws IOException if a page is malformed or unlike the first page, or if the format cannot be joined
     */
    static void write(List<Path> pages, String extension, Path joined) throws IOException {
        if (pages.size() == 1) {
            Files.move(pages.get(0), joined);
            return;
        }
        switch (extension) {
            case ".json" -> joinJson(pages, joined);
            case ".csv" -> joinCsv(pages, joined);
            default -> throw new IOException("the answer has several pages, so ask for it in GeoJSON, JSON or CSV");
        }
        for (Path page : pages) {
            Files.delete(page);
        }
    }

    /** Copies the first page, and adds the items of the other pages to its list. */
    private static void joinJson(List<Path> pages, Path joined) throws IOException {
        JsonOutline outline = JsonOutline.of(pages.get(0), ReadProgress.NONE);
        JsonPointer list = JsonPointer.empty();
        for (String name : outline.kind() == JsonOutline.Kind.ARRAY ? outline.arrayPath() : List.of("features")) {
            list = list.appendProperty(name);
        }
        int page = 0;
        try (JsonParser first = JsonMappers.PLAIN.createParser(pages.get(0).toFile());
                JsonGenerator out = JsonMappers.PLAIN.createGenerator(joined.toFile(), JsonEncoding.UTF8)) {
            while (!isAtList(first, list, page)) {
                out.copyCurrentEventExact(first);
            }
            out.writeStartArray();
            copyItems(first, out);
            for (page = 1; page < pages.size(); page++) {
                try (JsonParser later =
                        JsonMappers.PLAIN.createParser(pages.get(page).toFile())) {
                    while (!isAtList(later, list, page)) {
                        // The members before the list are those of the first page.
                    }
                    copyItems(later, out);
                }
            }
            page = 0;
            out.writeEndArray();
            while (first.nextToken() != null) {
                out.copyCurrentEventExact(first);
            }
        } catch (JsonProcessingException quotesTheAnswer) {
            throw new IOException("page " + (page + 1) + " is malformed JSON");
        }
    }

    /** Advances to the next token, and returns whether that token begins the list. */
    private static boolean isAtList(JsonParser json, JsonPointer list, int page) throws IOException {
        if (json.nextToken() == null) {
            throw new IOException("page " + (page + 1) + " lacks the list " + list);
        }
        return json.currentToken() == JsonToken.START_ARRAY
                && json.getParsingContext().getParent().pathAsPointer().equals(list);
    }

    private static void copyItems(JsonParser json, JsonGenerator out) throws IOException {
        int depth = json.getParsingContext().getNestingDepth();
        while (json.nextToken() != null && json.getParsingContext().getNestingDepth() >= depth) {
            out.copyCurrentEventExact(json);
        }
    }

    /** Copies the header line only once. ISO 8859-1 passes the bytes of any encoding through. */
    private static void joinCsv(List<Path> pages, Path joined) throws IOException {
        try (Writer out = Files.newBufferedWriter(joined, ISO_8859_1)) {
            String header = null;
            for (int page = 0; page < pages.size(); page++) {
                try (BufferedReader in = Files.newBufferedReader(pages.get(page), ISO_8859_1)) {
                    String line = in.readLine();
                    if (header == null) {
                        header = line;
                        out.write(header + "\n");
                    } else if (!header.equals(line)) {
                        throw new IOException("page " + (page + 1) + " lacks the header line of the first page");
                    }
                    for (line = in.readLine(); line != null; line = in.readLine()) {
                        out.write(line + "\n");
                    }
                }
            }
        }
    }
}
