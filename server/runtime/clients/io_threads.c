/* io_threads.c: see io_threads.h. What a thread does with a socket is io_socket.c; here is what crosses.
 *
 * When the loop is behind, a thread waits until its events are taken, and so do its clients.
 */
#include "io_threads.h"

#include "allocate.h"
#include "io_queue.h"
#include "private_memory.h"
#include "thread.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum {
    /* Of a thread, not taken: then it reads no more. The loop may be about to hold the client back, and has
     * to keep what is on its way. */
    EVENTS_BYTES_MAX = IO_READ_BYTES_MAX,
    BATCH_BYTES_MAX = 1024 * 1024, /* read from all clients of a thread before the loop gets it */
};

enum order {
    ORDER_OPEN,
    ORDER_READ,
    ORDER_HOLD,
    ORDER_SEND,
    ORDER_CLOSE,
    ORDER_FINISH,
    ORDER_RELEASE,
    ORDER_END_THREAD, /* about no client */
};
enum event_kind { EVENT_OPEN, EVENT_BYTES, EVENT_WRITTEN, EVENT_END, EVENT_CLOSED };

struct io_client {
    struct io_socket socket;
    struct io_thread *thread; /* whose the socket is; NULL: the loop's */
    void *owner;
    bool is_reading; /* as the loop has ordered last */
};

struct io_thread {
    struct io_port port;
    struct io_queue orders, events;
    struct event orders_event;
    pthread_t thread;
};

struct io_threads {
    struct loop *loop;
    struct io_events events;
    struct io_port port;      /* of the loop, without threads */
    struct event wakes_event; /* on the loop */
    int file;                 /* wakes it */
    uint32_t count, next;
    struct io_thread *threads;
};

/* ---- the loop's own sockets ------------------------------------------------------------------ */

static struct io_threads *begin_turn(const struct io_client *client)
{
    struct io_threads *io = client->socket.port->context;
    loop_begin_turn(io->loop);
    return io;
}

static void on_own_open(void *owner, const char *problem, const char *users)
{
    const struct io_client *client = owner;
    begin_turn(client)->events.on_open(client->owner, problem, users);
}

static void on_own_bytes(void *owner, const uint8_t *bytes, size_t size)
{
    const struct io_client *client = owner;
    begin_turn(client)->events.on_bytes(client->owner, bytes, size);
}

static void on_own_written(void *owner, size_t size)
{
    const struct io_client *client = owner;
    begin_turn(client)->events.on_written(client->owner, size);
}

static void on_own_end(void *owner, enum io_end end)
{
    const struct io_client *client = owner;
    begin_turn(client)->events.on_end(client->owner, end);
}

static void on_own_closed(void *owner, struct transport transport)
{
    struct io_client *client = owner;
    begin_turn(client)->events.on_closed(client->owner, transport);
    free(client);
}

static const struct io_events own_events = {on_own_open, on_own_bytes, on_own_written, on_own_end,
                                            on_own_closed};

/* ---- a thread -------------------------------------------------------------------------------- */

static void tell(struct io_client *client, enum event_kind kind, const uint8_t *bytes, size_t size)
{
    const struct io_record record = {client, kind, (uint32_t)size};
    io_queue_add(&client->thread->events, &record, bytes);
}

static void on_open(void *owner, const char *problem, const char *users)
{
    uint8_t bytes[sizeof problem + TLS_USERS_BYTES_MAX];
    const size_t size = strlen(users) + 1;
    memcpy(bytes, &problem, sizeof problem);
    memcpy(bytes + sizeof problem, users, size);
    tell(owner, EVENT_OPEN, bytes, sizeof problem + size);
}

static void on_bytes(void *owner, const uint8_t *bytes, size_t size)
{
    struct io_thread *thread = ((const struct io_client *)owner)->thread;
    tell(owner, EVENT_BYTES, bytes, size);
    if (byte_buffer_size(&thread->events.gathered) > BATCH_BYTES_MAX) {
        (void)event_base_loopbreak(thread->port.base); /* those that are left come first in the next round */
    }
}

static void on_written(void *owner, size_t size)
{
    tell(owner, EVENT_WRITTEN, (const uint8_t *)&size, sizeof size);
}

static void on_end(void *owner, enum io_end end)
{
    tell(owner, EVENT_END, (const uint8_t *)&end, sizeof end);
}

static void on_closed(void *owner, struct transport transport)
{
    tell(owner, EVENT_CLOSED, (const uint8_t *)&transport, sizeof transport);
}

