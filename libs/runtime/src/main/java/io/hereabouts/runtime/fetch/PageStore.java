package io.hereabouts.runtime.fetch;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Holds the bodies of the pages of one answer, which are numbered from 0. */
public interface PageStore {

    /** Creates or replaces a page. Another thread writes to the stream. */
    OutputStream create(int page) throws IOException;

    InputStream open(int page) throws IOException;
}
