package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Terminal;
import io.hereabouts.launcher.WorldImport;
import io.hereabouts.resolver.importing.Feature;
import java.io.PrintWriter;
import java.util.HashSet;
import java.util.Set;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarStyle;

/**
 * Shows the progress of an import: a bar over the bytes of the files, and a line for each invalid or repaired feature.
 */
final class ImportProgressBar implements WorldImport.Progress, AutoCloseable {

    private static final int SHOWN = 20;

    private final PrintWriter err;
    private final ProgressBar bar;
    private final Set<String> filesWithDuplicateIds = new HashSet<>();
    private long printed;

    ImportProgressBar(PrintWriter err) {
        this.err = err;
        this.bar = Terminal.progressBar(err, "MiB", 1 << 20)
                .setTaskName("import")
                .setInitialMax(-1)
                .setStyle(ProgressBarStyle.ASCII)
                .build();
    }

    @Override
    public void read(String file, long bytes, long of) {
        bar.maxHint(of);
        bar.stepTo(bytes);
        bar.setExtraMessage(file);
    }

    @Override
    public void repaired(String file, Feature.Entity feature) {
        print(file + ", " + feature.position() + ", " + feature.entity().id() + ": repaired: " + feature.repaired());
    }

    /** Once a file: where ids repeat by nature, as those of detectors with many lanes, they would hide what is wrong. */
    @Override
    public void duplicate(String file, Feature.Entity feature) {
        if (filesWithDuplicateIds.add(file)) {
            print(
                    file + ", " + feature.position() + ", " + feature.entity().id()
                            + ": the id was there before, this feature replaces the earlier one; further ones are only counted");
        }
    }

    @Override
    public void bad(String file, Feature.Bad feature) {
        print(file + ", " + feature.position() + (feature.id() == null ? "" : ", " + feature.id()) + ": "
                + feature.reason());
    }

    private void print(String line) {
        if (++printed <= SHOWN) {
            err.println(line + (printed == SHOWN ? "; further ones are only counted" : ""));
            err.flush();
        }
    }

    @Override
    public void close() {
        bar.close();
    }
}
