#include "sim/main/test_environment.h"

#include "sim/base/texts.h"
#include "sim/scenario/environment.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#define VALUE_BYTES_MAX 8192u

/* These belong to the login, or lead to what the simulation does not have. With one of the last
 * group, Jest ignores --verbose, and names no test that passes. */
static const char left_out[] =
    "@(TERM|TERM_*|COLORTERM|LINES|COLUMNS|LS_COLORS|PS[0-4]|PROMPT_COMMAND|SHLVL|_|PWD|OLDPWD|"
    "HOSTNAME|MAIL|SSH_*|GPG_*|DISPLAY|WAYLAND_DISPLAY|XAUTHORITY|WINDOWID|DBUS_*|XDG_SESSION_*|"
    "XDG_RUNTIME_DIR|TMUX|TMUX_*|STY|@(HTTP|HTTPS|FTP|ALL|NO)_PROXY|@(http|https|ftp|all|no)_proxy|"
    "CARGO_TARGET_*_RUNNER|MAKEFLAGS|MFLAGS|MAKELEVEL|CARGO_MAKEFLAGS|"
    "@(AI|AUGMENT|CURSOR)_AGENT|CLAUDE?(_)CODE|CODEX_@(SANDBOX|THREAD_ID)|GEMINI_CLI|"
    "GOOSE_PROVIDER|OPENCODE|REPL_ID)";

/* These are settings of the system and of runtimes, and what Go and Cargo give to a test. Any other
 * value may be a secret. */
static const char recorded[] =
    "@(PATH|HOME|USER|LOGNAME|SHELL|TMPDIR|TZ|LANG|LANGUAGE|LD_LIBRARY_PATH|NO_COLOR|"
    "LC_@(ALL|COLLATE|CTYPE|MESSAGES|MONETARY|NUMERIC|TIME)|@(A|UB|T|M)SAN_OPTIONS|"
    "GO@(DEBUG|GC|MAXPROCS|MEMLIMIT|TRACEBACK|RACE|ROOT|PATH|TOOLCHAIN)|"
    "PYTHON@(PATH|HOME|HASHSEED|UNBUFFERED|DONTWRITEBYTECODE|WARNINGS|UTF8)|VIRTUAL_ENV|"
    "PYENV_@(ROOT|VERSION)|CONDA_PREFIX|JAVA_HOME|NODE_PATH|SSL_CERT_@(FILE|DIR)|"
    "RUST_@(BACKTRACE|MIN_STACK|TEST_THREADS|RECURSION_COUNT)|"
    "RUSTUP_@(HOME|TOOLCHAIN|TOOLCHAIN_SOURCE)|OUT_DIR|CARGO|"
    "CARGO_@(HOME|MANIFEST_DIR|MANIFEST_PATH|CRATE_NAME|BIN_EXE_*)|"
    "CARGO_PKG_@(NAME|VERSION|VERSION_@(MAJOR|MINOR|PATCH|PRE)|AUTHORS|DESCRIPTION|HOMEPAGE|"
    "REPOSITORY|LICENSE|LICENSE_FILE|README|RUST_VERSION))";

/* These say who the user is, and where the tools are installed. */
static const char of_computer[] =
    "@(PATH|HOME|USER|LOGNAME|SHELL|TMPDIR|GOROOT|GOPATH|PYTHONHOME|VIRTUAL_ENV|PYENV_ROOT|"
    "PYENV_VERSION|CONDA_PREFIX|JAVA_HOME|SSL_CERT_FILE|SSL_CERT_DIR)?(=*)";

/* A scenario is UTF-8 without control characters. */
static bool is_text(const char *value)
{
    for (const unsigned char *at = (const unsigned char *)value; *at != '\0'; at++) {
        const size_t more = *at < 0x80 ? 0 : 1u + (*at >= 0xe0) + (*at >= 0xf0);
        if (*at < ' ' || (*at >= 0x7f && *at < 0xc3) || *at > 0xf4)
            return false;
        for (size_t i = 0; i < more; i++) {
            if ((*++at & 0xc0) != 0x80)
                return false;
        }
    }
    return strlen(value) < VALUE_BYTES_MAX;
}

char **test_environment_list(void)
{
    size_t count = 0, used = 0;

    while (environ[count] != NULL)
        count++;
    char **const list = calloc(count + 1, sizeof *list);
    octo_assert(list != NULL);
    for (size_t i = 0; i < count; i++) {
        const size_t size = environment_name_size(environ[i]);
        if (size == 0 || environ[i][size] != '=' || environment_is_reserved(environ[i]))
            continue;
        char *const item = text_copy(environ[i]);
        item[size] = '\0';
        if (fnmatch(left_out, item, FNM_EXTMATCH) == 0) {
            free(item);
            continue;
        }
        if (fnmatch(recorded, item, FNM_EXTMATCH) == 0 && is_text(item + size + 1))
            item[size] = '=';
        list[used++] = item;
    }
    qsort(list, used, sizeof *list, text_compare);
    return list;
}

char **test_environment_renew(char *const *planned)
{
    char **const own = test_environment_list();
    size_t count = 0, used = 0;

    while (planned != NULL && planned[count] != NULL)
        count++;
    while (own[used] != NULL)
        used++;
    char **const list = calloc(count + used + 1, sizeof *list);
    octo_assert(list != NULL);
    used = 0;
    for (char **item = own; *item != NULL; item++) {
        if (fnmatch(of_computer, *item, FNM_EXTMATCH) == 0)
            list[used++] = *item;
        else
            free(*item);
    }
    free(own);
    for (size_t i = 0; i < count; i++) {
        if (fnmatch(of_computer, planned[i], FNM_EXTMATCH) == 0)
            continue;
        list[used] = text_copy(planned[i]);
        used++;
    }
    qsort(list, used, sizeof *list, text_compare);
    return list;
}
