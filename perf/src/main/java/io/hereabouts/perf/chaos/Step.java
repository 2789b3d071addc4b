package io.hereabouts.perf.chaos;

/**
 * One fault of a schedule.
 *
 * @param number from 1
 * @param at second at which it is due, counted from the first publication; later if an earlier one takes longer
 * @param part whom it hits; of {@link Fault#CUT} the edge, of {@link Fault#POSTGIS} the resolver that asks it;
 *     {@link KafkaCluster#killNext} chooses for {@link Fault#BROKER}
 * @param seconds that it lasts
 * @param moves of random clients directly before the fault, an even number; if there are any, the clients of a killed
 *     edge move to the other one, and back when it has started again
 */
record Step(int number, int at, Fault fault, Part part, int seconds, int moves) {

    /** A process of the stack. */
    record Part(Kind kind, int index) {
        @Override
        public String toString() {
            return kind == Kind.EDGE || kind == Kind.ROUTER ? kind + "-" + index : kind.toString();
        }
    }

    /** What a process is. */
    enum Kind {
        EDGE,
        ROUTER,
        RESOLVER,
        KAFKA;

        @Override
        public String toString() {
            return name().toLowerCase(java.util.Locale.ROOT);
        }
    }

    /** Without when. */
    String what() {
        String after = " after " + seconds + " s";
        String what =
                switch (fault) {
                    case EDGE, ROUTER, RESOLVER, KAFKA -> "SIGKILL " + part + ", started again" + after;
                    case DISK -> "SIGKILL " + part + ", started again without its data" + after;
                    case STALL -> "SIGSTOP " + part + ", SIGCONT" + after;
                    case OUTAGE -> part + " stopped, started again" + after;
                    case POSTGIS -> "PostGIS stopped, started again" + after;
                    case CUT -> "clients of " + part + " disconnected, restored" + after;
                    case BROKER -> "SIGKILL the next broker, started again when the stack has recovered";
                    case MOVE -> moves + " moves";
                };
        return fault.killsEdge() && moves > 0 ? moves + " moves, " + what + "; its clients move" : what;
    }

    @Override
    public String toString() {
        return "%2d  %4d s  %-8s  %s".formatted(number, at, fault, what());
    }
}
