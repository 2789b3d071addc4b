package io.hereabouts.history;

class PostgisCorrectionIT extends CorrectionContract {

    PostgisCorrectionIT() {
        super(new PostgisHistoryIT());
    }
}
