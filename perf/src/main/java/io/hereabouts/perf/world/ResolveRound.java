package io.hereabouts.perf.world;

import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldUnavailableException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;

/**
 * One round of queries, with the times and answers of all candidates. Each query goes to every candidate in turn. The
 * order changes so that each of any two candidates comes first equally often, because the second profits from the
 * database buffers that the first has filled. Not thread-safe.
 */
public final class ResolveRound {

    private final List<ResolveCandidate> candidates;
    private final List<Histogram> nanos = new ArrayList<>();
    private final int[] equalAnswers;
    private final List<String> differences = new ArrayList<>();
    private int queries;
    private long entities;

    /**
     * Creates a round without queries.
     *
     * @param candidates the candidates to compare; the answers of the first are taken as correct
     */
    public ResolveRound(List<ResolveCandidate> candidates) {
        this.candidates = candidates;
        this.equalAnswers = new int[candidates.size()];
        candidates.forEach(c -> nanos.add(new Histogram(3)));
    }

    /** Resolves one query with every candidate, records the times, and compares the answers. */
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

    /**
     * Returns the number of queries for which the candidate with this index gave the same answer as the first
     * candidate.
     */
    public int equalAnswers(int candidate) {
        return equalAnswers[candidate];
    }

    /** Returns one line of text for each answer that differed from the first candidate's answer. */
    List<String> differences() {
        return differences;
    }

    /** Returns the median time per query of the candidate with this index, in milliseconds. */
    public double millis(int candidate) {
        return nanos.get(candidate).getValueAtPercentile(50) / 1e6;
    }

    double entitiesPerAnswer() {
        return (double) entities / queries;
    }
}
