package io.hereabouts.router;

/** The control: takes the partition over, but begins with an empty index and only follows the live records. */
final class DisabledLoader implements FilterLoader {

    private final FilterLoader kafka;

    DisabledLoader(FilterLoader kafka) {
        this.kafka = kafka;
    }

    @Override
    public long read(int partition, RecordSink sink) {
        return kafka.read(partition, (key, value, headers) -> {});
    }

    @Override
    public long takeOver(int partition, String owner, long from, RecordSink sink) {
        return kafka.takeOver(partition, owner, from, (key, value, headers) -> {});
    }
}
