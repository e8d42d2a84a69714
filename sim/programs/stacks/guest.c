/* This reads the memory of a process through a cache of pages, and within a budget. */
#include "sim/programs/stacks/stacks.h"

#include <stdlib.h>
#include <string.h>

#define PAGES          256u
#define MISS_STEPS     128u
#define TEXT_BYTES_MAX 1024u

struct guest_page {
    uint64_t number; /* plus 1; 0: none */
    bool is_readable;
    uint8_t bytes[GUEST_PAGE_BYTES];
};

void guest_release(struct guest *guest)
{
    free(guest->pages);
    guest->pages = NULL;
}

/* Returns the bytes from an address to the end of its page, or NULL. */
static const uint8_t *bytes_at(struct guest *guest, uint64_t address)
{
    const uint64_t number = address / GUEST_PAGE_BYTES;

    if (guest->steps_left == 0)
        return NULL;
    if (guest->pages == NULL)
        guest->pages = calloc(PAGES, sizeof *guest->pages);
    octo_assert(guest->pages != NULL);
    struct guest_page *const page = &guest->pages[number % PAGES];
    const bool misses = page->number != number + 1;
    guest->steps_left -= octo_min_u64(guest->steps_left, misses ? MISS_STEPS : 1);
    if (misses) {
        page->number = number + 1;
        page->is_readable =
            guest->page_read(guest->context, number * GUEST_PAGE_BYTES, page->bytes);
    }
    return page->is_readable ? page->bytes + address % GUEST_PAGE_BYTES : NULL;
}

uint64_t guest_number(struct guest *guest, uint64_t address, size_t size)
{
    const uint8_t *bytes = NULL;
    uint64_t number = 0;

    octo_assert(size <= sizeof number);
    for (size_t i = 0; i < size; i++) {
        if (i == 0 || (address + i) % GUEST_PAGE_BYTES == 0)
            bytes = bytes_at(guest, address + i);
        if (bytes == NULL)
            return 0;
        number |= (uint64_t)*bytes++ << 8 * i;
    }
    return number;
}

uint64_t guest_word(struct guest *guest, uint64_t address)
{
    return guest_number(guest, address, sizeof address);
}

void guest_text(struct guest *guest, uint64_t address, char *text, size_t capacity)
{
    char whole[TEXT_BYTES_MAX];
    size_t size = 0;

    for (bool more = true; more && size < sizeof whole;) {
        const char *const bytes = (const char *)bytes_at(guest, address + size);
        if (bytes == NULL)
            break;
        const size_t most = octo_min_u64(sizeof whole - size,
                                         GUEST_PAGE_BYTES - (address + size) % GUEST_PAGE_BYTES);
        const size_t part = strnlen(bytes, most);
        memcpy(whole + size, bytes, part);
        size += part;
        more = part == most;
    }
    const size_t kept = octo_min_u64(size, capacity - 1);
    for (size_t i = 0; i < kept; i++) {
        const char letter = whole[size - kept + i];
        text[i] = (char)(letter >= ' ' && letter <= '~' ? letter : '?');
    }
    text[kept] = '\0';
}

struct source_frame *stack_push(struct source_stack *stack)
{
    stack->is_cut = stack->count == SOURCE_FRAMES_MAX;
    if (stack->is_cut)
        return NULL;
    return memset(&stack->frames[stack->count++], 0, sizeof *stack->frames);
}
