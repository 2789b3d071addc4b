package io.hereabouts.connectors.replay;

/** Parses a line of text into a {@link Row}. */
interface LineParser {

    Row parse(String line) throws BadLineException;
}
