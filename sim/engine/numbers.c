/* These are the two built-in models of sim/engine_checks.h. */
#include "sim/decision.h"
#include "sim/engine_checks.h"

#define KEY_AT     4u /* "set a 17" */
#define VALUE_AT   6u
#define DIGITS_MAX 18u
#define READS_PPM  400000u

static void put_text(struct octo_buffer *out, const char *text)
{
    for (; *text != '\0' && out->size < out->capacity; text++)
        out->bytes[out->size++] = (uint8_t)*text;
}

static void put_number(struct octo_buffer *out, uint64_t number)
{
    char digits[21] = "";
    size_t at = sizeof digits - 1;

    do
        digits[--at] = (char)('0' + number % 10);
    while ((number /= 10) != 0);
    put_text(out, digits + at);
}

static void put_command(struct octo_buffer *out, const char *verb, uint64_t key, uint64_t value)
{
    const char name[] = {' ', (char)('a' + key), value != 0 ? ' ' : '\0', '\0'};

    put_text(out, verb);
    put_text(out, name);
    if (value != 0)
        put_number(out, value);
}

bool octo_numbers_decode(const uint8_t *command, uint32_t size, struct octo_numbers_command *out)
{
    if (size <= KEY_AT || command[KEY_AT] < 'a' || command[KEY_AT] >= 'a' + OCTO_NUMBERS)
        return false;
    *out = (struct octo_numbers_command){.verb = (char)command[0], .key = command[KEY_AT] - 97u};
    if (memcmp(command, "get ", KEY_AT) == 0)
        return size == KEY_AT + 1;
    if ((memcmp(command, "set ", KEY_AT) != 0 && memcmp(command, "add ", KEY_AT) != 0) ||
        size <= VALUE_AT || size > VALUE_AT + DIGITS_MAX || command[VALUE_AT - 1] != ' ')
        return false;
    for (uint32_t i = VALUE_AT; i < size; i++) {
        if (command[i] < '0' || command[i] > '9')
            return false;
        out->value = 10 * out->value + (uint64_t)(command[i] - '0');
    }
    return true;
}

static void generate(uint64_t random, const char *verb, struct octo_buffer *command)
{
    const uint64_t key = octo_range(octo_mix(random + 1), OCTO_NUMBERS);

    if (octo_strikes(octo_mix(random + 2), READS_PPM))
        put_command(command, "get", key, 0);
    else
        put_command(command, verb, key, 1 + octo_range(octo_mix(random + 3), 9999));
}

static void generate_sets(uint64_t random, struct octo_buffer *command)
{
    generate(random, "set", command);
}

static void generate_adds(uint64_t random, struct octo_buffer *command)
{
    generate(random, "add", command);
}

static void apply(void *state, const uint8_t *bytes, uint32_t size, struct octo_buffer *result)
{
    struct octo_numbers *const numbers = state;
    struct octo_numbers_command command;

    result->size = 0;
    if (!octo_numbers_decode(bytes, size, &command)) {
        put_text(result, "error");
    } else if (command.verb == 's') {
        numbers->values[command.key] = command.value;
        put_text(result, "ok");
    } else {
        put_number(result, numbers->values[command.key] += command.value);
    }
}

static uint64_t part(const uint8_t *command, uint32_t size)
{
    return size > KEY_AT ? command[KEY_AT] : 0;
}

static bool audit(uint32_t number, struct octo_buffer *command)
{
    if (number < OCTO_NUMBERS)
        put_command(command, "get", number, 0);
    return number < OCTO_NUMBERS;
}

#define NUMBERS_MODEL(generator)                                                    \
    {                                                                               \
        .size = sizeof(struct octo_model), .generate = (generator), .apply = apply, \
        .state_bytes = sizeof(struct octo_numbers), .part = part, .audit = audit    \
    }

const struct octo_model octo_model_registers = NUMBERS_MODEL(generate_sets);
const struct octo_model octo_model_counters = NUMBERS_MODEL(generate_adds);
