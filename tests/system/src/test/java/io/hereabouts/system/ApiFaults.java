package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.awaitility.Awaitility.await;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/**
 * An HTTP proxy between a browser and the console, which delays, drops and cuts the answers to chosen requests. A
 * test chooses them by a regular expression, which must occur in a text such as {@code POST /api/publish?qos=1}. Each
 * connection carries one request, so the browser never repeats a request on its own. Thread-safe.
 */
final class ApiFaults implements AutoCloseable {

    private enum Kind {
        DELAY,
        DROP,
        CUT,
        STALL,
        REFUSE
    }

    /** A fault, which lasts until {@link #end} or {@link ApiFaults#restore}. */
    static final class Fault {

        private final Kind kind;
        private final Pattern requests;
        private final AtomicInteger hits = new AtomicInteger();
        private final CountDownLatch ended = new CountDownLatch(1);

        private Fault(Kind kind, String requests) {
            this.kind = kind;
            this.requests = Pattern.compile(requests);
        }

        /** Waits until the fault has hit a request. Unless it was refused, the console has then begun to answer. */
        Fault awaitHit() {
            await("a request for " + requests)
                    .pollDelay(Duration.ZERO)
                    .atMost(Duration.ofSeconds(45))
                    .until(() -> hits.get() > 0);
            return this;
        }

        /** Lets new requests pass, and sends the delayed answers. */
        void end() {
            ended.countDown();
        }

        private boolean appliesTo(String request) {
            return ended.getCount() > 0 && requests.matcher(request).find();
        }
    }

    private final URI console;
    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final List<Fault> faults = new CopyOnWriteArrayList<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();

    ApiFaults(URI console) throws IOException {
        this.console = console;
        Thread.startVirtualThread(this::accept);
    }

    /** Returns the URL under which a browser reaches the console through this proxy. */
    URI url() {
        return URI.create("http://127.0.0.1:" + server.getLocalPort() + "/");
    }

    /** Holds the answers back until the fault ends. */
    Fault delay(String requests) {
        return add(Kind.DELAY, requests);
    }

    /** Lets the console execute the requests, and closes their connections instead of answering. */
    Fault drop(String requests) {
        return add(Kind.DROP, requests);
    }

    /** Sends the headers and the first byte of each answer, and closes the connection. */
    Fault cut(String requests) {
        return add(Kind.CUT, requests);
    }

    /** Sends the headers and the first byte of each answer, and holds the rest back until the fault ends. */
    Fault stall(String requests) {
        return add(Kind.STALL, requests);
    }

    /** Closes the connections before the console gets the requests. */
    Fault refuse(String requests) {
        return add(Kind.REFUSE, requests);
    }

    /** Closes the connections that are open, such as the stream of a subscription. */
    void disconnect() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    /** Returns how many of the requests since {@link #restore} match the regular expression. */
    long count(String requests) {
        return this.requests.stream()
                .filter(Pattern.compile(requests).asPredicate())
                .count();
    }

    /** Ends all faults. */
    void restore() {
        faults.forEach(Fault::end);
        faults.clear();
        requests.clear();
    }

    private Fault add(Kind kind, String requests) {
        Fault fault = new Fault(kind, requests);
        faults.add(fault);
        return fault;
    }

    private void accept() {
        try {
            while (true) {
                Socket browser = server.accept();
                Thread.startVirtualThread(() -> serve(browser));
            }
        } catch (IOException _) {
            // The proxy was closed.
        }
    }

    private void serve(Socket browser) {
        sockets.add(browser);
        try (browser) {
            InputStream in = new BufferedInputStream(browser.getInputStream());
            String head = readHead(in);
            String request = head.substring(0, head.indexOf(" HTTP/"));
            requests.add(request);
            Fault fault = faults.stream()
                    .filter(each -> each.appliesTo(request))
                    .findFirst()
                    .orElse(null);
            if (fault != null && fault.kind == Kind.REFUSE) {
                fault.hits.incrementAndGet();
                return;
            }
            try (Socket upstream = new Socket(console.getHost(), console.getPort())) {
                upstream.getOutputStream().write(withConnectionClose(head));
                Thread.startVirtualThread(() -> forward(in, upstream));
                InputStream answer = new BufferedInputStream(upstream.getInputStream());
                byte[] answerHead = withConnectionClose(readHead(answer));
                OutputStream out = browser.getOutputStream();
                if (fault == null) {
                    out.write(answerHead);
                } else if (!disturb(fault, answerHead, answer, out)) {
                    return;
                }
                answer.transferTo(out);
            }
        } catch (IOException | InterruptedException _) {
            // One side has closed its connection, and the other side is closed with it.
        } finally {
            sockets.remove(browser);
        }
    }

    /** Applies a fault to the beginning of an answer, and returns whether the rest of the answer is to follow. */
    private static boolean disturb(Fault fault, byte[] head, InputStream body, OutputStream out)
            throws IOException, InterruptedException {
        if (fault.kind == Kind.CUT || fault.kind == Kind.STALL) {
            out.write(head);
            out.write(body.readNBytes(1));
        }
        fault.hits.incrementAndGet();
        if (fault.kind == Kind.CUT || fault.kind == Kind.DROP) {
            return false;
        }
        fault.ended.await();
        if (fault.kind == Kind.DELAY) {
            out.write(head);
        }
        return true;
    }

    private static void forward(InputStream browser, Socket upstream) {
        try (upstream) {
            browser.transferTo(upstream.getOutputStream());
        } catch (IOException _) {
            // The exchange is over.
        }
    }

    private static String readHead(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException();
            }
            head.append((char) next);
        }
        return head.toString();
    }

    private static byte[] withConnectionClose(String head) {
        return head.replaceFirst("(?i)\r\nConnection:[^\r]*", "")
                .replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n")
                .getBytes(ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        server.close();
        restore();
        disconnect();
    }
}
