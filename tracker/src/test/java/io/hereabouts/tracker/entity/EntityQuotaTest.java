package io.hereabouts.tracker.entity;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EntityQuotaTest {

    private final EntityQuota quota = new EntityQuota(1_000, 2);

    private int fill(String owner, boolean isReplayed) {
        int added = 0;
        for (; quota.admits(owner, isReplayed); added++) {
            quota.add(owner, 1, "id/" + added);
        }
        return added;
    }

    @Test
    void shouldGiveEachOwnerNineTenthsOfWhatTheOthersLeave() {
        quota.addTasks(2);
        assertThat(quota.refusal()).isEmpty();

        assertThat(fill("user:gw", false)).isEqualTo(900);
        assertThat(quota.refusal().orElseThrow()).contains("of user gw", "such as id/899");
        assertThat(fill("user:", false)).isEqualTo(90);
        assertThat(fill("tool:hereabouts-source", false)).isEqualTo(9);
        assertThat(fill("user:last", false)).isEqualTo(1);
        assertThat(quota.refusal().orElseThrow()).contains("all new entities");

        quota.add("user:gw", -900, "");
        assertThat(quota.refusal()).isEmpty();
    }

    @Test
    void shouldLeaveRoomForTheLiveEntitiesOfTheUserWhoReplays() {
        quota.addTasks(2);

        assertThat(fill("user:fleet", true)).isEqualTo(800);
        assertThat(quota.refusal().orElseThrow()).contains("of replays");
        assertThat(fill("user:fleet", false)).isEqualTo(100);

        quota.add("user:fleet", -800, "");
        assertThat(quota.refusal()).isEmpty();
    }

    @Test
    void shouldGiveLiveEntitiesTheWholeLimitWithoutASecurityFile() {
        quota.addTasks(2);

        assertThat(fill(EntityQuota.NO_OWNER, true)).isEqualTo(800);
        assertThat(fill(EntityQuota.NO_OWNER, false)).isEqualTo(200);
    }

    @Test
    void shouldAdmitOthersWhenAllEntitiesOfAnOwnerAreInTheRemainingPartition() {
        quota.addTasks(2);
        fill("user:gw", false);

        quota.addTasks(-1);

        assertThat(fill("user:gw", false)).isZero();
        assertThat(fill("user:fleet", false)).isEqualTo(45);
    }
}
