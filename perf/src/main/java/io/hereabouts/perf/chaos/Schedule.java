package io.hereabouts.perf.chaos;

import io.hereabouts.perf.chaos.Step.Kind;
import io.hereabouts.perf.chaos.Step.Part;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Generates the fault schedule: a pure function of a seed. */
final class Schedule {

    /** Between one fault, its window closed, and the next. */
    private static final int MIN_PAUSE_SECONDS = 4;

    private static final int MAX_PAUSE_SECONDS = 8;
    private static final List<Kind> KINDS = List.of(Kind.values());

    /** Of {@link #ofMoves}. */
    static final int MOVES_PER_KILL = 200;

    private static final int MOVES_PER_STEP = 100;

    /** Hand-overs are then still in progress when the edge is killed. */
    private static final int MOVES_BEFORE_KILL = 20;

    private Schedule() {}

    /**
     * Moves, and after each {@value #MOVES_PER_KILL} of them a kill: of each edge in turn, with its disk and without.
     * Each step is due as soon as the one before is over.
     *
     * @param moves a multiple of {@value #MOVES_PER_KILL}; includes those from a killed edge and back
     */
    static List<Step> ofMoves(long seed, int moves, int edges, int clientsPerEdge) {
        Random random = new Random(seed);
        List<Step> steps = new ArrayList<>();
        int between = MOVES_PER_KILL - MOVES_BEFORE_KILL - 2 * clientsPerEdge;
        for (int kill = 0; kill < moves / MOVES_PER_KILL; kill++) {
            Part edge = new Part(Kind.EDGE, kill / 2 % edges);
            Fault fault = kill % 2 == 0 ? Fault.DISK : Fault.EDGE;
            steps.add(new Step(steps.size() + 1, 0, Fault.MOVE, edge, 0, between));
            steps.add(new Step(steps.size() + 1, 0, fault, edge, fault.seconds(random), MOVES_BEFORE_KILL));
        }
        return steps;
    }

    /**
     * All faults in turn, each turn in another order, as long as there is time. The first turn has its first fault in any case.
     *
     * @param faults not empty
     * @param seconds that all of it may take
     */
    static List<Step> of(long seed, List<Fault> faults, int edges, int routers, int seconds) {
        Random random = new Random(seed);
        List<Step> steps = new ArrayList<>();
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
                steps.add(new Step(steps.size() + 1, begin, fault, part, lasts, moves));
                at = end;
            }
        }
    }

    private static Part part(Fault fault, int turn, int edges, int routers, Random random) {
        return switch (fault) {
            case EDGE, MOVE -> new Part(Kind.EDGE, turn % edges);
            case CUT, DISK -> new Part(Kind.EDGE, (turn + 1) % edges);
            case ROUTER -> new Part(Kind.ROUTER, turn % routers);
            case RESOLVER, POSTGIS -> new Part(Kind.RESOLVER, 0);
            case KAFKA, OUTAGE, BROKER -> new Part(Kind.KAFKA, 0);
            case STALL -> any(edges, routers, random);
        };
    }

    private static Part any(int edges, int routers, Random random) {
        Kind kind = KINDS.get(random.nextInt(KINDS.size()));
        return switch (kind) {
            case EDGE -> new Part(kind, random.nextInt(edges));
            case ROUTER -> new Part(kind, random.nextInt(routers));
            case RESOLVER, KAFKA -> new Part(kind, 0);
        };
    }
}
