/* The packets that read the state of the process. */
#include "sim/programs/gdb/state.h"

#include <inttypes.h>
#include <stdlib.h>

#define X87_REGISTERS 8u
#define X87_BYTES     10u

void registers_general(const struct tracee *tracee, uint64_t registers[GENERAL_REGISTERS])
{
    const struct user_regs_struct *const r = tracer_registers(tracee);
    const uint64_t ordered[GENERAL_REGISTERS] = {r->rax, r->rbx, r->rcx, r->rdx, r->rsi, r->rdi,
                                                 r->rbp, r->rsp, r->r8,  r->r9,  r->r10, r->r11,
                                                 r->r12, r->r13, r->r14, r->r15, r->rip};

    memcpy(registers, ordered, sizeof ordered);
}

static void halves_add(struct packet *reply, const uint64_t *values, size_t count)
{
    for (size_t i = 0; i < count; i++)
        packet_add_hex(reply, &values[i], sizeof(uint32_t));
}

static void floats_add(struct packet *reply, const struct tracee *tracee)
{
    struct user_fpregs_struct f;
    uint64_t tags = 0; /* 3: empty */

    tracer_floats(tracee, &f);
    for (size_t i = 0; i < X87_REGISTERS; i++) {
        packet_add_hex(reply, &f.st_space[4 * i], X87_BYTES);
        tags |= (f.ftw >> i & 1) != 0 ? 0 : 3u << 2 * i;
    }
    const uint64_t control[] = {f.cwd, f.swd, tags, f.rip >> 32, f.rip, f.rdp >> 32, f.rdp, f.fop};
    halves_add(reply, control, sizeof control / sizeof control[0]);
    packet_add_hex(reply, f.xmm_space, sizeof f.xmm_space);
    packet_add_hex(reply, &f.mxcsr, sizeof f.mxcsr);
}

/* This is the layout that gdb assumes for Linux on x86-64. */
void registers_answer(const char *text, struct packet *reply)
{
    const struct linux_thread thread =
        travel_thread(gdb->read_thread != 0 ? gdb->read_thread : journey->thread);
    uint64_t general[GENERAL_REGISTERS];

    if (*text != '\0' || thread.self == NULL) {
        packet_add(reply, "E01");
        return;
    }
    const struct user_regs_struct *const r = tracer_registers(thread.tracee);
    const uint64_t halves[] = {r->eflags, r->cs, r->ss, r->ds, r->es, r->fs, r->gs},
                   last[] = {r->orig_rax, r->fs_base, r->gs_base};
    registers_general(thread.tracee, general);
    packet_add_hex(reply, general, sizeof general);
    halves_add(reply, halves, sizeof halves / sizeof halves[0]);
    floats_add(reply, thread.tracee);
    packet_add_hex(reply, last, sizeof last);
}

void memory_answer(const char *text, struct packet *reply)
{
    static uint8_t bytes[PACKET_DATA_BYTES];
    const struct linux_thread thread = travel_thread(0);
    uint64_t range[2];

    if (field_numbers(&text, range, 2))
        packet_add_hex(
            reply, bytes,
            linux_thread_read(&thread, range[0], bytes, octo_min_u64(range[1], sizeof bytes)));
    if (reply->size == 0)
        packet_add(reply, "E01");
}

/* ---- qXfer ----------------------------------------------------------------------------------- */

static void threads_write(FILE *out)
{
    char state[128];

    fputs("<threads>", out);
    for (struct linux_thread thread = travel_thread(0); thread.process == journey->process;
         (void)linux_thread_next(followed.model, journey->computer, &thread)) {
        fprintf(out, "<thread id=\"p%x.%x\" name=\"", (unsigned)thread.process,
                (unsigned)thread.id);
        for (const char *at = thread.name; *at != '\0'; at++)
            fprintf(out, "&#%d;", *at < ' ' || *at > '~' ? '?' : *at);
        linux_thread_state(&thread, state, sizeof state);
        fprintf(out, "\">%s</thread>", state);
    }
    fputs("</threads>", out);
}

static void object_write(const char *name, FILE *out)
{
    const struct linux_thread thread = travel_thread(0);
    char path[LINUX_PATH_BYTES];
    size_t size;

    if (field_word(&name, "features:read:target.xml:")) {
        fputs("<target><architecture>i386:x86-64</architecture><osabi>GNU/Linux</osabi></target>",
              out);
    } else if (field_word(&name, "threads:read:")) {
        threads_write(out);
    } else if (field_word(&name, "exec-file:read:")) {
        linux_thread_program(&thread, path);
        fputs(path, out);
    } else if (field_word(&name, "auxv:read:")) {
        const void *const vector = tracer_auxiliary(thread.tracee, &size);
        (void)fwrite(vector, 1, size, out);
    }
}

void object_answer(const char *text, struct packet *reply)
{
    const char *fields = strrchr(text, ':');
    uint64_t range[2];
    char *bytes = NULL;
    size_t size = 0;

    if (fields == NULL || !field_word(&fields, ":") || !field_numbers(&fields, range, 2))
        return;
    FILE *const out = open_memstream(&bytes, &size);
    octo_assert(out != NULL);
    object_write(text, out);
    if (fclose(out) == 0 && size > 0) {
        const size_t from = octo_min_u64(range[0], size);
        const size_t part = octo_min_u64(size - from, octo_min_u64(range[1], PACKET_DATA_BYTES));
        packet_add(reply, from + part < size ? "m" : "l");
        packet_add_binary(reply, bytes + from, part);
    }
    free(bytes);
}

void monitor_answer(const char *text, struct packet *reply)
{
    const octo_time_ns time = journey->position.mark.time;
    char command[16] = "", line[128] = "'monitor when' shows the event and the virtual time.\n";

    (void)field_bytes(&text, command, sizeof command - 1);
    if (strcmp(command, "when") == 0)
        (void)snprintf(line, sizeof line,
                       "after event %" PRIu64 ", at %" PRIu64 ".%09" PRIu64
                       "s, trace hash %016" PRIx64 "\n",
                       followed.world->events, (uint64_t)(time / OCTO_SECOND),
                       (uint64_t)(time % OCTO_SECOND), followed.world->hash);
    packet_add_hex(reply, line, strlen(line));
}
