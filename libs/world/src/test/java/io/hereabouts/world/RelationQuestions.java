package io.hereabouts.world;

import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Relation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Turns an assertion of {@link RelationSuite} into questions for a world model: the relation as published, and with its
 * arguments swapped. A matrix becomes a pattern that must match, and all patterns with one wrong cell, which must not
 * match.
 */
final class RelationQuestions {

    private RelationQuestions() {}

    /**
     * A condition and its expected result. If {@code candidateIsA}, geometry A is the candidate and B is the reference;
     * otherwise the two are swapped.
     */
    record Question(Condition condition, boolean candidateIsA, boolean expected, RelationSuite.Assertion assertion) {}

    /** Returns the relation that corresponds to a JTS operation, or empty if there is none. */
    static Optional<Relation> served(String operation) {
        return operation.equals("equalsTopo") ? Optional.of(Relation.EQUALS) : Relation.byWord(operation);
    }

    /** Returns the questions for an assertion, or none if no relation corresponds to its operation. */
    static List<Question> of(RelationSuite.Assertion assertion) {
        Optional<Relation> relation = served(assertion.operation());
        if (relation.isEmpty()) {
            return List.of();
        }
        boolean expected = switch (assertion.expected()) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new IllegalStateException("neither true nor false: " + assertion);
        };
        List<Question> questions = new ArrayList<>();
        if (relation.get() == Relation.RELATE) {
            String matrix = assertion.argument();
            if (!expected || !matrix.matches("[F012]{9}")) {
                throw new IllegalStateException("not a whole matrix: " + assertion);
            }
            String turned = transposed(matrix);
            questions.add(new Question(relate(matrix), assertion.aFirst(), true, assertion));
            questions.add(new Question(relate(turned), !assertion.aFirst(), true, assertion));
            questions.add(new Question(wrongInOneCell(matrix), assertion.aFirst(), false, assertion));
            questions.add(new Question(wrongInOneCell(turned), !assertion.aFirst(), false, assertion));
        } else {
            Condition as = new Condition.Related(relation.get(), 0, null);
            Condition turned = new Condition.Related(converse(relation.get()), 0, null);
            questions.add(new Question(as, assertion.aFirst(), expected, assertion));
            questions.add(new Question(turned, !assertion.aFirst(), expected, assertion));
        }
        return questions;
    }

    private static Relation converse(Relation relation) {
        return switch (relation) {
            case WITHIN -> Relation.CONTAINS;
            case CONTAINS -> Relation.WITHIN;
            case COVERS -> Relation.COVERED_BY;
            case COVERED_BY -> Relation.COVERS;
            default -> relation;
        };
    }

    private static Condition relate(String pattern) {
        return new Condition.Related(Relation.RELATE, 0, pattern);
    }

    private static Condition wrongInOneCell(String matrix) {
        List<Condition> wrong = new ArrayList<>();
        for (int cell = 0; cell < 9; cell++) {
            char right = matrix.charAt(cell);
            for (char other : (right == 'F' ? "T012" : "F012").toCharArray()) {
                if (other != right) {
                    wrong.add(relate(matrix.substring(0, cell) + other + matrix.substring(cell + 1)));
                }
            }
        }
        return new Condition.Or(wrong);
    }

    private static String transposed(String matrix) {
        StringBuilder out = new StringBuilder();
        for (int cell : new int[] {0, 3, 6, 1, 4, 7, 2, 5, 8}) {
            out.append(matrix.charAt(cell));
        }
        return out.toString();
    }
}
