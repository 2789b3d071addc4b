package io.hereabouts.testkit.guarantee;

/** Identifies the copy of one publication for one client. */
record DeliveryKey(String publication, String client) {
    @Override
    public String toString() {
        return "publication " + publication + " for client " + client;
    }
}
