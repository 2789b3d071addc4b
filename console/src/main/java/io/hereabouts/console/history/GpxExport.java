package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.export.Export;
import io.hereabouts.model.text.Decimals;
import java.io.IOException;
import java.io.Writer;
import java.util.List;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/** Writes a track as GPX 1.1, with the entity id as its name. */
public final class GpxExport implements Export {

    private final XMLStreamWriter xml;

    public GpxExport(String entity, Writer out) throws IOException {
        try {
            xml = XMLOutputFactory.newDefaultFactory().createXMLStreamWriter(out);
            xml.writeStartDocument("UTF-8", "1.0");
            xml.writeCharacters("\n");
            xml.writeStartElement("gpx");
            xml.writeDefaultNamespace("http://www.topografix.com/GPX/1/1");
            xml.writeAttribute("version", "1.1");
            xml.writeAttribute("creator", "Hereabouts");
            xml.writeStartElement("trk");
            // XML 1.0 cannot contain these characters, not even escaped.
            element("name", entity.replaceAll("[\\p{Cc}\\x{FFFE}\\x{FFFF}]", "?"));
            xml.writeStartElement("trkseg");
            xml.writeCharacters("\n");
        } catch (XMLStreamException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void write(List<? extends JsonNode> fixes) throws IOException {
        try {
            for (JsonNode fix : fixes) {
                double lon = Listing.TRACK.cell(fix, "lon").asDouble();
                xml.writeStartElement("trkpt");
                // The schema of GPX allows neither exponents nor the longitude 180.
                xml.writeAttribute(
                        "lat", Decimals.format(Listing.TRACK.cell(fix, "lat").asDouble()));
                xml.writeAttribute("lon", Decimals.format(lon == 180 ? -180 : lon));
                element("time", Listing.TRACK.cell(fix, "time").asText());
                xml.writeEndElement();
                xml.writeCharacters("\n");
            }
        } catch (XMLStreamException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void finish() throws IOException {
        try {
            xml.writeEndDocument();
            xml.writeCharacters("\n");
            xml.flush();
        } catch (XMLStreamException e) {
            throw new IOException(e);
        }
    }

    private void element(String name, String text) throws XMLStreamException {
        xml.writeStartElement(name);
        xml.writeCharacters(text);
        xml.writeEndElement();
    }
}
