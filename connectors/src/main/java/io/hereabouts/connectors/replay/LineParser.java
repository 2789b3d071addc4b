package io.hereabouts.connectors.replay;

interface LineParser {

    Row parse(String line) throws BadLineException;
}
