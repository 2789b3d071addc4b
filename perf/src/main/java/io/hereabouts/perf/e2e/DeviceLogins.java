package io.hereabouts.perf.e2e;

import io.hereabouts.security.PasswordHash;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The users of {@link DeviceLoad}: one for each device, and an operator. Each user has a different password. */
final class DeviceLogins {
    static final String OPERATOR = "operator";

    private static final String SECRET = PasswordHash.newSecret();
    private static final String SECURITY_FILE = """
            password-files:
              - {path: '%s', roles: [device]}
              - {path: '%s', roles: [operator]}
            anonymous: {roles: [guest]}
            roles:
              device:
                publish: [{topics: 'reports/${username}'}]
                subscribe: [{topics: 'commands/${username}'}]
              guest:
                subscribe: [{topics: 'news'}]
              operator:
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#'}]
                permissions: [read-world, read-state, administer]
            """;

    private DeviceLogins() {}

    /** Returns the user name of a device, which is also its client id. */
    static String user(int device) {
        return "device-" + device;
    }

    static Stream<String> users(int devices) {
        return IntStream.range(0, devices).mapToObj(DeviceLogins::user);
    }

    static String password(String user) {
        return SECRET + user;
    }

    /** Writes a security file and its password files into a directory, and returns the security file. */
    static Path writeSecurityFile(Path directory, int devices) throws IOException {
        return Files.writeString(
                directory.resolve("security.yaml"),
                SECURITY_FILE.formatted(
                        writePasswordFile(directory.resolve("devices.passwd"), users(devices)),
                        writePasswordFile(directory.resolve("operators.passwd"), Stream.of(OPERATOR))));
    }

    /** Writes a password file that both Hereabouts and Mosquitto read, and returns the file. */
    static Path writePasswordFile(Path file, Stream<String> users) throws IOException {
        return Files.write(
                file,
                users.map(user -> user + ":" + PasswordHash.ofSecret(password(user)))
                        .toList());
    }
}
