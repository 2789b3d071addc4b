package io.hereabouts.bridge.delivery;

/** The checkpoint in an offset that an edge has committed, for tests outside this package. */
public final class CommittedCheckpoint {

    private final ConsumerCheckpoint checkpoint;

    public CommittedCheckpoint(long offset, String metadata) {
        this.checkpoint = ConsumerCheckpoint.parse(offset, metadata);
    }

    public long offset() {
        return checkpoint.offset();
    }

    public long read() {
        return checkpoint.read();
    }

    public boolean isHad(String client, long at) {
        return checkpoint.hasProcessed(client, at);
    }
}