static const struct io_events thread_events = {on_open, on_bytes, on_written, on_end, on_closed};

/* On the thread whose the socket is. */
static void carry_out(struct io_client *client, enum order order, const uint8_t *bytes, size_t size)
{
    struct io_socket *socket = &client->socket;
    size_t sent;
    if (socket->is_closed) {
        return; /* it lingered, and the node ends */
    }
    switch (order) {
    case ORDER_OPEN:
        io_socket_open(socket, socket->port, socket->transport, client);
        return;
    case ORDER_READ:
    case ORDER_HOLD:
        io_socket_set_reading(socket, order == ORDER_READ);
        return;
    case ORDER_SEND:
        sent = io_socket_send(socket, bytes, size);
        if (sent > 0) {
            on_written(client, sent);
        }
        return;
    case ORDER_CLOSE:
        io_socket_close(socket);
        return;
    case ORDER_FINISH:
        io_socket_finish(socket);
        return;
    case ORDER_RELEASE:
        io_socket_release(socket);
        return;
    case ORDER_END_THREAD:
        return;
    }
}

/* Something woke the thread. What, it sees in its queue. */
static void on_woken(evutil_socket_t file, short what, void *context)
{
    uint64_t times;
    const ssize_t got = read(file, &times, sizeof times);
    (void)got;
    (void)what;
    (void)context;
}

static void *work(void *context)
{
    struct io_thread *thread = context;
    struct io_record order;
    const uint8_t *bytes;
    bool is_ending = false;
    while (!is_ending) {
        io_queue_hand_over(&thread->events);
        io_queue_await_reader(&thread->events, EVENTS_BYTES_MAX);
        const bool has_work = io_queue_begin_sleep(&thread->orders) || io_port_has_handshakes(&thread->port);
        private_memory_wipe_registers();
        if (event_base_loop(thread->port.base, EVLOOP_ONCE | (has_work ? EVLOOP_NONBLOCK : 0)) < 0) {
            abort(); /* epoll itself does not work */
        }
        io_queue_end_sleep(&thread->orders);
        io_queue_take(&thread->orders);
        while (io_queue_next(&thread->orders, &order, &bytes)) {
            if (order.kind == ORDER_END_THREAD) {
                is_ending = true;
            } else {
                carry_out(order.about, (enum order)order.kind, bytes, order.size);
            }
        }
        io_port_shake_hands(&thread->port);
    }
    io_queue_hand_over(&thread->events);
    return NULL;
}

/* ---- the loop -------------------------------------------------------------------------------- */

static void take_event(struct io_threads *io, const struct io_record *event, const uint8_t *bytes)
{
    struct io_client *client = event->about;
    const char *problem;
    struct transport transport;
    enum io_end end;
    size_t size;
    switch ((enum event_kind)event->kind) {
    case EVENT_OPEN:
        memcpy(&problem, bytes, sizeof problem);
        io->events.on_open(client->owner, problem, (const char *)bytes + sizeof problem);
        return;
    case EVENT_BYTES:
        io->events.on_bytes(client->owner, bytes, event->size);
        return;
    case EVENT_WRITTEN:
        memcpy(&size, bytes, sizeof size);
        io->events.on_written(client->owner, size);
        return;
    case EVENT_END:
        memcpy(&end, bytes, sizeof end);
        io->events.on_end(client->owner, end);
        return;
    case EVENT_CLOSED:
        memcpy(&transport, bytes, sizeof transport);
        io->events.on_closed(client->owner, transport);
        free(client);
        return;
    }
}

static void take_events(struct io_threads *io, struct io_thread *thread)
{
    struct io_record event;
    const uint8_t *bytes;
    io_queue_take(&thread->events);
    while (io_queue_next(&thread->events, &event, &bytes)) {
        take_event(io, &event, bytes);
    }
}

void io_threads_take_events(struct io_threads *io)
{
    io_port_shake_hands(&io->port);
    for (uint32_t i = 0; i < io->count; i++) {
        io_queue_end_sleep(&io->threads[i].events);
        take_events(io, &io->threads[i]);
    }
}

bool io_threads_have_events(struct io_threads *io)
{
    bool has_events = io_port_has_handshakes(&io->port);
    for (uint32_t i = 0; i < io->count; i++) {
        has_events |= io_queue_begin_sleep(&io->threads[i].events);
    }
    return has_events;
}

void io_threads_send_orders(struct io_threads *io)
{
    for (uint32_t i = 0; i < io->count; i++) {
        io_queue_hand_over(&io->threads[i].orders);
    }
}

