package io.hereabouts.runtime.ops;

/** Removes secrets from configured URLs, so that the URLs can appear in errors, logs and health checks. */
public final class Urls {

    private Urls() {}

    /**
     * Returns a URL without its user information and parameters, because they may contain a password or an API key. For
     * example, {@code https://ann:secret@host/path?key=secret} becomes {@code https://host/path}.
     *
     * @param url the URL, which may be malformed. If it is unclear where a password ends, only the scheme is kept.
     */
    public static String withoutSecrets(String url) {
        String rest = url.replaceFirst("^[\\w+:.-]+://", "");
        String scheme = url.substring(0, url.length() - rest.length());
        String beforeParameters = rest.split("[?#;&=]", 2)[0];
        int host = rest.lastIndexOf('@') + 1;
        return scheme + (host > beforeParameters.length() ? "…" : beforeParameters.substring(host));
    }
}
