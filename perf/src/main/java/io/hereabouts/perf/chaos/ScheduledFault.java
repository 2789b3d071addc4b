package io.hereabouts.perf.chaos;

/**
 * One fault in the schedule of a chaos test.
 *
 * @param number the position in the schedule, from 1
 * @param at the planned start, in seconds after the first publication; the step starts later if an earlier step
 *     overruns
 * @param part the affected process. For {@link Fault#CUT} it is the edge whose clients are cut off, and for
 *     {@link Fault#POSTGIS} a resolver. For {@link Fault#BROKER}, {@link KafkaCluster#killNext} chooses the broker.
 * @param seconds the duration of the fault
 * @param moves the even number of random clients that move to the other edge directly before the fault. If it is not 0,
 *     the clients of a killed edge also move to the other edge, and back after the restart.
 */
record ScheduledFault(int number, int at, Fault fault, Part part, int seconds, int moves) {

    /** One process of the stack, identified by its kind and its index among the processes of that kind, from 0. */
    record Part(Kind kind, int index) {
        @Override
        public String toString() {
            return switch (kind) {
                case EDGE, ROUTER, RESOLVER, TRACKER -> kind + "-" + index;
                case KAFKA, CONSOLE, SOURCE -> kind.toString();
            };
        }
    }

    enum Kind {
        EDGE,
        ROUTER,
        RESOLVER,
        KAFKA,
        TRACKER,
        CONSOLE,
        SOURCE;

        @Override
        public String toString() {
            return name().toLowerCase(java.util.Locale.ROOT);
        }
    }

    /** Describes the fault without its number and start time, as in {@code SIGKILL edge-0, started again after 3 s}. */
    String description() {
        String after = " after " + seconds + " s";
        String what = switch (fault) {
            case EDGE, ROUTER, RESOLVER, TRACKER, KAFKA -> "SIGKILL " + part + ", started again" + after;
            case STOP_EDGE, STOP_ROUTER, STOP_RESOLVER, STOP_TRACKER -> "SIGTERM " + part + ", started again" + after;
            case ADDRESSES -> "SIGKILL " + part + ", started again at new addresses" + after;
            case DISK -> "SIGKILL " + part + ", started again without its data" + after;
            case STALL -> "SIGSTOP " + part + ", SIGCONT" + after;
            case OUTAGE -> part + " stopped, started again" + after;
            case TRUNCATION -> "SIGKILL " + part + ", started again without the last " + seconds + " s of messages";
            case AHEAD -> "clock stepped ahead repeatedly for " + seconds + " s";
            case BACK -> "clock stepped back by an hour, all processes started again";
            case POSTGIS -> "PostGIS stopped, started again" + after;
            case CUT -> "clients of " + part + " disconnected, restored" + after;
            case BROKER -> "SIGKILL the next broker, started again when the stack has recovered";
            case MOVE -> moves + " moves";
        };
        return fault.killsEdge() && moves > 0 ? moves + " moves, " + what + "; its clients move" : what;
    }

    @Override
    public String toString() {
        return "%2d  %4d s  %-10s  %s".formatted(number, at, fault, description());
    }
}
