package io.hereabouts.system;

import com.password4j.BcryptFunction;

/** Hashes passwords for security files. The hash of {@code hereabouts password} is made to be slow at every login. */
final class Passwords {

    private Passwords() {}

    static String cheapHash(String password) {
        return BcryptFunction.getInstance(4).hash(password).getResult();
    }
}
