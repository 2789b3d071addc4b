package io.hereabouts.console.rules;

import io.hereabouts.runtime.http.ErrorCode;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.InvalidDocumentException.DocumentProblem;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Thrown when a change of the rules is invalid, is too costly, or needs a confirmation. It becomes an answer with a
 * list of problems.
 */
final class RefusedRulesException extends Exception {

    private static final long serialVersionUID = 1L;
    private static final int MAX_PROBLEMS = 100;

    record Body(String error, ErrorCode code, List<DocumentProblem> problems) {}

    private final ErrorCode code;
    private final transient List<DocumentProblem> problems;

    RefusedRulesException(ErrorCode code, List<DocumentProblem> problems) {
        super(null, null, false, false);
        this.code = code;
        this.problems = problems.stream().limit(MAX_PROBLEMS).toList();
    }

    static RefusedRulesException invalid(InvalidDocumentException cause) {
        return new RefusedRulesException(ErrorCode.INVALID_RULES, cause.problems());
    }

    /**
     * Returns the problems of a merged document with the lines of the part that the request has added. A problem that
     * this part does not have by itself gets no line.
     */
    RefusedRulesException withLinesOf(List<DocumentProblem> ofPart) {
        List<DocumentProblem> unused = new ArrayList<>(ofPart);
        List<DocumentProblem> located = new ArrayList<>();
        for (DocumentProblem problem : withoutLines().problems) {
            int index = unused.stream()
                    .map(RefusedRulesException::withoutIndexes)
                    .toList()
                    .indexOf(withoutIndexes(problem));
            located.add(index < 0 ? problem : unused.remove(index));
        }
        return new RefusedRulesException(code, located);
    }

    /** A publish rule has another index in the merged document. */
    private static String withoutIndexes(DocumentProblem problem) {
        return problem.reason().replaceAll("publish\\[\\d+]", "publish");
    }

    /** Returns the same problems for a request whose body is not the document to which the lines refer. */
    RefusedRulesException withoutLines() {
        return new RefusedRulesException(
                code,
                problems.stream()
                        .map(each -> new DocumentProblem(null, each.path(), each.reason()))
                        .toList());
    }

    int status() {
        return code.status();
    }

    Body body() {
        String list = problems.stream().map(each -> "\n  " + each.reason()).collect(Collectors.joining());
        String error = switch (code) {
            case REMOVES_RULES -> "the document would remove stored rules; give mode=add or mode=replace:" + list;
            case DISCARDS_DATA -> "the change would discard data; confirm that with discard=true:" + list;
            default -> InvalidDocumentException.describe(problems);
        };
        return new Body(error, code, problems);
    }
}
