package io.hereabouts.runtime.kafka;

import io.hereabouts.testkit.kafka.KafkaProxy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Makes a Kafka broker reject the very first Produce request, as if it were not yet the leader of a new Kafka topic.
 * The rejection is sent when the next Produce request arrives, or after a second. All later requests are forwarded.
 * Thread-safe.
 */
final class NotLeaderYet implements KafkaProxy.Interceptor {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final CountDownLatch first = new CountDownLatch(1);
    private final AtomicBoolean leads = new AtomicBoolean();

    /**
     * Waits until the first Produce request has arrived, and returns false on timeout. That request then stays
     * unanswered for up to a second.
     */
    boolean awaitFirst(long seconds) throws InterruptedException {
        return first.await(seconds, TimeUnit.SECONDS);
    }

    @Override
    public void produce(byte[] request, KafkaProxy.Connection connection) throws IOException {
        if (leads.getAndSet(true)) {
            connection.forward(request);
            return;
        }
        first.countDown();
        List<byte[]> held = untilNextProduce(connection);
        connection.respond(refusal(request));
        for (byte[] next : held) {
            connection.forward(next);
        }
    }

    /**
     * Collects requests up to and including the next Produce request, or until a timeout. Responses must be in request
     * order, so no request may be forwarded before the first one is answered.
     */
    private static List<byte[]> untilNextProduce(KafkaProxy.Connection connection) throws IOException {
        List<byte[]> held = new ArrayList<>();
        Optional<byte[]> next;
        do {
            next = connection.next(TIMEOUT);
            next.ifPresent(held::add);
        } while (next.isPresent() && !KafkaProxy.isProduce(next.get()));
        return held;
    }

    private static byte[] refusal(byte[] request) {
        ByteBuffer bytes = ByteBuffer.wrap(request);
        RequestHeader header = RequestHeader.parse(bytes);
        short version = header.apiVersion();
        ProduceRequestData produce = new ProduceRequestData(new ByteBufferAccessor(bytes), version);
        ProduceResponseData refusal = new ProduceResponseData();
        for (ProduceRequestData.TopicProduceData topic : produce.topicData()) {
            ProduceResponseData.TopicProduceResponse refused = new ProduceResponseData.TopicProduceResponse()
                    .setName(topic.name())
                    .setTopicId(topic.topicId());
            topic.partitionData()
                    .forEach(partition -> refused.partitionResponses()
                            .add(new ProduceResponseData.PartitionProduceResponse()
                                    .setIndex(partition.index())
                                    .setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code())));
            refusal.responses().add(refused);
        }
        ByteBuffer head = bytes(
                new ResponseHeaderData().setCorrelationId(header.correlationId()),
                ApiKeys.PRODUCE.responseHeaderVersion(version));
        ByteBuffer body = bytes(refusal, version);
        return ByteBuffer.allocate(head.remaining() + body.remaining())
                .put(head)
                .put(body)
                .array();
    }

    private static ByteBuffer bytes(Message message, short version) {
        return MessageUtil.toByteBufferAccessor(message, version).buffer();
    }
}
