package io.hereabouts.cli.admin;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Terminal;
import io.hereabouts.edgeapi.security.PasswordHash;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * The command {@code password}, which hashes a password for the security file. The password is never an argument,
 * because other users could see it in the list of processes.
 */
@Command(
        name = "password",
        description = {
            "Hashes a password for the security file.",
            "Prints an Argon2id hash. In a terminal, the command asks for the password. Otherwise it"
                    + " reads the first line of standard input. See docs/guides/security.md."
        },
        footer = {"hereabouts password", "hereabouts password < password.txt"})
public final class PasswordCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec;

    @SuppressWarnings("NullAway.Init") // picocli injects the other fields.
    PasswordCommand() {}

    @Override
    public Integer call() throws Exception {
        Optional<Terminal> terminal = Terminal.find();
        String password = terminal.isPresent() ? terminal.get().password() : firstLine();
        try {
            spec.commandLine().getOut().println(PasswordHash.of(password));
            return 0;
        } catch (IllegalArgumentException e) {
            throw new InputException(String.valueOf(e.getMessage()));
        }
    }

    private static String firstLine() throws Exception {
        String line = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
        return line == null ? "" : line;
    }
}
