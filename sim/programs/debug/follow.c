/* This runs a world from mark to mark. */
#include "sim/programs/debug/debug.h"
#include "sim/programs/state.h"
#include "sim/world/guard.h"

struct followed followed;
static jmp_buf stopped;

static void mark_pass(enum linux_moment moment, const struct linux_thread *thread)
{
    const uint64_t number = followed.mark.number + 1;

    followed.previous = followed.mark;
    followed.thread = *thread;
    followed.mark = (struct mark){.number = number,
                                  .item = moment == 0 ? number : followed.previous.item,
                                  .moment = moment,
                                  .hash = followed.world->hash,
                                  .time = followed.world->now,
                                  .computer = thread->computer,
                                  .thread = thread->id,
                                  .process = thread->process,
                                  .parent = thread->parent};
    if (moment == 0)
        timeline_item();
    followed.listener->mark();
}

static void items_follow(struct octo_world *world)
{
    const struct linux_thread none = {.self = NULL};

    for (mark_pass(0, &none); !world->over; mark_pass(0, &none))
        (void)octo_world_step(world);
}

void follow_run(struct octo_world *world)
{
    followed = (struct followed){
        .world = world, .model = run_of(world)->model, .listener = followed.listener};
    linux_follow(followed.model, mark_pass);
    if (setjmp(stopped) == 0)
        items_follow(world);
    panic_arm(NULL);
    guard_enter(NULL);
    linux_follow(NULL, NULL);
    followed.world = NULL;
}

void follow_stop(void)
{
    longjmp(stopped, 1);
}

bool follow_hears(const struct octo_world *world)
{
    return world == followed.world && followed.listener->event != NULL;
}

void follow_event(const struct node_event *event, uint32_t rank)
{
    followed.listener->event(event, rank);
}

void follow_exit(const struct octo_world *world, const struct linux_exit *exit)
{
    if (world == followed.world && followed.listener->exited != NULL)
        followed.listener->exited(exit);
}
