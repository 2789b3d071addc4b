package io.hereabouts.cli.common;

import picocli.CommandLine.Option;

/** The option {@code --yes} of a command that discards data, and the question that the option answers. */
public final class Confirmation {

    @Option(names = "--yes", description = "discard data without asking for confirmation")
    private boolean yes;

    /** Returns whether the user has confirmed on the command line. */
    public boolean isGiven() {
        return yes;
    }

    /** Returns whether {@link #ask} can return true, which needs {@code --yes} or a terminal. */
    public boolean isPossible() {
        return yes || Terminal.find().isPresent();
    }

    /**
     * Stops a command before it does work that nobody could confirm.
     *
     * @param option the option that makes the command delete something, such as {@code --all}
     * @throws InputException unless a confirmation {@link #isPossible}
     */
    public void requireFor(String option) throws InputException {
        if (!isPossible()) {
            throw new InputException(option + " needs --yes without a terminal; --dry-run shows what would be deleted");
        }
    }

    /** Returns true if {@code --yes} is given, or if the user agrees to a question at the terminal. */
    public boolean ask(String question) {
        return yes
                || Terminal.find().map(terminal -> terminal.confirms(question)).orElse(false);
    }
}
