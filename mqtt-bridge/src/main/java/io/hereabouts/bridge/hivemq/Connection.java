package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.auth.SubscriptionAuthorizer;
import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import com.hivemq.extension.sdk.api.packets.connect.WillPublishPacket;
import com.hivemq.extension.sdk.api.packets.general.MqttVersion;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.Admission;
import io.hereabouts.bridge.security.Audit;
import io.hereabouts.schemas.mqtt.EventTimeProperty;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** One network connection of a client, from CONNECT on: what several interceptors need to know of it. Thread-safe. */
final class Connection {

    final long number;
    final String client;
    final int keepAliveSeconds;
    final long maxPacketBytes;
    final boolean wantsEventTimes;
    final boolean cleanStart;
    final boolean isMqtt3;
    final String protocol;

    /** Whether HiveMQ has a will for it that is published only after a delay. */
    final boolean hasDelayedPlainWill;

    /** The topic name of the will that HiveMQ has for the connection, if any. */
    final Optional<String> plainWillTopic;

    /** Replaced once by {@link ConnectChecks}, before the client is admitted. */
    volatile CheckedConnect connect;

    /** The address of the client, for the audit log. */
    final String address;

    /** The user name of the CONNECT, which proves nothing. */
    private final String userName;

    private final CpuQuotas quotas;

    private @Nullable ClientPipeline pipeline;
    private @Nullable Permissions permissions;
    private @Nullable ContentFilterInterceptor contentFilters;

    private @Nullable SubscriptionAuthorizer authorizer;
    private @Nullable Admission admission;
    private @Nullable Acl acl;
    private @Nullable Future<?> onClose;
    private boolean closed;

    Connection(
            long number,
            String client,
            CheckedConnect checked,
            String address,
            ConnectPacket connect,
            EdgeRuntime runtime) {
        UserPropertyNames names = runtime.config().names();
        this.quotas = runtime.connectionQuotas();
        this.address = address;
        this.userName = connect.getUserName().orElse("");
        this.number = number;
        this.connect = checked;
        this.client = client;
        this.keepAliveSeconds = connect.getKeepAlive();
        this.maxPacketBytes = connect.getMaximumPacketSize();
        this.wantsEventTimes =
                connect.getUserProperties().getAllForName(names.eventTime()).contains(EventTimeProperty.ALWAYS);
        this.isMqtt3 = connect.getMqttVersion() != MqttVersion.V_5;
        this.protocol = switch (connect.getMqttVersion()) {
            case V_3_1 -> "3.1";
            case V_3_1_1 -> "3.1.1";
            case V_5 -> "5.0";
        };
        this.plainWillTopic = connect.getWillPublish().map(WillPublishPacket::getTopic);
        this.cleanStart = connect.getCleanStart();
        this.hasDelayedPlainWill = connect.getWillPublish()
                .filter(plain -> plain.getWillDelay() > 0)
                .isPresent();
    }

    /** Sets what another security extension allows the client, which is known when the client has been admitted. */
    synchronized void permissions(Permissions allowed) {
        permissions = allowed;
    }

    /** Whether the other extension lets the client publish. */
    synchronized boolean mayPublish(String topic, int qos, boolean retain) {
        return permissions == null || permissions.mayPublish(topic, qos, retain);
    }

    /** Whether the other extension lets the client subscribe. */
    synchronized boolean maySubscribe(String topicFilter, int qos) {
        return permissions == null || permissions.maySubscribe(topicFilter, qos);
    }

    /** Logs that the client was denied something. */
    void denied(Audit audit, String packet, String reason, String detail) {
        audit.denied(packet, client, user(), address, reason, detail);
    }

    /** Records the client's admission and ACL. */
    synchronized void admit(Admission admitted, Acl granted) {
        admission = admitted;
        acl = granted;
    }

    /** Sets the pipeline, once HiveMQ has accepted the connection. */
    synchronized void pipeline(ClientPipeline installed) {
        pipeline = installed;
    }

    /** Empty until HiveMQ has accepted the connection, and after its end. */
    synchronized Optional<ClientPipeline> pipeline() {
        return closed ? Optional.empty() : Optional.ofNullable(pipeline);
    }

    /** Empty until the client is admitted, and always if there is no security file. */
    synchronized Optional<Admission> admission() {
        return Optional.ofNullable(admission);
    }

    /** Empty until the client is admitted, and always if there is no security file. */
    synchronized Optional<Acl> acl() {
        return Optional.ofNullable(acl);
    }

    /** The user that the client has proved to be; before that, the user name in its CONNECT. */
    synchronized String user() {
        return admission == null ? userName : admission.user().orElse("");
    }

    /** Creates a quota for work that HiveMQ's threads do for this connection. The client must have been admitted. */
    synchronized CpuQuotas.Quota openQuota() {
        return quotas.open(client, chargedUser());
    }

    /** Tells the client by a DISCONNECT that it has exceeded a quota, when no acknowledgement can say so. */
    void disconnectAsTooCostly(String reason) {
        pipeline().ifPresent(open -> open.disconnect(ReasonCode.QUOTA_EXCEEDED, reason));
    }

    /** The user who is charged for shared budgets; empty for an anonymous client, and null without a security file. */
    synchronized @Nullable String chargedUser() {
        return admission == null ? null : user();
    }

    /** Sets a task that is cancelled when the connection ends. */
    synchronized void onClose(Future<?> task) {
        onClose = task;
        if (closed) {
            task.cancel(false);
        }
    }

    synchronized void close() {
        closed = true;
        if (onClose != null) {
            onClose.cancel(false);
        }
    }

    synchronized void authorizer(SubscriptionAuthorizer subscribes) {
        authorizer = subscribes;
    }

    synchronized @Nullable SubscriptionAuthorizer authorizer() {
        return authorizer;
    }

    synchronized void contentFilters(ContentFilterInterceptor interceptor) {
        contentFilters = interceptor;
    }

    /** Set before any other interceptor is installed. */
    synchronized ContentFilterInterceptor contentFilters() {
        return Objects.requireNonNull(contentFilters);
    }
}
