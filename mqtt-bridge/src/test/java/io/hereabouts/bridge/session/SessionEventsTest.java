package io.hereabouts.bridge.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.runtime.SessionTable;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SessionEventsTest {

    private final List<String> log = new ArrayList<>();
    private final SessionTable table = new SessionTable();
    private final SessionEvents events = new SessionEvents(table, List.of(new Logging("a"), new Logging("b")));

    @Test
    void shouldEndTheOldConnectionAndSessionBeforeACleanStart() {
        events.connected(new SessionListener.Accepted("c", 1, false, 100), 0);
        table.restore(List.of("c"));
        log.clear();
        events.connected(new SessionListener.Accepted("c", 2, true, 100), 0);
        assertThat(log).containsExactly("a offline", "b offline", "a ended", "b ended", "a connected", "b connected");
        assertThat(table.isRestored("c")).isFalse();
    }

    @Test
    void shouldEndTheSessionOnlyWithItsCurrentConnection() {
        events.connected(new SessionListener.Accepted("c", 2, false, 100), 0);
        log.clear();
        events.closed(new SessionListener.Closed("c", 1, false, 0), 0);
        assertThat(log).containsExactly("a closed", "b closed");
        assertThat(table.isConnected("c")).isTrue();
        log.clear();
        events.closed(new SessionListener.Closed("c", 2, false, 0), 0);
        assertThat(log).containsExactly("a closed", "b closed", "a offline", "b offline", "a ended", "b ended");
    }

    private final class Logging implements SessionListener {
        private final String name;

        Logging(String name) {
            this.name = name;
        }

        @Override
        public void connected(Accepted connection, long now) {
            log.add(name + " connected");
        }

        @Override
        public void closed(Closed connection, long now) {
            log.add(name + " closed");
        }

        @Override
        public void offline(String client) {
            log.add(name + " offline");
        }

        @Override
        public void sessionEnded(String client, long now) {
            log.add(name + " ended");
        }
    }
}
