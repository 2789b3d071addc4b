package io.hereabouts.security;

import java.util.Optional;

/**
 * The credentials in a CONNECT.
 *
 * @param client the client id
 * @param certificate the common name of the client certificate, if that counts as a user name
 * @param password the password or a JSON Web Token
 */
public record Credentials(
        String client, Optional<String> certificate, Optional<String> user, Optional<byte[]> password) {

    /** Returns the client id and the user name, and omits the password so that it is never logged. */
    @Override
    public String toString() {
        return "Credentials[" + client + ", " + user + "]";
    }
}
