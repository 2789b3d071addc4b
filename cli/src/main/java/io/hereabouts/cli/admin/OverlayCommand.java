package io.hereabouts.cli.admin;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.overlay.transport.GroupKeys;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code overlay}: the commands for groups of field edges. */
@Command(
        name = "overlay",
        description = "Sets up groups of field edges.",
        subcommands = OverlayCommand.Certificates.class)
public final class OverlayCommand {

    /** {@code overlay certificates}. */
    @Command(
            name = "certificates",
            description = {
                "Writes DIR/EDGE.p12, the overlay.keystore of each edge, and prints the file names.",
                "The first run makes the group's authority, DIR/" + GroupKeys.AUTHORITY_FILE
                        + "; later ones add edges to that group. No edge needs that file."
            })
    static final class Certificates implements Callable<Integer> {
        @Option(
                names = "--dir",
                paramLabel = "DIR",
                defaultValue = "group",
                description = "directory of the group; default ${DEFAULT-VALUE}")
        private Path directory = Path.of("");

        @Parameters(paramLabel = "EDGE", arity = "1..*", description = "edge ids")
        private List<String> edges = List.of();

        @Spec
        private CommandSpec spec;

        @Override
        public Integer call() throws InputException {
            List<EdgeId> ids = InputException.checked(
                    "", () -> edges.stream().map(EdgeId::of).toList());
            try {
                GroupKeys.issue(directory, ids).forEach(spec.commandLine().getOut()::println);
                return 0;
            } catch (FileAlreadyExistsException e) {
                throw new InputException(e.getFile() + " exists; delete it, or name another edge");
            } catch (IOException e) {
                throw InputException.unwritable("--dir " + directory, e);
            }
        }
    }
}
