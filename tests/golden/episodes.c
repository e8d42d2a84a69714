/* The classic episodes of Raft, each a script; the golden files tell what the kernel does in them.
 *
 * usage: octo-episodes NAME   writes the story of one episode to standard output
 *        octo-episodes        lists the episodes
 */
#include "tests/golden/cluster.h"

/* elect makes node the leader: everybody else stays still. */
static void elect(octo_node_id node)
{
    elapse();
    timeout(node);
    deliver_all();
}

static void election(void)
{
    cluster_open(3, 64, stdout);
    say("Nobody leads. n1's timer is the first to run out: it asks whether it could win "
        "(pre-vote),");
    say("then votes for itself, makes that vote durable, and only then asks for votes.");
    elect(1);
    show();
    say("A command is appended, replicated, made durable by a majority, committed, applied, "
        "answered.");
    set(1, "x", "1");
    deliver_all();
    say("The next heartbeat tells the followers what is committed.");
    timeout(1);
    deliver_all();
    show();
}

static void split_vote(void)
{
    cluster_open(4, 64, stdout);
    say("n1 and n2 campaign at the same moment; each wins the pre-vote, each gets one other vote.");
    elapse();
    timeout(1);
    timeout(2);
    for (octo_node_id voter = 3; voter <= 4; voter++) {
        for (octo_node_id candidate = 1; candidate <= 2; candidate++) {
            deliver(candidate, voter);
        }
    }
    deliver(1, 2);
    deliver(2, 1);
    say("The pre-votes come back to both.");
    for (octo_node_id candidate = 1; candidate <= 2; candidate++) {
        deliver(3, candidate);
        deliver(4, candidate);
        deliver(3 - candidate, candidate);
    }
    say("n3 hears n1 first, n4 hears n2 first: two votes each, and three are needed.");
    deliver(1, 3);
    deliver(2, 4);
    deliver_all();
    show();
    say("Randomised timers break the tie: n1 runs out first and wins the next term.");
    elect(1);
    show();
}

static void log_repair(void)
{
    cluster_open(3, 64, stdout);
    say("n1 leads and commits one command.");
    elect(1);
    set(1, "x", "1");
    deliver_all();
    say("n1 is cut off; the three commands that it still accepts reach nobody.");
    cut(1);
    set(1, "x", "2");
    set(1, "x", "3");
    set(1, "x", "4");
    drop_all();
    say("The others elect n2, which commits a command of its own.");
    elect(2);
    set(2, "y", "5");
    deliver_all();
    show();
    say("n1 comes back: its tail conflicts, is refused, found, truncated and replaced.");
    join(1);
    timeout(2);
    deliver_all();
    show();
}

static void slow_clock(void)
{
    cluster_open(3, 64, stdout);
    say("The hosts have wall clocks now. n1's and n3's agree, n2's is a minute slow.");
    clock_set(1, 1000);
    clock_set(2, 940);
    clock_set(3, 1000);
    say("n1 leads. Before a majority has told it the time it takes no command.");
    elapse();
    timeout(1);
    deliver(1, 3);
    deliver(3, 1);
    deliver(1, 3);
    deliver(3, 1);
    set(1, "x", "1");
    deliver(1, 3);
    deliver_all();
    set(1, "x", "2");
    deliver_all();
    timeout(1);
    deliver_all();
    say("n1 is gone. n2 leads: of the two clocks that are left its own is a minute slow, but log "
        "time");
    say("goes on from the last entry.");
    crash(1);
    elect(2);
    set(2, "x", "3");
    deliver_all();
    times(2);
    say("n1 is back and tells its time: two clocks of three agree, and log time follows them.");
    restart(1);
    timeout(2);
    deliver_all();
    timeout(2);
    deliver_all();
    set(2, "x", "4");
    deliver_all();
    times(2);
}

