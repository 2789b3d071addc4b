package io.hereabouts.perf.world;

import io.hereabouts.resolver.world.UnresolvableException;
import io.hereabouts.resolver.world.WorldUnavailableException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;

/**
 * One case asked of all candidates: each question of one after the other. Of any two, each comes first equally often,
 * since the second finds in the database's buffers what the first has read. For one thread.
 */
public final class ResolveRound {

    private final List<ResolveCandidate> candidates;
    private final List<Histogram> nanos = new ArrayList<>();
    private final int[] equalAnswers;
    private final List<String> differences = new ArrayList<>();
    private int queries;
    private long entities;

    /** @param candidates the first one's answers are what the others' are compared with */
    public ResolveRound(List<ResolveCandidate> candidates) {
        this.candidates = candidates;
        this.equalAnswers = new int[candidates.size()];
        candidates.forEach(c -> nanos.add(new Histogram(3)));
    }

    public void run(ResolveQuery query) throws SQLException, WorldUnavailableException, UnresolvableException {
        List<Set<String>> answers = new ArrayList<>();
        candidates.forEach(c -> answers.add(Set.of()));
        for (int i = 0; i < candidates.size(); i++) {
            int turn = Math.floorMod(queries / 2 + (queries % 2 == 0 ? i : -1 - i), candidates.size());
            long begin = System.nanoTime();
            List<?> ids = candidates.get(turn).resolve(query);
            nanos.get(turn).recordValue(System.nanoTime() - begin);
            answers.set(turn, ids.stream().map(String::valueOf).collect(Collectors.toSet()));
        }
        queries++;
        Set<String> expected = answers.get(0);
        entities += expected.size();
        for (int i = 0; i < answers.size(); i++) {
            if (answers.get(i).equals(expected)) {
                equalAnswers[i]++;
            } else {
                differences.add(difference(query, expected, answers.get(i)));
            }
        }
    }

    private static String difference(ResolveQuery query, Set<String> expected, Set<String> answer) {
        Set<String> missing = new HashSet<>(expected);
        missing.removeAll(answer);
        Set<String> added = new HashSet<>(answer);
        added.removeAll(expected);
        return query.shape().name() + ", reference " + query.reference() + ": " + missing.size() + " missing, "
                + added.size() + " too many, such as "
                + (missing.isEmpty() ? added : missing)
                        .stream().sorted().findFirst().orElse("");
    }

    public int queries() {
        return queries;
    }

    /** Of this candidate, the same as of the first one. */
    public int equalAnswers(int candidate) {
        return equalAnswers[candidate];
    }

    /** Which answers differ, a line each. */
    List<String> differences() {
        return differences;
    }

    /** The median of this candidate. */
    public double millis(int candidate) {
        return nanos.get(candidate).getValueAtPercentile(50) / 1e6;
    }

    double entitiesPerAnswer() {
        return (double) entities / queries;
    }
}
