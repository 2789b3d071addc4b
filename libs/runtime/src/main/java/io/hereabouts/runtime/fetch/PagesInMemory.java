package io.hereabouts.runtime.fetch;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;

/** Holds the pages of an answer on the heap. Not thread-safe. */
public final class PagesInMemory implements PageStore {

    private final List<ByteArrayOutputStream> pages = new ArrayList<>();

    @Override
    public OutputStream create(int page) {
        pages.subList(page, pages.size()).clear();
        pages.add(new ByteArrayOutputStream());
        return pages.get(page);
    }

    @Override
    public InputStream open(int page) {
        return new ByteArrayInputStream(pages.get(page).toByteArray());
    }

    /** Returns the bodies of the first pages. */
    public List<byte[]> first(int count) {
        return pages.stream()
                .limit(count)
                .map(ByteArrayOutputStream::toByteArray)
                .toList();
    }
}
