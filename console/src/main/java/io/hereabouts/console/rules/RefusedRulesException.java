package io.hereabouts.console.rules;

import io.hereabouts.runtime.http.ErrorCode;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Thrown when a document of rules is invalid or too costly. It becomes an answer with a list of problems. */
final class RefusedRulesException extends Exception {

    private static final long serialVersionUID = 1L;
    private static final int MAX_PROBLEMS = 100;
    private static final Pattern WITH_LINE = Pattern.compile("line (\\d{1,9}): (.*)", Pattern.DOTALL);

    /** @param line counted from 1; null if the problem is not in one line of the request's body */
    record Problem(@Nullable Integer line, String reason) {

        static Problem parse(String message) {
            Matcher parts = WITH_LINE.matcher(message);
            return parts.matches()
                    ? new Problem(Integer.valueOf(parts.group(1)), parts.group(2))
                    : new Problem(null, message);
        }

        @Override
        public String toString() {
            return line == null ? reason : "line " + line + ": " + reason;
        }
    }

    record Body(String error, ErrorCode code, List<Problem> problems) {}

    private final ErrorCode code;
    private final transient List<Problem> problems;

    RefusedRulesException(ErrorCode code, List<Problem> problems) {
        super(null, null, false, false);
        this.code = code;
        this.problems = problems;
    }

    static RefusedRulesException invalid(InvalidDocumentException cause) {
        return new RefusedRulesException(
                ErrorCode.INVALID_RULES,
                cause.problems().stream()
                        .limit(MAX_PROBLEMS)
                        .map(Problem::parse)
                        .toList());
    }

    /** Returns the same problems for a request whose body is not the document to which the lines refer. */
    RefusedRulesException withoutLines() {
        return new RefusedRulesException(
                code,
                problems.stream().map(each -> new Problem(null, each.reason())).toList());
    }

    int status() {
        return code.status();
    }

    Body body() {
        String all = problems.stream().map(Problem::toString).collect(Collectors.joining("\n  "));
        return new Body(problems.size() == 1 ? all : problems.size() + " problems:\n  " + all, code, problems);
    }
}
