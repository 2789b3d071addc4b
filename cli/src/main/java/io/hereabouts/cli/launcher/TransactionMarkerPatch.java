package io.hereabouts.cli.launcher;

import javassist.CannotCompileException;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.NotFoundException;
import org.apache.kafka.metadata.MetadataCache;

/**
 * Corrects <a href="https://issues.apache.org/jira/browse/KAFKA-20734">KAFKA-20734</a> in the Kafka broker of this JVM.
 *
 * <p>Since Kafka 4.3, a transaction coordinator treats a partition without a leader as deleted, and completes a
 * transaction without writing the commit or abort marker to that partition. The transaction then hangs, and trackers
 * wait for it forever. All partitions of a single broker lose their leader whenever the broker stops, restarts after a
 * crash, or is fenced. With this patch, the coordinator waits for a leader, as it does in Kafka 4.2.
 *
 * <p>Using Kafka 4.2 is not an option, because it cannot read the data of Kafka 4.3, which Hereabouts 2.0.0 used.
 * Setting {@code controlled.shutdown.enable=false} makes the fault more frequent. Delete this class when
 * {@code TransactionMarkerPatchIT} can no longer make a transaction hang.
 *
 * <p>This class is also the Java agent of the brokers in Docker Compose, so it must use no other class of Hereabouts.
 */
public final class TransactionMarkerPatch {

    private TransactionMarkerPatch() {}

    /** Applies the patch as a Java agent. The JVM does not start if that fails. */
    public static void premain(String unusedOptions) {
        apply();
    }

    /**
     * Loads a corrected version of Kafka's metadata cache. Call this once, before the first broker starts.
     *
     * @throws LinkageError if this JVM has already loaded the metadata cache
     * @throws IllegalStateException if the patch does not fit this version of Kafka
     */
    static void apply() {
        ClassPool classes = new ClassPool(/* useDefaultPath= */ true);
        try {
            CtClass cache = classes.get("org.apache.kafka.metadata.KRaftMetadataCache");
            // In Javassist, $_ is the method's result. Its parameters $1 and $2 are the Kafka topic and the partition.
            cache.getDeclaredMethod("getPartitionLeaderEndpoint")
                    .insertAfter(
                            """
                    if ($_.isEmpty() && contains(new org.apache.kafka.common.TopicPartition($1, $2))) {
                        $_ = java.util.Optional.of(org.apache.kafka.common.Node.noNode());
                    }
                    """);
            cache.toClass(MetadataCache.class);
        } catch (NotFoundException | CannotCompileException e) {
            throw new IllegalStateException("Cannot apply the patch for KAFKA-20734; it expects Kafka 4.3 or 4.4", e);
        }
    }
}
