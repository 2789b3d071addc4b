package io.hereabouts.world.importing.osm;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.Set;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.util.StreamReaderDelegate;

/**
 * An XML parser whose memory does not depend on the document. The JDK's parser keeps all open elements, a whole tag or
 * comment, and every name that it has seen, so this class limits all three. It ignores DTDs and namespaces. Advance it
 * only with {@link #next}. Not thread-safe.
 */
final class BoundedXml extends StreamReaderDelegate {

    private static final int MAX_DEPTH = 32;
    private static final int MAX_TOKEN_BYTES = 1 << 20;
    private static final int MAX_NAMES = 1_000;

    private final Set<String> names = new HashSet<>();
    private long tokenBytes;
    private int depth;

    BoundedXml(InputStream in) throws XMLStreamException {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        // Without a DTD, no entity can expand. These limits would only refuse a file with 100,000 escapes like &amp;.
        factory.setProperty("jdk.xml.maxGeneralEntitySizeLimit", 0);
        factory.setProperty("jdk.xml.totalEntitySizeLimit", 0);
        factory.setProperty(XMLInputFactory.IS_NAMESPACE_AWARE, false);
        setParent(factory.createXMLStreamReader(new Counting(in)));
    }

    @Override
    public int next() throws XMLStreamException {
        tokenBytes = 0;
        int event = super.next();
        switch (event) {
            case START_ELEMENT -> {
                if (++depth > MAX_DEPTH) {
                    throw new XMLStreamException(
                            "the elements are nested to a depth of more than " + MAX_DEPTH, getLocation());
                }
                names.add(getLocalName());
                for (int i = 0; i < getAttributeCount(); i++) {
                    names.add(getAttributePrefix(i));
                    names.add(getAttributeLocalName(i));
                }
            }
            case END_ELEMENT -> depth--;
            case PROCESSING_INSTRUCTION -> names.add(getPITarget());
            default -> {}
        }
        if (names.size() > MAX_NAMES) {
            throw new XMLStreamException(
                    "the elements and attributes have more than " + MAX_NAMES + " different names", getLocation());
        }
        return event;
    }

    private final class Counting extends FilterInputStream {

        Counting(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            count(1);
            return super.read();
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int read = super.read(buffer, offset, length);
            count(read);
            return read;
        }

        private void count(int bytes) throws IOException {
            tokenBytes += bytes;
            if (tokenBytes > MAX_TOKEN_BYTES) {
                throw new IOException("a tag, comment or text is longer than " + (MAX_TOKEN_BYTES >> 20) + " MiB");
            }
        }
    }
}