static void order(struct io_client *client, enum order order)
{
    const struct io_record record = {client, order, 0};
    if (client->thread == NULL) {
        carry_out(client, order, NULL, 0);
    } else {
        io_queue_add(&client->thread->orders, &record, NULL);
    }
}

struct io_client *io_client_open(struct io_threads *io, struct transport transport, void *owner)
{
    struct io_client *client = allocate_zeroed(1, sizeof *client);
    client->thread = io->count == 0 ? NULL : &io->threads[io->next++ % io->count];
    client->owner = owner;
    client->is_reading = true;
    client->socket.port = client->thread == NULL ? &io->port : &client->thread->port;
    client->socket.transport = transport;
    order(client, ORDER_OPEN);
    return client;
}

void io_client_set_reading(struct io_client *client, bool is_reading)
{
    if (client->is_reading != is_reading) {
        client->is_reading = is_reading;
        order(client, is_reading ? ORDER_READ : ORDER_HOLD);
    }
}

size_t io_client_send(struct io_client *client, const uint8_t *bytes, size_t size, size_t *taken)
{
    const struct io_record record = {client, ORDER_SEND, (uint32_t)size};
    if (client->thread == NULL) {
        *taken = io_socket_send(&client->socket, bytes, size);
        return *taken;
    }
    io_queue_add(&client->thread->orders, &record, bytes);
    *taken = size;
    return 0;
}

void io_client_close(struct io_client *client)
{
    order(client, ORDER_CLOSE);
}

void io_client_finish(struct io_client *client)
{
    order(client, ORDER_FINISH);
}

void io_client_release(struct io_client *client)
{
    order(client, ORDER_RELEASE);
}

/* ---- their life ------------------------------------------------------------------------------ */

static void free_thread(struct io_thread *thread)
{
    (void)event_del(&thread->orders_event);
    event_base_free(thread->port.base);
    io_port_deinit(&thread->port);
    (void)close(thread->orders.file);
    io_queue_deinit(&thread->orders);
    io_queue_deinit(&thread->events);
}

/* An eventfd that wakes this base. */
static int watch_wakes(struct event *event, struct event_base *base)
{
    const int file = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (file < 0 || event_assign(event, base, file, EV_READ | EV_PERSIST, on_woken, NULL) != 0 ||
        event_add(event, NULL) != 0) {
        abort(); /* the system gave such files just now */
    }
    return file;
}

/* False: the system gives no more. */
static bool start_thread(struct io_threads *io, struct io_thread *thread)
{
    struct event_base *base = loop_make_base();
    if (base == NULL) {
        return false;
    }
    io_port_init(&thread->port, base, &thread_events, true, thread);
    io_queue_init(&thread->orders, watch_wakes(&thread->orders_event, base));
    io_queue_init(&thread->events, io->file);
    if (thread_create_without_signals(&thread->thread, NULL, work, thread) != 0) {
        free_thread(thread);
        return false;
    }
    (void)pthread_setname_np(thread->thread, "kvd-io");
    return true;
}

static void end_thread(struct io_threads *io, struct io_thread *thread)
{
    const struct io_record order = {.kind = ORDER_END_THREAD};
    io_queue_abandon(&thread->events);
    io_queue_add(&thread->orders, &order, NULL);
    io_queue_hand_over(&thread->orders);
    (void)pthread_join(thread->thread, NULL);
    take_events(io, thread); /* what it said last */
    free_thread(thread);
}

struct io_threads *io_threads_create(struct loop *loop, uint32_t count, const struct io_events *events)
{
    struct io_threads *io = allocate_zeroed(1, sizeof *io);
    struct io_thread *threads = allocate_zeroed(count + 1, sizeof *threads);
    *io = (struct io_threads){.loop = loop, .events = *events, .file = -1, .threads = threads};
    io_port_init(&io->port, loop->base, &own_events, false, io);
    if (count > 0) {
        io->file = watch_wakes(&io->wakes_event, loop->base);
    }
    while (io->count < count && start_thread(io, &io->threads[io->count])) {
        io->count++;
    }
    return io;
}

uint32_t io_threads_count(const struct io_threads *io)
{
    return io->count;
}

void io_threads_destroy(struct io_threads *io)
{
    if (io == NULL) {
        return;
    }
    for (uint32_t i = 0; i < io->count; i++) {
        end_thread(io, &io->threads[i]);
    }
    if (io->file >= 0) {
        (void)event_del(&io->wakes_event);
        (void)close(io->file);
    }
    io_port_deinit(&io->port);
    free(io->threads);
    free(io);
}
