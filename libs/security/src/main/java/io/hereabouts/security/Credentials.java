package io.hereabouts.security;

import java.util.Optional;

/**
 * The credentials in a CONNECT. An empty user name counts as none, and so does an empty password without a user name,
 * because many clients send empty strings if their settings are left blank.
 *
 * @param client the client id
 * @param certificate the common name of the client certificate, if that counts as a user name
 * @param password the password or a JSON Web Token
 */
public record Credentials(
        String client, Optional<String> certificate, Optional<String> user, Optional<byte[]> password) {

    public Credentials {
        user = user.filter(name -> !name.isEmpty());
        if (user.isEmpty()) {
            password = password.filter(bytes -> bytes.length > 0);
        }
    }

    /** Returns the client id and the user name, and omits the password so that it is never logged. */
    @Override
    public String toString() {
        return "Credentials[" + client + ", " + user + "]";
    }
}
