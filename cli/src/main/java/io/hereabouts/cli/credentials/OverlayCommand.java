package io.hereabouts.cli.credentials;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.field.overlay.transport.GroupKeys;
import io.hereabouts.model.interest.EdgeId;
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

@Command(
        name = "overlay",
        description = "Sets up a group of field edges.",
        subcommands = OverlayCommand.Certificates.class,
        footer = "hereabouts overlay certificates --dir group bus-7 bus-8 bus-9")
public final class OverlayCommand {

    @Command(
            name = "certificates",
            description = {
                "Creates the key stores for the field edges of a group.",
                "Writes the file DIR/EDGE.p12 for each edge. Copy that file to the edge, and name it in the"
                        + " setting overlay.keystore.",
                "The first run also creates the group's certificate authority," + " DIR/" + GroupKeys.AUTHORITY_FILE
                        + ". Keep that file to add edges later, and do not copy it to an" + " edge."
            },
            footer = "hereabouts overlay certificates --dir group bus-7 bus-8 bus-9")
    static final class Certificates implements Callable<Integer> {
        @Option(
                names = "--dir",
                paramLabel = "DIR",
                defaultValue = "group",
                description = "directory for the files of the group; default: ${DEFAULT-VALUE}")
        private Path directory = Path.of("");

        @Parameters(paramLabel = "EDGE", arity = "1..*", description = "the ids of the field edges")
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
