package io.hereabouts.connectors.replay;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A CSV file that lists the lines which could not be converted into publications. Its columns are {@code file},
 * {@code line}, {@code reason}, {@code detail} and {@code text}.
 *
 * <p>{@code text} contains the original bytes of the line, with quotes doubled. The other columns use the encoding of
 * the line's file. Each row is flushed at once, so that none is lost if the process crashes. Not thread-safe.
 */
final class RejectFile implements AutoCloseable {

    private static final char QUOTE = '"';

    private final Path path;
    private final OutputStream out;

    private RejectFile(Path path, OutputStream out) {
        this.path = path;
        this.out = out;
    }

    /** Creates or truncates the file, and writes the header line. */
    static RejectFile open(Path path) throws IOException {
        OutputStream out = new BufferedOutputStream(Files.newOutputStream(path));
        RejectFile file = new RejectFile(path, out);
        out.write("file,line,reason,detail,text\n".getBytes(StandardCharsets.US_ASCII));
        out.flush();
        return file;
    }

    void add(Path file, Charset encoding, long line, String reason, String detail, byte[] text) throws IOException {
        try {
            quoted(file.toString().getBytes(encoding));
            out.write(("," + line + "," + reason + ",").getBytes(encoding));
            quoted(detail.getBytes(encoding));
            out.write(',');
            quoted(text);
            out.write('\n');
            out.flush();
        } catch (IOException e) {
            throw new IOException("cannot write " + path + ": " + e.getMessage(), e);
        }
    }

    private void quoted(byte[] bytes) throws IOException {
        out.write(QUOTE);
        for (byte b : bytes) {
            if (b == QUOTE) {
                out.write(QUOTE);
            }
            out.write(b);
        }
        out.write(QUOTE);
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
