package io.hereabouts.tracker.webhook;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.eclipse.jetty.proxy.ProxyHandler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.ConnectHandler;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.LifeCycle;

/** Jetty's forward proxy. Until it is closed, it is the JVM's proxy for some schemes, also for the loopback address. */
final class ForwardProxy implements AutoCloseable {

    /** The method, the target and the headers of each request. */
    final List<String> requests = new CopyOnWriteArrayList<>();

    private final Properties before = (Properties) System.getProperties().clone();
    private final Server server = new Server(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));

    ForwardProxy(String... schemes) {
        server.setHandler(new ConnectHandler(new ProxyHandler.Forward()) {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                requests.add(request.getMethod() + " " + request.getHttpURI() + " " + request.getHeaders());
                return super.handle(request, response, callback);
            }
        });
        LifeCycle.start(server);
        for (String scheme : schemes) {
            System.setProperty(scheme + ".proxyHost", "127.0.0.1");
            System.setProperty(
                    scheme + ".proxyPort", String.valueOf(server.getURI().getPort()));
        }
        System.setProperty("http.nonProxyHosts", "");
    }

    @Override
    public void close() {
        System.setProperties(before);
        LifeCycle.stop(server);
    }
}
