package io.hereabouts.bridge.filter;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Takes minutes, since each expression is compiled. */
@Tag("slow")
class ContentFilterFuzzIT {
    @Test
    void shouldRefuseOrEvaluateAHundredThousandExpressions() {
        ContentFilterTest.fuzz(100_000);
    }
}
