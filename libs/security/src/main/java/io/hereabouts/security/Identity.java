package io.hereabouts.security;

import java.util.Optional;

/**
 * The identity of a client.
 *
 * @param client the client id, which the client chooses and which therefore proves nothing
 * @param user the authenticated user name; empty for an anonymous client
 */
record Identity(String client, Optional<String> user) {}
