#include "sim/elf/rust_names.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static const char *name_of(const char *symbol)
{
    static char name[128];

    return sim_rust_name(symbol, name, sizeof name) ? name : "";
}

#define LOG  "NtNtCs1a_5store3log3Log"
#define IMPL "NtCs1a_5store3log"
#define HASH "17h0123456789abcdefE"

/* clang-format off */
Test(rust_names, a_method_has_its_type_in_both_schemes)
{
    static const char *const rows[][2] = {
        {"_RNvM" IMPL LOG "5flush", "store::log::Log::flush"},
        {"_ZN5store3log3Log5flush" HASH ".llvm.12", "store::log::Log::flush"},
        {"_RINvMs_NtCsa1_5store3logINtB5_3LoghE6appendRShEB7_", "store::log::Log::append"},
        {"_ZN5store3log12Log$LT$T$GT$6append" HASH, "store::log::Log::append"},
        {"_RNvX" IMPL LOG "NtNtC4core3ops4Drop4drop", "store::log::Log::drop"},
        {"_ZN46_$LT$store..Log$u20$as$u20$core..ops..Drop$GT$4drop" HASH, "store::Log::drop"},
        {"_RNvX" IMPL "Q" LOG "NtNtC3std2io5Write5write", "store::log::Log::write"},
        {"_RNCNvM" IMPL LOG "5flush0", "store::log::Log::flush"},
        {"_ZN5store4main28_$u7b$$u7b$closure$u7d$$u7d$" HASH, "store::main"},
        {"_RNvX" IMPL "NtNvM" IMPL LOG "4sync5GuardNtC4core4Drop4drop", "store::log::Log::sync::Guard::drop"},
        {"_RNvM" IMPL "I" LOG "FG_RL0_hEhE5flush", "store::log::Log::flush"},
        {"_RNvCs7FGx9u123a_5store11EDGE_u128_a", "store::EDGE_u128_a"},
        /* The first word says whose code it is. */
        {"_RNvXNtC4core5slicejINtNtC4core5slice10SliceIndexShE5index", "core::slice::SliceIndex::index"},
        {"_RNvMNtC4core5sliceSh4sort", "core::slice::sort"},
        {"_RNSNvYNCNvC5store4main0NtC4core6FnOnce9call_once6vtable", "core::FnOnce::call_once"},
        {"_RNvXC5storeINtC5alloc3VechENtC5store6Encode3put", "store::Encode(Vec)::put"},
        {"_RNvXC5storeyNtC5store6Encode3put", "store::Encode(u64)::put"},
        {"_ZN4core3fmt20_$LT$impl$u20$u8$GT$3fmt" HASH, "core::fmt::impl::fmt"},
        {"_ZN5store3Log5flushEv", ""}, {"_R", ""}, {"_RNv", ""}, {"main", ""}, {"", ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        cr_expect_str_eq(name_of(rows[i][0]), rows[i][1], "'%s', from %s", name_of(rows[i][0]), rows[i][0]);
}
/* clang-format on */

Test(rust_names, a_plan_may_leave_out_the_type)
{
    cr_assert(sim_rust_name_covers("store::flush", "store::flush"));
    cr_assert(sim_rust_name_covers("store::log::flush", "store::log::Log::flush"));
    cr_assert_not(sim_rust_name_covers("store::flush", "store::log::flush"));
    cr_assert_not(sim_rust_name_covers("store::Log::flush", "store::Index::flush"));
    cr_assert_not(sim_rust_name_covers("store::Log::flush", "store::flush"));
    cr_assert_not(sim_rust_name_covers("st", "store::Log::flush"));
}

/* Appends a reference to an offset from 63 to 3844, which counts from after "_R". */
static char *reference_put(char *at, size_t offset)
{
    static const char digits[] = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    return at + sprintf(at, "B%c%c_", digits[(offset - 1) / 62], digits[(offset - 1) % 62]);
}

Test(rust_names, no_symbol_takes_long_or_overflows_the_stack)
{
    static char symbol[1 << 20];

    /* Each tuple has the one before it twice. */
    char *at = stpcpy(symbol, "_RINvC1a1f"), *before = at;
    at = stpcpy(at, "ThhE");
    for (int i = 0; i < 200; i++) {
        const size_t offset = (size_t)(before - symbol) - 2;
        before = at;
        at = stpcpy(reference_put(reference_put(stpcpy(at, "T"), offset), offset), "E");
    }
    cr_assert_str_eq(name_of(symbol), "a::f");

    /* A binder has 10^17 lifetimes: where they are printed, and in the two parts that are not. */
    cr_assert_str_eq(name_of("_RINvC1a1fFGzzzzzzzzzz_EuE"), "a::f");
    cr_assert_str_eq(name_of("_RNvC1a1fIC1aDGzzzzzzzzzz_EL_E"), "a::f");
    cr_assert_str_eq(name_of("_RNvMIC1aFGzzzzzzzzzz_EuEh1f"), "");
    cr_assert_str_eq(name_of("_RNvB_1f"), ""); /* It refers to itself. */

    for (const char *tag = "NIMYRSTFDu9"; *tag != '\0'; tag++) {
        memset(symbol, *tag, sizeof symbol - 1);
        memcpy(symbol, "_RINvC1a1f", strlen("_RINvC1a1f"));
        cr_assert_str_eq(name_of(symbol), "a::f", "%c", *tag);
        memcpy(symbol, "_RNvYYYYYY", strlen("_RNvYYYYYY"));
        cr_assert_lt(strlen(name_of(symbol)), 128);
    }
}

Test(rust_names, a_damaged_symbol_gives_a_string)
{
    static const char sound[] = "_RNvX" IMPL "INtNvM" IMPL LOG "4sync5GuardDG_NtC1a1TEL_FEhE"
                                "NtC4core4Drop4drop";
    char symbol[sizeof sound], name[16];

    for (size_t i = 2; i < sizeof sound - 1; i++) {
        for (const char *letter = "BCDEFGIKMNRSTXY_u019"; *letter != '\0'; letter++) {
            memcpy(symbol, sound, sizeof sound);
            symbol[i] = *letter;
            const bool is_named = sim_rust_name(symbol, name, sizeof name);
            cr_assert(is_named == (name[0] != '\0') && strpbrk(name, "<{") == NULL, "%s", symbol);
        }
    }
}
