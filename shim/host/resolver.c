#include "shim/host/host.h"

#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define ADDRESSES_MAX 8u

/* The loop and the thread share a look-up. The one that lets go of it last frees it. */
struct octo_look_up {
    struct octo_look_up *next;
    octo_connection connection;
    struct octo_address name;
    uv_async_t wake;

    pthread_mutex_t lock;
    pthread_cond_t finished;
    uint32_t references;
    bool done, cancelled;

    /* The thread writes these before it sets `done`. */
    struct octo_address found[ADDRESSES_MAX];
    uint32_t count;
    const char *why;
};

static void release(struct octo_look_up *look_up)
{
    pthread_mutex_lock(&look_up->lock);
    const bool last = --look_up->references == 0;
    pthread_mutex_unlock(&look_up->lock);
    if (!last)
        return;
    pthread_cond_destroy(&look_up->finished);
    pthread_mutex_destroy(&look_up->lock);
    free(look_up);
}

/* ---- The thread ------------------------------------------------------------------------------ */

static void finish(struct octo_look_up *look_up)
{
    pthread_mutex_lock(&look_up->lock);
    look_up->done = true;
    if (!look_up->cancelled)
        (void)uv_async_send(&look_up->wake);
    pthread_cond_signal(&look_up->finished);
    pthread_mutex_unlock(&look_up->lock);
    release(look_up);
}

static void *run(void *context)
{
    struct octo_look_up *look_up = context;
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    const int error = getaddrinfo(look_up->name.host, NULL, &hints, &list);

    look_up->why = error != 0 ? gai_strerror(error) : "the name has no address";
    for (const struct addrinfo *at = list; at != NULL && look_up->count < ADDRESSES_MAX;
         at = at->ai_next) {
        struct octo_address *address = &look_up->found[look_up->count];
        address->port = look_up->name.port;
        if (getnameinfo(at->ai_addr, at->ai_addrlen, address->host, sizeof address->host, NULL, 0,
                        NI_NUMERICHOST) == 0)
            look_up->count++;
    }
    if (list != NULL)
        freeaddrinfo(list);
    finish(look_up);
    return NULL;
}

/* ---- The loop -------------------------------------------------------------------------------- */

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

bool octo_resolver_cancel(struct octo_host *host, octo_connection connection)
{
    for (struct octo_look_up **at = &host->look_ups; *at != NULL; at = &(*at)->next) {
        struct octo_look_up *look_up = *at;
        if (look_up->connection != connection)
            continue;
        *at = look_up->next;
        pthread_mutex_lock(&look_up->lock);
        look_up->cancelled = true;
        pthread_mutex_unlock(&look_up->lock);
        uv_close((uv_handle_t *)&look_up->wake, on_closed);
        return true;
    }
    return false;
}

static void on_done(uv_async_t *wake)
{
    struct octo_look_up *look_up = wake->data;
    struct octo_host *host = wake->loop->data;

    (void)octo_resolver_cancel(host, look_up->connection); /* The loop frees it later. */
    struct octo_server_event event = {.kind = OCTO_SERVER_LOOKED_UP,
                                      .connection = look_up->connection,
                                      .looked_up = {look_up->found, look_up->count, look_up->why}};
    (void)octo_host_step(host, &event);
}

void octo_resolver_begin(struct octo_host *host, const struct octo_server_effect *effect)
{
    struct octo_look_up *look_up = malloc(sizeof *look_up);
    sigset_t all, former;
    pthread_t thread;

    octo_assert(look_up != NULL);
    *look_up = (struct octo_look_up){.next = host->look_ups,
                                     .connection = effect->connection,
                                     .name = *effect->dial.address,
                                     .lock = PTHREAD_MUTEX_INITIALIZER,
                                     .finished = PTHREAD_COND_INITIALIZER,
                                     .references = 2,
                                     .why = "the system has no thread for the look-up"};
    const int error = uv_async_init(&host->loop, &look_up->wake, on_done);
    octo_assert(error == 0);
    look_up->wake.data = look_up;
    host->look_ups = look_up;
    (void)sigfillset(&all); /* Signals are for the program's threads. */
    (void)pthread_sigmask(SIG_SETMASK, &all, &former);
    if (pthread_create(&thread, NULL, run, look_up) == 0)
        (void)pthread_detach(thread);
    else
        finish(look_up);
    (void)pthread_sigmask(SIG_SETMASK, &former, NULL);
}

void octo_resolver_wait(struct octo_host *host)
{
    struct octo_look_up *look_up = host->look_ups;
    struct timespec until;
    int error = 0;

    if (look_up == NULL)
        return;
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec++;
    pthread_mutex_lock(&look_up->lock);
    while (!look_up->done && error == 0)
        error = pthread_cond_clockwait(&look_up->finished, &look_up->lock, CLOCK_MONOTONIC, &until);
    const bool done = look_up->done;
    pthread_mutex_unlock(&look_up->lock);
    if (done)
        on_done(&look_up->wake);
}

void octo_resolver_close(struct octo_host *host)
{
    while (host->look_ups != NULL)
        (void)octo_resolver_cancel(host, host->look_ups->connection);
}
