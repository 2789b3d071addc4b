package io.hereabouts.console.rules;

import io.hereabouts.runtime.http.ErrorCode;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.InvalidDocumentException.DocumentProblem;
import java.util.List;

/** Thrown when a document of rules is invalid or too costly. It becomes an answer with a list of problems. */
final class RefusedRulesException extends Exception {

    private static final long serialVersionUID = 1L;
    private static final int MAX_PROBLEMS = 100;

    record Body(String error, ErrorCode code, List<DocumentProblem> problems) {}

    private final ErrorCode code;
    private final transient List<DocumentProblem> problems;

    RefusedRulesException(ErrorCode code, List<DocumentProblem> problems) {
        super(null, null, false, false);
        this.code = code;
        this.problems = problems;
    }

    static RefusedRulesException invalid(InvalidDocumentException cause) {
        return new RefusedRulesException(
                ErrorCode.INVALID_RULES,
                cause.problems().stream().limit(MAX_PROBLEMS).toList());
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
        return new Body(InvalidDocumentException.describe(problems), code, problems);
    }
}
