package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;

interface LineParser {

    JsonNode parse(String line) throws BadLineException;
}
