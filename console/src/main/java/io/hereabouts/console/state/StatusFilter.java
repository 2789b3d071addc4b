package io.hereabouts.console.state;

/** The query parameters {@code silent} and {@code alarmed}. If both are true, an entity must meet both conditions. */
record StatusFilter(boolean onlySilent, boolean onlyAlarmed) {

    static final StatusFilter ANY = new StatusFilter(false, false);

    boolean accepts(StateRow entity) {
        return (!onlySilent || entity.isSilent()) && (!onlyAlarmed || entity.isAlarmed());
    }
}
