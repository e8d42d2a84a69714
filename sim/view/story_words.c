/* Builds a sentence by filling in a step's template. This file also has the phrases about clients
 * and messages. */
#include "sim/view/story_words.h"

#define OWN_BYTES 200u /* limit on the text from a state machine */

/* ---- Clients --------------------------------------------------------------------------------- */

/* Writes the text from a user's state machine, which follows the " | ". */
static void put_own(struct writer *out, uint32_t line)
{
    const struct text detail = detail_of(out, line, 0);
    const char *const bar = memmem(detail.at, detail.size, " | ", 3);

    if (bar == NULL)
        return;
    const size_t size = detail.size - (size_t)(bar + 3 - detail.at);
    put_text(out, ": ", (struct text){bar + 3, size < OWN_BYTES ? size : OWN_BYTES});
}

static void client(struct writer *out)
{
    put_client(out, out->line);
}

static void unanswered(struct writer *out)
{
    const struct query replies = {out->step->kind == STEP_READ ? STEP_READ_REPLY : STEP_REPLY,
                                  out->node, .index = out->step->first};

    if (story_about(out->story, TOPIC_STALL) &&
        story_after(out->story, out->line, out->story->end, replies) == VIEW_NONE)
        put(out, "; no answer follows");
}

static void own(struct writer *out)
{
    put_own(out, out->line);
}

static void command(struct writer *out)
{
    const struct operation_row *const operations = out->story->view->operations.rows;
    const uint32_t earlier = story_applied_before(out->story, out->line);
    const uint32_t asked =
        out->step->link == VIEW_NONE ? VIEW_NONE : operations[out->step->link].asked_line;

    if (out->step->described) {
        put_own(out, out->line);
    } else if (asked < out->story->end && out->story->steps[asked].described) {
        put_own(out, asked); /* the command has no result: it is a retry, or it crashed */
    } else if (field(out, "client") != 0) {
        put(out, ": command %llu of ", field(out, "sequence"));
        put_client(out, out->line);
    }
    if (earlier != VIEW_NONE)
        put(out, "; this is a retry of the command in entry %llu",
            (unsigned long long)out->story->steps[earlier].first);
}

/* What a node knew when it answered a read. */
static void read_basis(struct writer *out)
{
    const struct query query = {STEP_CONFIRMATION, out->node, .received = true};
    const uint32_t asked = story_read_asked(out->story, out->line);
    const uint32_t commit = last_of(out, STEP_COMMIT);

    put_role(out);
    if (out->step->leads && story_later(commit, last_of(out, STEP_LEADER)) != commit)
        put(out, "; it has committed nothing in this term");
    if (out->story->view->node_count > 1 && asked != VIEW_NONE &&
        story_after(out->story, asked, out->line, query) == VIEW_NONE)
        put(out, out->step->leads ? "; no node has confirmed its leadership since the read arrived"
                                  : "; it has received no read index since the read arrived");
}

static void reply(struct writer *out)
{
    const struct attempt_row *const attempts = out->story->view->attempts.rows;
    const struct text status = clients_status(detail_of(out, out->line, 0));

    if (!text_is(status, "ok")) {
        put_text(out, " with the error: ", status);
    } else if (out->step->kind == STEP_REPLY) {
        put(out, " with a %llu-byte result", field(out, "size"));
    } else {
        put(out, " from its state at entry %llu", field(out, "index"));
        if (story_about(out->story, TOPIC_READ))
            read_basis(out);
    }
    for (uint32_t row = 0; row < out->story->view->attempts.count; row++) {
        if (attempts[row].line == out->line && attempts[row].kind == ATTEMPT_LOST)
            put(out, "; the answer is lost");
    }
}

/* ---- Messages, and the text of the line ------------------------------------------------------ */

static void lease(struct writer *out)
{
    put(out, "%.0f", (double)field(out, "promise") / 1e6);
}

