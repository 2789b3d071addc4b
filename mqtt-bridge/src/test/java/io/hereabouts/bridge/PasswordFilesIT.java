package io.hereabouts.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.security.PasswordHash;
import io.hereabouts.testkit.mqtt.RawMqtt;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an edge with a password file that the real {@code mosquitto_passwd} maintains. */
class PasswordFilesIT {

    private static final int BAD_PASSWORD = 0x86;

    @Test
    void shouldFollowTheChangesOfMosquittoPasswd(@TempDir Path directory) throws Exception {
        String secret = PasswordHash.newSecret();
        String file = Files.writeString(
                        directory.resolve("devices.passwd"), "generated:" + PasswordHash.ofSecret(secret) + "\n")
                .toString();
        mosquittoPasswd("-H", "sha512", "-b", file, "sha512", "one");
        mosquittoPasswd("-b", file, "default", "two");
        mosquittoPasswd("-H", "sha512-pbkdf2", "-I", "2000", "-b", file, "cached", "three");
        try (var secured = new SecuredStack(directory)) {
            secured.apply(secured.text() + "password-files: [{path: devices.passwd, roles: [driver]}]\n");
            assertThat(login(secured, "sha512", "one")).isZero();
            assertThat(login(secured, "default", "two")).isZero();
            assertThat(login(secured, "cached", "three")).isZero();
            assertThat(login(secured, "sha512", "two")).isEqualTo(BAD_PASSWORD);
            assertThat(login(secured, "default", "one")).isEqualTo(BAD_PASSWORD);

            mosquittoPasswd("-D", file, "default");
            mosquittoPasswd("-H", "sha512-pbkdf2", "-I", "2000", "-b", file, "cached", "four");
            await().until(() -> login(secured, "cached", "four") == 0);

            assertThat(login(secured, "cached", "three")).isEqualTo(BAD_PASSWORD);
            assertThat(login(secured, "default", "two")).isEqualTo(BAD_PASSWORD);
            assertThat(login(secured, "generated", secret)).isZero();
        }
    }

    private static void mosquittoPasswd(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("mosquitto_passwd"));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    private static int login(SecuredStack secured, String user, String password) throws IOException {
        try (RawMqtt client = new RawMqtt(secured.port(MqttListener.TCP))) {
            client.connect(user.getBytes(UTF_8), user, password, new byte[0]);
            return client.reason();
        }
    }
}
