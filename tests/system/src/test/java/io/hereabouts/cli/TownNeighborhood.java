package io.hereabouts.cli;

import io.hereabouts.cli.demo.town.Town;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.oracle.Oracle;
import java.util.List;

/** The neighborhood of the detectors in one zone of the town that {@code world generate} imports. */
final class TownNeighborhood {

    static final String DESCRIPTOR = """
            {"stages": [{"references": ["zone/1"], "categories": ["detector"], "where": {"relation": "coveredBy"}}]}""";

    private TownNeighborhood() {}

    /** Returns the id of a detector in the neighborhood. */
    static String member() throws Exception {
        return new Oracle(Town.generate(Town.DEFAULT_SEED).entities(), List.of())
                .resolve(new DescriptorParser(DescriptorLimits.DEFAULT).parse(DESCRIPTOR))
                .first();
    }
}
