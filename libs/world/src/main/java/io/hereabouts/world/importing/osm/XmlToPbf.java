package io.hereabouts.world.importing.osm;

import com.google.protobuf.ByteString;
import crosby.binary.Osmformat;
import crosby.binary.Osmformat.Relation.MemberType;
import crosby.binary.file.BlockOutputStream;
import crosby.binary.file.FileBlock;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * A streaming converter from OpenStreetMap XML to the data blocks of PBF, which keeps one block in memory at a time. It
 * omits deleted elements, and relation members that are not ways. An instance converts one file on one thread.
 *
 * @see <a href="https://wiki.openstreetmap.org/wiki/OSM_XML">OSM XML</a>
 */
final class XmlToPbf {

    private static final int XML_ELEMENTS_PER_BLOCK = 8_000;
    private static final int BYTES_PER_BLOCK = 1 << 20;

    /** The maximum size of one node, way or relation. OpenStreetMap itself allows only 32,000 members. */
    private static final int MAX_ELEMENT_BYTES = 4 << 20;

    /** The bytes that are counted for a reference to a node or way, and for a string besides its content. */
    private static final int ENTRY_BYTES = 10;

    private static final Pattern NUMBER = Pattern.compile("[-+\\d.]{1,64}([eE][-+]?\\d{1,3})?");

    private final XMLStreamReader xml;
    private final BlockOutputStream pbf;
    private final Osmformat.PrimitiveGroup.Builder group = Osmformat.PrimitiveGroup.newBuilder();
    private final Osmformat.StringTable.Builder strings = Osmformat.StringTable.newBuilder();
    private int elementsInBlock;
    private int bytesInBlock;

    private XmlToPbf(XMLStreamReader xml, OutputStream out) {
        this.xml = xml;
        this.pbf = new BlockOutputStream(out);
    }

    /**
     * Reads OpenStreetMap XML from {@code in}, and writes PBF to {@code out}.
     *
     * @param file used only in error messages
     * @throws IOException if the XML is malformed, or contains a remark that the data is incomplete; the message names
     *     the file and the line
     */
    static void convert(Path file, InputStream in, OutputStream out) throws IOException {
        try {
            new XmlToPbf(new BoundedXml(in), out).convert();
        } catch (XMLStreamException e) {
            String line =
                    e.getLocation() == null ? "" : ", line " + e.getLocation().getLineNumber();
            String problem = String.valueOf(e.getMessage()).replaceFirst("(?s)^ParseError.*?Message: ", "");
            throw new IOException(file + line + ": " + problem, e);
        }
    }

    private void convert() throws XMLStreamException, IOException {
        while (xml.hasNext()) {
            if (xml.next() != XMLStreamConstants.START_ELEMENT) {
                continue;
            }
            switch (xml.getLocalName()) {
                case "node", "way", "relation" -> element();
                // Overpass reports a timeout as a remark in an otherwise well-formed document.
                case "remark" -> remark(xml.getElementText().strip());
                default -> {}
            }
            if (elementsInBlock >= XML_ELEMENTS_PER_BLOCK || bytesInBlock >= BYTES_PER_BLOCK) {
                endBlock();
            }
        }
        endBlock();
        pbf.flush();
    }

    private void remark(String text) throws XMLStreamException {
        if (text.startsWith("runtime error")) {
            throw new XMLStreamException("the data is incomplete: " + text, xml.getLocation());
        }
    }

