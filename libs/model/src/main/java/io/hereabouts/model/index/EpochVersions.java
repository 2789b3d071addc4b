package io.hereabouts.model.index;

/** The order of records in the Kafka topic {@code filters}: by ownership epoch first, and then by version. */
final class EpochVersions {

    private EpochVersions() {}

    /** Returns whether (epoch, version) was written after (otherEpoch, otherVersion). */
    static boolean isAfter(long epoch, long version, long otherEpoch, long otherVersion) {
        return epoch != otherEpoch ? epoch > otherEpoch : version > otherVersion;
    }
}
