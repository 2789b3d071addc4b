package io.hereabouts.runtime.ops;

/** Prepares URLs from settings for errors, logs and health checks. Stateless. */
public final class Urls {

    private Urls() {}

    /**
     * Removes the user information and all parameters, because they may hold a password or an API key. For example,
     * {@code https://ann:secret@host/path?key=secret} becomes {@code https://host/path}.
     *
     * @param url may be malformed; only the scheme is kept if it is unclear where a password ends
     */
    public static String withoutSecrets(String url) {
        String rest = url.replaceFirst("^[\\w+:.-]+://", "");
        String scheme = url.substring(0, url.length() - rest.length());
        String beforeParameters = rest.split("[?#;&=]", 2)[0];
        int host = rest.lastIndexOf('@') + 1;
        return scheme + (host > beforeParameters.length() ? "…" : beforeParameters.substring(host));
    }
}