    private void element() throws XMLStreamException {
        if ("delete".equals(xml.getAttributeValue(null, "action"))
                || "false".equals(xml.getAttributeValue(null, "visible"))) {
            return;
        }
        elementsInBlock++;
        String kind = xml.getLocalName();
        long id = number("id").longValue();
        long lon = kind.equals("node") ? Math.round(number("lon").doubleValue() * 1e7) : 0;
        long lat = kind.equals("node") ? Math.round(number("lat").doubleValue() * 1e7) : 0;
        Children children = children(kind);
        switch (kind) {
            case "node" ->
                group.addNodes(Osmformat.Node.newBuilder()
                        .setId(id)
                        .setLon(lon)
                        .setLat(lat)
                        .addAllKeys(children.keys)
                        .addAllVals(children.values));
            case "way" ->
                group.addWays(Osmformat.Way.newBuilder()
                        .setId(id)
                        .addAllRefs(children.deltas)
                        .addAllKeys(children.keys)
                        .addAllVals(children.values));
            default ->
                group.addRelations(Osmformat.Relation.newBuilder()
                        .setId(id)
                        .addAllMemids(children.deltas)
                        .addAllRolesSid(children.roles)
                        .addAllTypes(Collections.nCopies(children.deltas.size(), MemberType.WAY))
                        .addAllKeys(children.keys)
                        .addAllVals(children.values));
        }
    }

    /**
     * Reads the tags, node references and member ways of the current element, up to its end tag.
     *
     * @param kind the name of the element: {@code node}, {@code way} or {@code relation}
     */
    private Children children(String kind) throws XMLStreamException {
        Children children = new Children();
        int bytesBefore = bytesInBlock;
        while (xml.next() != XMLStreamConstants.END_ELEMENT
                || !xml.getLocalName().equals(kind)) {
            if (!xml.isStartElement()) {
                continue;
            }
            elementsInBlock++;
            String child = xml.getLocalName();
            if (child.equals("tag")) {
                children.keys.add(string(attribute("k")));
                children.values.add(string(attribute("v")));
            } else if (child.equals("nd") && kind.equals("way")) {
                children.refer(number("ref").longValue());
            } else if (child.equals("member") && attribute("type").equals("way")) {
                children.refer(number("ref").longValue());
                children.roles.add(string(attribute("role")));
            }
            if (bytesInBlock - bytesBefore + ENTRY_BYTES * children.deltas.size() > MAX_ELEMENT_BYTES) {
                throw new XMLStreamException(
                        "<" + kind + "> has more than " + (MAX_ELEMENT_BYTES >> 20) + " MiB of tags and references",
                        xml.getLocation());
            }
        }
        return children;
    }

    private BigDecimal number(String name) throws XMLStreamException {
        String text = attribute(name);
        try {
            // The length is limited, because converting a number with very many digits or a huge exponent would take
            // minutes.
            if (!NUMBER.matcher(text).matches()) {
                throw new NumberFormatException();
            }
            return new BigDecimal(text);
        } catch (NumberFormatException e) {
            throw new XMLStreamException(
                    "<" + xml.getLocalName() + "> has a malformed number: " + name + "='" + text + "'",
                    xml.getLocation(),
                    e);
        }
    }

    private String attribute(String name) throws XMLStreamException {
        String value = xml.getAttributeValue(null, name);
        if (value == null) {
            throw new XMLStreamException(
                    "<" + xml.getLocalName() + "> has no attribute '" + name + "'", xml.getLocation());
        }
        return value;
    }

    private int string(String text) {
        ByteString bytes = ByteString.copyFromUtf8(text);
        bytesInBlock += ENTRY_BYTES + bytes.size();
        return strings.addS(bytes).getSCount() - 1;
    }

    private void endBlock() throws IOException {
        Osmformat.PrimitiveBlock block = Osmformat.PrimitiveBlock.newBuilder()
                .setStringtable(strings)
                .addPrimitivegroup(group)
                .build();
        pbf.write(FileBlock.newInstance("OSMData", block.toByteString(), null));
        strings.clear();
        group.clear();
        elementsInBlock = 0;
        bytesInBlock = 0;
    }

    /**
     * The child elements of a node, way or relation, in the encoding of PBF. Tags and roles are indexes into the string
     * table, and each referenced id is the difference from the previous id.
     */
    private static final class Children {
        final List<Integer> keys = new ArrayList<>();
        final List<Integer> values = new ArrayList<>();
        final List<Integer> roles = new ArrayList<>();
        final List<Long> deltas = new ArrayList<>();
        private long previous;

        void refer(long id) {
            deltas.add(id - previous);
            previous = id;
        }
    }
}
