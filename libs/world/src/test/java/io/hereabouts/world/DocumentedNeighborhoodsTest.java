package io.hereabouts.world;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.world.importing.ReadFile;
import io.hereabouts.world.importing.WorldFile;
import io.hereabouts.world.importing.manifest.WorldManifest;
import io.hereabouts.world.memory.InMemoryWorld;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that the worked examples in docs/guides/neighborhoods.md select the entities that the page lists. */
final class DocumentedNeighborhoodsTest {

    private static final Path DOCS = Path.of("../../docs");
    private static final InMemoryWorld TOWN = new InMemoryWorld(ResolutionLimits.DEFAULT);

    @BeforeAll
    static void build() throws Exception {
        Path examples = DOCS.resolve("examples");
        for (WorldFile file : WorldManifest.parse(Files.readString(examples.resolve("town.world.json")), examples)) {
            ReadFile read = ReadFile.of(file);
            assertThat(read.bad()).isEmpty();
            TOWN.apply(ChangeSet.upsert(read.entities().values()));
        }
    }

    @AfterAll
    static void close() {
        TOWN.close();
    }

    static List<DocumentedExample> examples() throws IOException {
        return DocumentedExample.of(Files.readString(DOCS.resolve("guides/neighborhoods.md")));
    }

    @ParameterizedTest
    @MethodSource("examples")
    void shouldMeanWhatThePageSays(DocumentedExample example) throws Exception {
        String json = Files.readString(DOCS.resolve("examples/neighborhoods/" + example.name() + ".json"));
        assertThat(example.json()).isEqualTo(json);

        NeighborhoodDescriptor descriptor = new DescriptorParser(DescriptorLimits.DEFAULT).parse(json);
        Resolution resolution = TOWN.resolve(descriptor);

        assertThat(resolution.selected().stream().map(EntityId::value))
                .isNotEmpty()
                .containsExactlyElementsOf(example.means());
    }

    @Test
    void shouldBeOnThePageAll() throws IOException {
        try (Stream<Path> files = Files.list(DOCS.resolve("examples/neighborhoods"))) {
            assertThat(examples().stream().map(example -> example.name() + ".json"))
                    .isNotEmpty()
                    .containsExactlyInAnyOrderElementsOf(
                            files.map(file -> file.getFileName().toString()).toList());
        }
    }
}