static void receiver(struct writer *out)
{
    put(out, out->step->peer == 0 ? "a client" : "n%u", out->step->peer);
}

static void whole(struct writer *out)
{
    put_text(out, "", detail_of(out, out->line, 0));
}

static void rest(struct writer *out)
{
    put_text(out, "", detail_of(out, out->line, 1));
}

static void ending(struct writer *out)
{
    put_text(out, "", detail_of(out, out->line, 2));
}

static void arrival(struct writer *out)
{
    const uint32_t sent = view_line_at(out->story->view, out->line)->cause;

    if (sent == VIEW_NONE || !story_unusual(out->story, out->line))
        return;
    put(out, "; it is %s sent at %.3f ms",
        out->step->outcome == DELIVERY_DUPLICATE ? "a duplicate of a message" : "late, and was",
        ms_of(out, sent));
}

static void departure(struct writer *out)
{
    if (out->step->outcome == DELIVERY_LOST)
        put(out, "; the message is lost");
    else if (out->step->outcome == DELIVERY_CUT_OFF)
        put(out, "; the link is down");
    else if (out->step->outcome == DELIVERY_NODE_DOWN)
        put(out, "; the receiver is down");
    else if (out->step->outcome == DELIVERY_UNSENT)
        put(out, "; the message never leaves");
    if (story_falls_silent(out->story, out->line))
        put(out, out->step->kind == STEP_ENTRIES
                     ? "; no entry or heartbeat ever follows on this link"
                     : "; it is never sent again");
}

static const struct phrase phrases[] = {
    {"Client", client},     {"Command", command},
    {"Detail", whole},      {"End", ending},
    {"Lease", lease},       {"Own", own},
    {"Receiver", receiver}, {"Reply", reply},
    {"Rest", rest},         {"Unanswered", unanswered},
    {NULL, NULL},
};

static void placeholder_write(struct writer *out, struct text name)
{
    const struct phrase *const lists[] = {phrases, story_raft_phrases, story_server_phrases,
                                          story_storage_phrases};
    char key[32];

    for (uint32_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        const struct phrase *phrase = lists[i];
        while (phrase->name != NULL && !text_is(name, phrase->name))
            phrase++;
        if (phrase->name != NULL) {
            phrase->write(out);
            return;
        }
    }
    (void)snprintf(key, sizeof key, "%.*s", (int)name.size, name.at);
    put(out, "%llu", field(out, key));
}

static void template_write(struct writer *out)
{
    for (const char *at = story_template(out->step); *at != '\0';) {
        const size_t size = strcspn(at + 1, *at == '{' ? "}" : "{");
        if (*at == '{')
            placeholder_write(out, (struct text){at + 1, size});
        else
            put_text(out, "", (struct text){at, size + 1});
        at += size + (*at == '{' ? 2 : 1);
    }
}

void story_sentence(struct story *story, uint32_t line, uint32_t peers, char text[SENTENCE_BYTES])
{
    const struct step *const step = &story->steps[line];
    struct writer out = {story, step, line, peers, story_node(story, line), text};
    const bool sent = step_is_message(step) && !step->received;
    uint32_t since;

    text[0] = '\0';
    text[0] = '\0';
    if (step->kind != STEP_PARTITION && step->kind != STEP_CALM && step->kind != STEP_OPERATOR)
        put(&out, out.node == 0 ? "a client " : "n%u ", out.node);
    if (step->received) {
        put(&out, step->peer != 0 ? "receives from n%u " : "receives ", step->peer);
    } else if (sent) {
        put(&out, "sends ");
        put_set(&out, peers, "n");
        put(&out, " ");
    }
    template_write(&out);
    if (step->received)
        arrival(&out);
    else if (sent)
        departure(&out);
    const uint32_t repeats =
        story_about(story, TOPIC_STALL) ? story_repeats(story, line, &since) : 0;
    if (repeats >= REPEATS_MIN)
        put(&out, " [%u times since %.0f ms]", repeats, ms_of(&out, since));
}
