package io.hereabouts.connectors;

import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/** Sends a record to Kafka, with the contract of {@link Producer#send(ProducerRecord, Callback)}. */
public interface RecordSender {

    Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, Callback acknowledged);
}
