package io.hereabouts.perf.chaos;

import io.hereabouts.perf.chaos.ScheduledFault.Kind;
import io.hereabouts.perf.chaos.ScheduledFault.Part;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Generates the fault schedules of the chaos test. The same seed and arguments always give the same schedule. */
final class FaultSchedule {

    /** The shortest planned time between the recovery from one fault and the start of the next. */
    private static final int MIN_PAUSE_SECONDS = 4;

    private static final int MAX_PAUSE_SECONDS = 8;
    private static final List<Kind> KINDS = List.of(Kind.EDGE, Kind.ROUTER, Kind.RESOLVER, Kind.KAFKA);

    /** The number of client moves for each kill of an edge, in a schedule from {@link #ofMoves}. */
    static final int MOVES_PER_KILL = 200;

    private static final int MOVES_PER_STEP = 100;

    /** The number of client moves directly before an edge is killed, so that the kill hits hand-overs in progress. */
    private static final int MOVES_BEFORE_KILL = 20;

    private FaultSchedule() {}

    /**
     * Returns a schedule of client moves with one kill of an edge for every {@value #MOVES_PER_KILL} moves. Each edge
     * in turn is killed twice: first it loses its data directory, then it keeps it. Each step starts as soon as the
     * previous step is over.
     *
     * @param moves a multiple of {@value #MOVES_PER_KILL}; includes the moves away from a killed edge and back
     */
    static List<ScheduledFault> ofMoves(long seed, int moves, int edges, int clientsPerEdge) {
        Random random = new Random(seed);
        List<ScheduledFault> steps = new ArrayList<>();
        int between = MOVES_PER_KILL - MOVES_BEFORE_KILL - 2 * clientsPerEdge;
        for (int kill = 0; kill < moves / MOVES_PER_KILL; kill++) {
            Part edge = new Part(Kind.EDGE, kill / 2 % edges);
            Fault fault = kill % 2 == 0 ? Fault.DISK : Fault.EDGE;
            steps.add(new ScheduledFault(steps.size() + 1, 0, Fault.MOVE, edge, 0, between));
            steps.add(new ScheduledFault(steps.size() + 1, 0, fault, edge, fault.seconds(random), MOVES_BEFORE_KILL));
        }
        return steps;
    }

    /**
     * Returns a schedule that goes through all given faults repeatedly, each time in a new random order, until the time
     * is used up. The schedule has at least one step, even if that exceeds the time.
     *
     * @param faults the kinds of fault to use, at least one
     * @param seconds the planned duration of the whole schedule
     */
    static List<ScheduledFault> of(long seed, List<Fault> faults, int edges, int routers, int seconds) {
        Random random = new Random(seed);
        List<ScheduledFault> steps = new ArrayList<>();
        int at = 0;
        for (int turn = 0; ; turn++) {
            List<Fault> order = new ArrayList<>(faults);
            Collections.shuffle(order, random);
            for (Fault fault : order) {
                int lasts = fault.seconds(random);
                Part part = part(fault, turn, edges, routers, random);
                int begin = at + random.nextInt(MIN_PAUSE_SECONDS, MAX_PAUSE_SECONDS + 1);
                int end = begin + lasts + fault.recoverySeconds();
                if (end > seconds && !steps.isEmpty()) {
                    return steps;
                }
                boolean failover = fault.killsEdge() && faults.contains(Fault.MOVE) && random.nextBoolean();
                int moves = fault == Fault.MOVE ? MOVES_PER_STEP : failover ? MOVES_BEFORE_KILL : 0;
                steps.add(new ScheduledFault(steps.size() + 1, begin, fault, part, lasts, moves));
                at = end;
            }
        }
    }

    private static Part part(Fault fault, int turn, int edges, int routers, Random random) {
        return switch (fault) {
            case EDGE, STOP_EDGE, MOVE -> new Part(Kind.EDGE, turn % edges);
            case CUT, DISK -> new Part(Kind.EDGE, (turn + 1) % edges);
            case ROUTER, STOP_ROUTER -> new Part(Kind.ROUTER, turn % routers);
            case RESOLVER, STOP_RESOLVER, POSTGIS -> new Part(Kind.RESOLVER, turn % ChaosStack.RESOLVERS);
            case TRACKER, STOP_TRACKER -> new Part(Kind.TRACKER, turn % ChaosStack.TRACKERS);
            case KAFKA, ADDRESSES, OUTAGE, TRUNCATION, BROKER, AHEAD, BACK -> new Part(Kind.KAFKA, 0);
            case STALL -> any(edges, routers, random);
        };
    }

    private static Part any(int edges, int routers, Random random) {
        Kind kind = KINDS.get(random.nextInt(KINDS.size()));
        return switch (kind) {
            case EDGE -> new Part(kind, random.nextInt(edges));
            case ROUTER -> new Part(kind, random.nextInt(routers));
            case RESOLVER, KAFKA, TRACKER, CONSOLE, SOURCE -> new Part(kind, 0);
        };
    }
}
