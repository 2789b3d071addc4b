package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.history.SelectedEntities.Member;
import io.hereabouts.console.http.Request;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The pages of a table that has the rows of one entity after another. Each query reads a part of one entity, so no
 * query gets slower with the size of the table. Not thread-safe.
 *
 * @param reach the times in which an entity must have messages to have rows
 * @param rowsAtOnce how many rows must still fit on a page for another part to be read
 */
record PagesByEntity(SelectedEntities selected, TimeRange reach, int rowsAtOnce, Rows rows) implements Pages {

    /** After this time, a page ends with the part that is being read, even if it has no row. */
    static final Duration PAGE_TIME = Duration.ofSeconds(3);

    interface Rows {
        /**
         * Reads the next part of the rows of an entity, and charges them to a budget.
         *
         * @param position {@link Items#next} of the previous part, which has no space; null for the first part
         */
        Items read(Member member, @Nullable String position, int limit, AnswerBudget budget) throws HistoryException;
    }

    /** Begins a row. {@link DisplayNames#addedTo} fills in the name. */
    static ObjectNode rowOf(EntityId entity) {
        return Request.JSON.createObjectNode().put("entity", entity.value()).putNull("entityName");
    }

    @Override
    public Items read(@Nullable String after, int limit) throws HistoryException, WorldUnavailableException {
        String[] cursor = (after == null ? " " : Paging.Cursor.parse(after).key()).split(" ", 2);
        String position = after == null || cursor[0].isEmpty() ? null : cursor[0];
        String reached = after == null
                ? ""
                : Pages.entityInCursor(cursor.length == 2 ? cursor[1] : "").value();
        Queue<Member> waiting =
                new ArrayDeque<>(position == null ? List.of() : selected.membersAmong(List.of(EntityId.of(reached))));
        position = waiting.isEmpty() ? null : position;
        String listed = reached;

        List<ObjectNode> page = new ArrayList<>();
        AnswerBudget budget = AnswerBudget.ofPage(Request.JSON);
        long deadline = System.nanoTime() + PAGE_TIME.toNanos();
        boolean isFull = false;
        while (true) {
            if (waiting.isEmpty() && listed != null) {
                SelectedEntities.Batch batch = selected.after(listed, reach);
                waiting.addAll(batch.members());
                listed = batch.last();
                if (waiting.isEmpty() && listed != null) {
                    reached = listed;
                    isFull |= System.nanoTime() - deadline > 0;
                }
            }
            if (waiting.isEmpty() && listed == null) {
                return new Items(page, null);
            }
            if (isFull) {
                String key = (position == null ? "" : position) + " " + reached;
                return new Items(page, new Paging.Cursor(key, 0).toString());
            }
            Member member = waiting.peek();
            if (member != null) {
                Items part = rows.read(member, position, limit - page.size(), budget);
                page.addAll(part.list());
                reached = member.id().value();
                position = part.next();
                if (position == null) {
                    waiting.remove();
                }
                isFull = page.size() + rowsAtOnce > limit || budget.isSpent() || System.nanoTime() - deadline > 0;
            }
        }
    }
}
