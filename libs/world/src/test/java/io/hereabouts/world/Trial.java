package io.hereabouts.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import java.util.List;
import java.util.stream.Collectors;

/** A small world and one descriptor to resolve in it. Immutable. */
record Trial(List<PhysicalEntity> entities, NeighborhoodDescriptor descriptor) {

    Trial {
        entities = List.copyOf(entities);
    }

    /** Returns the trial as the source code of a test method, to be pasted into {@link ResolutionContract}. */
    String asTest(String name, List<String> expected) {
        StringBuilder out = new StringBuilder("    @Test\n    void " + name + "() throws Exception {\n");
        for (PhysicalEntity entity : entities) {
            String categories = entity.categories().stream().map(Category::path).collect(Collectors.joining("\", \""));
            out.append(String.format(
                    "        put(\"%s\", \"%s\", \"%s\");%n", entity.id(), categories, entity.geometry()));
            if (descriptor.stages().stream().anyMatch(stage -> stage.filter() != null)) {
                out.append(String.format(
                        "        setTier(\"%s\", \"%s\");%n",
                        entity.id(), entity.properties().values().getOrDefault("tier", "")));
            }
        }
        String json = descriptor.canonicalText().replace("\\", "\\\\").replace("\"", "\\\"");
        String ids = expected.stream().map(id -> "\"" + id + "\"").collect(Collectors.joining(", "));
        return out + "        assertThat(resolve(\"" + json + "\"))\n                .containsExactly(" + ids
                + ");\n    }\n";
    }
}