static void figure_8(void)
{
    cluster_open(5, 1, stdout);
    say("n1 leads; everybody has entry 1. Then its command, entry 2, reaches only n2.");
    elect(1);
    set(1, "x", "1");
    deliver(1, 2);
    drop_all();
    crash(1);
    say("(b) n5 wins the next term with n3 and n4, and writes its own entry 2; nobody gets it.");
    elapse();
    timeout(5);
    deliver(5, 3);
    deliver(5, 4);
    deliver(3, 5);
    deliver(4, 5);
    drop(5, 2);
    deliver(5, 3);
    deliver(5, 4);
    deliver(3, 5);
    deliver(4, 5);
    drop_all();
    crash(5);
    show();
    say("(c) n1 is back and will bring its old entry 2 to n3: a majority holds it.");
    restart(1);
    say("Its first pre-vote is refused: from n3 and n4 it learns that there was a term 2.");
    elapse();
    timeout(1);
    deliver_all();
    say("The second one is granted.");
    timeout(1);
    for (octo_node_id voter = 2; voter <= 4; voter++) {
        deliver(1, voter);
        deliver(voter, 1);
    }
    for (octo_node_id voter = 2; voter <= 4; voter++) {
        deliver(1, voter);
        deliver(voter, 1);
    }
    say("n1 finds where n3's log ends and sends entry 2. Now it is on n1, n2 and n3, a majority, "
        "but");
    say("of an older term than n1's: it must not be committed by counting.");
    deliver(1, 3); /* "do you follow me?" goes before */
    deliver(3, 1);
    deliver(1, 3);
    deliver(3, 1);
    deliver(1, 3);
    deliver(3, 1);
    drop(1, 2);
    drop_all();
    show();
    say("(d) n1 is gone again; n5, whose entry 2 is of a higher term, may win and replace it.");
    crash(1);
    restart(5);
    drop_all();
    elect(5);
    say("n5 has learned of term 3; now it wins term 4, and n2 and n3 replace their entry 2.");
    elect(5);
    timeout(5);
    deliver_all();
    show();
    say("Nothing that anybody was told has been lost: entry 2 of n1 had never been committed.");
}

static void restart_episode(void)
{
    cluster_open(3, 64, stdout);
    say("n1 leads and commits two commands.");
    elect(1);
    set(1, "x", "1");
    set(1, "y", "2");
    deliver_all();
    timeout(1);
    deliver_all();
    show();
    say("Power fails everywhere. Each node reads identity, vote and log, and marks its log anew.");
    drop_all();
    crash(1);
    crash(2);
    crash(3);
    restart(1);
    restart(2);
    restart(3);
    show();
    say("What is committed becomes known again when a leader commits an entry of its own term.");
    elect(3);
    timeout(3);
    deliver_all();
    show();
}

static void read_new_leader(void)
{
    cluster_open(3, 64, stdout);
    say("n1 leads. A read costs a question to everybody, no entry: n1 is the leader still.");
    elect(1);
    set(1, "x", "1");
    deliver_all();
    ask(1, 7);
    deliver_all();
    say("n1 is cut off, n2 wins the next term; what its first message to n3 brings is lost.");
    cut(1);
    elapse();
    timeout(2);
    deliver(2, 3); /* would you vote for me? */
    deliver(3, 2);
    deliver(2, 3); /* vote for me */
    deliver(3, 2);
    ask(2, 8);
    deliver(2, 3);
    drop(2, 3);
    deliver(3, 2);
    say("The next question, which began after the read came, is answered: n2 leads. But it does "
        "not");
    say("know yet up to where earlier terms committed: the read waits for an entry of its own "
        "term.");
    deliver(2, 3);
    deliver(3, 2);
    show();
    say("n2 sends its entry again; with its commit the read is answered.");
    elapse();
    timeout(2);
    deliver_all();
    timeout(2);
    deliver_all();
    show();
}

