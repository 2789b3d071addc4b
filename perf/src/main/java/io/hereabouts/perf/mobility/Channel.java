package io.hereabouts.perf.mobility;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.LineSegment;

/**
 * The paper's radio, a CC2420 at 0 dBm and 250 kbit/s, between nodes that move by random waypoint. Path loss is 55 dB
 * at 1 m with exponent 2.4, and log-normal shadowing of 4 dB that is drawn anew every 5 m. A frame is received if it
 * stays above the sensitivity, and 5 dB above noise and all other frames together. For one thread.
 */
final class Channel {
    private static final double BYTE_SECONDS = 8 / 250_000.0;
    private static final double SENSITIVITY = milliwatts(-95);
    private static final double NOISE = milliwatts(-100);
    private static final double CAPTURE = milliwatts(5);
    private static final double LOSS_AT_ONE_METRE = 55;
    private static final double EXPONENT = 2.4;
    private static final double SIGMA = 4;
    private static final double SHADOW_METRES = 5;

    /** Positions are updated so often; a node moves half a metre at most. */
    private static final double STEP_SECONDS = 0.05;

    /** Is given each node that has received a frame. */
    interface Receiver {
        void received(int node, double milliwatts);
    }

    /** By node, its power and the most that has disturbed it. */
    private static final class Frame {
        final int sender;
        final double[] power;
        final double[] interference;

        Frame(int sender, double[] power) {
            this.sender = sender;
            this.power = power;
            this.interference = new double[power.length];
        }
    }

    long frames;
    long bytes;
    private final Setup setup;
    private final Schedule schedule;

    /** Of its own, so that nodes move alike under all protocols. */
    private final Random random;

    private final Coordinate[] positions;
    private final Coordinate[] waypoints;
    private final double[][] shadows;

    /** By sender, until the next step. */
    private final Map<Integer, double[]> powers = new HashMap<>();

    private final List<Frame> onAir = new ArrayList<>();

    Channel(Setup setup, Schedule schedule) {
        this.setup = setup;
        this.schedule = schedule;
        this.random = new Random(schedule.random.nextLong());
        this.positions = Stream.generate(this::anywhere).limit(setup.nodes()).toArray(Coordinate[]::new);
        this.waypoints = Stream.generate(this::anywhere).limit(setup.nodes()).toArray(Coordinate[]::new);
        this.shadows = new double[setup.nodes()][setup.nodes()];
        drawShadows();
        schedule.every(STEP_SECONDS, this::move);
        schedule.every(SHADOW_METRES / setup.speed(), this::drawShadows);
    }

    static double milliwatts(double dbm) {
        return Math.pow(10, dbm / 10);
    }

    static double duration(int bytes) {
        return bytes * BYTE_SECONDS;
    }

    private Coordinate anywhere() {
        return new Coordinate(random.nextDouble(setup.side()), random.nextDouble(setup.side()));
    }

    private void move() {
        powers.clear();
        for (int node = 0; node < positions.length; node++) {
            double share = STEP_SECONDS * setup.speed() / positions[node].distance(waypoints[node]);
            positions[node] = new LineSegment(positions[node], waypoints[node]).pointAlong(Math.min(1, share));
            waypoints[node] = share >= 1 ? anywhere() : waypoints[node];
        }
    }

    private void drawShadows() {
        for (int a = 0; a < shadows.length; a++) {
            for (int b = 0; b < a; b++) {
                shadows[a][b] = milliwatts(SIGMA * random.nextGaussian() - LOSS_AT_ONE_METRE);
                shadows[b][a] = shadows[a][b];
            }
        }
    }

    /** A node that sends hears nothing else. */
    private double[] powerOf(int sender) {
        double[] power = new double[positions.length];
        Arrays.setAll(
                power,
                node -> node == sender
                        ? 1
                        : shadows[sender][node]
                                * Math.pow(Math.max(1, positions[sender].distance(positions[node])), -EXPONENT));
        return power;
    }

    /** Clear channel assessment. */
    boolean isClear(int node) {
        return powerAt(node) < SENSITIVITY;
    }

    private double powerAt(int node) {
        double sum = 0;
        for (Frame frame : onAir) {
            sum += frame.power[node];
        }
        return sum;
    }

    void transmit(int sender, int length, Receiver receiver) {
        Frame sent = new Frame(sender, powers.computeIfAbsent(sender, this::powerOf));
        frames++;
        bytes += length;
        onAir.add(sent);
        for (int node = 0; node < positions.length && onAir.size() > 1; node++) {
            double all = powerAt(node);
            for (Frame frame : onAir) {
                frame.interference[node] = Math.max(frame.interference[node], all - frame.power[node]);
            }
        }
        schedule.after(duration(length), () -> {
            onAir.remove(sent);
            for (int node = 0; node < positions.length; node++) {
                if (node != sent.sender
                        && sent.power[node] >= Math.max(SENSITIVITY, CAPTURE * (NOISE + sent.interference[node]))) {
                    receiver.received(node, sent.power[node]);
                }
            }
        });
    }
}
