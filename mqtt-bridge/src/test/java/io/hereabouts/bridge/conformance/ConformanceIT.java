package io.hereabouts.bridge.conformance;

import io.hereabouts.bridge.BufferLeaks;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs all parts of the conformance suite against the same edges. */
@ExtendWith(BufferLeaks.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("core")
class ConformanceIT {

    private Edges edges;

    @BeforeAll
    void start(@TempDir Path directory) {
        edges = new Edges(directory);
    }

    @AfterAll
    void stop() {
        edges.close();
    }

    @Nested
    class Packets extends PacketConformance {
        Packets() {
            super(edges);
        }
    }

    @Nested
    class Connections extends ConnectionConformance {
        Connections() {
            super(edges);
        }
    }

    @Nested
    class Transports extends TransportConformance {
        Transports() {
            super(edges);
        }
    }
}
