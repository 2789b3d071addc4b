package io.hereabouts.runtime.http;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * A Jetty handler that keeps slow clients from blocking threads. It calls the next handler only after the whole request
 * has arrived. It also buffers the whole response, and sends it asynchronously. The server's {@link BoundedConnector}
 * limits the memory of the buffered requests and responses. Thread-safe.
 */
final class BufferingHandler extends Handler.Wrapper {

    /**
     * The maximum size of one write to the socket. Writes are kept small because the JDK keeps, for each thread, a
     * direct buffer as large as the thread's largest write.
     */
    private static final int MAX_WRITE_BYTES = 32 << 10;

    /**
     * The maximum number of header fields in a request. Short fields take 30 times their size in memory once they are
     * parsed, for as long as a handler keeps the request.
     */
    private static final int MAX_HEADER_FIELDS = 200;

    private final int maxBodyBytes;

    BufferingHandler(Handler next, int maxBodyBytes) {
        super(next);
        this.maxBodyBytes = maxBodyBytes;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        if (request.getHeaders().size() > MAX_HEADER_FIELDS) {
            Response.writeError(
                    request, response, callback, 431, "expected at most " + MAX_HEADER_FIELDS + " header fields");
            return true;
        }
        if (request.getHeaders().contains(HttpServer.WEBHOOK_ID_HEADER)) {
            Response.writeError(request, response, callback, 403, "a webhook must not call Hereabouts itself");
            return true;
        }
        // The idle timeout must not fail a request while a handler is working on it. Reads and writes still time out.
        request.addIdleTimeoutListener(timeout -> false);
        new Exchange(request, response, callback).read();
        return true;
    }

    private final class Exchange extends Response.Wrapper {

        private final BoundedConnector.Peer peer;
        private final Callback done;
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();
        private final List<ByteBuffer> written = new ArrayList<>();

        Exchange(Request request, Response response, Callback done) {
            super(request, response);
            this.peer = (BoundedConnector.Peer)
                    request.getConnectionMetaData().getConnection().getEndPoint();
            this.done = Callback.from(peer::responseSent, done);
            peer.headersRead();
        }

        void read() {
            for (Content.Chunk chunk = getRequest().read();
                    chunk != null;
                    chunk = getRequest().read()) {
                if (Content.Chunk.isFailure(chunk)) {
                    abort(chunk.getFailure());
                    return;
                }
                body.writeBytes(BufferUtil.toArray(chunk.getByteBuffer()));
                chunk.release();
                if (chunk.isLast() || body.size() > maxBodyBytes) {
                    answer();
                    return;
                }
            }
            getRequest().demand(this::read);
        }

        private void answer() {
            getRequest().setAttribute(HttpServer.BODY, body.toByteArray());
            var answered = new Callback.Completable();
            peer.beginWork();
            try {
                if (!getHandler().handle(getRequest(), this, answered)) {
                    Response.writeError(getRequest(), this, answered, 404);
                }
            } catch (Exception | Error e) {
                answered.failed(e);
            }
            peer.awaitClient(0);
            var _ = answered.whenComplete((nothing, failure) -> {
                if (failure == null) {
                    send();
                } else {
                    done.failed(failure);
                }
            });
        }

        @Override
        public void write(boolean last, @Nullable ByteBuffer content, Callback callback) {
            if (getHeaders().contains(HttpServer.BUFFERING_HEADER, "no")) {
                super.write(last, content, callback);
                return;
            }
            while (content != null && content.hasRemaining()) {
                byte[] copy = new byte[Math.min(content.remaining(), MAX_WRITE_BYTES)];
                content.get(copy);
                written.add(ByteBuffer.wrap(copy));
            }
            callback.succeeded();
        }

        @Override
        public void reset() {
            super.reset();
            written.clear();
        }

        private void send() {
            if (written.isEmpty()) {
                done.succeeded();
                return;
            }
            Content.Source content = Content.Source.from(written.toArray(ByteBuffer[]::new));
            getHeaders().put(HttpHeader.CONTENT_LENGTH, content.getLength());
            peer.awaitClient(content.getLength());
            Content.copy(content, getWrapped(), Callback.from(done::succeeded, this::abort));
        }

        /**
         * Closes the connection after a failed read or write. The cause is wrapped in an {@link EofException}, which
         * Jetty does not log, so that clients cannot fill the log by disconnecting.
         */
        private void abort(Throwable cause) {
            peer.close();
            done.failed(new EofException(cause));
        }
    }
}
