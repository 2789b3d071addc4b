package io.hereabouts.router;

import java.util.function.ToLongFunction;

/** The loader of production, with something in the way of each take-over, which a stream thread waits for. */
record FaultyLoader(FilterLoader kafka, Fault fault) implements FilterLoader {

    /** What happens in place of a take-over. */
    @FunctionalInterface
    interface Fault {
        /** @param takeOver does it, and returns the offset of the Owner record */
        long instead(int partition, ToLongFunction<RecordSink> takeOver, RecordSink sink);
    }

    static Router.LoaderDecorator by(Fault fault) {
        return kafka -> new FaultyLoader(kafka, fault);
    }

    @Override
    public long read(int partition, RecordSink sink) {
        return kafka.read(partition, sink);
    }

    @Override
    public long takeOver(int partition, String owner, long from, RecordSink sink) {
        return fault.instead(partition, into -> kafka.takeOver(partition, owner, from, into), sink);
    }
}