static void read_deposed_leader(void)
{
    cluster_open(3, 64, stdout);
    say("n1 leads and is cut off; the others elect n2, which commits x=2.");
    elect(1);
    set(1, "x", "1");
    deliver_all();
    cut(1);
    elect(2);
    set(2, "x", "2");
    deliver_all();
    say("n1 does not know. It takes a command and a read, and answers neither: nobody confirms "
        "that it leads.");
    set(1, "x", "3");
    ask(1, 9);
    drop_all();
    show();
    say("It comes back and asks again, with a new number. Whoever answers is in a later term.");
    join(1);
    elapse();
    timeout(1);
    deliver(1, 2);
    deliver(2, 1);
    show();
}

static void transfer_episode(void)
{
    cluster_open(3, 64, stdout);
    say("n1 leads; n2 has not heard of the last command.");
    elect(1);
    set(1, "x", "1");
    drop(1, 2);
    deliver_all();
    say("n1 is to hand over to n2, and brings it up to date first: it is still served.");
    transfer(1, 5, 2);
    set(1, "x", "2");
    timeout(1);
    deliver_all();
    say("What n2 has taken is durable: it has the whole log.");
    timeout(2);
    deliver_all();
    say("n2 has stood at once, with nobody's pre-vote, and leads; whoever asked n1 knows.");
    show();
    say("n3 is gone when n2 is to hand over to it: after an election time-out n2 goes on.");
    cut(3);
    transfer(2, 6, 3);
    set(2, "x", "3");
    deliver_all();
    elapse();
    timeout(2);
    deliver_all();
    set(2, "x", "3");
    deliver_all();
    show();
}

static void read_follower(void)
{
    cluster_open(3, 64, stdout);
    say("n1 leads, and commits x=1 with n3: n2 has not heard of it.");
    elect(1);
    set(1, "x", "1");
    drop(1, 2);
    deliver_all();
    show();
    say("A client reads at n2, which asks how far it has to be. n1 makes sure that it leads, and "
        "says.");
    ask_anywhere(2, 7);
    say("n2 answers only when it has applied that much. It need not wait for a heartbeat.");
    deliver_all();
    show();
}

static void replace(void)
{
    cluster_open_changing(4, stdout);
    say("n1, n2 and n3 vote. n4 belongs to nobody yet, and does not stand.");
    timeout(4);
    elect(1);
    ask(1, 1);
    deliver_all();
    say("n4 becomes a learner, by one entry. Until that is committed no other change begins.");
    cut(4);
    change(1, OCTO_MEMBERS_ADD, 4);
    change(1, OCTO_MEMBERS_REMOVE, 3);
    deliver_all();
    say("It may vote when it has caught up, and not before.");
    change(1, OCTO_MEMBERS_PROMOTE, 4);
    join(4);
    timeout(1);
    deliver_all();
    timeout(4);
    deliver_all();
    say("That takes two entries: a joint one, which both majorities commit, and the final one.");
    change(1, OCTO_MEMBERS_PROMOTE, 4);
    deliver_all();
    say("n1 removes itself. It leads until that is committed without it, and then hands over.");
    change(1, OCTO_MEMBERS_REMOVE, 1);
    deliver_all();
    show();
}

static const struct {
    const char *name;
    void (*run)(void);
} episodes[] = {
    {"election", election},
    {"split-vote", split_vote},
    {"log-repair", log_repair},
    {"figure-8", figure_8},
    {"restart", restart_episode},
    {"read-new-leader", read_new_leader},
    {"read-deposed-leader", read_deposed_leader},
    {"slow-clock", slow_clock},
    {"transfer", transfer_episode},
    {"read-follower", read_follower},
    {"replace", replace},
};

int main(int argc, char **argv)
{
    for (size_t i = 0; i < sizeof episodes / sizeof episodes[0]; i++) {
        if (argc < 2) {
            puts(episodes[i].name);
        } else if (strcmp(argv[1], episodes[i].name) == 0) {
            episodes[i].run();
            cluster_close();
            return 0;
        }
    }
    if (argc >= 2) {
        fprintf(stderr, "octo-episodes: no episode '%s'; without an argument they are listed\n",
                argv[1]);
        return 2;
    }
    return 0;
}
