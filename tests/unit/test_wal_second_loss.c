/* A node loses data again while it is still recovering from its first loss. */
#include <criterion/criterion.h>

#include "tests/unit/wal_places.h"

/* Acknowledges an entry in the term `now`, and returns the place of its record. */
static struct place acknowledge(struct world *world, octo_term now, octo_index index,
                                octo_term term)
{
    struct place place = {.number = 1, .damage = OCTO_DAMAGE_GARBAGE};
    struct octo_step step = world_step_begin(world);

    world_vote(world, now, 0);
    world_step_end(world, &step);
    world_settle(world);
    while (octo_simdisk_durable_sector(world->disk, copy_file(0, 1), place.sector) != NULL)
        place.sector++;
    step = world_step_begin(world);
    world->term = term;
    world->model.promised = (struct octo_position){0}; /* The model's terms never fall. */
    cr_assert(world_append(world, index, 10) == OCTO_ERR_OK);
    world_step_end(world, &step);
    world_settle(world);
    cr_assert_eq(octo_wal_durable(world->wal), index);
    return place;
}

static struct octo_position watermark_after_restart(struct world *world)
{
    struct octo_position watermark;

    world_power_loss(world, LOSE_ALL);
    world_boot(world, false);
    world_settle(world);
    cr_assert(octo_wal_watermark(world->wal, &watermark));
    return watermark;
}

static void lose(struct world *world, struct place place)
{
    world->model.lossy = true;
    world_power_loss(world, LOSE_ALL);
    for (uint32_t copy = 0; copy < 2; copy++)
        cr_assert(inject(world, copy, &place) > 0);
}

/* The node loses entry 3 of term 3, and then acknowledges entry 2 of term 2 in the term `now`. */
static struct place recovering_node(struct world *world, octo_term now)
{
    world_reset(world, 1);
    world->config.segment_bytes = 1u << 14;
    world_boot(world, true);
    world_settle(world);
    (void)acknowledge(world, 1, 1, 1);
    const struct place first = acknowledge(world, 3, 2, 2);
    (void)acknowledge(world, 3, 3, 3);
    lose(world, first);
    cr_assert_eq(watermark_after_restart(world).index, 3);
    return acknowledge(world, now, 2, 2);
}

Test(wal_second_loss, under_a_later_leader_has_an_unknown_extent)
{
    struct world *world = world_make();
    const struct place place = recovering_node(world, 4);

    cr_assert_eq(watermark_after_restart(world).index, 3,
                 "a restart without a loss changes nothing");
    lose(world, place);
    for (uint32_t boots = 0; boots < 2; boots++) {
        const struct octo_position watermark = watermark_after_restart(world);
        cr_assert(watermark.index == OCTO_WATERMARK_UNKNOWN && watermark.term == 4 &&
                  watermark.chain == 0);
    }
    free(world);
}

Test(wal_second_loss, under_the_same_leader_keeps_the_mark)
{
    struct world *world = world_make();

    lose(world, recovering_node(world, 3));
    const struct octo_position watermark = watermark_after_restart(world);
    cr_assert(watermark.index == 3 && watermark.term == 3);
    free(world);
}
