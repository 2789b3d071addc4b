package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.router.Router;
import io.hereabouts.router.RouterConfig;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Optional;

/** A router that runs in this process until it is closed, and whose progress and CPU time can be read. */
final class MeasuredRouter implements AutoCloseable {

    private final String group;
    private final Router router;
    private final FunctionCounter publications;

    private MeasuredRouter(String group, Router router, FunctionCounter publications) {
        this.group = group;
        this.router = router;
        this.publications = publications;
    }

    static MeasuredRouter start(RouterConfig config) {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        Router router = Router.launch(config, registry);
        return new MeasuredRouter(
                config.group(),
                router,
                registry.get("hereabouts.router.publications").functionCounter());
    }

    long processed() {
        return (long) publications.count();
    }

    /** Returns the stream threads that are running now. */
    StreamThreads threads() {
        return StreamThreads.of(group);
    }

    void requireAlive() throws MeasurementException {
        Optional<String> problem = router.dead();
        if (problem.isPresent()) {
            throw new MeasurementException(group + ": " + problem.get());
        }
    }

    @Override
    public void close() {
        router.close();
    }
}
