/* This reads the keys that aim the rot of programs' files, and checks them with the steps `corrupt`
 * and `truncate`. */
#include "sim/plan/file_words.h"
#include "sim/scenario/keys.h"

const char *damage_pattern_flaw(const char *pattern, size_t size)
{
    if (size >= PROGRAMS_PATTERN_BYTES)
        return "a pattern of file names has at most 159 bytes";
    if (pattern[0] == '/' || strncmp(pattern, "./", 2) == 0 || strncmp(pattern, "../", 3) == 0 ||
        pattern[size - 1] == '/')
        return "a pattern names files within the working directory, as '*.log' or 'wal/*' do";
    return NULL;
}

bool rot_files_key_read(const struct apply *apply)
{
    const char *text = entry_text(apply->entry);

    if (text[strspn(text, ", \t\n")] == '\0')
        return value_refuse(apply, "patterns of file names, such as '*.log'");
    for (size_t size = 0; value_part_next(&text, &size);) {
        const char *const flaw = damage_pattern_flaw(text, size);
        if (flaw != NULL)
            return ENTRY_REFUSE(apply, "%s", flaw);
    }
    return true;
}

bool rot_kinds_key_read(const struct apply *apply)
{
    static const char *const words[] = {[ROT_FLIP] = "flip",
                                        [ROT_GARBAGE] = "garbage",
                                        [ROT_ZERO] = "zero",
                                        [ROT_OLD] = "",
                                        [ROT_TRUNCATE] = "truncate"};
    uint32_t *const kinds = &apply->programs->rot_kinds;
    const char *text = entry_text(apply->entry);
    bool known = true;

    for (size_t size = 0; known && value_part_next(&text, &size);) {
        uint32_t how = 0;
        while (how <= ROT_TRUNCATE &&
               (strlen(words[how]) != size || strncmp(words[how], text, size) != 0))
            how++;
        known = how <= ROT_TRUNCATE;
        *kinds |= 1u << how;
    }
    return (known && *kinds != 0) ||
           value_refuse(apply, "some of flip, garbage, zero and truncate");
}

bool programs_steps_have(const struct octo_sim_options *options, enum octo_sim_action action)
{
    bool found = false;

    for (uint32_t i = 0; i < options->tuning.step_count; i++)
        found |= options->tuning.steps[i].action == action;
    return found;
}

bool programs_damage_fits(const struct octo_sim_options *options, uint32_t damaged, uint32_t nodes)
{
    uint32_t named = 0;
    bool fits = true;

    for (uint32_t i = 0; i < options->tuning.step_count; i++) {
        const struct octo_sim_step *const step = &options->tuning.steps[i];
        named |=
            step->action == OCTO_SIM_DAMAGE || step->action == OCTO_SIM_ERASE_LOG ? step->whom : 0;
    }
    for (octo_node_id id = 1; id <= options->node_count; id++)
        damaged |= (uint32_t)((named & (OCTO_SIM_NODE(id) | OCTO_SIM_ALL)) != 0) << id;
    for (octo_node_id id = 1; id <= options->node_count; id++) {
        const uint32_t role = programs_peers(options, id);
        const uint32_t size = host_count(role & ~programs_spares(options));
        const uint64_t budget =
            octo_max_u64(size > 2 ? (size - 1) / 2 : 1, programs_counts(options, id).erase_budget);
        fits &=
            (nodes != 0 && (nodes & role) == 0) || host_count((damaged | nodes) & role) <= budget;
    }
    return fits;
}

bool damage_keys_fit(const struct entries *entries, const struct octo_scenario *scenario)
{
    const struct octo_sim_options *const options = &scenario->options;

    if (programs_survive(options, OCTO_FAULT_DISK_ROT))
        return true;
    for (const struct entry *entry = entries->items; entry < entries->items + entries->count;
         entry++) {
        const bool unused = strcmp(entry->key, "rot-files") == 0
                                ? !programs_survive(options, OCTO_FAULT_DISK_UNREADABLE)
                                : strcmp(entry->key, "rot-kinds") == 0 &&
                                      !programs_steps_have(options, OCTO_SIM_DAMAGE);
        if (unused && strcmp(entry->section, "programs") == 0)
            return entries_refuse(entries, entry->line,
                                  "'%s' needs 'disk-rot' under 'faults' or in 'survives'",
                                  entry->key);
    }
    return true;
}
