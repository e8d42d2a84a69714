/* The mistakes that a test's code has, as letters. A test changes them in a copy of the program's
 * file, so that a fix is a change of the linked code. */
#ifndef OCTO_TESTS_CLI_MISTAKES_H
#define OCTO_TESTS_CLI_MISTAKES_H

static const volatile char mistakes[] = "MISTAKES=........";

static inline bool has(char letter)
{
    for (const volatile char *at = mistakes + sizeof "MISTAKES"; *at != '\0'; at++) {
        if (*at == letter)
            return true;
    }
    return false;
}

#endif
